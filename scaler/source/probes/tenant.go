package probes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// tenant is what is kept of one: some hundred bytes and a certificate in PEM.
type tenant struct {
	uid       types.UID
	address   string // host and port, as users have them
	namespace string // of its Secret
	papers    papers // read and written by whoever asks it

	asking   bool // somebody does now
	due      time.Time
	watched  time.Time // until when it is asked more often
	lastFull time.Time // when it was last asked all questions
	probe    model.Probe
	news     bool   // it fails or answers now, and did not when it was looked at
	failed   string // the question
}

// papers are what it takes to ask a tenant, as its Secret holds them.
type papers struct {
	cert, key, ca []byte
	read          time.Time
}

// fresh is for how long papers are used without another look into their Secret; after a probe that fails they are read anew.
const fresh = time.Hour

// list is all tenants that can be asked.
func (s *Source) list(ctx context.Context) (map[types.NamespacedName]tenant, error) {
	all := map[types.NamespacedName]tenant{}
	err := s.tenants(ctx, func(tc *v1alpha1.TenantCluster) {
		at := tc.Spec.ControlPlaneEndpoint
		if at == nil || !tc.Status.Initialization.ControlPlaneInitialized || !tc.DeletionTimestamp.IsZero() || !tc.Awake() {
			return
		}
		if tc.Spec.Expose.SkipProbe { // The meta cluster cannot reach the endpoint by design.
			at = &v1alpha1.Endpoint{Host: "kube-apiserver." + tc.Status.Namespace + ".svc", Port: 6443}
		}
		own := strings.Clone // a part of the cache's text would hold the whole object
		all[types.NamespacedName{Namespace: own(tc.Namespace), Name: own(tc.Name)}] = tenant{
			uid: types.UID(own(string(tc.UID))), address: net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port))), namespace: own(tc.Status.Namespace),
		}
	})
	return all, err
}

// replace the known tenants, and keep what is known of those that are the same.
func (s *Source) replace(all map[types.NamespacedName]tenant) {
	s.order, s.line = s.order[:0], nil
	for key, now := range all {
		was := s.known[key]
		if was == nil || was.uid != now.uid || was.address != now.address || was.namespace != now.namespace {
			now.probe = unasked
			was = &now
			s.known[key] = was
		}
		s.order = append(s.order, was)
	}
	for key := range s.known {
		if _, is := all[key]; !is {
			delete(s.known, key)
		}
	}
	clear(s.order[len(s.order):cap(s.order)])
}

// before tells who of two whose time has come is asked first.
func (t *tenant) before(other *tenant, now time.Time) bool {
	if watched := t.watched.After(now); watched != other.watched.After(now) {
		return watched
	}
	return t.due.Before(other.due)
}

// A tenant is at rest once it has answered for restAfter. It then gets all questions only once in fullProbePeriod.
const restAfter, fullProbePeriod = 2 * time.Minute, 5 * time.Minute

// nextQuestions returns those of a probe that starts now, and records a full one.
func (t *tenant) nextQuestions(now time.Time) []question {
	p := &t.probe
	atRest := p.Doubt() == "" && !p.Slow && now.Sub(p.Since) >= restAfter && !t.watched.After(now)
	if atRest && now.Sub(t.lastFull) < fullProbePeriod {
		return endpointQuestions
	}
	t.lastFull = now
	return questions
}

// note what was answered. Words stay as long as it is the same question that fails, so that nobody is told the same anew.
func (t *tenant) note(at time.Time, a answer) {
	p := &t.probe
	switch {
	case a.unknown != "":
		*p, t.failed = model.Probe{Asked: true, Unknown: a.unknown}, ""
		return
	case p.Unknown != "" || p.Failing != (a.failed != ""):
		p.Since, t.news = at, p.Failing || a.failed != ""
	}
	if a.failed != t.failed || p.Unknown != "" {
		p.Says = a.says
	}
	p.Unknown, p.New, p.Failing, p.Slow, p.At, t.failed = "", false, a.failed != "", a.slow, at, a.failed
}

// now is what is known of it, if that is not too old.
func (t *tenant) now(now time.Time, stale time.Duration) model.Probe {
	if p := &t.probe; p.Unknown == "" && now.Sub(p.At) > stale {
		return model.Probe{Asked: true, Unknown: "last probed at " + p.At.UTC().Format(time.DateTime)}
	}
	return t.probe
}

// trusted is how to talk to the tenant, or why that is not known.
func (t *tenant) trusted(ctx context.Context, secrets client.Reader, now time.Time) (trust *tls.Config, why string) {
	if t.papers.read.IsZero() || now.Sub(t.papers.read) >= fresh {
		var s corev1.Secret
		if err := secrets.Get(ctx, client.ObjectKey{Namespace: t.namespace, Name: v1alpha1.ProbesSecret}, &s); err != nil {
			return nil, fmt.Sprintf("reading Secret %s/%s: %s", t.namespace, v1alpha1.ProbesSecret, words(err))
		}
		t.papers = papers{s.Data[corev1.TLSCertKey], s.Data[corev1.TLSPrivateKeyKey], s.Data[corev1.ServiceAccountRootCAKey], now}
	}
	pair, err := tls.X509KeyPair(t.papers.cert, t.papers.key)
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(t.papers.ca) {
		t.papers = papers{}
		return nil, fmt.Sprintf("Secret %s/%s does not contain a valid certificate, key and CA",
			t.namespace, v1alpha1.ProbesSecret)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair}}, ""
}

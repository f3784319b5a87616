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

// tenant is the probe state of one TenantCluster.
type tenant struct {
	uid         types.UID
	address     string      // host and port of its endpoint
	namespace   string      // of its Secret
	credentials credentials // used only by the running probe, without the lock

	asking        bool // somebody does now
	due           time.Time
	watchUntil    time.Time // end of the frequent probes after a scale-down
	lastFull      time.Time // last probe with allRequests
	probe         model.Probe
	changed       bool // it started failing or recovered since its last Look
	failedRequest string
}

// credentials are the cached PEM data of a tenant's probe Secret.
type credentials struct {
	cert, key, ca []byte
	readAt        time.Time
}

// credentialsTTL is how long credentials are cached, unless a probe fails.
const credentialsTTL = time.Hour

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
			now.probe = notProbed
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
	if watched := t.watchUntil.After(now); watched != other.watchUntil.After(now) {
		return watched
	}
	return t.due.Before(other.due)
}

// A tenant that has been healthy for restAfter gets allRequests only once per fullProbePeriod.
const restAfter, fullProbePeriod = 2 * time.Minute, 5 * time.Minute

// nextRequests returns the requests of a probe that starts now, and updates lastFull.
func (t *tenant) nextRequests(now time.Time) []probeRequest {
	p := &t.probe
	atRest := p.Problem() == "" && !p.Slow && now.Sub(p.Since) >= restAfter && !t.watchUntil.After(now)
	if atRest && now.Sub(t.lastFull) < fullProbePeriod {
		return endpointRequests
	}
	t.lastFull = now
	return allRequests
}

// record stores a result. The message stays the same while the same request fails, so that the status does not churn.
func (t *tenant) record(at time.Time, r result) {
	p := &t.probe
	switch {
	case r.unknown != "":
		*p, t.failedRequest = model.Probe{Asked: true, Unknown: r.unknown}, ""
		return
	case p.Unknown != "" || p.Failing != (r.failed != ""):
		p.Since, t.changed = at, p.Failing || r.failed != ""
	}
	if r.failed != t.failedRequest || p.Unknown != "" {
		p.Says = r.message
	}
	p.Unknown, p.New, p.Failing, p.Slow, p.At, t.failedRequest = "", false, r.failed != "", r.slow, at, r.failed
}

// currentResult returns the last result, or an unknown one if that is too old.
func (t *tenant) currentResult(now time.Time, maxAge time.Duration) model.Probe {
	if p := &t.probe; p.Unknown == "" && now.Sub(p.At) > maxAge {
		return model.Probe{Asked: true, Unknown: "last probed at " + p.At.UTC().Format(time.DateTime)}
	}
	return t.probe
}

// tlsConfig is how to talk to the tenant, or why that is not known.
func (t *tenant) tlsConfig(ctx context.Context, secrets client.Reader, now time.Time) (config *tls.Config, reason string) {
	if t.credentials.readAt.IsZero() || now.Sub(t.credentials.readAt) >= credentialsTTL {
		var s corev1.Secret
		if err := secrets.Get(ctx, client.ObjectKey{Namespace: t.namespace, Name: v1alpha1.ProbesSecret}, &s); err != nil {
			return nil, fmt.Sprintf("reading Secret %s/%s: %s", t.namespace, v1alpha1.ProbesSecret, stableMessage(err))
		}
		t.credentials = credentials{s.Data[corev1.TLSCertKey], s.Data[corev1.TLSPrivateKeyKey], s.Data[corev1.ServiceAccountRootCAKey], now}
	}
	pair, err := tls.X509KeyPair(t.credentials.cert, t.credentials.key)
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(t.credentials.ca) {
		t.credentials = credentials{}
		return nil, fmt.Sprintf("Secret %s/%s does not contain a valid certificate, key and CA",
			t.namespace, v1alpha1.ProbesSecret)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair}}, ""
}

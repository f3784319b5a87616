package probes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source/internal/duequeue"
)

// identity holds the fields of a TenantCluster that a probe needs. If one changes, earlier results are discarded.
type identity struct {
	key       types.NamespacedName
	uid       types.UID
	address   string // host and port of its endpoint
	namespace string // status.namespace, which tlsConfig verifies
}

// tenant is the probe state of one TenantCluster.
type tenant struct {
	identity
	credentials credentials // used only by the running probe, without the lock
	removed     atomic.Bool

	watchUntil    time.Time // end of the frequent probes after a scale-down
	lastFull      time.Time // last probe with allRequests
	probe         model.Probe
	changed       bool   // the tenant started failing or recovered since Source.Look last reported it
	failedRequest string // name of the request that failed in the last probe
}

// credentials are the cached PEM data of a tenant's probe Secret.
type credentials struct {
	cert, key, ca []byte
	readAt        time.Time
}

// credentialsTTL is how long credentials are cached, unless a probe fails.
const credentialsTTL = time.Hour

// discover lists the tenants that can be probed.
func (s *Source) discover(ctx context.Context) {
	all := map[types.NamespacedName]identity{}
	err := s.tenants(ctx, func(tc *v1alpha1.TenantCluster) {
		endpoint := tc.Spec.ControlPlaneEndpoint
		if endpoint == nil || !tc.Status.Initialization.ControlPlaneInitialized || !tc.DeletionTimestamp.IsZero() ||
			tc.Status.Hibernation != nil {
			return
		}
		if tc.Spec.Expose.SkipProbe { // The meta cluster cannot reach the endpoint by design.
			endpoint = &v1alpha1.Endpoint{Host: "kube-apiserver." + tc.Status.Namespace + ".svc", Port: 6443}
		}
		key := client.ObjectKeyFromObject(tc)
		all[key] = identity{key, tc.UID, endpoint.HostPort(), tc.Status.Namespace}
	})
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Reading TenantClusters from the cache failed")
		return
	}
	s.setTenants(all)
}

// setTenants keeps the state of unchanged tenants, and queues new ones ahead of the routine probes.
func (s *Source) setTenants(all map[types.NamespacedName]identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, t := range s.known {
		if all[key] != t.identity {
			t.removed.Store(true)
			delete(s.known, key)
		}
	}
	for key, id := range all {
		if s.known[key] == nil {
			s.known[key] = &tenant{identity: id, probe: notProbed}
			s.queue.Add(s.known[key], s.clock.Now(), duequeue.Medium)
		}
	}
}

// A tenant that has been healthy for stableAfter gets allRequests only once per fullProbePeriod.
const stableAfter, fullProbePeriod = 2 * time.Minute, 5 * time.Minute

// nextRequests returns the requests of a probe that starts now, and updates lastFull.
func (t *tenant) nextRequests(now time.Time) []probeRequest {
	p := &t.probe
	stable := p.Problem() == "" && !p.Slow && now.Sub(p.Since) >= stableAfter && !t.watchUntil.After(now)
	if stable && now.Sub(t.lastFull) < fullProbePeriod {
		return endpointRequests
	}
	t.lastFull = now
	return allRequests
}

// record stores a result. Its message (Says) is kept while the same request fails, so that the status does not churn.
func (t *tenant) record(at time.Time, r result) {
	p, failing := &t.probe, r.failed != ""
	switch {
	case r.unknown != "":
		*p, t.failedRequest = model.Probe{Asked: true, Unknown: r.unknown}, "" // Asked means that probes are enabled.
		return
	case p.Unknown != "" || p.Failing != failing: // A new state begins. Going from unknown to healthy is no recovery.
		p.Since, t.changed = at, p.Failing || failing
	}
	if r.failed != t.failedRequest || p.Unknown != "" {
		p.Says, t.failedRequest = r.message, r.failed
	}
	p.Unknown, p.New = "", false
	p.At, p.Failing, p.Slow = at, failing, r.slow
}

// currentResult returns the last result, or an unknown one if that is too old.
func (t *tenant) currentResult(now time.Time, maxAge time.Duration) model.Probe {
	if p := &t.probe; p.Unknown == "" && now.Sub(p.At) > maxAge {
		return model.Probe{Asked: true, Unknown: "last probed at " + p.At.UTC().Format(time.DateTime)}
	}
	return t.probe
}

// tlsConfig loads the tenant's credentials. It refuses another tenant's, which a forged status.namespace could name.
func (t *tenant) tlsConfig(ctx context.Context, secrets client.Reader, now time.Time) (*tls.Config, error) {
	if t.credentials.readAt.IsZero() || now.Sub(t.credentials.readAt) >= credentialsTTL {
		var s corev1.Secret
		if err := secrets.Get(ctx, client.ObjectKey{Namespace: t.namespace, Name: v1alpha1.ProbesSecret}, &s); err != nil {
			return nil, fmt.Errorf("reading Secret %s/%s: %s", t.namespace, v1alpha1.ProbesSecret, stableMessage(err))
		}
		tc := &v1alpha1.TenantCluster{}
		tc.Namespace, tc.Name, tc.Status.Namespace = t.key.Namespace, t.key.Name, t.namespace
		if err := tenanttrust.CheckNamespace(tc, &s); err != nil {
			return nil, fmt.Errorf("not using Secret %s: %w", v1alpha1.ProbesSecret, err)
		}
		t.credentials = credentials{s.Data[corev1.TLSCertKey], s.Data[corev1.TLSPrivateKeyKey], s.Data[corev1.ServiceAccountRootCAKey], now}
	}
	pair, err := tls.X509KeyPair(t.credentials.cert, t.credentials.key)
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(t.credentials.ca) {
		t.credentials = credentials{}
		return nil, fmt.Errorf("no valid certificate, key and CA in Secret %s/%s", t.namespace, v1alpha1.ProbesSecret)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair}}, nil
}

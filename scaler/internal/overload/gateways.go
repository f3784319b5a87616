package overload

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/overload/listcost"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

const (
	apiServer = "kube-apiserver"
	// credentialsSecret in a tenant's namespace has a client certificate in the group system:monitoring.
	credentialsSecret = "cluster-scaler"
	credentialsTTL    = 10 * time.Minute
	maxTenants        = 16384
	requestTimeout    = 5 * time.Second
)

// reports holds the client statistics of a tenant's API gateways, by pod.
type reports map[types.UID]gatewayapi.Report

func (r reports) merged() gatewayapi.Report { return gatewayapi.Merge(slices.Collect(maps.Values(r))) }

// since returns the time spent on each client after the earlier reports. It is too low if old requests have left a
// gateway's window meanwhile, which delays a rule until the next reconcile.
func (r reports) since(earlier reports) map[listcost.Key]float64 {
	spent := map[listcost.Key]float64{}
	for pod, report := range earlier {
		before := map[listcost.Key]float64{}
		for _, u := range report.Clients {
			before[u.Key] = u.Seconds
		}
		for _, u := range r[pod].Clients {
			spent[u.Key] += max(0, u.Seconds-before[u.Key])
		}
	}
	return spent
}

// tenantReader reads from a tenant's pods.
type tenantReader interface {
	// reports returns the statistics of the gateways that respond.
	reports(ctx context.Context, t *target.Target) (reports, error)
	snapshot(ctx context.Context, t *target.Target, now time.Time) (*snapshot, error)
}

// podReader implements tenantReader by connecting to pod IPs.
type podReader struct {
	secrets client.Reader // not a cache, which would hold all Secrets
	clients *utilcache.LRUExpireCache
}

func (p *podReader) client(ctx context.Context, namespace string) (*http.Client, error) {
	if cached, found := p.clients.Get(namespace); found {
		return cached.(*http.Client), nil
	}
	var secret corev1.Secret
	if err := p.secrets.Get(ctx, client.ObjectKey{Namespace: namespace, Name: credentialsSecret}, &secret); err != nil {
		return nil, fmt.Errorf("reading the certificate for the API gateways: %w", err)
	}
	c, err := gatewayapi.NewClient(&secret)
	if err == nil {
		p.clients.Add(namespace, c, credentialsTTL)
	}
	return c, err
}

func (p *podReader) reports(ctx context.Context, t *target.Target) (reports, error) {
	at := slices.IndexFunc(t.Components, func(c target.Component) bool { return c.Name == apiServer })
	if at < 0 || !slices.ContainsFunc(t.Components[at].Pods, gatewayapi.Running) {
		return nil, nil
	}
	c, err := p.client(ctx, t.Namespace)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	all := reports{}
	var mu sync.Mutex
	var reads sync.WaitGroup
	for _, pod := range t.Components[at].Pods {
		if !gatewayapi.Running(pod) || !pod.DeletionTimestamp.IsZero() {
			continue
		}
		reads.Go(func() {
			report, err := gatewayapi.Get(ctx, c, gatewayapi.URL(pod, gatewayapi.ReportPath))
			if err != nil {
				ctrl.LoggerFrom(ctx).Error(err, "Cannot read an API gateway", "pod", client.ObjectKeyFromObject(pod))
				p.clients.Remove(t.Namespace) // the certificate may have been replaced
				return
			}
			mu.Lock()
			defer mu.Unlock()
			all[pod.UID] = report
		})
	}
	reads.Wait()
	return all, nil
}

func (p *podReader) snapshot(ctx context.Context, t *target.Target, now time.Time) (*snapshot, error) {
	if t.Namespace == "" {
		return &snapshot{at: now}, nil
	}
	c, err := p.client(ctx, t.Namespace)
	if err != nil {
		return nil, err
	}
	return takeSnapshot(ctx, t, c.Transport.(*http.Transport).TLSClientConfig, now), nil
}

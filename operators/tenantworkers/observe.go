package tenantworkers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

const resolveTimeout = 5 * time.Second

func (r *Reconciler) observe(
	ctx context.Context, tc *v1alpha1.TenantCluster, api *tenantAPI, bundle []byte,
) (plan.Observed, error) {
	o := plan.Observed{Tenant: tc, Images: r.Images, CABundle: string(bundle), Sources: map[string]plan.Source{}}
	var err error
	if o.Nodes, err = api.nodes(ctx); err != nil {
		return o, fmt.Errorf("listing the tenant's nodes: %w", err)
	}
	if err := errors.Join(r.observeServices(ctx, &o), r.observeAPIServers(ctx, &o)); err != nil {
		return o, fmt.Errorf("reading the control plane's objects: %w", err)
	}
	if host := plan.HostToResolve(tc); host != "" {
		o.Addresses, o.ResolveError = r.resolve(ctx, host)
	}
	if tc.Spec.Workers != nil {
		for _, ref := range tc.Spec.Workers.Addons {
			o.Sources[ref.Name] = r.readSource(ctx, tc.Namespace, ref)
		}
	}
	return o, nil
}

func (r *Reconciler) observeServices(ctx context.Context, o *plan.Observed) error {
	for name, state := range map[string]*tenantplan.ServiceState{tenantplan.APIServer: &o.API, tenantplan.TunnelService: &o.Tunnel} {
		var service corev1.Service
		err := r.Client.Get(ctx, client.ObjectKey{Namespace: o.Tenant.Status.Namespace, Name: name}, &service)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		*state = tenantplan.ReadService(&service)
	}
	return nil
}

func (r *Reconciler) observeAPIServers(ctx context.Context, o *plan.Observed) error {
	var pods corev1.PodList
	err := r.Client.List(ctx, &pods, client.InNamespace(o.Tenant.Status.Namespace),
		client.MatchingLabels{v1alpha1.ComponentLabel: tenantplan.APIServer}, client.UnsafeDisableDeepCopy)
	for i := range pods.Items {
		pod := &pods.Items[i]
		if nodefit.IsFinished(pod) {
			continue
		}
		o.APIServers.Total++
		if pod.Annotations[tenantplan.ManagedEndpointAnnotation] == "" {
			o.APIServers.Reconciling++
		}
	}
	return err
}

// resolve returns the addresses of a host, or why it has none. The reason omits ports, which change with every query.
func (r *Reconciler) resolve(ctx context.Context, host string) ([]netip.Addr, string) {
	if address, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{address}, ""
	}
	resolver := cmp.Or[Resolver](r.Resolver, net.DefaultResolver)
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	addresses, err := resolver.LookupNetIP(ctx, "ip", host)
	var dnsErr *net.DNSError
	switch {
	case errors.As(err, &dnsErr) && dnsErr.IsNotFound:
		return nil, "the name does not exist in the meta cluster's DNS"
	case err != nil:
		return nil, "the DNS lookup failed or timed out"
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	return addresses, ""
}

package tenantcluster

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/kmshealth"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	tenantinfo "github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

func (r *Reconciler) observeExtraComponents(ctx context.Context, obs *plan.Observed, v *vault) error {
	var pods corev1.PodList
	var deployments appsv1.DeploymentList
	var services corev1.ServiceList
	for _, list := range []client.ObjectList{&pods, &deployments, &services} {
		if err := r.Client.List(ctx, list, client.InNamespace(plan.Namespace(obs.Tenant)), client.UnsafeDisableDeepCopy); err != nil {
			return err
		}
	}
	var names []string
	for i := range deployments.Items {
		if d := &deployments.Items[i]; auxiliary.IsExtra(d.Labels[v1alpha1.ComponentLabel]) {
			names, obs.Deployments[d.Name] = append(names, d.Name), deploymentOf(*d)
		}
	}
	for i := range services.Items {
		names = append(names, services.Items[i].Labels[v1alpha1.ComponentLabel])
	}
	for name, secret := range v.secrets {
		if secret.Labels[kindLabel] == string(plan.Leaf) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	servers := activeAPIServers(pods.Items)
	obs.Extra = plan.ExtraState{
		Existing: slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !auxiliary.IsExtra(name) }),
		Mounted:  mountedCopies(pods.Items, deployments.Items, nil),
		Sidecars: extraSidecars(servers), KMSFailure: r.probeKMS(ctx, obs.Tenant, v, servers),
	}
	return nil
}

// activeAPIServers are sorted by name, so that the status does not depend on the order of the cache.
func activeAPIServers(pods []corev1.Pod) (servers []*corev1.Pod) {
	for i := range pods {
		p := &pods[i]
		if p.Labels[v1alpha1.ComponentLabel] == plan.APIServer && p.DeletionTimestamp.IsZero() && !podOf(p, plan.APIServer).Finished {
			servers = append(servers, p)
		}
	}
	slices.SortFunc(servers, func(a, b *corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	return servers
}

func extraSidecars(servers []*corev1.Pod) (all []plan.Pod) {
	for _, p := range servers {
		for _, status := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
			if !auxiliary.IsExtra(status.Name) {
				continue
			}
			sidecar := plan.Pod{
				Name: p.Name, Component: status.Name, Since: podOf(p, plan.APIServer).Since,
				Ready: status.Ready, Running: status.State.Running != nil,
			}
			detail := readContainer(&sidecar, &status)
			sidecar.Why = whyNotReady(sidecar, agentpod.Truncate(detail))
			all = append(all, sidecar)
		}
	}
	return all
}

// probeKMS connects to the API servers that run but are not ready, which their Service does not lead to.
func (r *Reconciler) probeKMS(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, servers []*corev1.Pod) *plan.Pod {
	if k := v.keyring(); k == nil || !slices.ContainsFunc(k.Encryption.Keys, func(key keyring.Key) bool { return key.Plugin != "" }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*probeLimit) // The server waits for each of its providers in turn.
	defer cancel()
	for _, p := range servers {
		pod := podOf(p, plan.APIServer)
		if pod.Ready || !pod.Running || p.Status.PodIP == "" {
			continue
		}
		address := net.JoinHostPort(p.Status.PodIP, strconv.Itoa(tenantinfo.APIPort))
		api, err := r.dial(tc, v, bootstrapIdentity, tenantaccess.WithDialer(func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{Timeout: probeLimit / 5}).DialContext(ctx, network, address)
		}))
		if err != nil { // The CA is unusable, which has its own condition.
			return nil
		}
		pod.Why = kmshealth.Failure(ctx, api.Clientset, client.ObjectKey{Namespace: system, Name: canaryName})
		api.Close()
		if pod.Why != "" {
			return &pod
		}
	}
	return nil
}

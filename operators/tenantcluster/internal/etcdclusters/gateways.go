package etcdclusters

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/workload"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Gateways returns the etcd gateways that exist or that API servers use. It sets CADigest only if hasKeyring is true.
func (r Client) Gateways(ctx context.Context, objects workload.Objects, hasKeyring bool) (all map[string]plan.ObservedEtcdGateway, err error) {
	all = map[string]plan.ObservedEtcdGateway{}
	for _, resource := range related.EtcdResources() {
		names := etcdnames.ForTenantComponent(plan.Namespace(r.Tenant), resource.Component())
		gateway := etcdGatewayUse(plan.EtcdGatewayURL(names), objects.Template(plan.APIServer).Spec, objects.Pods)
		gateway.Deployed = len(objects.Template(plan.EtcdGatewayName(names)).Spec.Containers) > 0
		if !gateway.Deployed && !gateway.InTemplate && len(gateway.Pods) == 0 {
			continue
		}
		if hasKeyring && err == nil {
			gateway.CADigest, err = r.etcdCADigest(ctx)
		}
		all[names.Name] = gateway
	}
	return all, err
}

func etcdGatewayUse(url string, template corev1.PodSpec, pods []corev1.Pod) plan.ObservedEtcdGateway {
	uses := func(pod corev1.PodSpec) bool {
		return slices.ContainsFunc(workload.Container(&pod, plan.APIServer).Args, func(arg string) bool { return strings.Contains(arg, url) })
	}
	gateway := plan.ObservedEtcdGateway{InTemplate: uses(template)}
	for i := range pods {
		switch pod := &pods[i]; {
		// Only API server pods that have not finished are counted.
		case pod.Labels[v1alpha1.ComponentLabel] != plan.APIServer, nodefit.IsFinished(pod):
		case uses(pod.Spec):
			gateway.Pods = append(gateway.Pods, pod.Name)
		default:
			gateway.DirectPods++
		}
	}
	return gateway
}

// etcdCADigest identifies the CAs that all of the tenant's gateways should have.
func (r Client) etcdCADigest(ctx context.Context) (string, error) {
	main := &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}}
	main.Namespace, main.Name = r.Tenant.Namespace, r.Tenant.Name
	var credentials etcdaccess.Credentials
	target, err := etcdaccess.Resolve(ctx, r.Client, main)
	if err == nil {
		credentials, err = etcdaccess.LoadCredentials(ctx, r.Client, target, metacluster.Owner, time.Minute)
	}
	if etcdaccess.IsUnresolved(err) {
		err = nil // The digest of an empty CA matches no gateway, so a rotation waits.
	}
	return etcdgatewayapi.CredentialsDigest(credentials.CA, nil), err
}

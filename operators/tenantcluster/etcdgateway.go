package tenantcluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/workload"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (r *Reconciler) observeEtcdGateways(ctx context.Context, obs *plan.Observed) error {
	var api appsv1.Deployment
	var pods corev1.PodList
	err := errors.Join(r.get(ctx, obs, plan.APIServer, &api), r.Client.List(ctx, &pods,
		client.InNamespace(plan.Namespace(obs.Tenant)), client.MatchingLabels{v1alpha1.ComponentLabel: plan.APIServer},
		client.UnsafeDisableDeepCopy))
	if err != nil {
		return err
	}
	obs.EtcdGateway.Gateways = map[string]plan.ObservedEtcdGateway{}
	for _, resource := range related.EtcdResources() {
		names := etcdnames.ForTenantComponent(plan.Namespace(obs.Tenant), resource.Component())
		var gateway appsv1.Deployment
		if err := r.get(ctx, obs, plan.EtcdGatewayName(names), &gateway); err != nil {
			return err
		}
		seen := etcdGatewayUse(plan.EtcdGatewayURL(names), api.Spec.Template.Spec, pods.Items)
		seen.Deployed = gateway.Name != ""
		if !seen.Deployed && !seen.InTemplate && len(seen.Pods) == 0 {
			continue
		}
		if seen.CADigest, err = r.etcdCADigest(ctx, obs); err != nil {
			return err
		}
		obs.EtcdGateway.Gateways[names.Name] = seen
	}
	return nil
}

func etcdGatewayUse(url string, template corev1.PodSpec, pods []corev1.Pod) plan.ObservedEtcdGateway {
	uses := func(pod corev1.PodSpec) bool {
		return slices.ContainsFunc(workload.Container(&pod, plan.APIServer).Args, func(arg string) bool { return strings.Contains(arg, url) })
	}
	seen := plan.ObservedEtcdGateway{InTemplate: uses(template)}
	for i := range pods {
		switch pod := &pods[i]; {
		case pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed:
		case uses(pod.Spec):
			seen.Pods = append(seen.Pods, pod.Name)
		default:
			seen.DirectPods++
		}
	}
	return seen
}

// etcdCADigest identifies the CAs that all of the tenant's gateways should have. Only a rotation needs it.
func (r *Reconciler) etcdCADigest(ctx context.Context, obs *plan.Observed) (string, error) {
	if obs.Rotation.Keyring == nil {
		return "", nil
	}
	main := &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}}
	main.Namespace, main.Name = obs.Tenant.Namespace, obs.Tenant.Name
	var credentials etcdaccess.Credentials
	target, err := etcdaccess.Resolve(ctx, r.Client, main)
	if err == nil {
		credentials, err = etcdaccess.LoadCredentials(ctx, r.Client, target, Owner, time.Minute)
	}
	if etcdaccess.IsUnresolved(err) {
		err = nil // The digest of no CA matches no gateway.
	}
	return etcdgatewayapi.CredentialsDigest(credentials.CA, nil), err
}

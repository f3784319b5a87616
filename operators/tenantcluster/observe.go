package tenantcluster

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizer"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// observe reads all that a decision needs: objects from the cache, credentials, and, once an API server is ready, the tenant itself.
func (r *Reconciler) observe(ctx context.Context, obs *plan.Observed) (*vault, error) {
	v, err := r.open(ctx, obs.Tenant)
	if err != nil {
		return nil, err
	}
	if err := r.observeCopies(ctx, obs, v); err != nil {
		return nil, err
	}
	obs.Credentials = v.credentials(obs.Tenant, obs.Now)
	for _, look := range []func(context.Context, *plan.Observed) error{
		r.observeNamespace, r.observeSizing, r.observeService, r.observeDeployments, r.observePods, r.observeEtcds,
		r.observePullSecrets,
	} {
		if err := look(ctx, obs); err != nil {
			return nil, err
		}
	}
	obs.Function = r.probeTenant(ctx, *obs, v)
	return v, r.observeFeatures(ctx, obs, v)
}

// get reads an object of the tenant's namespace; what is not there stays empty.
func (r *Reconciler) get(ctx context.Context, obs *plan.Observed, name string, into client.Object) error {
	return client.IgnoreNotFound(r.Client.Get(ctx, client.ObjectKey{Namespace: plan.Namespace(obs.Tenant), Name: name}, into))
}

// observeNamespace takes a namespace that has vanished since it was located for terminating, so that it is not recreated.
func (r *Reconciler) observeNamespace(ctx context.Context, obs *plan.Observed) error {
	if obs.NamespaceMissing {
		return nil
	}
	ns, err := r.readNamespace(ctx, r.Client, plan.Namespace(obs.Tenant))
	obs.Terminating = apierrors.IsNotFound(err) || !ns.DeletionTimestamp.IsZero()
	return client.IgnoreNotFound(err)
}

func (r *Reconciler) observeSizing(ctx context.Context, obs *plan.Observed) error {
	var sizing corev1.ConfigMap
	err := r.get(ctx, obs, plan.SizingConfigMap, &sizing)
	if err != nil {
		return err
	}
	obs.Sized = sizing.Name != ""
	obs.Sizing, err = sizer.State(ctx, r.Client, r.agentIndex, obs.Tenant)
	if r.Config.SizeInTemplate { // A resize is a rollout, which has its own condition.
		obs.Sizing.Resizing = nil
	}
	return err
}

func (r *Reconciler) observeService(ctx context.Context, obs *plan.Observed) error {
	var service corev1.Service
	err := r.get(ctx, obs, plan.APIServer, &service)
	obs.Address = service.Spec.ClusterIP
	for _, port := range service.Spec.Ports {
		obs.NodePort = port.NodePort
	}
	return err
}

func (r *Reconciler) observeDeployments(ctx context.Context, obs *plan.Observed) error {
	for _, component := range plan.Components {
		var d appsv1.Deployment
		if err := r.get(ctx, obs, component, &d); err != nil {
			return err
		}
		if d.Name != "" {
			obs.Deployments[component] = deploymentOf(d)
		}
	}
	return nil
}

func deploymentOf(d appsv1.Deployment) plan.Deployment {
	return plan.Deployment{
		Version: d.Spec.Template.Annotations[plan.VersionAnnotation], Replicas: *d.Spec.Replicas,
		Updated: d.Status.UpdatedReplicas, Ready: d.Status.ReadyReplicas, Total: d.Status.Replicas,
		Current: d.Status.ObservedGeneration >= d.Generation,
		Hash:    d.Spec.Template.Annotations[plan.HashAnnotation], CreateFailure: deploymentCreateFailure(d),
		EtcdServers: plan.CountEtcdServers(d.Spec.Template.Spec), GatewayImage: plan.GatewayImage(d.Spec.Template.Spec),
	}
}

func (r *Reconciler) observePods(ctx context.Context, obs *plan.Observed) error {
	var list corev1.PodList
	if err := r.Client.List(ctx, &list, client.InNamespace(plan.Namespace(obs.Tenant)), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for i := range list.Items {
		if component := list.Items[i].Labels[plan.PreflightLabel]; component != "" {
			obs.Preflights = append(obs.Preflights, podOf(&list.Items[i], component))
		}
		if component := list.Items[i].Labels[v1alpha1.ComponentLabel]; component != "" {
			pod := podOf(&list.Items[i], component)
			if !r.Config.SizeInTemplate && !auxiliary.IsExtra(component) { // The sizer reports those.
				pod.Unsized = sizer.Unsized(&list.Items[i], component, plan.EffectiveSize(obs.Tenant, component).Requirements())
			}
			pod.Empty = plan.IsEtcd(component) && etcdset.ReadPod(&list.Items[i]).Empty
			obs.Pods = append(obs.Pods, pod)
		}
	}
	return nil
}

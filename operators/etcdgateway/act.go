package etcdgateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/templatesize"
)

// act updates the gateway. It stores the configuration before pushing it, so no new pod starts with an older one.
func (r *Reconciler) act(ctx context.Context, g *gateway) error {
	if g.Problem != "" {
		return nil
	}
	config := g.desiredConfig()
	var err error
	if config.Routing, err = r.maintainRouting(ctx, g); err != nil {
		return err
	}
	if err := g.recordWriteProblem(r.storeConfig(ctx, g, config)); err != nil {
		return err
	}
	// The pods of an imported cluster cannot be rendered without spec.gateway, which names their TLS Secret.
	if g.Problem == "" && (g.Cluster.Spec.Gateway != nil || !g.target.Imported) {
		err = g.recordWriteProblem(r.applyObjects(ctx, g))
	}
	err = errors.Join(err, g.recordWriteProblem(r.applyBackendCredentials(ctx, g)))
	g.ConfigVersion, g.Problem = g.config.Version, cmp.Or(g.Problem, g.backendProblem, g.replicaFailure())
	g.Backends, g.Routes = g.describeRouting()
	for i, ack := range r.push(ctx, g) {
		g.Replicas = append(g.Replicas, g.replica(&g.pods[i], ack))
	}
	return err
}

func (g *gateway) replicaFailure() string {
	for _, c := range cmp.Or(g.deployment, &appsv1.Deployment{}).Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			return agentpod.Refused(c.Message).Message
		}
	}
	return ""
}

// applyObjects applies the gateway's objects. It also runs while a removal waits for clients to leave the gateway.
func (r *Reconciler) applyObjects(ctx context.Context, g *gateway) error {
	if r.Config.Image == "" {
		return userError("the master-operator has no image for etcd-gateway; set its flag --etcd-gateway-image")
	}
	objects, err := r.secrets(ctx, g)
	if err != nil {
		return err
	}
	copies, pullSecrets, err := r.pullSecrets(ctx, g)
	if err != nil {
		return err
	}
	dedicated, _ := v1alpha1.EtcdComponent(g.target.Name)
	component := auxiliary.EtcdGateway(dedicated)
	size, err := templatesize.Of(ctx, r.Client, g.target.Tenant, component, component.InitialSize(g.requested().MemoryLimit))
	if err != nil {
		return err
	}
	deployment := agentrun.WithRetry(g.newDeployment(r.Config, size, pullSecrets), g.deployment, g.Now)
	objects = append(objects, copies...)
	return r.apply(ctx, g, append(objects, g.service(), g.disruptionBudget(), deployment)...)
}

func (r *Reconciler) apply(ctx context.Context, g *gateway, objects ...client.Object) error {
	applier := apply.Applier{Client: r.Cache, Owner: agentrun.FieldManager, History: r.writes.Of(g.Cluster)}
	for _, object := range objects {
		if err := r.checkNameIsFree(ctx, g, object); err != nil {
			return err
		}
		if _, err := applier.Apply(ctx, object); err != nil {
			return err
		}
	}
	return nil
}

// checkNameIsFree protects an object of a user, or of another cluster, from being overwritten.
func (r *Reconciler) checkNameIsFree(ctx context.Context, g *gateway, wanted client.Object) error {
	kind, err := r.Client.GroupVersionKindFor(wanted)
	if err != nil {
		return err
	}
	empty, err := r.Client.Scheme().New(kind)
	if err != nil {
		return err
	}
	existing, key := empty.(client.Object), client.ObjectKeyFromObject(wanted)
	if err = r.Cache.Get(ctx, key, existing); apierrors.IsNotFound(err) {
		err = r.Direct.Get(ctx, key, existing)
	}
	if err == nil && !g.owns(existing) {
		return userError(fmt.Sprintf("%s %s exists and does not belong to the gateway; rename or delete it", kind.Kind, key))
	}
	return client.IgnoreNotFound(err)
}

// remove deletes the gateway's objects. The ConfigMap goes last, so that an interrupted removal is noticed and resumed.
func (r *Reconciler) remove(ctx context.Context, g *gateway) error {
	if !g.located() {
		return nil
	}
	for _, list := range []client.ObjectList{
		&appsv1.DeploymentList{}, &corev1.ServiceList{}, &policyv1.PodDisruptionBudgetList{}, &corev1.SecretList{},
		&corev1.ConfigMapList{},
	} {
		err := r.Cache.List(ctx, list, client.InNamespace(g.target.Namespace), client.MatchingLabels(g.selector()))
		err = errors.Join(err, apimeta.EachListItem(list, func(o runtime.Object) error {
			return client.IgnoreNotFound(r.Client.Delete(ctx, o.(client.Object)))
		}))
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *Reconciler) restoreSpec(ctx context.Context, g *gateway) error {
	if err := agentrun.Edit(ctx, r.Client, g.Cluster, func() bool { g.Cluster.Spec.Gateway = g.spec; return true }); err != nil {
		return err
	}
	r.Recorder.Eventf(g.Cluster, nil, corev1.EventTypeWarning, "GatewayRestored", "Reconcile",
		"the EtcdCluster was recreated without spec.gateway, so its last value was restored; unset it to remove the gateway")
	return nil
}

package tenantcluster

import (
	"context"
	"errors"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	policyplan "github.com/metapilot/metapilot/operators/upgradepolicy/plan"
)

func (r *Reconciler) observeUpgrade(ctx context.Context, obs *plan.Observed, _ *vault) error {
	var pods corev1.PodList
	if err := r.Client.List(ctx, &pods, client.InNamespace(plan.Namespace(obs.Tenant)), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	observeVersions(&obs.Upgrade, pods.Items)
	if err := errors.Join(r.observeDeployedImages(ctx, obs), r.observeUpgradePolicies(ctx, obs)); err != nil {
		return err
	}
	return r.observeUpgradeChecks(ctx, obs, pods.Items)
}

func observeVersions(state *plan.UpgradeState, pods []corev1.Pod) {
	for i := range pods {
		p := &pods[i]
		if component := p.Labels[plan.UpgradeCheckLabel]; component != "" {
			state.CheckPods = append(state.CheckPods, podOf(p, component))
		}
		component, version := p.Labels[v1alpha1.ComponentLabel], p.Annotations[plan.VersionAnnotation]
		if pod := podOf(p, component); component != "" && version != "" && !pod.Finished {
			state.Pods = append(state.Pods, plan.VersionedPod{
				Component: component, Version: version, Ready: pod.Ready, Terminating: pod.Terminating,
			})
		}
	}
}

func (r *Reconciler) observeDeployedImages(ctx context.Context, obs *plan.Observed) error {
	obs.Upgrade.Images = map[string]string{}
	record := func(component string, spec corev1.PodSpec) {
		if len(spec.Containers) > 0 {
			obs.Upgrade.Images[component] = spec.Containers[0].Image
		}
		for _, sidecar := range spec.InitContainers {
			obs.Upgrade.Images[sidecar.Name] = sidecar.Image
		}
	}
	if set := obs.Etcd.Spec; set != nil {
		record(plan.Etcd, set.Template.Spec)
	}
	for component := range obs.Deployments {
		var d appsv1.Deployment
		if err := r.get(ctx, obs, component, &d); err != nil {
			return err
		}
		record(component, d.Spec.Template.Spec)
	}
	return nil
}

// observeUpgradePolicies waits on the cache, but starts only on a current read: a policy may have been created together
// with the change of the version.
func (r *Reconciler) observeUpgradePolicies(ctx context.Context, obs *plan.Observed) error {
	verdict, err := upgradeVerdict(ctx, r.Client, obs.Tenant)
	if u := obs.Tenant.Status.Upgrade; err == nil && u.Pending() && !u.InProgress() && len(verdict.WaitsFor) == 0 {
		verdict, err = upgradeVerdict(ctx, r.Direct, obs.Tenant)
	}
	obs.Upgrade.WaitsFor, obs.Upgrade.PolicyTemplates = verdict.WaitsFor, verdict.LatestTemplates
	return err
}

func upgradeVerdict(ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster) (policyplan.Verdict, error) {
	var policies v1alpha1.UpgradePolicyList
	if err := reader.List(ctx, &policies, client.InNamespace(tc.Namespace)); err != nil {
		return policyplan.Verdict{}, fmt.Errorf("listing UpgradePolicies: %w", err)
	}
	return policyplan.VerdictFor(tc, policies.Items), nil
}

// admittedTenants maps an UpgradePolicy to the tenants that it has let start.
func admittedTenants(_ context.Context, o client.Object) (requests []reconcile.Request) {
	if policy, ok := o.(*v1alpha1.UpgradePolicy); ok {
		for _, admitted := range policy.Status.Admitted {
			key := client.ObjectKey{Namespace: policy.Namespace, Name: admitted.Name}
			requests = append(requests, reconcile.Request{NamespacedName: key})
		}
	}
	return requests
}

func (r *Reconciler) actOnUpgrade(ctx context.Context, tc *v1alpha1.TenantCluster, _ *vault, p plan.Plan) (bool, error) {
	var problem error
	for _, pod := range p.Upgrade.CheckPods {
		if err := r.Client.Create(ctx, pod, client.FieldOwner(Owner)); client.IgnoreAlreadyExists(err) != nil {
			problem = errors.Join(problem, fmt.Errorf("creating pod %s: %w", client.ObjectKeyFromObject(pod), err))
		}
	}
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`,
		fluxmeta.ReconcileRequestAnnotation, p.Upgrade.SnapshotRequest)
	for _, name := range p.Upgrade.RequestSnapshot {
		backup := &v1alpha1.EtcdBackup{}
		backup.Namespace, backup.Name = tc.Namespace, name
		err := r.Client.Patch(ctx, backup, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(Owner))
		if client.IgnoreNotFound(err) != nil {
			problem = errors.Join(problem, fmt.Errorf("requesting a snapshot from EtcdBackup %s: %w", name, err))
		}
	}
	return false, problem // The pods' watch, or the next poll, shows the effect.
}

// emitUpgradeEvent reports each phase that an upgrade enters.
func (r *Reconciler) emitUpgradeEvent(before, after *v1alpha1.TenantCluster) {
	previous, u := before.Status.Upgrade, after.Status.Upgrade
	if u != nil && (previous == nil || previous.Phase != u.Phase) {
		r.Recorder.Eventf(after, nil, corev1.EventTypeNormal, "Upgrade"+string(u.Phase), "Upgrade", "%.1000s", u.Message)
	}
}

// settledGeneration is the generation that the status may claim while the spec is being applied. A pending upgrade has
// not reached the current one, even if that was reported while the tenant was Stalled.
func settledGeneration(tc *v1alpha1.TenantCluster, stored int64) int64 {
	if tc.Status.Upgrade.Pending() && tc.Generation > 1 {
		return min(stored, tc.Generation-1)
	}
	return stored
}

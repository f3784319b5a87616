package workload

import (
	"context"
	"errors"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
)

func (r *Reconciler) remove(ctx context.Context, objects []metav1.Object) (errs error) {
	for _, o := range objects {
		// No grace period: the only pod here is the preflight pod, and on a dead node it would block its successor.
		errs = errors.Join(errs, client.IgnoreNotFound(r.Client.Delete(ctx, o.(client.Object), client.GracePeriodSeconds(0))))
	}
	return errs
}

// applier returns an Applier that detects drift against the cache, and for the StatefulSet against the observed copy.
func (r *Reconciler) applier(cache client.Client, live *liveSet) apply.Applier {
	return apply.Applier{Client: observedSet{cache, live.StatefulSet}, Owner: fieldManager, History: r.writes.Of(live.Cluster)}
}

// observedSet is a client that returns the StatefulSet as the plan saw it, so a later resize is not reverted as drift.
type observedSet struct {
	client.Client
	set *appsv1.StatefulSet
}

func (c observedSet) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if into, isSet := o.(*appsv1.StatefulSet); isSet && c.set != nil {
		c.set.DeepCopyInto(into)
		return nil
	}
	return c.Client.Get(ctx, key, o, opts...)
}

// Apply fails with a conflict if the observed StatefulSet has been deleted. It would otherwise create a new one, whose
// members all start at once with a template that was meant for a rolling update.
func (c observedSet) Apply(ctx context.Context, config runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
	if o, ok := config.(client.Object); ok && c.set != nil && o.GetObjectKind().GroupVersionKind().Kind == "StatefulSet" {
		o.SetUID(c.set.UID)
	}
	return c.Client.Apply(ctx, config, opts...)
}

// applyAndRestart applies the objects, then restarts a member. Any error, except on the PDB, skips the restart, unless
// that is a rescue. After a failed dry run the objects are applied: a hibernation or restore must not wait for a webhook on pods.
func (r *Reconciler) applyAndRestart(ctx context.Context, cache client.Client, live *liveSet, objects []metav1.Object, step disruption.Step) (errs error) {
	for _, o := range objects {
		var err error
		if pod, isPreflight := o.(*corev1.Pod); isPreflight {
			err = r.startPreflight(ctx, live, pod)
		} else {
			_, err = r.applier(cache, live).Apply(ctx, o.(client.Object))
		}
		if _, isBudget := o.(*policyv1.PodDisruptionBudget); err != nil && !isBudget && !live.NeedsRescue(step.Restart) {
			step = disruption.Step{}
		}
		errs = errors.Join(errs, err)
	}
	return errors.Join(errs, r.restart(ctx, live, step))
}

// restart deletes a member's pod. For a ready one, status.rollingOut must be stored first, just as the membership
// controller stores status.disruption before it acts. Both are on one object, so one of the two sees the other.
func (r *Reconciler) restart(ctx context.Context, live *liveSet, step disruption.Step) error {
	if pod := live.PodsByName[step.Restart]; pod == nil || nodefit.IsPodReady(pod) && !live.Cluster.Status.RollingOut {
		return nil
	}
	restarted, err := live.Restart(ctx, live.Workload, step)
	if restarted {
		r.Recorder.Eventf(live.Cluster, nil, corev1.EventTypeNormal, etcdset.RollingOutReason, "Restart",
			"Restarting %s for a new pod template or size", step.Restart)
	}
	return err
}

// startPreflight creates the pod that tries a new template. If admission refuses it, Create returns that error.
func (r *Reconciler) startPreflight(ctx context.Context, live *liveSet, pod *corev1.Pod) error {
	if _, err := member.AdmitPreflight(ctx, r.Client, r.Direct, pod, live.Replacement.Size); err != nil {
		return err
	}
	return agentrun.Create(ctx, r.Client, pod)
}

package etcdmirror

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/exclusive"
	"github.com/metapilot/metapilot/operators/internal/member"
)

func (r *Reconciler) act(ctx context.Context, s *state, p *plan.Plan) error {
	sendRequests(ctx, s, p)
	switch p.Workload {
	case plan.Run, plan.Serve:
		if err := r.claim(ctx, s); err != nil {
			return err
		}
		if err := r.run(ctx, s, p); err != nil {
			return err
		}
	case plan.Remove:
		return errors.Join(r.remove(ctx, s), r.leaveSource(ctx, s, p))
	}
	if p.Restore != nil {
		return agentrun.Create(ctx, r.Client, s.newRestore(p.Restore))
	}
	return nil
}

// claim records the mirror in both clusters' status. Another operation there is an error only before the mirror starts.
func (r *Reconciler) claim(ctx context.Context, s *state) error {
	for _, c := range s.claims() {
		other, err := exclusive.Acquire(ctx, r.Client, r.Direct, c.cluster, c.claim)
		if err != nil {
			return err
		}
		if other != "" && s.Mirror.Status.Phase == v1alpha1.MirrorPreflight {
			return fmt.Errorf("%s has started to use EtcdCluster %s", other, c.cluster.Name)
		}
	}
	return nil
}

func (r *Reconciler) run(ctx context.Context, s *state, p *plan.Plan) error {
	secret := &corev1.Secret{ObjectMeta: meta(s.Mirror, secretName(s.Mirror)), Data: s.secretData}
	objects := []client.Object{secret}
	copies, _ := s.inputs.PullSecrets(secret.ObjectMeta, nil)
	for _, pullSecret := range copies {
		objects = append(objects, pullSecret)
	}
	if s.Mirror.Spec.Learner != nil {
		return r.runLearner(ctx, s, p, objects)
	}
	return r.apply(ctx, s, append(objects, agentrun.WithRetry(s.newDeployment(r.Config), s.deployment, s.Now))...)
}

func (r *Reconciler) apply(ctx context.Context, s *state, objects ...client.Object) error {
	applier := apply.Applier{Client: r.Cache, Owner: agentrun.FieldManager, History: r.writes.Of(s.Mirror)}
	for _, object := range objects {
		if _, err := applier.Apply(ctx, object); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reconciler) runLearner(ctx context.Context, s *state, p *plan.Plan, secrets []client.Object) error {
	if err := r.changeFinalizer(ctx, s.Mirror, controllerutil.AddFinalizer); err != nil {
		return err
	}
	if s.volume == nil && p.Workload == plan.Run {
		if err := agentrun.Create(ctx, r.Client, s.newVolume()); err != nil {
			return err
		}
	}
	if err := r.apply(ctx, s, append(secrets, s.newService())...); err != nil {
		return err
	}
	return r.rollOutLearner(ctx, s, p, s.newLearner(r.Config, p))
}

func (r *Reconciler) remove(ctx context.Context, s *state) error {
	errs := []error{
		agentrun.Delete(ctx, r.Client, s.deployment), agentrun.Delete(ctx, r.Client, s.learner),
		agentrun.Delete(ctx, r.Client, s.service), agentrun.Delete(ctx, r.Client, s.secret),
	}
	for _, c := range s.claims() {
		errs = append(errs, exclusive.Release(ctx, r.Client, c.cluster, c.claim.UID))
	}
	return errors.Join(errs...)
}

// leaveSource removes the learner from the source. It only logs a failure, as the source is often gone after promotion.
func (r *Reconciler) leaveSource(ctx context.Context, s *state, p *plan.Plan) error {
	if !p.RemoveLearner {
		return nil
	}
	switch err := r.removeLearner(ctx, s); {
	case err == nil: // The finalizer is removed below.
	case !p.GiveUp:
		ctrl.LoggerFrom(ctx).Info("The learner is still a member of the source", "error", err.Error())
		return nil
	default:
		r.Recorder.Eventf(s.Mirror, nil, corev1.EventTypeWarning, "LearnerNotRemoved", "Delete", "the source may still list "+
			"the learner %s: %s; remove it with etcdctl member remove", workloadName(s.Mirror), agentpod.Truncate(err.Error()))
	}
	p.Status.Learner, p.Recheck = nil, 0
	return r.changeFinalizer(ctx, s.Mirror, controllerutil.RemoveFinalizer)
}

func (r *Reconciler) removeLearner(ctx context.Context, s *state) error {
	if s.Source == nil {
		return fmt.Errorf("EtcdCluster %s does not exist", s.Mirror.Spec.Source.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*agentrun.CallTimeout)
	defer cancel()
	source, err := etcdaccess.Resolve(ctx, r.Client, s.Source)
	if err != nil {
		return err
	}
	access, err := member.AccessTo(ctx, r.Direct, source, nil)
	if err != nil {
		return err
	}
	c, err := access.Connect(ctx, source.Endpoints()...)
	if err != nil {
		return err
	}
	defer c.Close()
	list, err := c.MemberList(ctx)
	if err != nil {
		return err
	}
	for _, m := range list.Members {
		if m.IsLearner && slices.Contains(m.PeerURLs, peerURL(s.Mirror)) && (m.Name == "" || m.Name == workloadName(s.Mirror)) {
			_, err = c.MemberRemove(ctx, m.ID)
		}
	}
	return err
}

// changeFinalizer updates m in place, so that the status is written at the new resource version.
func (r *Reconciler) changeFinalizer(ctx context.Context, m *v1alpha1.EtcdMirror, change func(client.Object, string) bool) error {
	err := agentrun.Edit(ctx, r.Client, m, func() bool { return change(m, plan.Finalizer) })
	if m.DeletionTimestamp != nil {
		return client.IgnoreNotFound(err)
	}
	return err
}

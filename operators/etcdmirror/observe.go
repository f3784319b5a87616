package etcdmirror

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/exclusive"
)

// state is the input of the plan, and what is needed to carry it out.
type state struct {
	plan.Observed

	// What exists.
	secret     *corev1.Secret
	deployment *appsv1.Deployment
	learner    *appsv1.StatefulSet
	service    *corev1.Service
	volume     *corev1.PersistentVolumeClaim
	pods       []corev1.Pod
	clients    sync.Map // of the agents that have reported, by pod

	// What the agents need. It is complete unless there is a SetupProblem.
	inputs      agentrun.Inputs
	secretData  agentrun.Files
	etcdImage   string
	etcdVersion string
}

func (s *state) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: s.Mirror.Namespace, Name: name}
}

func (s *state) reject(reason, format string, args ...any) {
	s.SetupProblem = cmp.Or(s.SetupProblem, agentpod.Problem{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// claimed is a cluster with the mirror's claim on it.
type claimed struct {
	cluster *v1alpha1.EtcdCluster
	claim   v1alpha1.EtcdOperationClaim
}

// claims returns the mirror's entries for status.operations. The source's is read-only, so mirrors can share it.
func (s *state) claims() (all []claimed) {
	if s.Target != nil {
		all = append(all, claimed{s.Target, exclusive.ClaimOf(kind, s.Mirror, false)})
	}
	if s.Source != nil {
		all = append(all, claimed{s.Source, exclusive.ClaimOf(kind, s.Mirror, true)})
	}
	return all
}

func (r *Reconciler) observe(ctx context.Context, m *v1alpha1.EtcdMirror) (*state, error) {
	s := &state{Now: r.Clock.Now(), Mirror: m, Headroom: agentapi.MirrorHeadroom}
	s.Request, _ = fluxmeta.ReconcileAnnotationValue(m.Annotations)
	steps := []func(context.Context, *state) error{r.observeClusters, r.observeObjects, r.observeAgents}
	if m.Status.Phase != v1alpha1.MirrorPromoted && m.DeletionTimestamp == nil {
		steps = append(steps, r.observeInputs, r.observeLearnerInputs, r.observePromotion)
	}
	return s, agentrun.Observe(ctx, s, steps...)
}

func (r *Reconciler) observeClusters(ctx context.Context, s *state) (err error) {
	if s.Source, err = agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Direct, s.key(s.Mirror.Spec.Source.Name)); err != nil {
		return err
	}
	if s.Target, err = agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Direct, s.key(s.Mirror.Spec.Target.Name)); err != nil {
		return err
	}
	for _, c := range s.claims() {
		other, err := exclusive.Conflict(ctx, r.Direct, c.cluster, c.claim)
		if err != nil {
			return err
		}
		if other != "" {
			s.Conflict = fmt.Sprintf("%s is using EtcdCluster %s", other, c.cluster.Name)
		}
	}
	return nil
}

func (r *Reconciler) observeObjects(ctx context.Context, s *state) (err error) {
	m := s.Mirror
	if s.secret, err = agentrun.FindOwned[corev1.Secret](ctx, r.Direct, m, kind, secretName(m), &s.SetupProblem); err != nil {
		return err
	}
	if m.Status.Phase == v1alpha1.MirrorPreflight || m.Status.Phase == v1alpha1.MirrorPromoting {
		if s.Restore, err = agentrun.FindOwned[v1alpha1.EtcdRestore](ctx, r.Direct, m, kind, restoreName(m), &s.SetupProblem); err != nil {
			return err
		}
	}
	if m.Spec.Learner == nil {
		s.deployment, err = agentrun.FindOwned[appsv1.Deployment](ctx, r.Direct, m, kind, workloadName(m), &s.SetupProblem)
		return err
	}
	if s.learner, err = agentrun.FindOwned[appsv1.StatefulSet](ctx, r.Direct, m, kind, workloadName(m), &s.SetupProblem); err != nil {
		return err
	}
	if s.service, err = agentrun.FindOwned[corev1.Service](ctx, r.Direct, m, kind, workloadName(m), &s.SetupProblem); err != nil {
		return err
	}
	s.volume, err = agentrun.FindOwned[corev1.PersistentVolumeClaim](ctx, r.Direct, m, kind, workloadName(m), &s.SetupProblem)
	if s.volume != nil && s.volume.DeletionTimestamp != nil { // With a SetupProblem, the pod is not replaced.
		s.reject(v1alpha1.VolumeDeletedReason, "PersistentVolumeClaim %s is being deleted, and lasts only as long as the "+
			"learner's pod; if the source works, recreate this EtcdMirror, and otherwise set the reclaim policy of "+
			"the claim's PersistentVolume to Retain, and recreate the claim as docs/reference/mirrors.md describes", s.volume.Name)
	}
	return err
}

package etcdrestore

import (
	"context"
	"errors"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// findTask reads an agent's pod, and interprets it and the result with which it has exited. An unrelated pod of the
// same name is not returned, and so never deleted.
func (r *Reconciler) findTask(ctx context.Context, s *state, key client.ObjectKey, role string) (*corev1.Pod, plan.Task, error) {
	pod, err := agentrun.Find[corev1.Pod](ctx, r.Direct, key)
	if pod == nil || pod.Labels[agentrun.NameLabel] != agentrun.Name || pod.Labels[agentrun.RoleLabel] != role {
		return nil, plan.Task{}, err
	}
	task := plan.Task{State: agentpod.StateOf(pod, s.Now), Foreign: pod.Annotations[plan.UIDAnnotation] != string(s.Restore.UID)}
	switch result := agentrun.ExitResult(pod); {
	case task.Foreign: // The result is that of another EtcdRestore.
	case result.Refusal == nil:
		task.Result = resultOf(result)
	case result.VolumeChanged, result.Refusal.Reason == agentapi.ReasonFailed,
		result.Refusal.Reason == agentapi.ReasonSourceUnreachable:
		task.Problem = agentrun.AsProblem(result.Refusal) // The input is not at fault, so the pod is retried.
	default:
		task.Refusal = agentrun.AsProblem(result.Refusal)
	}
	return pod, task, nil
}

func resultOf(r agentapi.Result) *plan.Result {
	if !r.Done || r.Refusal != nil {
		return nil
	}
	return &plan.Result{
		Revision: r.Revision, Time: r.DataTime, Hash: r.Hash, OwnerID: r.Owner, OwnerName: r.Cluster,
		LatestRevision: r.HighestRevision, HasCredentials: r.HasBundle, ClusterID: r.ClusterID, NewRevision: r.NewRevision,
		Data: agentrun.RestoredData(r), KMSSamples: r.KMSSamples,
	}
}

func (r *Reconciler) observePrepare(ctx context.Context, s *state) (err error) {
	if s.Restore.Spec.Backup == nil {
		return nil
	}
	secret, err := agentrun.Find[corev1.Secret](ctx, r.Direct, s.key(secretName(s.Restore)))
	if err != nil {
		return err
	}
	s.tls = agentrun.Stored(secret)
	if s.preparePod, s.Prepare, err = r.findTask(ctx, s, s.key(plan.PrepareName(s.Restore)), prepareRole); s.preparePod == nil {
		return err
	}
	s.Prepare.Stale = agentrun.IsMisplaced(s.preparePod, s.placement)
	s.ExpectedRevision, _ = strconv.ParseInt(s.preparePod.Annotations[expectedAnnotation], 10, 64) // It is optional.
	if !s.prepareServes() {
		return nil
	}
	s.Prepare.Result = nil // Only a running agent serves the data.
	s.Prepare.Foreign = s.Prepare.Foreign || secret == nil
	if s.Prepare.Running && !s.Prepare.Foreign && !s.Prepare.Terminating && !r.pollPrepare(ctx, s) {
		s.Prepare.Problem = agentpod.Unreachable(s.preparePod.Name, s.Now.Sub(s.Prepare.Since))
	}
	return nil
}

func (r *Reconciler) observeBackupEnd(ctx context.Context, s *state) (err error) {
	if s.backup != nil && s.preparePod == nil && s.Restore.Status.Phase == v1alpha1.RestoreVerifying {
		s.reportedRevision, err = agentrun.StoredRevision(ctx, r.Direct, r.Locate, s.backup)
	}
	return err
}

// observeAgent lets the pod of spec.agent take the place of the prepare pod.
func (r *Reconciler) observeAgent(ctx context.Context, s *state) error {
	from := s.Restore.Spec.Agent
	if from == nil {
		return nil
	}
	pod, podErr := agentrun.Find[corev1.Pod](ctx, r.Direct, s.key(from.PodName))
	secret, err := agentrun.Find[corev1.Secret](ctx, r.Direct, s.key(from.SecretName))
	if pod == nil || secret == nil || pod.Labels[agentrun.NameLabel] != agentrun.Name {
		return errors.Join(podErr, err)
	}
	s.preparePod, s.Prepare.State, s.tls = pod, agentpod.StateOf(pod, s.Now), map[string][]byte{}
	for _, file := range agentrun.TLSFiles {
		s.tls[file] = secret.Data[file]
	}
	if s.Prepare.Running && !s.Prepare.Terminating {
		r.pollPrepare(ctx, s)
	}
	return nil
}

func (r *Reconciler) pollPrepare(ctx context.Context, s *state) bool {
	agent, result, ok := agentrun.Poll(ctx, r.Locate, s.preparePod, s.tls, (*agentapi.Client).Result)
	s.prepare, s.Prepare.Result = agent, resultOf(result)
	return ok
}

func (r *Reconciler) observeSeed(ctx context.Context, s *state) (err error) {
	if s.Names.Namespace == "" {
		return nil
	}
	if s.seedPod, s.Seed, err = r.findTask(ctx, s, s.dataKey(s.seedName()), seedRole); s.seedPod == nil {
		return err
	}
	s.Seed.Stale = s.Seed.Result == nil && s.seedPod.Annotations[sourceAnnotation] != s.sourceUID() ||
		s.workload != nil && agentrun.IsMisplaced(s.seedPod, s.workload.Spec.Template.Spec)
	return nil
}

// sourceUID identifies the prepare pod from which a seed pod can download.
func (s *state) sourceUID() string {
	if !s.Prepare.Running || s.Prepare.Terminating {
		return ""
	}
	return string(s.preparePod.UID)
}

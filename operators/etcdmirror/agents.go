package etcdmirror

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// observeAgents polls all replicas at the same time.
func (r *Reconciler) observeAgents(ctx context.Context, s *state) error {
	var pods corev1.PodList
	if err := r.Cache.List(ctx, &pods, client.InNamespace(s.Mirror.Namespace), client.MatchingLabels(labels(s.Mirror))); err != nil {
		return fmt.Errorf("listing agent pods: %w", err)
	}
	s.pods = slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return nodefit.IsFinished(&p) })
	slices.SortFunc(s.pods, func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	s.Agents = make([]plan.Agent, len(s.pods))
	var polls sync.WaitGroup
	for i := range s.pods {
		pod, agent := &s.pods[i], &s.Agents[i]
		agent.Name, agent.State = pod.Name, agentpod.StateOf(pod, s.Now)
		if refusal := agentrun.ExitResult(pod).Refusal; refusal != nil {
			agent.Problem = agentrun.AsProblem(refusal)
		}
		if !agent.Running || agent.Terminating || s.secret == nil {
			continue
		}
		polls.Go(func() {
			c, status, ok := agentrun.Poll(ctx, r.Locate, pod, s.secret.Data, (*agentapi.Client).MirrorStatus)
			if ok { // Otherwise Report stays nil, and the plan reports the agent as unreachable.
				agent.Report = reportOf(status)
				s.clients.Store(pod.Name, c)
			}
		})
	}
	polls.Wait()
	if problem := agentrun.CreateProblem(s.deployment); problem.Reason != "" { // Reported as an agent without a pod.
		s.Agents = append(s.Agents, plan.Agent{Problem: problem})
	}
	return nil
}

func (s *state) client(pod string) *agentapi.Client {
	c, _ := s.clients.Load(pod)
	return c.(*agentapi.Client)
}

func reportOf(status agentapi.MirrorStatus) *plan.Report {
	report := &plan.Report{
		Refusal: agentrun.AsProblem(status.Refusal), Started: status.Started, Leader: status.Leader,
		Complete: status.Complete, NoCopy: status.NoCopy, Promoted: status.Promoted, SourceReachable: status.SourceReachable,
		CopiedKeys: status.CopiedKeys, Revision: status.Revision, SourceRevision: status.SourceRevision,
		TargetRevision: status.TargetRevision, SyncedUntil: status.SyncedUntil, TargetClusterID: status.TargetClusterID,
		Check: checkOf(status.Check), RevisionCheck: checkOf(status.RevisionCheck),
	}
	switch report.Refusal.Reason {
	case agentapi.ReasonMirrorRevisionTooLow:
		report.RevisionTooLow = true
	case agentapi.ReasonSourceUnreachable, agentapi.ReasonMirrorTargetUnreachable, agentapi.ReasonFailed:
		report.Refusal.Transient = true
	}
	if status.Check != nil {
		report.HandledRequest = status.Check.Request
	}
	if status.MemberID != "" {
		report.Learner = &v1alpha1.MirrorLearnerStatus{MemberID: status.MemberID, InitialCluster: status.InitialCluster}
	}
	return report
}

func checkOf(c *agentapi.MirrorCheck) *v1alpha1.MirrorCheck {
	if c == nil {
		return nil
	}
	return &v1alpha1.MirrorCheck{
		Time: metav1.NewTime(c.Time.Truncate(time.Second)), RequestedRevision: c.RequestedRevision, Revision: c.Revision,
		Keys: c.Keys, Differences: c.Differences, Examples: c.Examples, Error: c.Error,
	}
}

// sendRequests asks an agent to promote or check. A failure is only logged, because the plan repeats the request.
func sendRequests(ctx context.Context, s *state, p *plan.Plan) {
	ctx, cancel := context.WithTimeout(ctx, agentrun.CallTimeout)
	defer cancel()
	var err error
	switch spec := s.Mirror.Spec; {
	case p.Promote != "":
		err = s.client(p.Promote).PromoteMirror(ctx, spec.Promote != nil && spec.Promote.Force)
	case p.Check != "":
		err = s.client(p.Check).CheckMirror(ctx, s.Request, consistencyCheck(s.Mirror).Revision)
	}
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to send a request to the agent")
	}
}

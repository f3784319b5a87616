package etcdbackup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	"github.com/robfig/cron/v3"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
)

// state is the input of the plan, and the objects that are needed to carry it out.
type state struct {
	plan.Observed

	// What exists.
	deployment *appsv1.Deployment
	secret     *corev1.Secret
	drillPod   *corev1.Pod
	drillExit  agentapi.Result
	agent      *agentapi.Client

	// What should exist. It is set only if the cluster may be backed up and there is no SetupProblem.
	target   etcdaccess.Target
	inputs   agentrun.Inputs
	desired  []client.Object
	template string // hash of the agent's pod template
	newDrill *corev1.Pod
	moved    agentapi.Move
	// tenantDigests maps the digest of all backed-up keys to that of the tenant's own, which a key rotation waits for.
	tenantDigests map[string]string
}

func (r *Reconciler) observe(ctx context.Context, b *v1alpha1.EtcdBackup) (s *state, err error) {
	s = &state{Now: r.Clock.Now(), Backup: b}
	s.Request, _ = fluxmeta.ReconcileAnnotationValue(b.Annotations)
	if s.Cluster, err = agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Client, clusterKey(b)); err != nil {
		return nil, err
	}
	err = agentrun.Observe(ctx, s, r.observeObjects, r.observeMove, r.render, r.observeAgent,
		r.observeDrill, r.checkFit, r.observeKMSCheck, r.renderDrill)
	if err != nil {
		return nil, err
	}
	tenant := s.keyOwner() // A rebuild takes the keys from the backup of the main etcd.
	s.EncryptedAtRest = tenant != nil && tenant.Spec.Encryption != nil && b.Spec.ClusterRef.Name == tenant.ServingEtcdCluster("")
	return s, nil
}

func (r *Reconciler) observeObjects(ctx context.Context, s *state) (err error) {
	b := s.Backup
	if s.deployment, err = getOwned[appsv1.Deployment](ctx, r, s, agentName(b)); err != nil {
		return err
	}
	s.CreateProblem = agentrun.CreateProblem(s.deployment)
	s.secret, err = getOwned[corev1.Secret](ctx, r, s, secretName(b))
	return err
}

// getOwned reads one of the agent's objects. The cache can lag and hides users' objects of the same name, so a miss is
// confirmed by the API server before anything is created.
func getOwned[T any, P agentrun.Object[T]](ctx context.Context, r *Reconciler, s *state, name string) (*T, error) {
	object, err := agentrun.FindOwned[T, P](ctx, r.Cache, s.Backup, kind, name, &s.SetupProblem)
	if object == nil && err == nil && s.active() {
		return agentrun.FindOwned[T, P](ctx, r.Direct, s.Backup, kind, name, &s.SetupProblem)
	}
	return object, err
}

// active reports whether an agent should run.
func (s *state) active() bool { return !s.Backup.Spec.Suspend && plan.Pause(s.Observed).Reason == "" }

func (r *Reconciler) observeAgent(ctx context.Context, s *state) error {
	var pods corev1.PodList
	err := r.Cache.List(ctx, &pods, client.InNamespace(s.Backup.Namespace), client.MatchingLabels(labels(s.Backup, backupRole)),
		etcdcache.PodsOf(s.Backup.Spec.ClusterRef.Name))
	if err != nil {
		return fmt.Errorf("listing agent pods: %w", err)
	}
	live := slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool {
		return p.DeletionTimestamp != nil || nodefit.IsFinished(&p)
	})
	if len(live) == 0 {
		return nil
	}
	pod := slices.MaxFunc(live, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	s.Agent = plan.Agent{
		State: agentpod.StateOf(&pod, s.Now), Name: pod.Name, Outdated: pod.Annotations[templateAnnotation] != s.template,
	}
	if refusal := agentrun.ExitResult(&pod).Refusal; refusal != nil {
		s.Agent.Problem = agentrun.AsProblem(refusal)
	}
	if s.Agent.Running && s.secret != nil {
		r.poll(ctx, s, &pod)
	}
	return nil
}

func (r *Reconciler) poll(ctx context.Context, s *state, pod *corev1.Pod) {
	agent, status, ok := agentrun.Poll(ctx, r.Locate, pod, agentrun.Stored(s.secret).Section(agentrun.BackupAPIPrefix), (*agentapi.Client).Status)
	s.agent = agent
	if !ok {
		return
	}
	status.CredentialsDigest = cmp.Or(s.tenantDigests[status.CredentialsDigest], status.CredentialsDigest)
	s.Agent.Report = reportOf(status)
	if status.History != nil && s.desired != nil { // Otherwise the keys are unknown.
		s.Agent.Report.History = restorable(status.History, s.inputs.KeyIDs)
	}
	if schedule, problem := parseSchedule("schedule", s.Backup.Spec.Schedule); problem.Reason == "" && status.LastSnapshot != nil {
		s.SnapshotDue = schedule.Next(status.LastSnapshot.Time.UTC())
	}
}

func reportOf(status agentapi.BackupStatus) *plan.Report {
	report := &plan.Report{
		Refusal: agentrun.AsProblem(status.Refusal), ClusterID: status.ClusterID, Revision: status.Revision,
		OldestRevision: status.OldestRevision, BackedUpUntil: status.BackedUpUntil,
		IncludesCredentials: status.IncludesCredentials, HandledRequest: status.HandledRequest,
		CredentialsDigest: status.CredentialsDigest,
	}
	switch report.Refusal.Reason {
	case agentapi.ReasonEtcdUnreachable:
		report.EtcdUnreachable = true
	case agentapi.ReasonStorageUnreachable, agentapi.ReasonConflict, agentapi.ReasonFailed:
		report.Refusal.Transient = true
	}
	if last := status.LastSnapshot; last != nil {
		report.LastSnapshot = &v1alpha1.BackupSnapshot{
			Time: metav1.NewTime(last.Time.Truncate(time.Second)), Revision: last.Revision, SizeBytes: last.SizeBytes,
		}
	}
	return report
}

func parseSchedule(field, text string) (cron.Schedule, agentpod.Problem) {
	var schedule cron.Schedule
	err := errors.New("time zones are not supported")
	if !strings.Contains(text, "TZ=") {
		schedule, err = cron.ParseStandard(text)
	}
	if err == nil && schedule.Next(time.Unix(0, 0).UTC()).IsZero() {
		err = errors.New("no date matches it")
	}
	if err != nil {
		return nil, agentpod.Problem{Reason: plan.InvalidScheduleReason, Message: fmt.Sprintf(
			`spec.%s %q is invalid: %v; use five cron fields in UTC, such as "0 */6 * * *"`, field, text, err)}
	}
	return schedule, agentpod.Problem{}
}

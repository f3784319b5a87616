package etcdmigration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/exclusive"
)

// state is the input of the plan, and the objects that are needed to carry it out.
type state struct {
	plan.Observed

	// source and target are valid if their plan.Cluster has an object and no problem.
	source, target etcdaccess.Target
	router         *etcdgateway.Router
	inputs         agentrun.Inputs
	secret         *corev1.Secret
	// secretData is what the Secret should have.
	secretData agentrun.Files
	pods       map[plan.Role]*corev1.Pod
	agent      *agentapi.Client
	// The missing copies are to be created, and the copied ones were created earlier.
	missingBackups, copiedBackups         []*v1alpha1.EtcdBackup
	missingInspections, copiedInspections []*v1alpha1.EtcdInspection
	// scratch is the scratch space setting of the source's EtcdBackup, whose agent needs space for the same data.
	scratch *v1alpha1.AgentScratch

	// statusChanged is true if the last report has written the status.
	statusChanged bool
}

func (s *state) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: s.Migration.Namespace, Name: name}
}

func (s *state) claim() v1alpha1.EtcdOperationClaim {
	return exclusive.ClaimOf(plan.Kind, s.Migration, false)
}

// observe reads the gateway last, because the plan compares its state with the time.
func (r *Reconciler) observe(ctx context.Context, s *state) error {
	s.Now = r.Clock.Now()
	return agentrun.Observe(ctx, s,
		r.observeClusters, r.observeRoutes, r.observeSecret, r.observePods, r.observeRestore, r.observeBackups,
		r.observeInspections, r.observeOwner, r.observeGateway, r.observeObjects)
}

// noteUnresolved records an error that is about a cluster's objects, and returns any other.
func noteUnresolved(c *plan.Cluster, err error) error {
	if etcdaccess.IsUnresolved(err) {
		c.Problem = err.Error()
		return nil
	}
	return err
}

func (r *Reconciler) observeClusters(ctx context.Context, s *state) error {
	spec := s.Migration.Spec
	return errors.Join(r.observeCluster(ctx, s, spec.Source.Name, &s.Source, &s.source),
		r.observeCluster(ctx, s, spec.Target.Name, &s.Target, &s.target))
}

func (r *Reconciler) observeCluster(ctx context.Context, s *state, name string, c *plan.Cluster, t *etcdaccess.Target) (err error) {
	if c.Object, err = agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Direct, s.key(name)); c.Object == nil {
		return err
	}
	c.Claimed = exclusive.Holds(c.Object, s.claim())
	if c.Conflict, err = exclusive.Conflict(ctx, r.Direct, c.Object, s.claim()); err != nil {
		return err
	}
	*t, err = etcdaccess.Resolve(ctx, r.Direct, c.Object)
	c.VolumeBytes = min(t.Storage.Size.Value(), cmp.Or(c.Object.Status.VolumeSize, &t.Storage.Size).Value())
	return noteUnresolved(c, err)
}

// observeRoutes finds the gateways that route to either cluster. It lists from the cache, because a namespace may hold
// a whole fleet, and routes change only while a migration has claimed the cluster.
func (r *Reconciler) observeRoutes(ctx context.Context, s *state) error {
	m := s.Migration
	if m.Status.Phase != v1alpha1.MigrationPreflight {
		return nil
	}
	var list v1alpha1.EtcdClusterList
	if err := r.Client.List(ctx, &list, client.InNamespace(m.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing EtcdClusters: %w", err)
	}
	for _, ec := range list.Items {
		for name, c := range map[string]*plan.Cluster{m.Spec.Source.Name: &s.Source, m.Spec.Target.Name: &s.Target} {
			routes := func(route v1alpha1.EtcdGatewayRoute) bool { return route.Cluster == name }
			if g := ec.Status.Gateway; g != nil && ec.Name != name && slices.ContainsFunc(g.Routes, routes) {
				c.RoutedFrom = append(c.RoutedFrom, ec)
			}
		}
	}
	return nil
}

func (r *Reconciler) observePods(ctx context.Context, s *state) error {
	var list corev1.PodList
	err := r.Direct.List(ctx, &list, client.InNamespace(s.Migration.Namespace),
		client.MatchingLabels{agentrun.NameLabel: agentrun.Name, agentrun.InstanceLabel: s.Migration.Name})
	if err != nil {
		return fmt.Errorf("listing agent pods: %w", err)
	}
	s.Pods, s.pods = map[plan.Role]plan.Task{}, map[plan.Role]*corev1.Pod{}
	for i := range list.Items {
		if pod := &list.Items[i]; metav1.IsControlledBy(pod, s.Migration) {
			role := plan.Role(pod.Labels[agentrun.RoleLabel])
			s.Pods[role], s.pods[role] = s.taskOf(pod), pod
		}
	}
	role := plan.AgentRole(s.Migration)
	if task := s.Pods[role]; task.Running && !task.Terminating && s.secret != nil {
		r.pollAgent(ctx, s, s.pods[role])
	}
	return nil
}

// transientReasons are the agent's refusals that a retry may overcome.
var transientReasons = []string{
	agentapi.ReasonFailed, agentapi.ReasonEtcdUnreachable, agentapi.ReasonNotReady, agentapi.ReasonContentMismatch,
}

func problemOf(refusal *agentapi.Refusal) agentpod.Problem {
	problem := agentrun.AsProblem(refusal)
	problem.Transient = slices.Contains(transientReasons, problem.Reason)
	return problem
}

func (s *state) taskOf(pod *corev1.Pod) plan.Task {
	task := plan.Task{State: agentpod.StateOf(pod, s.Now), Misplaced: agentrun.IsMisplaced(pod, s.placement())}
	switch result := agentrun.ExitResult(pod); {
	case result.Refusal == nil && result.Done:
		task.Result = &plan.Result{Keys: result.Keys, SizeBytes: result.SizeBytes, StoredBytes: result.StoredBytes}
	case result.Refusal == nil: // The pod has not exited with a result.
	case problemOf(result.Refusal).Transient:
		task.Problem = agentrun.AsProblem(result.Refusal)
	default:
		task.Refusal = agentrun.AsProblem(result.Refusal)
	}
	return task
}

func (r *Reconciler) pollAgent(ctx context.Context, s *state, pod *corev1.Pod) {
	agent, status, ok := agentrun.Poll(ctx, r.Locate, pod, s.secret.Data, (*agentapi.Client).MigrateStatus)
	s.agent = agent
	if !ok {
		return
	}
	s.Agent = &plan.Report{
		Step: string(status.Phase), Refusal: problemOf(status.Refusal), Notice: agentpod.Truncate(status.Notice),
		SourceRevision: status.SourceRevision, Lag: status.Lag(), ProcessedBytes: status.ProcessedBytes,
	}
	if status.Verification != nil {
		s.Agent.Hash = status.Verification.Hash
	}
	if status.Seal != nil {
		s.Agent.Seal = sealOf(*status.Seal)
	}
}

func sealOf(s agentapi.Seal) plan.Seal {
	return plan.Seal{Fence: s.Fence, FromRevision: s.SourceRevision, ToRevision: s.TargetRevision, MinRevision: s.MinRevision}
}

func (r *Reconciler) observeRestore(ctx context.Context, s *state) (err error) {
	s.Restore, err = agentrun.Find[v1alpha1.EtcdRestore](ctx, r.Direct, s.key(restoreName(s.Migration)))
	return err
}

package etcdrestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	workloadplan "github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/successor"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const preflightRole = "preflight"

func preflightName(r *v1alpha1.EtcdRestore) string {
	return "restore-preflight-" + agentrun.Digest(r.UID)[:8]
}

// findPreflight looks in both namespaces, because a tenant may have got or lost its own since the pod was created.
func (r *Reconciler) findPreflight(ctx context.Context, s *state) (err error) {
	for _, namespace := range slices.Compact([]string{s.Restore.Namespace, s.Names.Namespace}) {
		if s.Restore.Spec.DryRun && namespace != "" && s.preflightPod == nil && err == nil {
			s.preflightPod, err = agentrun.Find[corev1.Pod](ctx, r.Direct, client.ObjectKey{Namespace: namespace, Name: preflightName(s.Restore)})
		}
	}
	s.Preflight.Exists = s.preflightPod != nil
	return err
}

// observePreflight lets a dry run try the image, flags and placement of members that have not run yet.
func (r *Reconciler) observePreflight(ctx context.Context, s *state) error {
	if !s.Restore.Spec.DryRun || !s.isVerifyingData() || !s.hasUntriedSpec() {
		return nil
	}
	if err := r.renderPreflight(ctx, s); err != nil || s.newPreflight == nil {
		return err
	}
	s.Preflight.Needed = true
	if s.Preflight.Exists {
		s.readPreflight()
	} else if s.Prepare.Result != nil {
		if err := r.tryPreflight(ctx, s); successor.IsRejection(err) { // A quota counts the finished prepare pod for a moment.
			s.Preflight.Problem = agentpod.Refused(err.Error())
			s.Preflight.Problem.Transient = s.Now.Sub(s.Prepare.Since) < webhookGrace
		}
	}
	return nil
}

// hasUntriedSpec reports whether the members would start with a spec that none has run, and that none is trying now.
func (s *state) hasUntriedSpec() bool {
	return (s.Cluster.Spec.Managed != nil || s.tenant != nil) &&
		(s.workload == nil || s.Cluster.Status.Identity == nil && cmp.Or(s.pods[:]...) == nil)
}

// renderPreflight reads the spec, because the status of a cluster that has no credentials yet reports only that.
func (r *Reconciler) renderPreflight(ctx context.Context, s *state) error {
	config := tenantplan.Config{Images: r.Images, PullSecrets: r.Config.PullSecrets, OmitUserIDs: r.Config.OmitUserIDs}
	hasImages := r.Images.Repository != "" || len(r.Images.Exact) > 0
	if !hasImages {
		config.Images.Repository = "any"
	}
	member, invalid, err := r.desiredPod(ctx, s, config)
	_, pullSecrets := s.pullSecrets()
	switch {
	case err != nil:
		return err
	case invalid != "" && s.workload == nil:
		s.SeedRefused = agentpod.Problem{Reason: plan.WorkloadMissingReason, Message: "the members' StatefulSet cannot be created: " + invalid}
	case invalid != "":
		s.SeedRefused = agentpod.Problem{Reason: v1alpha1.PreflightFailedReason, Message: "the members cannot run their spec: " + invalid}
	case !hasImages:
	case s.tenant == nil:
		member.ImagePullSecrets = append(member.ImagePullSecrets, pullSecrets...)
		s.setPreflight(s.Restore.Namespace, member, member.Containers[0].Resources)
	case s.workload != nil:
		s.setPreflight(s.Names.Namespace, member, member.Containers[0].Resources)
	case s.tenant.Spec.Etcd.Image != "" || s.tenant.Spec.ImageRepository != "":
		s.Preflight.TenantImage = member.Containers[0].Image
	default: // The tenant has no namespace yet. The quota of this one has to admit an agent, but not a member.
		member.ImagePullSecrets = pullSecrets
		s.setPreflight(s.Restore.Namespace, member, agentrun.NewPod(r.Config, s.Restore.Spec.MemoryLimit).Container().Resources)
	}
	return nil
}

// desiredPod returns a member as the spec has it, or why the cluster cannot run its spec.
func (r *Reconciler) desiredPod(ctx context.Context, s *state, c tenantplan.Config) (member corev1.PodSpec, invalid string, err error) {
	switch ready := apimeta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha1.WorkloadReadyCondition); {
	case ready != nil && ready.Reason == workloadplan.NameConflictReason:
		invalid = ready.Message
	case s.tenant == nil:
		member, invalid = workloadplan.DesiredPod(s.Cluster, workloadplan.Config{Images: c.Images, OmitUserIDs: c.OmitUserIDs})
	default:
		var files map[string]tenantplan.FileData
		files, err = r.readFiles(ctx, s.tenant)
		member, invalid = tenantplan.DesiredEtcdPod(s.tenant, c, files)
	}
	return member, invalid, err
}

func (s *state) setPreflight(namespace string, member corev1.PodSpec, size corev1.ResourceRequirements) {
	member.Volumes = nil // The certificates and files may not exist before the restore.
	pod := etcdset.PreflightPod(s.meta(namespace, preflightName(s.Restore), preflightRole), member, nil)
	pod.Labels[agentrun.NameLabel] = "etcd-preflight" // With the agents' name, NetworkPolicies would let it reach etcd.
	pod.Spec.Containers[0].Resources = size
	pod.Annotations[inputAnnotation] = agentrun.Digest(namespace, pod.Spec)
	s.newPreflight = pod
}

func (s *state) readPreflight() {
	pod, task := etcdset.ReadPreflight(s.preflightPod), &s.Preflight.Task
	cause := strings.TrimSuffix(pod.Problem, ".")
	switch {
	case pod.Terminating, s.preflightPod.Annotations[inputAnnotation] != s.newPreflight.Annotations[inputAnnotation]:
		task.Stale = true
	case pod.Succeeded:
		task.Result = &plan.Result{}
	case pod.Evicted: // This says nothing about the members.
		task.Finished, task.Since = true, pod.Created
		task.Problem = agentpod.Problem{Reason: agentpod.PodNotStartingReason, Transient: true, Message: fmt.Sprintf(
			"the node has ended pod %s, which is created again: %s", pod.Name, agentpod.Truncate(s.preflightPod.Status.Message))}
	case pod.HasFailed(s.Now):
		field := "the EtcdCluster's spec.managed"
		if s.tenant != nil {
			field = "the TenantCluster's spec.etcd or spec.placement"
		}
		task.Refusal = agentpod.Problem{Reason: v1alpha1.PreflightFailedReason, Message: fmt.Sprintf(
			"the members would not start after the restore, because a pod with their image, flags and placement does not run: %s; correct %s",
			cause, field)}
	case pod.Unschedulable:
		task.Problem = agentpod.Problem{Reason: v1alpha1.UnschedulableReason, Transient: true, Message: fmt.Sprintf(
			"the dry run fails unless pod %s, which is placed like the members, gets a node within five minutes: %s",
			pod.Name, strings.TrimPrefix(cause, corev1.PodReasonUnschedulable+": "))}
	}
}

func (r *Reconciler) tryPreflight(ctx context.Context, s *state) error {
	if s.newPreflight == nil {
		return nil
	}
	if err := r.Client.Create(ctx, s.newPreflight.DeepCopy(), client.DryRunAll); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("a pod like the members is rejected: %w", err)
	}
	return nil
}

func (r *Reconciler) createPreflight(ctx context.Context, s *state) error {
	if s.newPreflight.Namespace == s.Restore.Namespace {
		secrets, _ := s.pullSecrets()
		if err := agentrun.Create(ctx, r.Client, secrets...); err != nil {
			return err
		}
	}
	return r.create(ctx, s.newPreflight)
}

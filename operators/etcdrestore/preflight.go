package etcdrestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	workloadplan "github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const preflightRole = "preflight"

func preflightName(r *v1alpha1.EtcdRestore) string {
	return "restore-preflight-" + agentrun.Digest(r.UID)[:8]
}

// observePreflight lets a dry run try the image, flags and placement of members that have not run yet.
func (r *Reconciler) observePreflight(ctx context.Context, s *state) (err error) {
	if !s.Restore.Spec.DryRun {
		return nil
	}
	// The pod is next to the StatefulSet, which may have appeared or vanished since, or else next to the EtcdRestore.
	for _, namespace := range slices.Compact([]string{s.Restore.Namespace, s.Names.Namespace}) {
		if namespace != "" && s.preflightPod == nil && err == nil {
			s.preflightPod, err = agentrun.Find[corev1.Pod](ctx, r.Direct, client.ObjectKey{Namespace: namespace, Name: preflightName(s.Restore)})
		}
	}
	s.Preflight.Exists = s.preflightPod != nil
	switch {
	case !s.isVerifyingData() || s.Cluster.Spec.Imported != nil:
	case s.workload == nil:
		r.renderPreflightFromSpec(s)
	case s.Cluster.Status.Identity == nil && cmp.Or(s.pods[:]...) == nil: // No member has tried the template, or is trying it.
		s.newPreflight = s.newPreflightPod(s.Names.Namespace, s.workload.Spec.Template.Spec)
	}
	s.Preflight.Needed = s.newPreflight != nil
	if s.Preflight.Needed && s.Preflight.Exists {
		s.readPreflight()
	}
	return err
}

// renderPreflightFromSpec checks a cluster that has no StatefulSet. Its status does not tell whether it would get one,
// because it reports first that it waits for the restore.
func (r *Reconciler) renderPreflightFromSpec(s *state) {
	images, hasImages := r.Images, r.Images.Repository != "" || len(r.Images.Exact) > 0
	if !hasImages {
		images.Repository = "any"
	}
	switch member, invalid := s.desiredPod(images); {
	case invalid != "":
		s.SeedRefused = agentpod.Problem{Reason: plan.WorkloadMissingReason, Message: "the members' StatefulSet cannot be created: " + invalid}
	case s.tenant != nil && (s.tenant.Spec.Etcd.Image != "" || s.tenant.Spec.ImageRepository != ""):
		s.Preflight.TenantImage = member.Containers[0].Image
	case hasImages && len(member.Containers) > 0:
		agent := agentrun.NewPod(r.Config, s.Restore.Spec.MemoryLimit)
		_, secrets := s.pullSecrets()
		if s.tenant == nil { // A tenant's members refer to copies in its namespace.
			secrets = append(secrets, member.ImagePullSecrets...)
		}
		member.ImagePullSecrets, member.SecurityContext = secrets, agent.SecurityContext
		s.newPreflight = s.newPreflightPod(s.Restore.Namespace, member)
		// A quota or LimitRange that admits the prepare pod then admits this one.
		s.newPreflight.Spec.Containers[0].Resources = agent.Container().Resources
	}
}

// desiredPod returns a member as the spec has it, or why the cluster would get no StatefulSet even with its credentials.
func (s *state) desiredPod(images tenantplan.Images) (member corev1.PodSpec, invalid string) {
	switch c := apimeta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha1.WorkloadReadyCondition); {
	case c != nil && c.Reason == workloadplan.NameConflictReason:
		return member, c.Message
	case s.Cluster.Spec.Managed != nil:
		return workloadplan.DesiredPod(s.Cluster, images)
	case s.tenant != nil:
		return tenantplan.DesiredEtcdPod(s.tenant, images)
	}
	return member, ""
}

func (s *state) newPreflightPod(namespace string, member corev1.PodSpec) *corev1.Pod {
	pod := etcdset.PreflightPod(s.meta(namespace, preflightName(s.Restore), preflightRole), member, nil)
	pod.Labels[agentrun.NameLabel] = "etcd-preflight" // With the agents' name, NetworkPolicies would let it reach etcd.
	pod.Spec.Affinity.PodAffinity = nil
	pod.Annotations[inputAnnotation] = agentrun.Digest(namespace, pod.Spec)
	return pod
}

func (s *state) readPreflight() {
	pod, task := etcdset.ReadPreflight(s.preflightPod), &s.Preflight.Task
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
			pod.Problem, field)}
	case pod.Unschedulable:
		task.Problem = agentpod.Problem{Reason: v1alpha1.UnschedulableReason, Transient: true, Message: fmt.Sprintf(
			"pod %s, which tries the members' image, flags and placement, has no node: %s", pod.Name, pod.Problem)}
	}
}

func (r *Reconciler) createPreflight(ctx context.Context, s *state) error {
	if s.workload == nil {
		secrets, _ := s.pullSecrets()
		if err := agentrun.Create(ctx, r.Client, secrets...); err != nil {
			return err
		}
	}
	return r.create(ctx, s.newPreflight)
}

package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// CheckLabel marks a check pod, which runs a new image with its flags and --version, so that the flags are parsed
// before it exits. etcd's also starts an empty member first. The value is the component.
const CheckLabel = "metapilot.io/upgrade-check"

// checkPodRetry is how long a pod that was evicted, or rejected by its node, stays before the next attempt.
const checkPodRetry = 30 * time.Second

var checkPodSize = sizing.NewSize("10m", "32Mi", "256Mi")

// Requirements are the costly observations that the next decision needs.
type Requirements struct {
	// Backups asks for State.Backups.
	Backups bool
	// CheckPods are yet to be created. The caller dry-runs them, and lists rejected ones in State.RefusedCheckPods.
	CheckPods []*corev1.Pod
	// Inspect asks for the findings in the tenant, and for a dry run of SurgePod, which may be nil.
	Inspect  bool
	From, To string // Kubernetes versions
	SurgePod *corev1.Pod
	// EtcdMember asks for a dry run of the preflight pod of etcd's rollout. It is set with Inspect if etcd's check pod is
	// refused. One that was admitted shows that the preflight pod would be too, and a quota may still count it.
	EtcdMember *corev1.PodSpec
}

// MayCheck is false if no checks are due, whatever else is observed.
func MayCheck(t *v1alpha1.TenantCluster, seen State) bool {
	return dryRunRequest(t) != "" || awaitsChecks(t, seen)
}

// CheckNeeds returns what the caller must observe for the checks.
func (in Planner) CheckNeeds() (needs Requirements) {
	target, due := in.checkTarget()
	if !due {
		return needs
	}
	pods := in.wantedCheckPods()
	needs = Requirements{
		Backups: true, CheckPods: in.missingCheckPods(pods),
		From: in.runningVersions().Kubernetes, To: target.Tenant.Spec.Version,
	}
	if _, waiting := in.checkPodResults(pods); waiting == "" && in.inspectionDue() {
		needs.Inspect, needs.SurgePod = true, surgePod(target)
		etcd := in.upgradedPod(target, tenant.Etcd)
		if etcd != nil && slices.Contains(in.Seen.RefusedCheckPods, in.checkPod(tenant.Etcd, *etcd).Name) {
			needs.EtcdMember = etcd
		}
	}
	return needs
}

func (in Planner) inspectionDue() bool {
	if !in.Health.Probed || !in.Requested.Awake() {
		return false
	}
	u := in.Tenant.Status.Upgrade
	return dryRunRequest(in.Tenant) != "" || u.CheckedAt == nil || in.Now.Sub(u.CheckedAt.Time) >= inspectionPeriod
}

// surgePod is the API server that a rollout adds first; nil if its template stays.
func surgePod(target render.Input) *corev1.Pod {
	t, err := target.Template(tenant.APIServer)
	if err != nil || t.Annotations[etcdset.HashAnnotation] == target.DeployedHash(tenant.APIServer) {
		return nil
	}
	pod := &corev1.Pod{TypeMeta: tenant.TypeMeta("v1", "Pod"), ObjectMeta: t.ObjectMeta, Spec: t.Spec}
	pod.Namespace, pod.Name = tenant.Namespace(target.Tenant), tenant.APIServer+"-surge"
	return pod
}

// wantedCheckPods has a pod for each component whose version changes. A queued upgrade has already passed them.
func (in Planner) wantedCheckPods() (pods []*corev1.Pod) {
	target, due := in.checkTarget()
	if !due || !in.Requested.Awake() ||
		dryRunRequest(in.Tenant) == "" && in.Tenant.Status.Upgrade.Phase != v1alpha1.UpgradePreflight {
		return nil
	}
	for _, component := range tenant.Components {
		if spec := in.upgradedPod(target, component); spec != nil {
			pods = append(pods, in.checkPod(component, *spec))
		}
	}
	return slices.DeleteFunc(pods, func(p *corev1.Pod) bool { return slices.Contains(in.Seen.RefusedCheckPods, p.Name) })
}

// upgradedPod returns a component's pod at the target version; nil if its version stays, or checkTemplates rejects it.
func (in Planner) upgradedPod(target render.Input, component string) *corev1.PodSpec {
	if target.Version(component) == in.DeployedVersion(component) || target.CheckArgs(component) != "" {
		return nil
	}
	if t, err := target.Template(component); err == nil {
		return &t.Spec
	}
	return nil
}

func (in Planner) checkPod(component string, spec corev1.PodSpec) *corev1.Pod {
	pod := etcdset.CheckPod(tenant.Meta(in.Tenant, "", ""), spec)
	pod.Spec.Containers[0].Resources = checkPodSize.Requirements()
	if component == tenant.Etcd && in.ConfigurationFault(component) == (tenant.Fault{}) { // Else its files may have no Secret.
		pod = etcdset.CompletingPreflightPod(pod.ObjectMeta, spec)
	}
	digest := etcdset.Digest([]any{
		spec.Containers[0].Image, spec.Containers[0].Args, spec.ImagePullSecrets, spec.NodeSelector, len(spec.Tolerations), pod.Spec.Volumes,
	})
	pod.Name = fmt.Sprintf("upgrade-check-%s-%.8s", component, digest)
	pod.Labels[CheckLabel] = component
	return pod
}

func (in Planner) missingCheckPods(wanted []*corev1.Pod) []*corev1.Pod {
	return slices.DeleteFunc(slices.Clone(wanted), func(p *corev1.Pod) bool {
		_, exists := podstate.Named(in.Seen.CheckPods, p.Name)
		return exists
	})
}

// obsoleteCheckPods lists the check pods to delete: unwanted ones, and evicted or rejected ones that are to be retried.
func (in Planner) obsoleteCheckPods(wanted []*corev1.Pod) (all []metav1.Object) {
	for _, pod := range in.Seen.CheckPods {
		obsolete := !slices.ContainsFunc(wanted, func(w *corev1.Pod) bool { return w.Name == pod.Name })
		retry := pod.Finished && !pod.Completed && in.Now.Sub(pod.Since) >= checkPodRetry
		if !pod.Terminating && (obsolete || retry) {
			all = append(all, &corev1.Pod{TypeMeta: tenant.TypeMeta("v1", "Pod"), ObjectMeta: tenant.Meta(in.Tenant, pod.Name, "")})
		}
	}
	return all
}

// checkPodResults returns the failures of the check pods, and describes those that have no result yet.
func (in Planner) checkPodResults(pods []*corev1.Pod) (failed []FailedCheck, waiting string) {
	var pending []string
	for _, wanted := range pods {
		pod, exists := podstate.Named(in.Seen.CheckPods, wanted.Name)
		failure, done := in.checkPodResult(pod, wanted.Spec.Containers[0].Image)
		if (!exists || !done) && !SkipsCheck(in.Tenant, v1alpha1.CheckImages) {
			pending = append(pending, wanted.Name)
		}
		if exists {
			failed = append(failed, failure...)
		}
	}
	if len(pending) > 0 {
		waiting = "trying the new images in pod " + strings.Join(pending, ", ")
	}
	return failed, waiting
}

func (in Planner) checkPodResult(pod podstate.Pod, image string) (failed []FailedCheck, done bool) {
	p, failing := podstate.ProblemOf(pod, pod.Component)
	switch {
	case pod.Completed, pod.LastExit.Code == podstate.ExitKilled && !pod.Finished: // The image is there; the limit was too low.
		return nil, true
	case pod.LastExit.Code != 0 && !pod.Finished:
		return []FailedCheck{{
			Name: v1alpha1.CheckFlags, Reason: v1alpha1.PreflightFailedReason, BlocksRollout: pod.Component == tenant.Etcd,
			Message: fmt.Sprintf("%s does not start with its flags: %s; correct spec.%s", image, pod.LastExit, tenant.SpecField[pod.Component]),
		}}, true
	case failing && p.NeedsUser(in.Now):
		return []FailedCheck{{Name: v1alpha1.CheckImages, Reason: p.Reason, Message: p.Cause + "; " + p.Remedy}}, true
	case in.Now.Sub(pod.Since) >= podstate.CapacityGrace:
		return []FailedCheck{StallingCheck(v1alpha1.CheckImages,
			fmt.Sprintf("pod %s has not run %s: %s; check the pod's events", pod.Name, image, pod.Why))}, true
	}
	return nil, false
}

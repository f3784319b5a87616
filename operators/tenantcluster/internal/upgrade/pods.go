package upgrade

import (
	"crypto/sha256"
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
// before it exits. The value is the component.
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
		if target.Version(component) == in.DeployedVersion(component) || target.CheckArgs(component) != "" {
			continue
		}
		if t, err := target.Template(component); err == nil {
			pods = append(pods, checkPod(in.Tenant, component, t.Spec))
		}
	}
	return slices.DeleteFunc(pods, func(p *corev1.Pod) bool { return slices.Contains(in.Seen.RefusedCheckPods, p.Name) })
}

func checkPod(t *v1alpha1.TenantCluster, component string, spec corev1.PodSpec) *corev1.Pod {
	pod := etcdset.CheckPod(tenant.Meta(t, "", ""), spec)
	container := &pod.Spec.Containers[0]
	container.Resources = checkPodSize.Requirements()
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %v %v", container.Image, container.Args, spec.ImagePullSecrets,
		spec.NodeSelector, len(spec.Tolerations)))
	pod.Name = fmt.Sprintf("upgrade-check-%s-%x", component, sum[:4])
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
			Name: v1alpha1.CheckFlags, Reason: v1alpha1.PreflightFailedReason,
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

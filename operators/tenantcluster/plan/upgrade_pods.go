package plan

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// UpgradeCheckLabel marks a pod that runs a new image with its flags and --version, which parses them and exits. The
// value is the component.
const UpgradeCheckLabel = "metapilot.io/upgrade-check"

// checkPodRetry is how long a pod that was evicted, or rejected by its node, stays before the next attempt.
const checkPodRetry = 30 * time.Second

var checkPodSize = Size{
	Requests: Amounts{CPU: resource.MustParse("10m"), Memory: resource.MustParse("32Mi")},
	Limits:   Amounts{Memory: resource.MustParse("256Mi")},
}

// UpgradeRequirements are the costly observations that the next decision needs.
type UpgradeRequirements struct {
	// Backups asks for UpgradeState.Backups.
	Backups bool
	// CheckPods do not exist yet. A dry run tells which belong in UpgradeState.RefusedCheckPods.
	CheckPods []*corev1.Pod
	// Inspect asks for the findings in the tenant, and for a dry run of SurgePod, which may be nil.
	Inspect  bool
	From, To string // Kubernetes versions
	SurgePod *corev1.Pod
}

// UpgradeNeeds returns what the caller must observe next, which is nothing for a tenant in steady state.
func UpgradeNeeds(o Observed, c Config) (needs UpgradeRequirements) {
	u := o.Tenant.Status.Upgrade
	if dryRunRequest(o) == "" && !awaitsChecks(o) {
		return UpgradeRequirements{Backups: u.Pending() && u.Phase == v1alpha1.UpgradeBackup}
	}
	o = effective(o, c)
	target, due := checkTarget(o)
	if !due {
		return needs
	}
	needs = UpgradeRequirements{
		Backups: true, CheckPods: missingCheckPods(o, c), From: upgrade.RunningVersions(versionsOf(o, Config{})).Kubernetes, To: target.Tenant.Spec.Version,
	}
	if _, waiting := checkPodResults(o, c); waiting == "" && inspectionDue(o) {
		needs.Inspect, needs.SurgePod = true, surgePod(target, c)
	}
	return needs
}

func inspectionDue(o Observed) bool {
	if !o.Function.Asked || !o.Upgrade.requested.Awake() {
		return false
	}
	u := o.Tenant.Status.Upgrade
	return dryRunRequest(o) != "" || u.CheckedAt == nil || o.Now.Sub(u.CheckedAt.Time) >= inspectionPeriod
}

// surgePod is the API server that a rollout adds first; nil if its template stays.
func surgePod(target Observed, c Config) *corev1.Pod {
	t, err := template(target, c, APIServer)
	if err != nil || t.Annotations[HashAnnotation] == deployedHash(target, APIServer) {
		return nil
	}
	pod := &corev1.Pod{TypeMeta: tenant.TypeMeta("v1", "Pod"), ObjectMeta: t.ObjectMeta, Spec: t.Spec}
	pod.Namespace, pod.Name = Namespace(target.Tenant), APIServer+"-surge"
	return pod
}

// wantedCheckPods has a pod for each component whose version changes. A queued upgrade has already passed them.
func wantedCheckPods(o Observed, c Config) (pods []*corev1.Pod) {
	target, due := checkTarget(o)
	if !due || !o.Upgrade.requested.Awake() ||
		dryRunRequest(o) == "" && o.Tenant.Status.Upgrade.Phase != v1alpha1.UpgradePreflight {
		return nil
	}
	for _, component := range Components {
		deployed := o.Deployments[component].Version
		if component == Etcd {
			deployed = o.Etcd.Version
		}
		if t, _ := checkedTemplate(target, c, component); t != nil && t.Annotations[VersionAnnotation] != deployed {
			pods = append(pods, upgradeCheckPod(target, component, t.Spec))
		}
	}
	return slices.DeleteFunc(pods, func(p *corev1.Pod) bool { return slices.Contains(o.Upgrade.RefusedCheckPods, p.Name) })
}

func upgradeCheckPod(o Observed, component string, spec corev1.PodSpec) *corev1.Pod {
	pod := etcdset.PreflightPod(tenant.Meta(o.Tenant, "", ""), spec, nil)
	container := &pod.Spec.Containers[0]
	container.Name, container.Resources = component, checkPodSize.Requirements()
	pod.Spec.Affinity.PodAffinity = nil
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %v %v", container.Image, container.Args, spec.ImagePullSecrets,
		spec.NodeSelector, len(spec.Tolerations)))
	pod.Name = fmt.Sprintf("upgrade-check-%s-%x", component, sum[:4])
	pod.Labels[UpgradeCheckLabel] = component
	return pod
}

func podNamed(pods []Pod, name string) (Pod, bool) {
	if i := slices.IndexFunc(pods, func(p Pod) bool { return p.Name == name }); i >= 0 {
		return pods[i], true
	}
	return Pod{}, false
}

func missingCheckPods(o Observed, c Config) []*corev1.Pod {
	return slices.DeleteFunc(wantedCheckPods(o, c), func(p *corev1.Pod) bool {
		_, exists := podNamed(o.Upgrade.CheckPods, p.Name)
		return exists
	})
}

// planCheckPods creates the missing pods, and deletes those that are obsolete, or were evicted or rejected by a node.
func planCheckPods(o Observed, c Config, p *Plan) {
	wanted := wantedCheckPods(o, c)
	p.Upgrade.CheckPods = missingCheckPods(o, c)
	for _, pod := range o.Upgrade.CheckPods {
		obsolete := !slices.ContainsFunc(wanted, func(w *corev1.Pod) bool { return w.Name == pod.Name })
		retry := pod.Finished && !pod.Completed && o.Now.Sub(pod.Since) >= checkPodRetry
		if !pod.Terminating && (obsolete || retry) {
			p.Unwanted = append(p.Unwanted, &corev1.Pod{TypeMeta: tenant.TypeMeta("v1", "Pod"), ObjectMeta: tenant.Meta(o.Tenant, pod.Name, "")})
		}
	}
}

// checkPodResults returns the failures of the check pods, and describes those that have no result yet.
func checkPodResults(o Observed, c Config) (failed []upgrade.FailedCheck, waiting string) {
	var pending []string
	for _, wanted := range wantedCheckPods(o, c) {
		pod, exists := podNamed(o.Upgrade.CheckPods, wanted.Name)
		failure, done := checkPodResult(o, pod, wanted.Spec.Containers[0].Image)
		if (!exists || !done) && !upgrade.SkipsCheck(o.Tenant, v1alpha1.CheckImages) {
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

func checkPodResult(o Observed, pod Pod, image string) (failed []upgrade.FailedCheck, done bool) {
	p, failing := podstate.ProblemOf(pod, pod.Component)
	switch {
	case pod.Completed, pod.LastExit.Code == podstate.ExitKilled && !pod.Finished: // The image is there; the limit was too low.
		return nil, true
	case pod.LastExit.Code != 0 && !pod.Finished:
		return []upgrade.FailedCheck{{
			Name: v1alpha1.CheckFlags, Reason: v1alpha1.PreflightFailedReason,
			Message: fmt.Sprintf("%s does not start with its flags: %s; correct spec.%s", image, pod.LastExit, tenant.SpecField[pod.Component]),
		}}, true
	case failing && p.NeedsUser(o.Now):
		return []upgrade.FailedCheck{{Name: v1alpha1.CheckImages, Reason: p.Reason, Message: p.Cause + "; " + p.Remedy}}, true
	case o.Now.Sub(pod.Since) >= podstate.CapacityGrace:
		return []upgrade.FailedCheck{upgrade.StallingCheck(v1alpha1.CheckImages,
			fmt.Sprintf("pod %s has not run %s: %s; check the pod's events", pod.Name, image, pod.Why))}, true
	}
	return nil, false
}

// SurgePodFinding describes why admission rejects the surge pod.
func SurgePodFinding(refusal string) v1alpha1.UpgradeBlocker {
	return v1alpha1.UpgradeBlocker{
		Name:    v1alpha1.CheckSurgePod,
		Message: "admission rejects an additional API server: " + refusal + "; " + podstate.AdmissionRemedy(refusal),
	}
}

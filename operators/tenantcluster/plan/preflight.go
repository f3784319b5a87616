package plan

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// PreflightLabel marks preflight pods. They have no component label, so no workload, Service or sizer selects them.
const PreflightLabel = "metapilot.io/preflight"

// preflightRetry is how long a preflight pod that was evicted, or rejected by its node, stays before the next attempt.
const preflightRetry = 30 * time.Second

// Preflight holds back a new etcd template until a pod has shown that the image can be pulled and accepts the flags.
// An etcd member must stop before its replacement starts, so a rollout cannot find that out safely. Deployments need no
// preflight: they keep the old pod until the new one is ready.
type Preflight struct {
	Pod    *corev1.Pod
	Create bool // the pod is to be created now
}

// StartDigest summarizes the parts of a pod spec that decide whether etcd can start.
func StartDigest(spec corev1.PodSpec) string { return etcdset.StartDigest(spec) }

// requiredPreflight returns the pod that has to succeed before etcd's template is updated; nil if none is needed.
func requiredPreflight(o Observed, c Config) *corev1.Pod {
	nothingToLose := !o.Tenant.Status.Initialization.ControlPlaneInitialized && readyPods(o, Etcd) == 0
	if o.Etcd.StartDigest == "" || nothingToLose || heldForHibernation(o, Etcd) || configurationFault(o, Etcd) != (tenant.Fault{}) {
		return nil
	}
	t, err := template(o, c, Etcd)
	if err != nil || !etcdset.NeedsPreflight(t, o.EtcdHash, o.Etcd.StartDigest, o.Etcd.History) {
		return nil
	}
	return preflightPod(o, t.Spec)
}

// pendingPreflight returns nil if no preflight is required, or it has passed.
func pendingPreflight(o Observed, pod *corev1.Pod) *Preflight {
	if pod == nil {
		return nil
	}
	seen, exists := podNamed(o.Preflights, pod.Name)
	if seen.Completed {
		return nil
	}
	return &Preflight{Pod: pod, Create: !exists && o.PreflightRefusal == ""}
}

func podNamed(pods []Pod, name string) (Pod, bool) {
	if i := slices.IndexFunc(pods, func(p Pod) bool { return p.Name == name }); i >= 0 {
		return pods[i], true
	}
	return Pod{}, false
}

func preflightPod(o Observed, member corev1.PodSpec) *corev1.Pod {
	pod := etcdset.PreflightPod(tenant.Meta(o.Tenant, "preflight-etcd-"+StartDigest(member), ""), member, tenant.Selector(Etcd))
	pod.Labels[PreflightLabel] = Etcd
	return pod
}

// unwantedPreflights are the preflight pods that are no longer required, or were evicted or rejected by their node.
func unwantedPreflights(o Observed, required *corev1.Pod) (all []metav1.Object) {
	for _, pod := range o.Preflights {
		obsolete := required == nil || required.Name != pod.Name
		retry := pod.Finished && !pod.Completed && o.Now.Sub(pod.Since) >= preflightRetry
		if !pod.Terminating && (obsolete || retry) {
			all = append(all, &corev1.Pod{TypeMeta: tenant.TypeMeta("v1", "Pod"), ObjectMeta: tenant.Meta(o.Tenant, pod.Name, "")})
		}
	}
	return all
}

// preflightFault explains why a pending preflight does not pass, once that needs a user.
func preflightFault(o Observed, pending *Preflight) tenant.Fault {
	if pending == nil {
		return tenant.Fault{}
	}
	const held = "etcd keeps its current image and flags, because the preflight check of the new ones fails: "
	pod, _ := podNamed(o.Preflights, pending.Pod.Name)
	p, failing := podstate.ProblemOf(pod, Etcd)
	switch {
	case o.PreflightRefusal != "":
		return tenant.Stall(v1alpha1.PreflightRefusedReason, held+o.PreflightRefusal+"; "+podstate.AdmissionRemedy(o.PreflightRefusal))
	case pod.LastExit.Code != 0 && !pod.Finished:
		return tenant.Stall(v1alpha1.PreflightFailedReason, held+pod.LastExit.String()+"; correct spec.etcd")
	case failing && p.NeedsUser(o.Now):
		return tenant.Stall(p.Reason, held+p.Cause+"; "+p.Remedy)
	}
	return tenant.Fault{}
}

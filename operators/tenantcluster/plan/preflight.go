package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// PreflightLabel marks preflight pods. They have no component label, so no workload, Service or sizer selects them.
const PreflightLabel = "metapilot.io/preflight"

// preflightRetry is how long a preflight pod that was evicted, or rejected by its node, stays before the next attempt.
const preflightRetry = 30 * time.Second

var preflightSize = Size{
	Requests: Amounts{CPU: resource.MustParse("10m"), Memory: resource.MustParse("32Mi")},
	Limits:   Amounts{Memory: resource.MustParse("64Mi")},
}

// Preflight holds back a new etcd template until a pod has shown that the image can be pulled and accepts the flags.
// An etcd member must stop before its replacement starts, so a rollout cannot find that out safely. Deployments need no
// preflight: they keep the old pod until the new one is ready.
type Preflight struct {
	Pod    *corev1.Pod
	Create bool // the pod is to be created now
}

// StartDigest summarizes the parts of a pod spec that decide whether etcd can start.
func StartDigest(spec corev1.PodSpec) string {
	i := slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return c.Name == Etcd })
	if i < 0 {
		return ""
	}
	c, fixedUser := spec.Containers[i], spec.SecurityContext != nil && spec.SecurityContext.RunAsUser != nil
	text := fmt.Appendf(nil, "%q %q %v %t", c.Image, c.Args, spec.ImagePullSecrets, fixedUser)
	sum := sha256.Sum256(append(text, strings.Join(placementSummary(spec), ",")...))
	return hex.EncodeToString(sum[:4])
}

// requiredPreflight returns the pod that has to succeed before etcd's template is updated; nil if none is needed.
func requiredPreflight(o Observed, c Config) *corev1.Pod {
	nothingToLose := !o.Tenant.Status.Initialization.ControlPlaneInitialized && readyPods(o, Etcd) == 0
	if o.Etcd.StartDigest == "" || nothingToLose || configurationFault(o, Etcd) != (fault{}) {
		return nil
	}
	t, err := template(o, c, Etcd)
	if err != nil || t.Annotations[HashAnnotation] == o.EtcdHash || StartDigest(t.Spec) == o.Etcd.StartDigest {
		return nil
	}
	if r := o.Etcd.History.Rejected; r != nil && r.Hash == t.Annotations[HashAnnotation] {
		return nil // It has passed before. Another preflight would only delay the rollback.
	}
	return preflightPod(o, t.Spec)
}

// pendingPreflight returns nil if no preflight is required, or it has passed.
func pendingPreflight(o Observed, pod *corev1.Pod) *Preflight {
	if pod == nil {
		return nil
	}
	seen, exists := observedPreflight(o, pod.Name)
	if seen.Completed {
		return nil
	}
	return &Preflight{Pod: pod, Create: !exists && o.PreflightRefusal == ""}
}

func observedPreflight(o Observed, name string) (Pod, bool) {
	if i := slices.IndexFunc(o.Preflights, func(p Pod) bool { return p.Name == name }); i >= 0 {
		return o.Preflights[i], true
	}
	return Pod{}, false
}

// preflightPod runs etcd with its new flags and --version: it parses them all and exits without touching any file.
func preflightPod(o Observed, member corev1.PodSpec) *corev1.Pod {
	etcd, grace := member.Containers[0], int64(1)
	pod := &corev1.Pod{
		TypeMeta: typeMeta("v1", "Pod"), ObjectMeta: meta(o.Tenant, "preflight-etcd-"+StartDigest(member), ""),
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyOnFailure, TerminationGracePeriodSeconds: &grace,
			AutomountServiceAccountToken: member.AutomountServiceAccountToken, EnableServiceLinks: member.EnableServiceLinks,
			SecurityContext: member.SecurityContext, ImagePullSecrets: member.ImagePullSecrets, Affinity: nearEtcd(),
			Containers: []corev1.Container{{
				Name: Etcd, Image: etcd.Image, ImagePullPolicy: etcd.ImagePullPolicy, Command: etcd.Command,
				Args: append(slices.Clone(etcd.Args), "--version"), Env: etcd.Env, Resources: preflightSize.requirements(),
				SecurityContext: etcd.SecurityContext, TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
			}},
		},
	}
	pod.Labels[PreflightLabel] = Etcd
	Place(o.Tenant, &pod.Spec)
	if keys := requiredTopology(member); len(keys) > 0 {
		pod.Spec.Affinity.NodeAffinity = onNodesWith(keys)
	}
	return pod
}

// nearEtcd prefers the node of a member, whose replacement then finds the image already pulled.
func nearEtcd() *corev1.Affinity {
	return &corev1.Affinity{PodAffinity: &corev1.PodAffinity{
		PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{{
			Weight: 100,
			PodAffinityTerm: corev1.PodAffinityTerm{
				TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: selector(Etcd)},
			},
		}},
	}}
}

// unwantedPreflights are the preflight pods that are no longer required, or were evicted or rejected by their node.
func unwantedPreflights(o Observed, required *corev1.Pod) (all []metav1.Object) {
	for _, pod := range o.Preflights {
		obsolete := required == nil || required.Name != pod.Name
		retry := pod.Finished && !pod.Completed && o.Now.Sub(pod.Since) >= preflightRetry
		if !pod.Terminating && (obsolete || retry) {
			all = append(all, &corev1.Pod{TypeMeta: typeMeta("v1", "Pod"), ObjectMeta: meta(o.Tenant, pod.Name, "")})
		}
	}
	return all
}

// preflightFault explains why a pending preflight does not pass, once that needs a user.
func preflightFault(o Observed, pending *Preflight) fault {
	if pending == nil {
		return fault{}
	}
	const held = "etcd keeps its current image and flags, because the preflight check of the new ones fails: "
	pod, _ := observedPreflight(o, pending.Pod.Name)
	p, failing := podProblem(pod, Etcd)
	switch {
	case o.PreflightRefusal != "":
		return fault{v1alpha1.PreflightRefusedReason, held + o.PreflightRefusal + "; " + admissionRemedy(o.PreflightRefusal)}
	case pod.LastExit.Code != 0 && !pod.Finished:
		return fault{v1alpha1.PreflightFailedReason, held + pod.LastExit.String() + "; correct spec.etcd"}
	case failing && p.needsUser(o.Now):
		return fault{p.reason, held + p.cause + "; " + p.remedy}
	}
	return fault{}
}

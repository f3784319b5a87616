package etcdset

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// Digest is a short hash of an API object.
func Digest(object any) string {
	raw, _ := json.Marshal(object) // API objects always encode.
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8])
}

// StartDigest summarizes the parts of a pod spec that decide whether etcd can start.
func StartDigest(spec corev1.PodSpec) string {
	c := etcdContainer(&spec)
	if c == nil {
		return ""
	}
	var placement []string
	for _, key := range slices.Sorted(maps.Keys(spec.NodeSelector)) {
		placement = append(placement, key+"="+spec.NodeSelector[key])
	}
	for _, tol := range spec.Tolerations {
		placement = append(placement, fmt.Sprintf("tolerates %s %s %s %s", tol.Key, tol.Operator, tol.Value, tol.Effect))
	}
	if spec.PriorityClassName != "" {
		placement = append(placement, "priority "+spec.PriorityClassName)
	}
	if spec.RuntimeClassName != nil {
		placement = append(placement, "runtime "+*spec.RuntimeClassName)
	}
	for _, label := range requiredNodeLabels(spec) {
		placement = append(placement, label.Key)
	}
	fixedUser := spec.SecurityContext != nil && spec.SecurityContext.RunAsUser != nil
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %v %t%s", c.Image, c.Args, spec.ImagePullSecrets, fixedUser, strings.Join(placement, ",")))
	return hex.EncodeToString(sum[:4])
}

// NeedsPreflight reports whether a template must pass a preflight before it replaces the one with this hash and digest.
func NeedsPreflight(desired corev1.PodTemplateSpec, hash, startDigest string, h History) bool {
	return desired.Annotations[HashAnnotation] != hash && StartDigest(desired.Spec) != startDigest && !h.Rejects(desired)
}

// requiredNodeLabels are those that the pod's required spread constraints need.
func requiredNodeLabels(pod corev1.PodSpec) (all []corev1.NodeSelectorRequirement) {
	for _, c := range pod.TopologySpreadConstraints {
		if c.WhenUnsatisfiable == corev1.DoNotSchedule {
			all = append(all, corev1.NodeSelectorRequirement{Key: c.TopologyKey, Operator: corev1.NodeSelectorOpExists})
		}
	}
	return all
}

// PreflightPod runs a member's image with its flags and --version, which parses them all and exits without touching a
// file. A member must stop before its replacement starts, so a rollout cannot find that out safely. The pod prefers the
// node of one of the peers, whose replacement then finds the image already pulled.
func PreflightPod(meta metav1.ObjectMeta, member corev1.PodSpec, peers map[string]string) *corev1.Pod {
	etcd := member.Containers[0]
	pod := &corev1.Pod{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"}, ObjectMeta: meta, Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyOnFailure, TerminationGracePeriodSeconds: new(int64(1)),
		AutomountServiceAccountToken: member.AutomountServiceAccountToken, EnableServiceLinks: member.EnableServiceLinks,
		SecurityContext: member.SecurityContext,
		Affinity: &corev1.Affinity{PodAffinity: &corev1.PodAffinity{
			PreferredDuringSchedulingIgnoredDuringExecution: podspec.Preferences(peers, corev1.LabelHostname),
		}},
		Containers: []corev1.Container{{
			Name: etcdnames.Container, Image: etcd.Image, ImagePullPolicy: etcd.ImagePullPolicy, Command: etcd.Command,
			Args: append(slices.Clone(etcd.Args), "--version"), Env: etcd.Env, SecurityContext: etcd.SecurityContext,
			TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
			Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: resource.MustParse("32Mi")},
				Limits:   corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi")},
			},
		}},
	}}
	podspec.PlaceLike(&pod.Spec, member)
	if labels := requiredNodeLabels(member); len(labels) > 0 {
		pod.Spec.Affinity.NodeAffinity = &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
			NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: labels}},
		}}
	}
	return pod
}

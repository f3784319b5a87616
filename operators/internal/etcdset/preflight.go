package etcdset

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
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

// PreflightLabel marks the preflight pod of a tenant. It has no component label, so that no Service or sizer selects it.
const PreflightLabel = "metapilot.io/preflight"

// startDigestAnnotation on the preflight pod holds the StartDigest of the template that the pod tests.
const startDigestAnnotation = "metapilot.io/start-digest"

// Preflight is the state of a preflight pod.
type Preflight struct {
	Pod
	// Tries is the StartDigest of the template that it was made from.
	Tries string
	// Secrets are those that it mounts. The name of a tenant's files changes with their content.
	Secrets []string
	Created time.Time
	// Succeeded is true if etcd is ready, Rejected if it has exited with an error, and Evicted if the node has ended the pod.
	Succeeded, Rejected, Evicted, Unschedulable bool
}

// ReadPreflight summarizes a preflight pod, which tests a new template. It returns nil if pod is nil.
func ReadPreflight(pod *corev1.Pod) *Preflight {
	if pod == nil {
		return nil
	}
	state, containers := ReadPod(pod), pod.Status.ContainerStatuses
	return &Preflight{
		Pod: state, Tries: pod.Annotations[startDigestAnnotation], Secrets: secretNames(pod.Spec), Created: pod.CreationTimestamp.Time,
		Succeeded: state.Ready, Evicted: nodefit.IsFinished(pod),
		Rejected:      len(containers) > 0 && containers[0].RestartCount > 0 && !state.Ready,
		Unschedulable: pod.Spec.NodeName == "" && len(pod.Status.Conditions) > 0,
	}
}

func secretNames(pod corev1.PodSpec) (names []string) {
	for _, v := range pod.Volumes {
		if v.Secret != nil {
			names = append(names, v.Secret.SecretName)
		}
	}
	return names
}

func (p *Preflight) tries(member corev1.PodSpec) bool {
	isOutdated := func(secret string) bool { return !slices.Contains(secretNames(member), secret) }
	return p.Tries == StartDigest(member) && !slices.ContainsFunc(p.Secrets, isOutdated)
}

// HasFailed reports whether members with the pod's image, flags and placement would not start.
func (p *Preflight) HasFailed(now time.Time) bool {
	age := now.Sub(p.Created)
	return !p.Succeeded && !p.Evicted && (p.Rejected || p.Failing && age >= failureGrace || age >= startTimeout)
}

func (w Workload) needsPreflight(desired corev1.PodTemplateSpec) bool {
	d := w.Deployed
	return w.Spec.Preflight != nil && d.StartDigest != "" && w.Initialized() &&
		desired.Annotations[HashAnnotation] != d.Hash && StartDigest(desired.Spec) != d.StartDigest && !d.History.Rejects(desired)
}

// preflight returns why the deployed template has to stay, until a pod has shown that the desired one can start.
func (p *Plan) preflight(w Workload) Problem {
	desired, pod := w.Spec.Template, w.Preflight
	required := desired != nil && w.needsPreflight(*desired)
	obsolete := pod != nil &&
		(!required || !pod.tries(desired.Spec) || pod.Evicted && w.Now.Sub(pod.Created) >= failureGrace)
	if obsolete {
		p.Remove = append(p.Remove, &corev1.Pod{Namespace: w.Spec.Meta.Namespace, Name: pod.Name})
	}
	switch {
	case !required:
		return Problem{}
	case w.PreflightRefusal != "":
		return Problem{v1alpha1.PreflightRefusedReason, keptPrefix + "admission rejects the preflight pod: " + w.PreflightRefusal}
	case pod == nil:
		meta := *w.Spec.Preflight.DeepCopy()
		metav1.SetMetaDataAnnotation(&meta, startDigestAnnotation, StartDigest(desired.Spec))
		p.Preflight = PreflightPod(meta, desired.Spec, w.Spec.Selector)
	case !obsolete:
		return w.preflightResult()
	}
	return preflightPending
}

const keptPrefix = "the members keep their image, flags and placement, because "

var preflightPending = Problem{ProgressingReason, "trying the new image, flags and placement in a preflight pod"}

func (w Workload) preflightResult() Problem {
	switch pod := w.Preflight; {
	case pod.Succeeded:
		return Problem{}
	case pod.Evicted: // This says nothing about the template. The pod is recreated after failureGrace.
	case pod.HasFailed(w.Now):
		return Problem{v1alpha1.PreflightFailedReason,
			keptPrefix + "pod " + pod.Name + " does not run with the new ones: " + pod.Problem + "; correct " + w.Spec.Field}
	case pod.Unschedulable:
		return Problem{ProgressingReason, preflightPending.Message + ", which has no node: " + pod.Problem}
	}
	return preflightPending
}

package etcdset

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// HistoryAnnotation on a StatefulSet holds its History. The headless Service has a copy, which outlives the StatefulSet.
const HistoryAnnotation = "metapilot.io/template-history"

const (
	// failureGrace is how long a pod may fail before that counts, so that one failed image pull causes no rollback.
	failureGrace = 30 * time.Second
	// readyTimeout is how long a member may take to become ready without any sign of failure.
	readyTimeout = 10 * time.Minute
	// startTimeout is how long a pod may wait for a node or an image.
	startTimeout = 5 * time.Minute
)

// History is what a rollback needs to know about earlier pod templates. The zero value is an empty history.
type History struct {
	// Good is the last template with which all members were ready.
	Good *corev1.PodTemplateSpec `json:"good,omitempty"`
	// Rejected is set while the desired template is rolled back, and stays while Spec.Template is nil.
	Rejected *Rejection `json:"rejected,omitempty"`
	// Recreated is when the StatefulSet was recreated with Good, until its members have started.
	Recreated time.Time `json:"recreated,omitzero"`
}

// Rejection records a template that did not start.
type Rejection struct {
	Hash string `json:"hash"`
	// Message names the pod and its problem.
	Message string `json:"message"`
	// RetryToken is the value of Spec.RetryToken when the template was rejected.
	RetryToken string `json:"retryToken,omitempty"`
}

// ReadHistory reads the annotations of a StatefulSet or Service. A missing or damaged history is empty.
func ReadHistory(annotations map[string]string) History {
	var h History
	if err := json.Unmarshal([]byte(annotations[HistoryAnnotation]), &h); err != nil {
		return History{}
	}
	return h
}

// Annotation returns the value of HistoryAnnotation.
func (h History) Annotation() string {
	raw, _ := json.Marshal(h) // A pod template always encodes.
	return string(raw)
}

// Rejects reports whether a template has been rolled back. Its preflight has passed, and is not repeated.
func (h History) Rejects(template corev1.PodTemplateSpec) bool {
	return h.Rejected != nil && h.Rejected.Hash == template.Annotations[HashAnnotation]
}

// chooseTemplate returns the template for the StatefulSet, and the history to store with it in the same write. That is
// the desired template, unless a member has failed to start with it: then it is the last good one, and the history has
// Rejected set, until the desired template or the retry token changes. The failed pod is then outdated and broken, so
// that it is replaced first. desired may be nil, and a nil result means that there is no StatefulSet to write.
func (w Workload) chooseTemplate(desired *corev1.PodTemplateSpec) (*corev1.PodTemplateSpec, History) {
	if w.Deployed.Spec == nil && w.SavedHistory.Good != nil && Digest(w.SavedHistory) == w.Cluster.Status.TemplateHistoryDigest {
		h := w.SavedHistory
		h.Recreated = w.Now.UTC()
		return h.Good, h // All members start at once, so there is no canary for the desired template.
	}
	if desired == nil {
		return nil, History{}
	}
	hash, h := desired.Annotations[HashAnnotation], w.Deployed.History
	switch {
	case w.allReadyWith(hash):
		return desired, History{Good: desired}
	case h.Good == nil || h.Good.Annotations[HashAnnotation] == hash:
		return desired, History{Good: h.Good}
	case h.Rejects(*desired) && h.Rejected.RetryToken == w.Spec.RetryToken:
		return h.Good, History{Good: h.Good, Rejected: h.Rejected}
	}
	if failure := w.failure(desired, h.Good); failure != "" {
		return h.Good, History{Good: h.Good, Rejected: &Rejection{Hash: hash, Message: failure, RetryToken: w.Spec.RetryToken}}
	}
	return desired, History{Good: h.Good}
}

// isResuming reports whether the members are still starting after a hibernation, or in a recreated StatefulSet. Until
// then a new template would reach several at once. It counts the StatefulSet's own pods, because those of a deleted one
// stay ready for a moment. The wait ends early if a member fails, or admission rejects a pod during a wake-up,
// since the new template may be the remedy.
func (w Workload) isResuming() bool {
	fails := func(p Pod) bool { return p.Hash == w.Deployed.Hash && !p.Terminating && (p.Failing || p.OOMKilled) }
	since := w.Deployed.History.Recreated
	if woke := w.Cluster.Status.WakeTime; woke != nil && w.Deployed.Spec != nil && w.Refusal == "" {
		since = timeutil.Later(since, woke.Time)
	}
	return w.Now.Before(since.Add(startTimeout)) && w.Deployed.ReadyReplicas < w.statefulSetReplicas() &&
		!slices.ContainsFunc(w.Pods, fails)
}

func (w Workload) allReadyWith(hash string) bool {
	return w.statefulSetReplicas() > 0 && len(w.Pods) >= int(w.statefulSetReplicas()) &&
		!slices.ContainsFunc(w.Pods, func(p Pod) bool { return !p.Ready || p.Terminating || p.Hash != hash })
}

// failure describes a pod that does not start because of the template. Once a member works with a newer template than
// the good one, the fault lies elsewhere, and going back could be a downgrade.
func (w Workload) failure(desired, good *corev1.PodTemplateSpec) string {
	if slices.ContainsFunc(w.Pods, func(p Pod) bool { return p.Ready && p.Hash != good.Annotations[HashAnnotation] }) {
		return ""
	}
	for _, p := range w.Pods {
		if p.Hash != desired.Annotations[HashAnnotation] || p.Terminating || hasOtherCause(p, desired, good) {
			continue
		}
		switch age := w.Now.Sub(p.Since); {
		case p.Failing && age >= failureGrace:
			return p.Name + ": " + p.Problem
		case age >= readyTimeout && (!p.Running || w.othersReady(p)):
			return fmt.Sprintf("%s was not ready within %s: %s", p.Name, readyTimeout, p.Problem)
		}
	}
	return ""
}

// hasOtherCause reports whether going back would not help a pod: it has no data, would get even less memory, or
// would find no node either.
func hasOtherCause(p Pod, desired, good *corev1.PodTemplateSpec) bool {
	return p.Empty || p.OOMKilled && memoryLimit(desired) > memoryLimit(good) ||
		p.Unschedulable && schedulingDigest(desired) == schedulingDigest(good)
}

// schedulingDigest identifies the parts of a template that decide which nodes fit its pods.
func schedulingDigest(t *corev1.PodTemplateSpec) string {
	s := &t.Spec
	relevant := corev1.PodSpec{
		NodeSelector: s.NodeSelector, Affinity: s.Affinity, TopologySpreadConstraints: s.TopologySpreadConstraints,
		Tolerations: s.Tolerations, PriorityClassName: s.PriorityClassName, RuntimeClassName: s.RuntimeClassName,
	}
	for _, c := range slices.Concat(s.InitContainers, s.Containers) {
		relevant.Containers = append(relevant.Containers, corev1.Container{Resources: c.Resources})
	}
	return Digest([]any{t.Labels, relevant})
}

func memoryLimit(t *corev1.PodTemplateSpec) int64 {
	if c := etcdContainer(&t.Spec); c != nil && !c.Resources.Limits.Memory().IsZero() {
		return c.Resources.Limits.Memory().Value()
	}
	return math.MaxInt64
}

// othersReady rules out a lost quorum as the reason why a running member is not ready.
func (w Workload) othersReady(pod Pod) bool {
	return !slices.ContainsFunc(w.Pods, func(p Pod) bool { return p.Name != pod.Name && !p.Ready })
}

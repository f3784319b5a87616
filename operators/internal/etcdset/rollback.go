package etcdset

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// HistoryAnnotation on a StatefulSet holds its History.
const HistoryAnnotation = "metapilot.io/template-history"

const (
	// failureGrace is how long a pod may fail before that counts, so that one failed image pull causes no rollback.
	failureGrace = 30 * time.Second
	// readyTimeout is how long a member may take to become ready without any sign of failure.
	readyTimeout = 10 * time.Minute
	// startTimeout is how long a pod may wait for a node or an image.
	startTimeout = 5 * time.Minute
)

// History is what a rollback needs to know about earlier pod templates. The zero value knows none.
type History struct {
	// Good is the last template with which all members were ready.
	Good *corev1.PodTemplateSpec `json:"good,omitempty"`
	// Rejected is set while the desired template is rolled back.
	Rejected *Rejection `json:"rejected,omitempty"`
}

// Rejection records a template that did not start.
type Rejection struct {
	Hash string `json:"hash"`
	// Message names the pod and its problem.
	Message string `json:"message"`
	// RetryToken is the value of Rollout.RetryToken when the template was rejected.
	RetryToken string `json:"retryToken,omitempty"`
}

// ReadHistory reads a StatefulSet's annotations. A missing or damaged history is empty.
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

// Rejects reports whether a template has been rolled back. It has passed its preflight, and needs no other.
func (h History) Rejects(template corev1.PodTemplateSpec) bool {
	return h.Rejected != nil && h.Rejected.Hash == template.Annotations[HashAnnotation]
}

// Rollout is the input of ChooseTemplate.
type Rollout struct {
	// Desired is the template that the spec asks for. It has HashAnnotation.
	Desired corev1.PodTemplateSpec
	History History
	// Pods are the members' pods, and Replicas is how many there should be.
	Pods     []Pod
	Replicas int32
	// RetryToken is the value of the reconcile request annotation. A new value retries a rejected template.
	RetryToken string
	Now        time.Time
}

// ChooseTemplate returns the template for the StatefulSet, and the history to store with it in the same write. That is
// the desired template, unless a member has failed to start with it: then it is the last good one, and the history has
// Rejected set, until the desired template or the retry token changes. The failed pod is then outdated and broken, so
// that it is replaced first.
func ChooseTemplate(r Rollout) (corev1.PodTemplateSpec, History) {
	hash, good := r.Desired.Annotations[HashAnnotation], r.History.Good
	if r.complete(hash) {
		return r.Desired, History{Good: &r.Desired}
	}
	if good == nil || good.Annotations[HashAnnotation] == hash {
		return r.Desired, History{Good: good}
	}
	if old := r.History.Rejected; old != nil && old.Hash == hash && old.RetryToken == r.RetryToken {
		return *good, r.History
	}
	if failure := r.failure(hash, good.Annotations[HashAnnotation]); failure != "" {
		return *good, History{Good: good, Rejected: &Rejection{Hash: hash, Message: failure, RetryToken: r.RetryToken}}
	}
	return r.Desired, History{Good: good}
}

func (r Rollout) complete(hash string) bool {
	return r.Replicas > 0 && len(r.Pods) >= int(r.Replicas) &&
		!slices.ContainsFunc(r.Pods, func(p Pod) bool { return !p.Ready || p.Terminating || p.Hash != hash })
}

// failure describes a pod that does not start because of the template. Once a member works with a newer template than
// the good one, the fault lies elsewhere, and going back could be a downgrade.
func (r Rollout) failure(hash, goodHash string) string {
	if slices.ContainsFunc(r.Pods, func(p Pod) bool { return p.Ready && p.Hash != goodHash }) {
		return ""
	}
	for _, p := range r.Pods {
		if p.Hash != hash || p.Terminating || r.hasOtherCause(p) {
			continue
		}
		switch age := r.Now.Sub(p.Since); {
		case p.Failing && age >= failureGrace:
			return p.Name + ": " + p.Problem
		case age >= readyTimeout && r.othersReady(p):
			return fmt.Sprintf("%s was not ready within %s: %s", p.Name, readyTimeout, p.Problem)
		}
	}
	return ""
}

// hasOtherCause reports whether going back would not help a pod: it has no data, or would get even less memory.
func (r Rollout) hasOtherCause(p Pod) bool {
	return p.Empty || p.OOMKilled && memoryLimit(r.Desired) > memoryLimit(*r.History.Good)
}

func memoryLimit(t corev1.PodTemplateSpec) int64 {
	for _, c := range t.Spec.Containers {
		if limit := c.Resources.Limits.Memory(); etcdnames.IsContainer(c.Name) && !limit.IsZero() {
			return limit.Value()
		}
	}
	return math.MaxInt64
}

// othersReady rules out a lost quorum as the reason why a running member is not ready.
func (r Rollout) othersReady(pod Pod) bool {
	return !slices.ContainsFunc(r.Pods, func(p Pod) bool { return p.Name != pod.Name && !p.Ready })
}

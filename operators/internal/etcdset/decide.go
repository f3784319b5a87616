package etcdset

import (
	"cmp"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Plan lists actions in the order in which to take them. The caller stops if deleting the bootstrap ConfigMap fails.
type Plan struct {
	Remove, Apply []metav1.Object
	// StatefulSet is the one in Apply, or nil.
	StatefulSet *appsv1.StatefulSet
	// Preflight is a pod to create, or nil.
	Preflight *corev1.Pod
	Restart   disruption.Step
	// Bootstrapped is the new status.bootstrapped. Store it only once the objects in Remove are deleted.
	Bootstrapped bool
	// HistoryDigest is the new status.templateHistoryDigest, or "" to keep it. Store it after the attempt to write the
	// objects in Apply, even if that fails: an older copy on the Service could downgrade etcd.
	HistoryDigest string
	// Problem is why WorkloadReady is false.
	Problem Problem
}

// Decide returns the objects of a cluster, and the next step of its life cycle.
func Decide(w Workload) (p Plan) {
	if w.isStopped() && w.Deployed.Spec != nil { // All members will start at once, so none could try a new template.
		w.Spec.Template = nil
	}
	objects := Set{Meta: w.Spec.Meta, Selector: w.Spec.Selector, Deployed: w.Deployed.Spec}
	service := objects.Service(true, w.Spec.Ports...)
	p.Apply, p.Bootstrapped = []metav1.Object{service}, w.Initialized()
	bootstrap := w.bootstrapConfigMap()
	if p.Bootstrapped && w.Bootstrapping { // It may also have come back with a restore of the namespace.
		p.Remove = append(p.Remove, bootstrap)
	}
	holdBack, desired := cmp.Or(p.preflight(w), w.resumeProblem()), w.Spec.Template
	if desired == nil || holdBack != (Problem{}) {
		desired = w.deployedTemplate()
	}
	template, history := w.chooseTemplate(desired)
	if template == nil {
		p.Problem = cmp.Or(w.dataProblem(), holdBack, Problem{ProgressingReason, "waiting for the pod template"})
		return p
	}
	history = w.carryOver(history)
	if !p.Bootstrapped {
		p.Apply = append(p.Apply, bootstrap)
	}
	if w.hasServed() {
		metav1.SetMetaDataAnnotation(&service.ObjectMeta, HistoryAnnotation, history.Annotation())
		p.HistoryDigest = Digest(history)
	}
	p.StatefulSet = w.statefulSet(objects, *template, history)
	p.Apply = append(p.Apply, p.StatefulSet)
	if minAvailable := w.minAvailable(); minAvailable > 0 {
		p.Apply = append(p.Apply, objects.Budget(minAvailable))
	} else if w.HasBudget {
		p.Remove = append(p.Remove, objects.Budget(0))
	}
	hash := template.Annotations[HashAnnotation]
	p.Restart = w.nextRestart(hash, holdBack.Reason == ProgressingReason)
	p.Problem = cmp.Or(w.dataProblem(), w.rollbackProblem(history), w.admissionProblem(hash), holdBack, w.startProblem(),
		w.rolloutProblem(hash, history, p.Restart))
	return p
}

// carryOver copies the rejected template and the recreation time from the deployed history to h, while they apply.
func (w Workload) carryOver(h History) History {
	if w.Spec.Template == nil { // The owner may ask for the rejected template again, such as after a hibernation.
		h.Rejected = cmp.Or(h.Rejected, w.Deployed.History.Rejected)
	}
	if w.isResuming() {
		h.Recreated = w.Deployed.History.Recreated
	}
	return h
}

func (w Workload) deployedTemplate() *corev1.PodTemplateSpec {
	if w.Deployed.Spec == nil {
		return nil
	}
	template := w.Deployed.Spec.Template.DeepCopy()
	Cluster(w.Spec.names()).ForbidEmptyStart(&template.Spec)
	return template
}

const (
	retryAnnotation = "metapilot.io/retry"
	retryPeriod     = 30 * time.Second
)

// RetryCreation touches a workload periodically while its pods are refused. Its controller then tries again at once;
// otherwise its back-off, which grows to over 16 minutes, would prolong the outage after the cause is gone.
func RetryCreation(workload *metav1.ObjectMeta, now time.Time) {
	metav1.SetMetaDataAnnotation(workload, retryAnnotation, now.UTC().Truncate(retryPeriod).Format(time.RFC3339))
}

func (w Workload) statefulSet(objects Set, template corev1.PodTemplateSpec, history History) *appsv1.StatefulSet {
	claim := metav1.ObjectMeta{Name: etcdnames.DataVolume, Labels: w.Spec.Meta.Labels, Annotations: w.Spec.Meta.Annotations}
	set := objects.StatefulSet(w.statefulSetReplicas(), template, Claim(claim, w.Spec.Storage))
	metav1.SetMetaDataAnnotation(&set.ObjectMeta, HistoryAnnotation, history.Annotation())
	if w.Refusal != "" && len(w.MissingPods()) > 0 || w.awaitsReplacementPod() {
		RetryCreation(&set.ObjectMeta, w.Now)
	}
	return set
}

// awaitsReplacementPod reports whether the StatefulSet has yet to create the pod of a member that is being replaced. Its
// attempts fail, and it backs off, for as long as the old claim is being deleted.
func (w Workload) awaitsReplacementPod() bool {
	return w.Cluster.Status.Disruption == v1alpha1.ReplacingMemberReason && len(w.MissingPods()) > 0
}

// minAvailable sizes the PodDisruptionBudget. A single member gets none (0) unless requested, as it would block drains.
func (w Workload) minAvailable() int32 {
	drainSize := drainapi.Members(w.Cluster, w.Spec.Members) // A node drain scales a single member up while it moves.
	// Pods without a vote can be ready, so they must not stand in for voters. A new member knows that it is a learner only
	// once it has its snapshot, and a request to /readyz that spans that moment can pass all checks.
	quorum := w.voters()/2 + 1 + max(0, w.Replicas()-w.voters())
	switch {
	case drainSize > w.Spec.Members && w.Spec.SingleEndpoint: // A client knows only one member, so none may be evicted.
		return drainSize
	case drainSize > w.Spec.Members:
		return max(quorum, drainSize/2+1)
	case w.voters() > 1, !w.isStopped() && (w.Spec.Members > 1 || w.Spec.GuardSingle || drainapi.IsGuarded(w.Cluster)):
		return quorum
	}
	return 0
}

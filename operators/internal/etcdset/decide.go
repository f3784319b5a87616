package etcdset

import (
	"cmp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
	// Problem is why WorkloadReady is false.
	Problem Problem
}

// Decide returns the objects of a cluster, and the next step of its life cycle.
func Decide(w Workload) (p Plan) {
	objects := Set{Meta: w.Spec.Meta, Selector: w.Spec.Selector, Deployed: w.Deployed.Spec}
	p.Apply, p.Bootstrapped = []metav1.Object{objects.Service(true, w.Spec.Ports...)}, w.Initialized()
	bootstrap := w.Spec.configMap(w.Spec.names().BootstrapConfigMap(), map[string]string{
		etcdnames.InitialClusterKey: w.Spec.names().InitialCluster(w.Replicas()), etcdnames.InitialClusterStateKey: "new",
	})
	if p.Bootstrapped && w.Bootstrapping { // It may also have come back with a restore of the namespace.
		p.Remove = append(p.Remove, bootstrap)
	}
	preflight, desired := p.preflight(w), w.Spec.Template
	if desired == nil || preflight != (Problem{}) {
		desired = w.deployedTemplate()
	}
	if desired == nil {
		p.Problem = cmp.Or(w.dataProblem(), preflight, Problem{ProgressingReason, "waiting for the pod template"})
		return p
	}
	if !p.Bootstrapped {
		p.Apply = append(p.Apply, bootstrap)
	}
	history := p.addStatefulSet(w, objects, *desired)
	if minAvailable := w.minAvailable(); minAvailable > 0 {
		p.Apply = append(p.Apply, objects.Budget(minAvailable))
	} else if w.HasBudget {
		p.Remove = append(p.Remove, objects.Budget(0))
	}
	hash := p.StatefulSet.Spec.Template.Annotations[HashAnnotation]
	p.Restart = w.nextRestart(hash, preflight.Reason == ProgressingReason)
	p.Problem = cmp.Or(w.dataProblem(), w.rollbackProblem(history), w.admissionProblem(hash), preflight, w.startProblem(),
		w.rolloutProblem(hash, history, p.Restart))
	return p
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

// addStatefulSet uses the template that ChooseTemplate picks, and returns the history that is stored with it.
func (p *Plan) addStatefulSet(w Workload, objects Set, desired corev1.PodTemplateSpec) History {
	replicas := w.Replicas()
	if w.isStopped() {
		replicas = 0
	}
	template, history := ChooseTemplate(Rollout{
		Desired: desired, History: w.Deployed.History, Pods: w.Pods, Replicas: replicas, RetryToken: w.Spec.RetryToken, Now: w.Now,
	})
	claim := metav1.ObjectMeta{Name: etcdnames.DataVolume, Labels: w.Spec.Meta.Labels, Annotations: w.Spec.Meta.Annotations}
	set := objects.StatefulSet(replicas, template, Claim(claim, w.Spec.Storage))
	metav1.SetMetaDataAnnotation(&set.ObjectMeta, HistoryAnnotation, history.Annotation())
	if w.Refusal != "" && len(w.MissingPods()) > 0 {
		RetryCreation(&set.ObjectMeta, w.Now)
	}
	p.StatefulSet, p.Apply = set, append(p.Apply, set)
	return history
}

// minAvailable sizes the PodDisruptionBudget. It is 0 for an unguarded single member, whose budget would block drains.
func (w Workload) minAvailable() int32 {
	grown := drainapi.Members(w.Cluster, w.Spec.Members)
	switch {
	case grown > w.Spec.Members && w.Spec.SingleEndpoint:
		return grown
	case grown > w.Spec.Members:
		return grown/2 + 1
	case w.voters() > 1:
		return w.voters()/2 + 1
	case !w.isStopped() && (w.Spec.GuardSingle || drainapi.IsGuarded(w.Cluster)):
		return 1
	}
	return 0
}

// nextRestart picks the member to restart, once the StatefulSet has the template with this hash. With changesSoon,
// another template is about to follow, so only a broken member is restarted, and no healthy one restarts twice.
func (w Workload) nextRestart(hash string, changesSoon bool) disruption.Step {
	if w.Deployed.Hash != hash || w.Deployed.Unobserved || w.Refusal != "" {
		return disruption.Step{}
	}
	members := w.members()
	next := disruption.Of(w.Tenant, w.Cluster).Next(disruption.Rollout, members)
	switch {
	case slices.Contains(w.DeletedClaims, next.Restart):
		return disruption.Step{Wait: "keeping " + next.Restart + ", because its volume is being deleted"}
	case changesSoon && slices.ContainsFunc(members, func(m disruption.Member) bool { return m.Name == next.Restart && !m.Broken }):
		return disruption.Step{}
	}
	return next
}

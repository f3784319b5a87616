package plan

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

// NodeChange sets whether a node is cordoned, and by which operation. Apply it only to the observed version of the
// node, so that a user's own cordon is never taken for an operation's.
type NodeChange struct {
	Node          *corev1.Node
	Unschedulable bool
	// Operation is empty to remove the annotation.
	Operation string
}

// AnnotationChange sets annotations. An empty value removes one.
type AnnotationChange[T metav1.Object] struct {
	Object      T
	Annotations map[string]string
}

var requestAnnotations = []string{drainapi.GuardAnnotation, drainapi.RestartAnnotation, drainapi.SurgeAnnotation, drainapi.MoveAnnotation}

type annotationKey struct {
	object types.UID
	name   string
}

// requests collects the cordons, annotations and evictions that the operations want now. Any other cordon or annotation
// of an operation is removed, so a cancellation, a deletion or a crash needs no cleanup of its own.
type requests struct {
	// cordons are the nodes to keep cordoned, with the name of each operation.
	cordons map[string]string
	// released are the nodes that stay cordoned without an operation.
	released    map[string]bool
	annotations map[annotationKey]string
	evictions   []*corev1.Pod
	readmitted  []*corev1.Pod
}

func newRequests() *requests {
	return &requests{cordons: map[string]string{}, released: map[string]bool{}, annotations: map[annotationKey]string{}}
}

func (r *requests) annotate(o metav1.Object, name, value string) {
	r.annotations[annotationKey{o.GetUID(), name}] = value
}

// guard requests a PodDisruptionBudget that keeps a single API server or etcd member from being evicted.
func (r *requests) guard(operation string, m nodeplan.Move) {
	if m.Etcd != nil {
		r.annotate(m.Etcd, drainapi.GuardAnnotation, operation)
	} else {
		r.annotate(m.Pod, drainapi.GuardAnnotation, operation)
	}
}

// stillAnnotatedBy returns an object that still has an annotation of the operation, or nil.
func stillAnnotatedBy(operation string, s nodeplan.Snapshot) metav1.Object {
	for _, node := range s.Nodes {
		if node.Annotations[drainapi.CordonAnnotation] == operation {
			return node
		}
	}
	for _, pod := range s.Pods {
		if slices.ContainsFunc(requestAnnotations, func(name string) bool { return pod.Annotations[name] == operation }) {
			return pod
		}
	}
	for _, ec := range s.EtcdClusters {
		if m := drainapi.MoveOf(ec); ec.Annotations[drainapi.GuardAnnotation] == operation || (m != nil && m.Operation == operation) {
			return ec
		}
	}
	return nil
}

func (r *requests) addChanges(p *Plan, s nodeplan.Snapshot) {
	for _, node := range s.Nodes {
		wanted, owner := r.cordons[node.Name], node.Annotations[drainapi.CordonAnnotation]
		switch {
		case r.released[node.Name]:
			p.Nodes = append(p.Nodes, NodeChange{Node: node, Unschedulable: true})
		case wanted != "" && (!node.Spec.Unschedulable || (owner != "" && owner != wanted)):
			p.Nodes = append(p.Nodes, NodeChange{Node: node, Unschedulable: true, Operation: wanted})
		case wanted == "" && owner != "": // No operation needs the cordon any more, so the node is uncordoned.
			p.Nodes = append(p.Nodes, NodeChange{Node: node})
		}
	}
	p.Pods, p.Evictions, p.Readmissions = annotationChanges(r, s.Pods), r.evictions, r.readmitted
	p.EtcdClusters = annotationChanges(r, s.EtcdClusters)
}

func annotationChanges[T metav1.Object](r *requests, objects []T) (changes []AnnotationChange[T]) {
	for _, o := range objects {
		var differences map[string]string
		for _, name := range requestAnnotations {
			if wanted := r.annotations[annotationKey{o.GetUID(), name}]; wanted != o.GetAnnotations()[name] {
				if differences == nil {
					differences = map[string]string{}
				}
				differences[name] = wanted
			}
		}
		if differences != nil {
			changes = append(changes, AnnotationChange[T]{o, differences})
		}
	}
	return changes
}

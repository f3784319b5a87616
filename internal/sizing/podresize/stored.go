package podresize

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Sizes for new pods are stored in annotations of their namespace. The chart's admission policies apply them from there,
// even while Metapilot is down.
const (
	// SizingPrefix begins the annotations with a tenant's sizes.
	SizingPrefix = "sizing.metapilot.io/"
	// CheckAnnotation on a dry-run pod makes the admission policies skip it, so that a size can be tested before it is
	// stored.
	CheckAnnotation = SizingPrefix + "check"
	// WorkloadsLabel is on the namespaces that store sizes for other operators' workloads.
	WorkloadsLabel = SizingPrefix + "workloads"
)

var sizedResources = [...]corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory}

// Candidate returns a copy of a workload with CheckAnnotation, for testing a size in dry runs.
func Candidate(workload client.Object) client.Object {
	workload = workload.DeepCopyObject().(client.Object)
	metav1.SetMetaDataAnnotation(&Template(workload).ObjectMeta, CheckAnnotation, "true")
	return workload
}

// StoredSizes are the sizes that admission gives the pods of a workload whose template belongs to somebody else.
//
// Each resource of each container has one annotation, with the template's request and limit and those that replace
// them. Zero stands for none:
//
//	memory.deployment.<workload>.sizing.metapilot.io/<container>: 256Mi/512Mi -> 384Mi/768Mi
//
// An annotation applies only while the template still has those amounts, so the owner's later change wins.
type StoredSizes struct {
	Workload    client.Object     // never modified
	Annotations map[string]string // of its namespace; replaced, but never modified
}

// IsStoredSize reports whether a namespace's annotation is one of StoredSizes.
func IsStoredSize(key string) bool { return strings.Contains(key, "."+SizingPrefix) }

func (s *StoredSizes) key(container string, name corev1.ResourceName) string {
	return fmt.Sprintf("%s.%s.%s.%s%s", name, strings.ToLower(Kind(s.Workload)), s.Workload.GetName(), SizingPrefix, container)
}

// Declared returns a container's size in the template. As in a pod, a missing request defaults to the limit.
func (s *StoredSizes) Declared(container string) corev1.ResourceRequirements {
	declared := TemplateContainer(s.Workload, container).Resources
	return overlay(corev1.ResourceRequirements{Requests: declared.Limits}, declared)
}

// Of returns the stored amounts that apply to a container, and the keys of their annotations.
func (s *StoredSizes) Of(container string) (size corev1.ResourceRequirements, keys []string) {
	declared := s.Declared(container)
	size = corev1.ResourceRequirements{Requests: corev1.ResourceList{}, Limits: corev1.ResourceList{}}
	for _, name := range sizedResources {
		key := s.key(container, name)
		q := parseStored(s.Annotations[key])
		if q != nil && q[oldRequest].Equal(declared.Requests[name]) && q[oldLimit].Equal(declared.Limits[name]) {
			size.Requests[name], size.Limits[name], keys = q[newRequest], q[newLimit], append(keys, key)
		}
	}
	return overlay(corev1.ResourceRequirements{}, size), keys
}

const oldRequest, oldLimit, newRequest, newLimit = 0, 1, 2, 3 // indexes in the result of parseStored

// parseStored returns the four amounts of an annotation, or nil if it is malformed.
func parseStored(value string) (amounts []resource.Quantity) {
	for field := range strings.SplitSeq(strings.ReplaceAll(value, " -> ", "/"), "/") {
		q, err := resource.ParseQuantity(field)
		if err != nil || q.Sign() < 0 {
			return nil
		}
		amounts = append(amounts, q)
	}
	if len(amounts) != 4 || !amounts[newLimit].IsZero() && amounts[newRequest].Cmp(amounts[newLimit]) > 0 {
		return nil
	}
	return amounts
}

// Applied returns a Candidate whose template has the stored sizes, so that dry runs and quota checks see the whole pod.
func (s *StoredSizes) Applied() client.Object {
	workload := Candidate(s.Workload)
	pod := &corev1.Pod{Spec: Template(workload).Spec} // shares the containers
	for _, container := range resizableContainers(pod) {
		size, _ := s.Of(container)
		Replacement{Container: container, Size: size}.setSize(pod)
	}
	return workload
}

// Store writes the resources in which two sizes of a container differ, and returns the updated namespace. It patches
// only their annotations, so the workloads of one namespace do not conflict.
func (s *StoredSizes) Store(
	ctx context.Context, c client.Client, container string, from, to corev1.ResourceRequirements,
) (*corev1.Namespace, error) {
	ns := &corev1.Namespace{Name: s.Workload.GetNamespace()}
	change := client.MergeFrom(ns.DeepCopy())
	metav1.SetMetaDataLabel(&ns.ObjectMeta, WorkloadsLabel, "true")
	for _, name := range sizedResources {
		format := func(r corev1.ResourceRequirements) string {
			return new(r.Requests[name]).String() + "/" + new(r.Limits[name]).String()
		}
		if format(from) != format(to) {
			metav1.SetMetaDataAnnotation(&ns.ObjectMeta, s.key(container, name), format(s.Declared(container))+" -> "+format(to))
		}
	}
	if err := c.Patch(ctx, ns, change); err != nil {
		return nil, fmt.Errorf("storing the size in namespace %s: %w", s.Workload.GetNamespace(), err)
	}
	s.Annotations = ns.Annotations
	return ns, nil
}

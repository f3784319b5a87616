package discovery

import (
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// maxNameLength is the longest name that a ClusterScaler may have.
const maxNameLength = 50

var invalidNameChars = regexp.MustCompile(`[^a-z0-9]+`)

// find returns the workloads that a policy selects, grouped by control plane. It skips the workloads in taken, and adds
// the selected ones to taken.
func find(d *v1alpha1.Discovery, workloads []client.Object, taken sets.Set[string]) map[string][]v1alpha1.WorkloadRef {
	found := map[string][]v1alpha1.WorkloadRef{}
	for _, w := range workloads {
		workloadLabels := labels.Merge(podresize.Template(w).Labels, w.GetLabels())
		group := w.GetNamespace()
		if d.GroupByLabel != "" {
			group = workloadLabels[d.GroupByLabel]
		}
		ref := v1alpha1.WorkloadRef{Kind: podresize.Kind(w), Name: w.GetName(), Containers: new(containersOf(d, w, workloadLabels)), PodsOnly: true}
		isManagedEtcd := workloadLabels.Has(v1alpha1.EtcdClusterLabel)
		if group != "" && len(*ref.Containers) > 0 && !isManagedEtcd && !taken.Has(workloadKey(ref.Kind, ref.Name)) {
			taken.Insert(workloadKey(ref.Kind, ref.Name))
			found[group] = append(found[group], ref)
		}
	}
	return found
}

func workloadKey(kind, name string) string { return strings.ToLower(kind) + "-" + name }

// containersOf returns the workload's selected containers, each with the role of the first entry that selects it.
func containersOf(d *v1alpha1.Discovery, w client.Object, workloadLabels labels.Set) (found []v1alpha1.WorkloadContainer) {
	for _, entry := range d.Workloads {
		listed := slices.ContainsFunc(found, func(c v1alpha1.WorkloadContainer) bool { return c.Name == entry.Container })
		if listed || podresize.TemplateContainer(w, entry.Container) == nil {
			continue
		}
		if selector, err := metav1.LabelSelectorAsSelector(&entry.Selector); err == nil && selector.Matches(workloadLabels) {
			found = append(found, v1alpha1.WorkloadContainer{Name: entry.Container, Role: entry.Role})
		}
	}
	return found
}

// scalerName returns the control plane's name if it is a valid ClusterScaler name, or else a sanitized one with a hash.
func scalerName(group string) string {
	if len(group) <= maxNameLength && len(validation.IsDNS1123Label(group)) == 0 {
		return group
	}
	name, suffix := invalidNameChars.ReplaceAllString(strings.ToLower(group), "-"), fmt.Sprintf("-%08x", crc32.ChecksumIEEE([]byte(group)))
	return name[:min(len(name), maxNameLength-len(suffix))] + suffix
}

package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// firstNodeWithin is how long a new tenant may be without nodes before it is suggested for hibernation.
const firstNodeWithin = 24 * time.Hour

// mayHibernate reports whether a tenant runs, and is not yet set to hibernate when it is idle.
func (b *Builder) mayHibernate(tc *v1alpha1.TenantCluster) bool {
	schedule := tc.Spec.HibernationSchedule
	return tc.Awake() && tc.DeletionTimestamp == nil && (schedule == nil || schedule.IdleAfter == nil) &&
		b.options.To.Sub(tc.CreationTimestamp.Time) >= firstNodeWithin
}

// addCandidate adds a running tenant that has no nodes to the candidates for hibernation.
func (b *Builder) addCandidate(tenant objectKey, cs *v1alpha1.ClusterScaler) {
	if scale := cs.Status.Scale; !b.awake[tenant] || scale == nil || scale.Nodes > 0 {
		return
	}
	candidate := v1alpha1.ReportHibernationCandidate{Namespace: tenant.namespace, Name: tenant.name}
	var requested model.Size
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		requested = addPods(requested, plan.SizeOf(c.Size), int64(c.Replicas))
		if aux, _ := auxiliary.Parse(c.Name); !aux.Sidecar {
			candidate.Pods += c.Replicas
		}
	}
	candidate.Requests = quantities(requested.Requests)
	b.candidates = append(b.candidates, candidate)
}

func quantities(a model.Amounts) v1alpha1.Quantities {
	return v1alpha1.Quantities{CPU: resource.NewMilliQuantity(a.CPU, resource.DecimalSI), Memory: resource.NewQuantity(a.Memory, resource.BinarySI)}
}

// hibernation sums up what hibernating all candidates would free. It returns nil if there are no candidates.
func (b *Builder) hibernation() *v1alpha1.ReportHibernation {
	if len(b.candidates) == 0 {
		return nil
	}
	h := &v1alpha1.ReportHibernation{Tenants: int32(len(b.candidates))}
	var sum model.Amounts
	for i := range b.candidates {
		a := convert.AmountsFromAPI(b.candidates[i].Requests)
		h.Pods, sum.CPU, sum.Memory = h.Pods+b.candidates[i].Pods, sum.CPU+a.CPU, sum.Memory+a.Memory
	}
	slices.SortFunc(b.candidates, func(x, y v1alpha1.ReportHibernationCandidate) int {
		return cmp.Or(y.Requests.Memory.Cmp(*x.Requests.Memory), cmp.Compare(x.Namespace, y.Namespace), cmp.Compare(x.Name, y.Name))
	})
	h.Requests, h.Candidates = quantities(sum), b.candidates[:min(len(b.candidates), b.options.Top)]
	return h
}

func hibernationField(h *v1alpha1.ReportHibernation, groups []v1alpha1.ReportNodeGroup) render.Field {
	requests := convert.AmountsFromAPI(h.Requests)
	value := fmt.Sprintf("%s without nodes could free %s, %s cores and %s GiB",
		render.Count(h.Tenants, "tenant"), render.Count(h.Pods, "pod"), cores(requests.CPU), gib(requests.Memory))
	if len(groups) > 0 {
		largest := slices.MaxFunc(groups, func(a, b v1alpha1.ReportNodeGroup) int { return cmp.Compare(a.Nodes, b.Nodes) })
		if size := convert.AmountsFromAPI(largest.NodeSize); size.CPU > 0 && size.Memory > 0 && largest.Nodes > 0 {
			nodes := max(float64(requests.CPU)/float64(size.CPU), float64(requests.Memory)/float64(size.Memory))
			value += fmt.Sprintf(", or %.1f nodes of %s", nodes, largest.Name)
			if largest.MonthlyCost > 0 {
				value += fmt.Sprintf(" and %s a month", render.Thousands(int64(nodes*float64(largest.MonthlyCost)/float64(largest.Nodes))))
			}
		}
	}
	return render.Field{Name: "Hibernation", Value: value}
}

func hibernationTable(h *v1alpha1.ReportHibernation) render.Table {
	t := render.Table{
		Title: "Tenants without nodes, for spec.hibernationSchedule.idleAfter", Omitted: int(h.Tenants) - len(h.Candidates),
		Columns: []render.Column{{Name: "Tenant"}, numeric("Pods"), numeric("Cores"), numeric("GiB")},
	}
	for i := range h.Candidates {
		c := &h.Candidates[i]
		requests := convert.AmountsFromAPI(c.Requests)
		t.Add(c.Namespace+"/"+c.Name, render.Thousands(c.Pods), cores(requests.CPU), gib(requests.Memory))
	}
	return t
}

package nodeplan

import (
	"slices"
	"strings"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Values of PlannedMove.BudgetRepair.
const (
	CreateBudget = "Create"
	UpdateBudget = "Update"
)

// checkBudget compares the PodDisruptionBudgets that cover a pod with the one that Metapilot keeps for its component.
func (p *Planner) checkBudget(m *Move) {
	ownName, minAvailable := p.ownBudget(m)
	own, foreign := p.findBudgets(m, ownName)
	// A single API server needs no temporary PodDisruptionBudget if the user has created one.
	if m.Strategy == v1alpha1.SurgeStrategy && own == nil && len(foreign) > 0 {
		ownName = ""
	}
	switch {
	case len(foreign) > 1 || (len(foreign) == 1 && ownName != ""):
		blockForOverlap(m, ownName, foreign)
	case ownName != "":
		m.Budget, m.BudgetRepair = ownName, repairOf(own, m, minAvailable)
		m.Guard = m.Strategy == v1alpha1.SurgeStrategy || m.Strategy == v1alpha1.GrowAndMoveStrategy
	default:
		checkForeignBudget(m)
	}
}

// findBudgets returns Metapilot's budget, and the names of the others that cover the pod.
func (p *Planner) findBudgets(m *Move, ownName string) (own *policyv1.PodDisruptionBudget, foreign []string) {
	for _, budget := range p.budgets[m.Namespace] {
		covers := selects(budget, m.Pod.Labels)
		if covers {
			m.DisruptionBudget, m.Budget = budget, budget.Name
		}
		if budget.Name == ownName {
			own = budget
		} else if covers {
			foreign = append(foreign, budget.Name)
		}
	}
	return own, foreign
}

func blockForOverlap(m *Move, own string, foreign []string) {
	slices.Sort(foreign)
	if own != "" {
		foreign = append(foreign, own+" (Metapilot's)")
	}
	m.Budget = ""
	m.block(v1alpha1.MultipleBudgetsReason, "the PodDisruptionBudgets %s all cover it, and the API server evicts no pod "+
		"that has more than one; delete or narrow the others", strings.Join(foreign, ", "))
}

// ownBudget returns the name and the lowest valid minAvailable of Metapilot's PodDisruptionBudget for a pod, if any.
func (p *Planner) ownBudget(m *Move) (name string, minAvailable int) {
	component := m.Pod.Labels[v1alpha1.ComponentLabel]
	if m.Etcd != nil {
		if m.Etcd.Spec.Managed != nil {
			component = m.Etcd.Name
		}
		return component, min(DesiredMembers(m.Etcd), len(m.Etcd.Status.Members))/2 + 1
	}
	if replicas := int(p.replicasOf(m.Pod)); replicas > 1 || m.Strategy == v1alpha1.SurgeStrategy {
		return component, max(1, replicas-1)
	}
	return "", 0
}

func repairOf(own *policyv1.PodDisruptionBudget, m *Move, minAvailable int) string {
	switch {
	case own == nil:
		return CreateBudget
	case own != m.DisruptionBudget || own.Spec.MinAvailable == nil || own.Spec.MinAvailable.IntValue() < minAvailable:
		return UpdateBudget
	}
	return ""
}

// checkForeignBudget blocks a pod whose user-owned budget never allows an eviction. Metapilot does not edit it.
func checkForeignBudget(m *Move) {
	budget := m.DisruptionBudget
	if budget == nil || !IsReady(m.Pod) {
		return
	}
	s := budget.Status
	exhausted := s.ObservedGeneration == budget.Generation && s.ExpectedPods > 0 && s.DesiredHealthy >= s.ExpectedPods &&
		s.CurrentHealthy >= s.ExpectedPods
	if m.Strategy == v1alpha1.SurgeStrategy { // The second pod satisfies a minAvailable of 1.
		exhausted = exhausted && (budget.Spec.MinAvailable == nil || *budget.Spec.MinAvailable == intstr.FromString("100%"))
	}
	if exhausted {
		m.block(v1alpha1.BudgetForbidsEvictionReason, "PodDisruptionBudget %s requires %d of %d pods, so it allows no eviction; "+
			"relax it, or add a replica", budget.Name, s.DesiredHealthy, s.ExpectedPods)
	}
}

func selects(budget *policyv1.PodDisruptionBudget, podLabels map[string]string) bool {
	selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
	return err == nil && selector.Matches(labels.Set(podLabels))
}

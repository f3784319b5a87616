package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// FleetPolicy sets disruption budgets for the whole fleet and for groups of tenants. Unset budgets use the built-in
// defaults.
//
// +kubebuilder:validation:XValidation:rule="!(has(self.perGroup) || has(self.groups)) || has(self.groupBy)",message="perGroup and groups require groupBy; set it to the TenantCluster label key that defines the groups"
type FleetPolicy struct {
	// GroupBy is a label key. TenantClusters with the same value form a group, and those without the label form the
	// group with the empty name. For plain workloads the ClusterScaler's label is used. If unset, only the fleet-wide
	// budgets apply.
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=316
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$')",message="must be a label key, such as example.com/stage"
	GroupBy string `json:"groupBy,omitempty"`
	// FleetBudgets are the fleet-wide budgets.
	FleetBudgets `json:",inline"`
	// PerGroup sets the budgets of each group, which apply in addition to the fleet-wide ones. Each defaults to the
	// fleet-wide budget, except that regrets defaults to half of it, rounded up.
	//
	// +optional
	PerGroup *FleetBudgets `json:"perGroup,omitempty"`
	// Groups overrides perGroup for individual groups.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	Groups []GroupBudgets `json:"groups,omitempty"`
}

// GroupBudgets sets the budgets of one group.
type GroupBudgets struct {
	// Name is the group's value of the groupBy label.
	//
	// +kubebuilder:validation:MaxLength=63
	Name         string `json:"name"`
	FleetBudgets `json:",inline"`
}

// FleetBudgets limits how many changes of each type may happen within a sliding window.
type FleetBudgets struct {
	// Moves limits voluntary disruptions, that is, changes that replace pods. Emergency scale-ups are exempt. The
	// fleet-wide default is 5 within 10m.
	//
	// +optional
	Moves *FleetBudget `json:"moves,omitempty"`
	// Servers limits added API servers. Those added only to reach replicas.min wait for this budget; those added for
	// load count against it but do not wait. The fleet-wide default is 10 within 10m.
	//
	// +optional
	Servers *FleetBudget `json:"servers,omitempty"`
	// Requests limits increases of memory requests to the week's peak. Emergency scale-ups are exempt. The fleet-wide
	// default is 100 within 10m.
	//
	// +optional
	Requests *FleetBudget `json:"requests,omitempty"`
	// Downs limits scale-downs, which are admitted lowest risk first. The fleet-wide default is 240 within 1h.
	//
	// +optional
	Downs *FleetBudget `json:"downs,omitempty"`
	// Regrets limits rollbacks of scale-downs. While it is exceeded, scale-down is suspended in the fleet or group. A
	// group's rollbacks count against the fleet-wide budget only up to the group's own budget. The fleet-wide default
	// is 10 within 6h.
	//
	// +optional
	Regrets *FleetBudget `json:"regrets,omitempty"`
}

// FleetBudget is a maximum count within a sliding window.
type FleetBudget struct {
	// Count is the maximum, from 0 (none allowed) to 100000.
	//
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 100000",message="must be between 0 and 100000"
	Count int32 `json:"count"`
	// Within is the length of the window, from 1m to 24h.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1m') && duration(self) <= duration('24h')",message="must be a duration between 1m and 24h, such as 10m or 6h"
	Within metav1.Duration `json:"within"`
}

// Package forecast predicts how a change to a GitOps repository affects tenants: which pods restart, and which
// components are scaled up, scaled down or blocked.
//
// It combines components that do not import each other, and makes no decisions of its own. Sizes come from replaying
// snapshots (scaler/simulate) with the workload-recommender's algorithms, and pod replacements from the
// master-operator's plan (operators/tenantcluster/plan). Both become effects in a report (gitops/report).
package forecast

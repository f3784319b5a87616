// Package tenantcluster runs tenants: for each TenantCluster it keeps a namespace with an etcd cluster, API servers, a
// controller manager and a scheduler, their credentials, and the administrator's kubeconfig.
//
// A reconcile observes (observe.go), decides (plan/), acts (act.go) and reports (status.go). The controller is the only
// writer of the objects it creates. It never chooses a size: spec.sizing belongs to the cluster-scaler.
package tenantcluster

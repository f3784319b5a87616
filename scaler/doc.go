// Package scaler is the ClusterScaler controller. It owns ClusterScaler.status, ScalingPolicy.status, ScalingRecords and
// TenantCluster.spec.sizing. It never touches a tenant's pods; the master-operator resizes those.
//
// A reconcile has five steps. Each produces a value that the later ones only read:
//
//	resolve  internal/target                      what is managed, and under which policy
//	observe  internal/observe                     an observation for each component
//	decide   decide.go, plan, internal/budget     a plan for each component
//	act      act.go, actuator, internal/history   a result for each component
//	report   internal/status, internal/telemetry  the status, events and metrics
//
// A tenant is reconciled only when needed: check.go periodically runs the read-only steps to find that out.
//
// Around it, internal/cache trims the cached objects, internal/enqueue decides when to reconcile, internal/convert
// translates between API and model, internal/sizemodel trains in the background, and internal/policystatus is a second
// controller for ScalingPolicies. internal/overload is a third, for list storms. setup.go wires them together.
package scaler

// Package actuator applies decided sizes: to TenantCluster.spec.sizing for tenants, and to the pod template and the
// pods of plain workloads. It never takes a tenant's size from another field manager; see ForeignError.
package actuator

// Package target resolves what a ClusterScaler manages: the components of a TenantCluster or plain workloads, their
// pods and current sizes, and the policies that apply to them.
//
// It reads only from the cache. The objects in a Target may be the cache's own and must not be modified.
package target

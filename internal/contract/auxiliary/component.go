// Package auxiliary describes the containers that run for a tenant besides etcd and Kubernetes: its gateways, its tunnel
// server, its backup agents and its extra components. Their names say where they run, so the master-operator and the
// cluster-scaler agree on them without I/O.
package auxiliary

import (
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Names of the sidecars of kube-apiserver, and of their components.
const (
	APIGateway   = v1alpha1.APIGatewayComponent
	TunnelServer = "konnectivity-server"
)

const (
	apiServer     = "kube-apiserver"
	gatewaySuffix = "-gateway"
	backupSuffix  = "-backup"

	nameLabel     = "app.kubernetes.io/name"
	roleLabel     = "app.kubernetes.io/component"
	instanceLabel = "app.kubernetes.io/instance"
)

// Component is one container in all pods of a Deployment.
type Component struct {
	Name, Deployment, Container string
	// Sidecar is true if it runs in the pods of kube-apiserver. The others have a Deployment of their own.
	Sidecar bool
	// Extra is true for one of spec.extraComponents.
	Extra bool
	// Backup is the name of the EtcdBackup of a backup agent.
	Backup string

	etcd v1alpha1.DedicatedResource // the resource of an etcd gateway's dedicated etcd
}

// Sidecar returns the component of APIGateway or TunnelServer.
func Sidecar(name string) Component {
	return Component{Name: name, Deployment: apiServer, Container: name, Sidecar: true}
}

// EtcdGateway returns the gateway of a resource's dedicated etcd, or of the main etcd if the resource is empty.
func EtcdGateway(resource v1alpha1.DedicatedResource) Component {
	name := resource.Component() + gatewaySuffix
	return Component{Name: name, Deployment: name, Container: "etcd-gateway", etcd: resource}
}

// EtcdClusterName returns the name of the EtcdCluster that an etcd gateway belongs to.
func (c Component) EtcdClusterName(tenant string) string { return c.etcd.ClusterName(tenant) }

// BackupAgent returns the agent of an EtcdBackup.
func BackupAgent(backup string) Component {
	return Component{Name: backup + backupSuffix, Deployment: backup + backupSuffix, Container: "agent", Backup: backup}
}

// Parse returns the auxiliary component with a name, if a tenant can have one.
func Parse(name string) (Component, bool) {
	if name == APIGateway || name == TunnelServer {
		return Sidecar(name), true
	}
	if backup, found := strings.CutSuffix(name, backupSuffix); found && backup != "" {
		return BackupAgent(backup), true
	}
	etcd, found := strings.CutSuffix(name, gatewaySuffix)
	if resource, isEtcd := v1alpha1.EtcdComponent(etcd); found && isEtcd {
		return EtcdGateway(resource), true
	}
	return parseExtra(name)
}

// WorkloadOf returns the name of the workload that runs any component of a tenant.
func WorkloadOf(component string) string {
	if c, found := Parse(component); found {
		return c.Deployment
	}
	return component
}

// Namespace returns the namespace of the pods, given those of the TenantCluster and of its control plane.
func (c Component) Namespace(fleetNamespace, controlPlaneNamespace string) string {
	if c.Backup != "" {
		return fleetNamespace
	}
	return controlPlaneNamespace
}

// Selector selects the pods in their namespace.
func (c Component) Selector(tenant string) labels.Set {
	switch {
	case c.Sidecar, c.Extra:
		return labels.Set{v1alpha1.ComponentLabel: c.Deployment}
	case c.Backup != "":
		return labels.Set{nameLabel: "etcd-agent", roleLabel: "backup", instanceLabel: c.Backup}
	}
	return labels.Set{nameLabel: c.Container, v1alpha1.EtcdClusterLabel: c.etcd.ClusterName(tenant)}
}

// BackupOf returns the EtcdBackup whose agent has these labels, or "".
func BackupOf(l map[string]string) string {
	if l[nameLabel] != "etcd-agent" || l[roleLabel] != "backup" {
		return ""
	}
	return l[instanceLabel]
}

// TenantsOf returns the possible names of the tenant of a backup agent with these labels. There can be two: the
// EtcdCluster "a-events" is either the main etcd of tenant a-events, or a dedicated etcd of tenant a.
func TenantsOf(l map[string]string) []string {
	cluster := l[v1alpha1.EtcdClusterLabel]
	if BackupOf(l) == "" {
		return nil
	}
	if i := strings.LastIndex(cluster, "-"); i > 0 && v1alpha1.DedicatedResource(cluster[i+1:]).IsValid() {
		return []string{cluster, cluster[:i]}
	}
	return []string{cluster}
}

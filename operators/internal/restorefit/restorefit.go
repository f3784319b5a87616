// Package restorefit decides whether a cluster can run with the data of a backup. Restores and drills share it.
package restorefit

import (
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/versions"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	doesNotFitReason      = "DoesNotFit"
	newerVersionReason    = "NewerEtcdVersion"
	newerKubernetesReason = "NewerKubernetesVersion"
	otherNetworkReason    = "OtherServiceCIDRs"
	mebibyte              = 1 << 20
)

// KMSPluginMissingReason means that the tenant lacks a plugin that has encrypted objects of the backup.
const KMSPluginMissingReason = "KMSPluginMissing"

// Data describes a restored database.
type Data struct {
	EtcdVersion string `json:"etcdVersion"`
	SizeBytes   int64  `json:"sizeBytes"`
	// KubernetesVersion and ServiceCIDRs are empty unless the backup has a tenant's credentials.
	KubernetesVersion string `json:"kubernetesVersion"`
	ServiceCIDRs      string `json:"serviceCIDRs"`
	// KMSPlugins names the plugins that encrypted its objects, separated by spaces to keep the type comparable.
	KMSPlugins string `json:"kmsPlugins"`
}

// Limits are what a cluster can start with. A zero field is unknown, and is not checked.
type Limits struct {
	EtcdVersion string `json:"etcdVersion"`
	QuotaBytes  int64  `json:"quotaBytes"`
	// VolumeBytes is the desired size of the volumes, and BoundBytes that of the smallest one that exists.
	VolumeBytes int64 `json:"volumeBytes"`
	BoundBytes  int64 `json:"boundBytes"`
	// KubernetesVersion and ServiceCIDRs are the tenant's, also before it has a StatefulSet.
	KubernetesVersion string `json:"kubernetesVersion"`
	ServiceCIDRs      string `json:"serviceCIDRs"`
	// Sidecars are those of the tenant that can be KMS plugins, separated by spaces.
	Sidecars string `json:"sidecars"`
}

// ReadTenant sets the limits of the API servers.
func (l *Limits) ReadTenant(t *v1alpha1.TenantCluster) {
	l.KubernetesVersion, l.ServiceCIDRs = t.Spec.Version, v1alpha1.JoinCIDRs(t.Spec.Network.ServiceCIDRs)
	if hasNewerMinor(t.Spec.Version, t.Status.Version) { // The upgrade may be paused or blocked.
		l.KubernetesVersion = t.Status.Version
	}
	l.Sidecars = strings.Join(auxiliary.PossiblePlugins(t), " ")
}

// ReadSpec sets the limits that etcd would be deployed with. The owner is the tenant of a tenant's etcd, or nil.
func (l *Limits) ReadSpec(ec *v1alpha1.EtcdCluster, owner *v1alpha1.TenantCluster) {
	var args []string
	if size := ec.Status.VolumeSize; size != nil {
		l.BoundBytes = size.Value()
	}
	if m := ec.Spec.Managed; m != nil {
		l.VolumeBytes, l.EtcdVersion = m.Storage.Size.Value(), m.Version
		args = etcdflags.Member{Version: m.Version, Extra: m.ExtraArgs}.Args()
	} else if owner != nil {
		l.VolumeBytes = owner.Spec.Etcd.Storage.Size.Value()
		l.EtcdVersion, args = tenantplan.DesiredEtcd(owner)
	}
	if args != nil { // An imported cluster has none.
		l.QuotaBytes = etcdflags.Quota(args)
	}
}

// ReadMembers replaces the limits of ReadSpec with the deployed ones. The StatefulSet may be nil.
func (l *Limits) ReadMembers(storage v1alpha1.EtcdStorage, members *appsv1.StatefulSet) {
	l.VolumeBytes = storage.Size.Value()
	if members == nil {
		return
	}
	l.EtcdVersion = members.Spec.Template.Annotations[tenantplan.VersionAnnotation]
	l.QuotaBytes = etcdset.ReadDeployed(members).Quota()
}

// Check returns why the members would not start or accept no write, or why the API servers could not use the data.
func (l Limits) Check(d Data) agentpod.Problem {
	const wal = etcdnames.MinWALBytes / mebibyte
	size := (d.SizeBytes + mebibyte - 1) / mebibyte
	switch {
	case hasNewerMinor(d.EtcdVersion, l.EtcdVersion):
		return problem(newerVersionReason, "the backup is from etcd %s, whose data the cluster's %s cannot read; raise its "+
			"version first", d.EtcdVersion, l.EtcdVersion)
	case l.QuotaBytes > 0 && d.SizeBytes >= l.QuotaBytes:
		return problem(doesNotFitReason, "the restored database takes %d MiB, and the cluster's quota is %d MiB; raise "+
			"quota-backend-bytes first", size, l.QuotaBytes/mebibyte)
	case l.VolumeBytes > 0 && d.SizeBytes+etcdnames.MinWALBytes > l.VolumeBytes:
		return problem(doesNotFitReason, "the restored database takes %d MiB, and each volume has %d MiB, of which etcd's "+
			"WAL needs %d MiB; raise storage.size to at least %dMi first", size, l.VolumeBytes/mebibyte, wal, size+wal)
	case l.BoundBytes > 0 && d.SizeBytes+etcdnames.MinWALBytes > l.BoundBytes:
		return problem(doesNotFitReason, "the restored database and etcd's WAL take %d MiB, but a volume has %d MiB and has not been "+
			"expanded to storage.size; the EtcdCluster's condition VolumesSized gives the cause and the remedy", size+wal, l.BoundBytes/mebibyte)
	case hasNewerMinor(d.KubernetesVersion, l.KubernetesVersion):
		return problem(newerKubernetesReason, "the backup is from Kubernetes %s, and the tenant has %s; raise its "+
			"spec.version and wait for the upgrade, or recreate the tenant with that version and initialData: Restore",
			d.KubernetesVersion, l.KubernetesVersion)
	case d.ServiceCIDRs != "" && l.ServiceCIDRs != "" && d.ServiceCIDRs != l.ServiceCIDRs:
		return problem(otherNetworkReason, "the backup's Services are in %s, and the tenant's in %s, so pods could not verify "+
			"their API server; create the tenant with the backup's spec.network.serviceCIDRs", d.ServiceCIDRs, l.ServiceCIDRs)
	}
	return l.checkPlugins(d)
}

func (l Limits) checkPlugins(d Data) agentpod.Problem {
	isTenant := l.KubernetesVersion != ""
	for name := range strings.FieldsSeq(d.KMSPlugins) {
		if isTenant && !slices.Contains(strings.Fields(l.Sidecars), name) {
			return problem(KMSPluginMissingReason, "the backup has objects that the KMS plugin %s has encrypted; add a sidecar "+
				"with that name and its key to the tenant's spec.extraComponents", name)
		}
	}
	return agentpod.Problem{}
}

func problem(reason, format string, args ...any) agentpod.Problem {
	return agentpod.Problem{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// hasNewerMinor is false if either version is unknown.
func hasNewerMinor(backup, cluster string) bool {
	running := versions.Minor(cluster)
	return running > 0 && versions.Minor(backup) > running
}

// Credentials are what decides whose CAs and keys a tenant has after a restore.
type Credentials struct {
	// TenantExists is false for a rebuild, and Stored is true if the backup has CAs and keys.
	TenantExists, Stored bool
	// Foreign is true if the backup is that of another cluster, whose NAMESPACE/NAME is Owner.
	Foreign bool
	Owner   string
	// UseSource is the restore's spec.backup.useSourceCredentials.
	UseSource bool
}

// String says whose CAs and keys the tenant has.
func (c Credentials) String() string {
	switch {
	case c.TenantExists && c.Foreign:
		return "the tenant keeps its own CAs, so the nodes, kubeconfigs and tokens of the backup's cluster do not work"
	case c.TenantExists:
		return "the tenant keeps its CAs"
	case !c.Stored:
		return "the tenant has new CAs, because the backup has none, so earlier nodes, kubeconfigs and tokens do not work"
	case c.Foreign && c.UseSource:
		return "the tenant gets the CAs and keys of " + c.Owner + ", so each accepts the other's kubeconfigs and tokens"
	case c.Foreign:
		return "the tenant gets CAs of its own, so the nodes, kubeconfigs and tokens of " + c.Owner +
			" do not work; to keep them, set spec.backup.useSourceCredentials"
	}
	return "the tenant gets its former CAs and keys from the backup"
}

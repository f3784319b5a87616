package plan

import (
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/metapilot/metapilot/operators/internal/phase"
)

const (
	doesNotFitReason      = "DoesNotFit"
	newerVersionReason    = "NewerEtcdVersion"
	newerKubernetesReason = "NewerKubernetesVersion"
	otherNetworkReason    = "OtherServiceCIDRs"
	mebibyte              = 1 << 20
)

// checkFit refuses a backup with which the members would not start, or accept no write.
func (d *decision) checkFit() phase.Outcome {
	source, w := d.Prepare.Result, d.Workload
	size := (source.SizeBytes + mebibyte - 1) / mebibyte
	switch {
	case d.spec.Backup.CredentialsOnly:
	case hasNewerMinor(source.EtcdVersion, w.EtcdVersion):
		return d.fail(newerVersionReason, "the backup is from etcd %s, whose data the cluster's %s cannot read; raise its "+
			"version first. The cluster was not changed", source.EtcdVersion, w.EtcdVersion)
	case w.QuotaBytes > 0 && source.SizeBytes >= w.QuotaBytes:
		return d.fail(doesNotFitReason, "the restored database takes %d MiB, and the cluster's quota is %d MiB; raise "+
			"quota-backend-bytes first. The cluster was not changed", size, w.QuotaBytes/mebibyte)
	case w.VolumeBytes > 0 && source.SizeBytes >= w.VolumeBytes:
		return d.fail(doesNotFitReason, "the restored database takes %d MiB, and each volume has %d MiB; raise the storage "+
			"size first. The cluster was not changed", size, w.VolumeBytes/mebibyte)
	}
	return phase.Proceed()
}

// checkTenant refuses objects that the tenant's API servers cannot read, or whose Services they cannot reach.
func (d *decision) checkTenant() phase.Outcome {
	switch source, w := d.Prepare.Result, d.Workload; {
	case d.spec.Backup.CredentialsOnly:
	case hasNewerMinor(source.KubernetesVersion, w.KubernetesVersion):
		return d.fail(newerKubernetesReason, "the backup is from Kubernetes %s, and the tenant has %s; raise its "+
			"spec.version first. The cluster was not changed", source.KubernetesVersion, w.KubernetesVersion)
	case source.ServiceCIDRs != "" && w.ServiceCIDRs != "" && source.ServiceCIDRs != w.ServiceCIDRs:
		return d.fail(otherNetworkReason, "the backup's Services are in %s, and the tenant's in %s, so pods could not verify "+
			"their API server; create the tenant with the backup's spec.network.serviceCIDRs. The cluster was not changed",
			source.ServiceCIDRs, w.ServiceCIDRs)
	}
	return phase.Proceed()
}

// credentialsReport says whose CAs and keys a tenant has after the restore of a backup.
func (d *decision) credentialsReport() string {
	switch source := d.Prepare.Result; {
	case !d.isTenant() || d.Cluster.Spec.Tenant.Resource != "":
		return ""
	case d.Workload.Exists && d.foreign():
		return "; the tenant keeps its own CAs, so the nodes, kubeconfigs and tokens of the backup's cluster do not work"
	case d.Workload.Exists || !source.HasCredentials:
		return "; the tenant keeps its CAs"
	case d.foreign() && d.spec.Backup.UseSourceCredentials:
		return "; the tenant gets the CAs and keys of " + source.OwnerName + ", so each accepts the other's kubeconfigs and tokens"
	case d.foreign():
		return "; the tenant gets CAs of its own, so the nodes, kubeconfigs and tokens of " + source.OwnerName +
			" do not work; to keep them, set spec.backup.useSourceCredentials"
	}
	return "; the tenant gets its former CAs and keys from the backup"
}

// hasNewerMinor is false if either version is unknown.
func hasNewerMinor(backup, cluster string) bool {
	b, backupErr := version.ParseGeneric(backup)
	c, clusterErr := version.ParseGeneric(cluster)
	return backupErr == nil && clusterErr == nil && b.Minor() > c.Minor()
}

package plan

import (
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/metapilot/metapilot/operators/internal/phase"
)

const (
	doesNotFitReason   = "DoesNotFit"
	newerVersionReason = "NewerEtcdVersion"
	mebibyte           = 1 << 20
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

// hasNewerMinor is false if either version is unknown.
func hasNewerMinor(backup, cluster string) bool {
	b, backupErr := version.ParseGeneric(backup)
	c, clusterErr := version.ParseGeneric(cluster)
	return backupErr == nil && clusterErr == nil && b.Minor() > c.Minor()
}

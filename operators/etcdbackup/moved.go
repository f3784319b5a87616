package etcdbackup

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// observeMove sets s.moved to the migration target and its backups, which the agent records in the old backup's storage.
func (r *Reconciler) observeMove(ctx context.Context, s *state) error {
	target := s.Cluster.RoutedTo("") // The empty prefix stands for all keys.
	if target == "" {
		return nil
	}
	var backups v1alpha1.EtcdBackupList
	if err := r.Client.List(ctx, &backups, client.InNamespace(s.Backup.Namespace), client.MatchingFields{clusterIndex: target}); err != nil {
		return fmt.Errorf("listing EtcdBackups: %w", err)
	}
	var targetBackups []string
	for i := range backups.Items {
		b := &backups.Items[i]
		targetBackups = append(targetBackups, fmt.Sprintf("EtcdBackup %s/%s (%s)", b.Namespace, b.Name, location(b)))
	}
	slices.Sort(targetBackups)
	s.moved.Cluster, s.moved.Backup = s.Backup.Namespace+"/"+target, strings.Join(targetBackups, " or ")
	return nil
}

func location(b *v1alpha1.EtcdBackup) string {
	storage := b.Spec.Storage
	prefix := cmp.Or(storage.Prefix, clusterKey(b).String())
	if storage.S3 != nil {
		return "s3://" + path.Join(storage.S3.Bucket, prefix)
	}
	return fmt.Sprintf("prefix %s on volume %s", prefix, storage.Volume.ClaimName)
}

package etcdops

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// maxRestorePrefix leaves space for the generated suffix within the 50 characters of an EtcdRestore's name.
const maxRestorePrefix = 44

// NewRestore returns the EtcdRestore for a request, without creating it. A backup without a name is the cluster's only
// one. The object is valid only for the data that the cluster has now, so creating it is the user's confirmation.
func NewRestore(
	ctx context.Context, c client.Reader, ec *v1alpha1.EtcdCluster, request *v1alpha1.EtcdRestoreSpec,
) (*v1alpha1.EtcdRestore, error) {
	if ec.Spec.Imported != nil && !request.DryRun {
		return nil, fmt.Errorf("%s is imported, so Metapilot cannot replace its data; "+
			"use metapilot etcd export and etcdutl snapshot restore --bump-revision 1000000000 --mark-compacted", ec.Name)
	}
	er := &v1alpha1.EtcdRestore{
		Namespace: ec.Namespace, GenerateName: ec.Name[:min(len(ec.Name), maxRestorePrefix)] + "-",
		Spec: *request.DeepCopy(),
	}
	er.Spec.ClusterRef.Name, er.Spec.ReplaceClusterID = ec.Name, "unknown"
	if identity := ec.Status.Identity; identity != nil && identity.ClusterID != "" {
		er.Spec.ReplaceClusterID = identity.ClusterID
	}
	if source := er.Spec.Backup; source != nil && source.Storage == nil {
		eb, err := FindBackup(ctx, c, ec, source.Name)
		if err != nil {
			return nil, err
		}
		source.Name = eb.Name
	}
	return er, nil
}

// Consequence describes what a restore does to its cluster, for a user to confirm.
func Consequence(er *v1alpha1.EtcdRestore) string {
	cluster, backup := er.Namespace+"/"+er.Spec.ClusterRef.Name, er.Spec.Backup
	switch {
	case er.Spec.Survivor != nil:
		return fmt.Sprintf("This stops %s and rebuilds it from %s. The volumes of the other members are deleted, and "+
			"writes that only they have are lost.", cluster, cmp.Or(er.Spec.Survivor.Member, "the member with the most recent data"))
	case backup == nil:
		return fmt.Sprintf("This stops %s and deletes all of its data.", cluster)
	case backup.CredentialsOnly:
		return fmt.Sprintf("This restores the lost CAs and keys of %s from EtcdBackup %s.", cluster, backup.Name)
	}
	point := "the latest revision"
	if backup.Revision > 0 {
		point = fmt.Sprint("revision ", backup.Revision)
	} else if backup.Time != nil {
		point = "the state at " + backup.Time.UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("This stops %s and replaces its data with %s in EtcdBackup %s. Later writes are lost.",
		cluster, point, backup.Name)
}

// AwaitRestore waits until a restore has succeeded. It returns an error if the restore fails or is stalled.
func AwaitRestore(
	ctx context.Context, c client.Reader, created *v1alpha1.EtcdRestore, progress Progress,
) (*v1alpha1.EtcdRestore, error) {
	name := "EtcdRestore " + created.Name
	return await(ctx, c, created, name, progress, func(er *v1alpha1.EtcdRestore) (bool, error) {
		switch cause := stalledMessage(er); {
		case er.Status.Phase == v1alpha1.RestoreFailed:
			return false, fmt.Errorf("%s failed: %s", name, cmp.Or(cause, "see its conditions"))
		case cause != "":
			return false, fmt.Errorf("%s is stalled in phase %s, and continues once that is resolved: %s",
				name, er.Status.Phase, cause)
		}
		return er.Status.Phase == v1alpha1.RestoreSucceeded, nil
	})
}

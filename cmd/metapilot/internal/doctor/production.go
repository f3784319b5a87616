package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// etcdFeatures records which backup and inspection features are active for an EtcdCluster. Suspended ones do not count.
type etcdFeatures struct {
	backup, encryptedBackup, workingBackup, drill, inspection bool
	// fewMembers is true for a standalone cluster with fewer than three members.
	fewMembers bool
}

// checkProduction warns about tenants that lack a setting that defaults.production in the region chart would enable. A
// backup counts only after it has reported that it works.
func (c *cluster) checkProduction(ctx context.Context) (Result, error) {
	tenants, err := c.tenants()
	if len(tenants) == 0 {
		return skip("there are no tenants"), err
	}
	features, featuresErr := c.etcdFeatures(ctx)
	if err := errors.Join(err, featuresErr); err != nil {
		return Result{}, err
	}
	var names, details []string
	for i := range tenants {
		t := &tenants[i]
		if gaps := slices.Concat(specGaps(t), etcdGaps(t, features)); len(gaps) > 0 {
			name := client.ObjectKeyFromObject(t).String()
			names, details = append(names, name), append(details, name+" lacks "+strings.Join(gaps, ", "))
		}
	}
	if len(names) == 0 {
		return pass("every tenant has the production set (%s)", render.Count(len(tenants), "tenant")), nil
	}
	result := warn(fmt.Sprintf("the production set is incomplete for %d of %s: %s", len(names), render.Count(len(tenants), "tenant"),
		summarize(names, ", ")), "metapilot doctor -o wide lists what each lacks; for those in production, set "+
		"defaults.production in the region chart, or see docs/guides/production.md")
	result.Details = details
	return result, nil
}

func ignoreMissingKind(err error) error {
	if apimeta.IsNoMatchError(err) {
		return nil
	}
	return client.IgnoreNotFound(err)
}

func (c *cluster) etcdFeatures(ctx context.Context) (map[client.ObjectKey]etcdFeatures, error) {
	backups, backupsErr := list[v1alpha1.EtcdBackup](ctx, c, &v1alpha1.EtcdBackupList{})
	inspections, inspectionsErr := list[v1alpha1.EtcdInspection](ctx, c, &v1alpha1.EtcdInspectionList{})
	clusters, clustersErr := list[v1alpha1.EtcdCluster](ctx, c, &v1alpha1.EtcdClusterList{})
	all := map[client.ObjectKey]etcdFeatures{}
	for i := range clusters {
		if m := clusters[i].Spec.Managed; m != nil {
			all[client.ObjectKeyFromObject(&clusters[i])] = etcdFeatures{fewMembers: m.Members < 3}
		}
	}
	for i := range backups {
		spec := &backups[i].Spec
		key := client.ObjectKey{Namespace: backups[i].Namespace, Name: spec.ClusterRef.Name}
		if f := all[key]; !spec.Suspend {
			f.backup, f.drill = true, f.drill || spec.DrillSchedule != ""
			f.encryptedBackup = f.encryptedBackup || spec.Storage.EncryptionSecretRef != nil
			f.workingBackup = f.workingBackup || isWorking(&backups[i].Status)
			all[key] = f
		}
	}
	for i := range inspections {
		key := client.ObjectKey{Namespace: inspections[i].Namespace, Name: inspections[i].Spec.ClusterRef.Name}
		f := all[key]
		f.inspection = f.inspection || !inspections[i].Spec.Suspend
		all[key] = f
	}
	return all, errors.Join(ignoreMissingKind(backupsErr), ignoreMissingKind(inspectionsErr), ignoreMissingKind(clustersErr))
}

func isWorking(backup *v1alpha1.EtcdBackupStatus) bool {
	return apimeta.IsStatusConditionTrue(backup.Conditions, v1alpha1.ReadyCondition) && backup.HistoryLoss == nil &&
		(backup.LastDrill == nil || backup.LastDrill.Succeeded)
}

// quorumOnOneNode reports whether a majority of the tenant's etcd members run on one node.
func quorumOnOneNode(t *v1alpha1.TenantCluster) bool {
	spread := apimeta.FindStatusCondition(t.Status.Conditions, v1alpha1.QuorumSpreadCondition)
	return spread != nil && spread.Reason == "SharedNode"
}

// requirement is a recommended setting, and whether it is present.
type requirement struct {
	name    string
	present bool
}

func missing(parts ...requirement) (names []string) {
	for _, p := range parts {
		if !p.present {
			names = append(names, p.name)
		}
	}
	return names
}

func specGaps(t *v1alpha1.TenantCluster) []string {
	spec, allMigrated := &t.Spec, len(t.MigrationTargets()) == len(t.ServingEtcdClusters())
	return missing(
		requirement{"a second API server (replicas)", spec.Replicas != nil && *spec.Replicas >= 2},
		requirement{"standbyControllers", spec.StandbyControllers},
		requirement{"three etcd members (etcd.members)", spec.Etcd.Members >= 3 || allMigrated},
		requirement{"encryption", spec.Encryption != nil},
		requirement{"networkPolicy", spec.NetworkPolicy != nil},
		requirement{"apiGateway", spec.APIGateway != nil},
		requirement{"placement.priorityClassName", spec.Placement != nil && spec.Placement.PriorityClassName != ""},
		requirement{"a deletionPolicy that keeps the data",
			spec.DeletionPolicy == v1alpha1.DeletionPolicyBackupAndDelete || spec.DeletionPolicy == v1alpha1.DeletionPolicyRetain},
		requirement{"upgrade.requireBackup", spec.Upgrade != nil && spec.Upgrade.RequireBackup},
	)
}

// etcdGaps returns the production settings that the tenant's EtcdClusters lack. After a migration it checks the target.
func etcdGaps(t *v1alpha1.TenantCluster, features map[client.ObjectKey]etcdFeatures) (gaps []string) {
	for _, name := range t.ServingEtcdClusters() {
		f := features[client.ObjectKey{Namespace: t.Namespace, Name: name}]
		gaps = append(gaps, missing(
			requirement{"three members of " + name + " (managed.members)", !f.fewMembers},
			requirement{"an active EtcdBackup of " + name, f.backup},
			requirement{"a current and intact backup of " + name, f.workingBackup || !f.backup},
			requirement{"encryption of the backup of " + name, f.encryptedBackup || !f.backup},
			requirement{"a drillSchedule for the backup of " + name, f.drill || !f.backup},
			requirement{"an active EtcdInspection of " + name, f.inspection},
		)...)
	}
	return append(gaps, missing(requirement{"etcd members on different nodes", !quorumOnOneNode(t)})...)
}

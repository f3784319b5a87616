package main

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/render"
)

// shownRestores is the number of recent EtcdRestores in the status of a cluster.
const shownRestores = 5

func etcdStatusCommand(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "List etcd clusters, or show the members, backups and findings of one",
		Example: `  metapilot etcd status -A
  metapilot etcd status demo -n fleet`,
		Args: cobra.MaximumNArgs(1),
	}
	o.addAllNamespacesFlag(cmd.Flags(), "List the clusters of all namespaces.")
	o.addSelectorFlag(cmd.Flags(), "EtcdClusters")
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		if len(args) == 0 {
			return listEtcdClusters(cmd, o)
		}
		c, ec, err := o.etcdCluster(cmd, args[0])
		if err != nil {
			return result{}, err
		}
		related, err := etcdops.GetRelated(cmd.Context(), c, ec)
		if err != nil { // The cluster's own status is still worth showing.
			etcdProgress(cmd)("Warning: " + err.Error())
		}
		withKind(ec)
		return result{data: ec, text: func(out *render.Text) { writeEtcdCluster(out, ec, related) }}, nil
	})
}

func listEtcdClusters(cmd *cobra.Command, o *options) (result, error) {
	c, namespace, err := o.connect()
	if err != nil {
		return result{}, err
	}
	table := &render.Table{
		Columns: []render.Column{
			column("Cluster"), column("Mode"), column("Ready"), column("Members"), column("Version"), wideColumn("Leader"),
			column("Size"), column("Backup"), column("Inspections"), belowColumn("Problem"),
		},
		Empty: "No EtcdClusters found " + inNamespace(namespace) + ".",
	}
	var list v1alpha1.EtcdClusterList
	var clusters []*v1alpha1.EtcdCluster
	err = eachPage(cmd.Context(), c, "EtcdClusters", namespace, &list, func() {
		for i := range list.Items {
			if ec := list.Items[i].DeepCopy(); o.selects(ec.Labels) {
				withKind(ec)
				clusters, table.Rows = append(clusters, ec), append(table.Rows, etcdClusterRow(ec, o.allNamespaces))
			}
		}
	})
	return result{data: newList(clusters), text: func(out *render.Text) { out.Table("", table) }}, err
}

func etcdClusterRow(ec *v1alpha1.EtcdCluster, withNamespace bool) []string {
	name, size, features := ec.Name, int64(0), map[string]string{}
	if withNamespace {
		name = ec.Namespace + "/" + name
	}
	for _, m := range ec.Status.Members {
		size = max(size, m.DBSizeBytes)
	}
	for _, f := range ec.Status.Features {
		features[f.Name] = f.State
	}
	return []string{
		name, etcdops.Mode(ec), etcdReady(ec.Status.Conditions), ec.Status.ReadyMembers, ec.Status.Version, ec.Status.Leader,
		etcdSize(size), features["Backup"], features["Inspections"], etcdProblem(ec.Status.Conditions),
	}
}

func etcdReady(conditions []metav1.Condition) string {
	if apimeta.IsStatusConditionTrue(conditions, v1alpha1.StalledCondition) {
		return "Stalled"
	}
	if ready := apimeta.FindStatusCondition(conditions, v1alpha1.ReadyCondition); ready != nil {
		return string(ready.Status)
	}
	return "Unknown"
}

func etcdProblem(conditions []metav1.Condition) string {
	var problems []string
	for _, c := range abnormalConditions(conditions) {
		problems = append(problems, formatCondition(&c))
	}
	return strings.Join(problems, "; ")
}

// etcdSize formats a size, of which 0 means unknown.
func etcdSize(bytes int64) string {
	if bytes == 0 {
		return ""
	}
	return check.FormatBytes(bytes)
}

func etcdAge(t *metav1.Time) string {
	if t == nil {
		return ""
	}
	return formatAge(t.Time, time.Now()) + " ago"
}

func writeEtcdCluster(out *render.Text, ec *v1alpha1.EtcdCluster, related etcdops.Related) {
	s := &ec.Status
	fields := []render.Field{
		field("Cluster", fmt.Sprintf("%s/%s (%s)", ec.Namespace, ec.Name, etcdops.Mode(ec))),
		field("Ready", etcdReady(s.Conditions)), field("Problem", etcdProblem(s.Conditions)),
		field("Members", s.ReadyMembers), field("Namespace", s.Namespace),
	}
	if s.Identity != nil {
		fields = append(fields, field("Cluster ID", s.Identity.ClusterID), field("Revision", fmt.Sprint(s.Identity.Revision)))
	}
	if s.Lock != nil {
		fields = append(fields, field("Stopped by", s.Lock.Kind+" "+s.Lock.Name))
	}
	for _, f := range s.Features {
		fields = append(fields, field(f.Name, strings.TrimSuffix(f.State+": "+f.Message, ": ")))
	}
	out.Fields("", fields...)
	var findings []v1alpha1.EtcdFinding
	for i := range related.Inspections {
		findings = append(findings, related.Inspections[i].Status.Findings...)
	}
	writeEtcdTables(out, etcdMemberTable(s.Members), etcdBackupTable(related.Backups), etcdRestoreTable(related.Restores),
		etcdFindingTable(findings))
}

// writeEtcdTables writes the tables that have rows.
func writeEtcdTables(out *render.Text, tables ...*render.Table) {
	for _, table := range tables {
		if len(table.Rows) > 0 {
			out.Blank()
			out.Table("", table)
		}
	}
}

func etcdMemberTable(members []v1alpha1.EtcdMember) *render.Table {
	table := &render.Table{Columns: []render.Column{
		column("Member"), wideColumn("ID"), column("Role"), column("Healthy"), column("Version"), column("Size"),
		column("In use"), column("Alarms"), column("Zone"), wideColumn("Node"), wideColumn("Endpoint"), belowColumn("Problem"),
	}}
	for _, m := range members {
		table.Rows = append(table.Rows, []string{
			m.Name, m.ID, m.Role, strconv.FormatBool(m.Healthy), m.Version, etcdSize(m.DBSizeBytes),
			etcdSize(m.DBSizeInUseBytes), strings.Join(m.Alarms, ","), m.Zone, m.Node, m.Endpoint, m.Message,
		})
	}
	return table
}

func etcdBackupTable(backups []v1alpha1.EtcdBackup) *render.Table {
	table := &render.Table{Columns: []render.Column{
		column("Backup"), column("Ready"), column("Revisions"), column("Up to"), column("Snapshot"), column("Drill"),
		belowColumn("Problem"),
	}}
	for i := range backups {
		s := &backups[i].Status
		ready, revisions, snapshot, drill := etcdReady(s.Conditions), "", "", ""
		if backups[i].Spec.Suspend {
			ready = "Suspended"
		}
		if s.LastSnapshot != nil {
			revisions, snapshot = fmt.Sprintf("%d-%d", s.OldestRevision, s.Revision), etcdAge(&s.LastSnapshot.Time)
		}
		if s.LastDrill != nil {
			drill = map[bool]string{true: "passed ", false: "failed "}[s.LastDrill.Succeeded] + etcdAge(&s.LastDrill.Time)
		}
		table.Rows = append(table.Rows, []string{
			backups[i].Name, ready, revisions, etcdAge(s.BackedUpUntil), snapshot, drill, etcdProblem(s.Conditions),
		})
	}
	return table
}

func etcdRestoreTable(restores []v1alpha1.EtcdRestore) *render.Table {
	table := &render.Table{
		Columns: []render.Column{
			column("Restore"), column("Phase"), column("Dry run"), column("Created"), belowColumn("Message"),
		},
		Omitted: max(0, len(restores)-shownRestores),
	}
	for i := range min(len(restores), shownRestores) {
		er := &restores[i]
		table.Rows = append(table.Rows, []string{
			er.Name, cmp.Or(er.Status.Phase, "Pending"), strconv.FormatBool(er.Spec.DryRun), etcdAge(&er.CreationTimestamp),
			etcdReadyMessage(er.Status.Conditions),
		})
	}
	return table
}

func etcdReadyMessage(conditions []metav1.Condition) string {
	if ready := apimeta.FindStatusCondition(conditions, v1alpha1.ReadyCondition); ready != nil {
		return ready.Message
	}
	return ""
}

package etcd

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/explain"
)

// shownRestores is the number of recent EtcdRestores in the status of a cluster.
const shownRestores = 5

func statusCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "List etcd clusters, or show the members, backups and findings of one",
		Example: `  metapilot etcd status -A
  metapilot etcd status demo -n fleet`,
		Args: cobra.MaximumNArgs(1),
	}
	o.AddAllNamespacesFlag(cmd.Flags(), "List the clusters of all namespaces.")
	o.AddSelectorFlag(cmd.Flags(), "EtcdClusters")
	return cli.RunWithOutput(cmd, func(cmd *cobra.Command, args []string) (cli.Result, error) {
		if len(args) == 0 {
			return listClusters(cmd, o)
		}
		c, ec, err := connectCluster(cmd, o, args[0])
		if err != nil {
			return cli.Result{}, err
		}
		related, err := etcdops.GetRelated(cmd.Context(), c, ec)
		if err != nil { // The cluster's own status is still worth showing.
			cli.Progress(cmd)("Warning: " + err.Error())
		}
		return cli.Result{Data: cli.WithKind(ec), Text: func(out *render.Text) { writeCluster(out, ec, related) }}, nil
	})
}

func listClusters(cmd *cobra.Command, o *cli.Options) (cli.Result, error) {
	c, namespace, err := o.Connect()
	if err != nil {
		return cli.Result{}, err
	}
	table := &render.Table{
		Columns: []render.Column{
			{Name: "Cluster"}, {Name: "Mode"}, {Name: "Ready"}, {Name: "Members"}, {Name: "Version"}, cli.WideColumn("Leader"),
			{Name: "Size"}, {Name: "Backup"}, {Name: "Inspections"}, cli.BelowColumn("Problem"),
		},
		Empty: "No EtcdClusters found " + cli.InNamespace(namespace) + ".",
	}
	var clusters []*v1alpha1.EtcdCluster
	err = cli.Each(cmd.Context(), c, "EtcdClusters", namespace, &v1alpha1.EtcdClusterList{}, func(ec *v1alpha1.EtcdCluster) {
		if o.Selects(ec.Labels) {
			clusters, table.Rows = append(clusters, cli.WithKind(ec.DeepCopy())), append(table.Rows, clusterRow(ec, o.AllNamespaces))
		}
	})
	return cli.Result{Data: cli.NewList(clusters), Text: func(out *render.Text) { out.Table("", table) }}, err
}

func clusterRow(ec *v1alpha1.EtcdCluster, withNamespace bool) []string {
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
		name, etcdops.Mode(ec), formatReady(ec.Status.Conditions), ec.Status.ReadyMembers, ec.Status.Version, ec.Status.Leader,
		formatSize(size), features["Backup"], features["Inspections"], strings.Join(clusterProblems(ec), "; "),
	}
}

func formatReady(conditions []metav1.Condition) string {
	if apimeta.IsStatusConditionTrue(conditions, v1alpha1.StalledCondition) {
		return "Stalled"
	}
	if ready := apimeta.FindStatusCondition(conditions, v1alpha1.ReadyCondition); ready != nil {
		return string(ready.Status)
	}
	return "Unknown"
}

// clusterProblems starts with that of the gateway, which can cut clients off from members that are ready.
func clusterProblems(ec *v1alpha1.EtcdCluster) []string {
	problems := listProblems(ec.Status.Conditions)
	if g := ec.Status.Gateway; g != nil && (g.Phase == v1alpha1.EtcdGatewayPending || g.Phase == v1alpha1.EtcdGatewayDegraded) {
		return slices.Insert(problems, 0, fmt.Sprintf("Gateway%s: %s", g.Phase, g.Message))
	}
	return problems
}

func formatProblems(conditions []metav1.Condition) string {
	return strings.Join(listProblems(conditions), "; ")
}

// listProblems describes the abnormal conditions. Their messages quote each other, so it drops repeated clauses.
func listProblems(conditions []metav1.Condition) []string {
	var problems, shown []string
	for _, c := range explain.AbnormalConditions(conditions) {
		clauses := slices.DeleteFunc(strings.Split(c.Message, "; "), func(s string) bool { return slices.Contains(shown, s) })
		if len(clauses) > 0 {
			problems = append(problems, c.Reason+": "+strings.Join(clauses, "; "))
			shown = append(shown, clauses...)
		}
	}
	return problems
}

// formatSize formats a size, of which 0 means unknown.
func formatSize(bytes int64) string {
	if bytes == 0 {
		return ""
	}
	return check.FormatBytes(bytes)
}

func formatTime(t *metav1.Time) string {
	if t == nil {
		return ""
	}
	return explain.FormatTime(t.Time)
}

func formatAge(t *metav1.Time) string {
	if t == nil {
		return ""
	}
	return explain.FormatAge(t.Time, time.Now()) + " ago"
}

func writeCluster(out *render.Text, ec *v1alpha1.EtcdCluster, related etcdops.Related) {
	s := &ec.Status
	fields := []render.Field{
		cli.Field("Cluster", fmt.Sprintf("%s/%s (%s)", ec.Namespace, ec.Name, etcdops.Mode(ec))),
		cli.Field("Ready", formatReady(s.Conditions)),
	}
	for _, problem := range clusterProblems(ec) {
		fields = append(fields, cli.Field("Problem", problem))
	}
	if step := explain.TrueCondition(s.Conditions, v1alpha1.ReconcilingCondition); step != nil && formatReady(s.Conditions) == "True" {
		fields = append(fields, cli.Field("In progress", step.Reason+": "+step.Message)) // Otherwise Ready repeats it as a problem.
	}
	fields = append(fields, cli.Field("Members", s.ReadyMembers), cli.Field("Namespace", s.Namespace))
	if s.Identity != nil {
		fields = append(fields, cli.Field("Cluster ID", s.Identity.ClusterID), cli.Field("Revision", fmt.Sprint(s.Identity.Revision)))
	}
	if s.Lock != nil {
		fields = append(fields, cli.Field("Locked by", s.Lock.Kind+" "+s.Lock.Name))
	}
	fields = append(fields, migrationFields(ec, related)...)
	for _, f := range s.Features {
		fields = append(fields, cli.Field(f.Name, strings.TrimSuffix(f.State+": "+f.Message, ": ")))
	}
	out.Fields("", fields...)
	var findings []v1alpha1.EtcdFinding
	for i := range related.Inspections {
		findings = append(findings, related.Inspections[i].Status.Findings...)
	}
	writeTables(out, memberTable(s.Members), backupTable(related.Backups), restoreTable(related.Restores),
		findingTable(findings))
}

// migrationFields show what is moving the cluster's data, and where it has gone.
func migrationFields(ec *v1alpha1.EtcdCluster, related etcdops.Related) (fields []render.Field) {
	for _, operation := range ec.Status.Operations {
		fields = append(fields, cli.Field("Used by", operation.Kind+" "+operation.Name))
	}
	if target := ec.RoutedTo(""); target != "" {
		fields = append(fields, cli.Field("Moved to", "EtcdCluster "+target+", to which the gateway sends the clients"))
	} else if m := related.LastCutover; m != nil && m.Spec.Source.Name == ec.Name && m.Status.Gateway != ec.Name && len(related.RoutedFrom) == 0 {
		fields = append(fields, cli.Field("Moved to", fmt.Sprintf("EtcdCluster %s, by EtcdMigration %s at revision %d",
			m.Spec.Target.Name, m.Name, m.Status.Cutover.FromRevision)))
	}
	for _, name := range related.RoutedFrom {
		fields = append(fields, cli.Field("Used by", "the gateway of EtcdCluster "+name))
	}
	if tenant := ec.Status.Serves; tenant != "" {
		fields = append(fields, cli.Field("Serves", "TenantCluster "+tenant))
	}
	return fields
}

// writeTables writes the tables that have rows.
func writeTables(out *render.Text, tables ...*render.Table) {
	for _, table := range tables {
		if len(table.Rows) > 0 {
			out.Blank()
			out.Table("", table)
		}
	}
}

func memberTable(members []v1alpha1.EtcdMember) *render.Table {
	table := &render.Table{Columns: []render.Column{
		{Name: "Member"}, cli.WideColumn("ID"), {Name: "Role"}, {Name: "Healthy"}, {Name: "Version"}, {Name: "Size"},
		{Name: "In use"}, {Name: "Alarms"}, {Name: "Zone"}, cli.WideColumn("Node"), cli.WideColumn("Endpoint"), cli.BelowColumn("Problem"),
	}}
	for _, m := range members {
		table.Add(m.Name, m.ID, m.Role, strconv.FormatBool(m.Healthy), m.Version, formatSize(m.DBSizeBytes),
			formatSize(m.DBSizeInUseBytes), strings.Join(m.Alarms, ","), m.Zone, m.Node, m.Endpoint, m.Message)
	}
	return table
}

func backupTable(backups []v1alpha1.EtcdBackup) *render.Table {
	table := &render.Table{Columns: []render.Column{
		{Name: "Backup"}, {Name: "Ready"}, {Name: "Revisions"}, {Name: "Up to"}, {Name: "Snapshot"}, {Name: "Drill"},
		cli.BelowColumn("Problem"),
	}}
	for i := range backups {
		s := &backups[i].Status
		ready, revisions, snapshot, drill := formatReady(s.Conditions), "", "", ""
		if backups[i].Spec.Suspend {
			ready = "Suspended"
		}
		if s.LastSnapshot != nil {
			revisions, snapshot = fmt.Sprintf("%d-%d", s.OldestRevision, s.Revision), formatAge(&s.LastSnapshot.Time)
		}
		if s.HistoryLoss != nil && s.OldestTime == nil {
			revisions = "none"
		}
		if s.LastDrill != nil {
			drill = drillOutcome(s.LastDrill) + " " + formatAge(&s.LastDrill.Time)
		}
		table.Add(backups[i].Name, ready, revisions, formatAge(s.BackedUpUntil), snapshot, drill,
			formatProblems(s.Conditions))
	}
	return table
}

func drillOutcome(drill *v1alpha1.RestoreDrill) string {
	switch {
	case !drill.Succeeded:
		return "failed"
	case drill.ChecksumsOnly:
		return "checksums only"
	}
	return "passed"
}

func restoreTable(restores []v1alpha1.EtcdRestore) *render.Table {
	table := &render.Table{
		Columns: []render.Column{
			{Name: "Restore"}, {Name: "Phase"}, {Name: "Dry run"}, {Name: "Created"}, cli.BelowColumn("Message"),
		},
		Omitted: max(0, len(restores)-shownRestores),
	}
	for i := range min(len(restores), shownRestores) {
		er := &restores[i]
		table.Add(er.Name, cmp.Or(er.Status.Phase, "Pending"), strconv.FormatBool(er.Spec.DryRun), formatAge(&er.CreationTimestamp),
			readyMessage(er.Status.Conditions))
	}
	return table
}

func readyMessage(conditions []metav1.Condition) string {
	if ready := apimeta.FindStatusCondition(conditions, v1alpha1.ReadyCondition); ready != nil {
		return ready.Message
	}
	return ""
}

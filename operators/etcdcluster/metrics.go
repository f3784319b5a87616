package etcdcluster

import (
	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/gauges"
)

var clusterMetrics gauges.Set

var (
	clusterReady = clusterMetrics.Declare("metapilot_etcd_cluster_ready",
		"1 if the EtcdCluster is Ready, else 0.")
	clusterStalled = clusterMetrics.Declare("metapilot_etcd_cluster_stalled",
		"1 with the reason while the EtcdCluster is Stalled, else absent.", "reason")
	clusterHasQuorum = clusterMetrics.Declare("metapilot_etcd_cluster_has_quorum",
		"1 if the etcd cluster serves linearizable reads, else 0.")
	clusterRollingOut = clusterMetrics.Declare("metapilot_etcd_cluster_rolling_out",
		"1 while etcd members wait for a restart, because of a new pod template or size; else absent.")
	membersDesired = clusterMetrics.Declare("metapilot_etcd_cluster_members_desired",
		"Desired number of voting etcd members.")
	membersHealthy = clusterMetrics.Declare("metapilot_etcd_cluster_members_healthy",
		"Number of healthy voting etcd members.")
	quorumSpread = clusterMetrics.Declare("metapilot_etcd_cluster_quorum_spread",
		"0 if the loss of one node or zone would cost the quorum, else 1. Absent for one member and for imported clusters.")
	clusterRevision = clusterMetrics.Declare("metapilot_etcd_cluster_revision",
		"Last known revision of the etcd cluster.")
	clusterQuota = clusterMetrics.Declare("metapilot_etcd_cluster_quota_bytes",
		"Smallest database quota among the etcd members, in bytes. Absent if unknown, as before etcd 3.6.")
	memberHealthy = clusterMetrics.Declare("metapilot_etcd_member_healthy",
		"1 if the etcd member is healthy, else 0.", "member")
	memberLeader = clusterMetrics.Declare("metapilot_etcd_member_leader",
		"1 if the etcd member is the leader, else 0.", "member")
	memberSize = clusterMetrics.Declare("metapilot_etcd_member_db_size_bytes",
		"Size of the etcd member's database file, in bytes.", "member")
	memberSizeInUse = clusterMetrics.Declare("metapilot_etcd_member_db_size_in_use_bytes",
		"Part of the etcd member's database file that holds data, in bytes.", "member")
	memberAlarm = clusterMetrics.Declare("metapilot_etcd_member_alarm",
		"1 while the etcd member has the alarm (NOSPACE or CORRUPT), else absent.", "member", "alarm")
	operations = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_etcd_cluster_operations_total",
		Help: "Changes made to the etcd cluster, such as AddLearner, Promote, RemoveMember and Defragment.",
	}, []string{"namespace", "name", "operation"})
)

func init() { metrics.Registry.MustRegister(operations) }

// shouldHaveQuorum is false for a cluster that has never started. A failed first start is reported as Stalled instead.
func shouldHaveQuorum(ec *v1alpha1.EtcdCluster) bool {
	available := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.AvailableCondition)
	return ec.Spec.Imported != nil || ec.Status.Identity != nil ||
		available != nil && (available.Reason == plan.NoQuorumReason || available.Reason == plan.UnreachableReason)
}

func recordMetrics(ec *v1alpha1.EtcdCluster, tenant *v1alpha1.TenantCluster, p plan.Plan) {
	conditions, series := ec.Status.Conditions, clusterMetrics.For(ec)
	defer series.Publish()
	series.AddBool(clusterReady, apimeta.IsStatusConditionTrue(conditions, v1alpha1.ReadyCondition))
	if stalled := apimeta.FindStatusCondition(conditions, v1alpha1.StalledCondition); stalled != nil {
		series.Add(clusterStalled, 1, stalled.Reason)
	}
	if !ptr.Deref(ec.Spec.Monitoring, true) || ec.Status.Hibernated { // Stopped members must raise no alert.
		return
	}
	if shouldHaveQuorum(ec) {
		series.AddBool(clusterHasQuorum, apimeta.IsStatusConditionTrue(conditions, v1alpha1.AvailableCondition))
	}
	if disruption.Of(tenant, ec).Describe(disruption.Rollout) != "" {
		series.Add(clusterRollingOut, 1)
	}
	series.Add(membersDesired, float64(p.DesiredMembers))
	series.Add(membersHealthy, float64(p.HealthyMembers))
	spread := apimeta.FindStatusCondition(conditions, v1alpha1.QuorumSpreadCondition)
	if spread != nil && spread.Status != metav1.ConditionUnknown && spread.Reason != plan.SingleMemberReason {
		series.AddBool(quorumSpread, spread.Status == metav1.ConditionTrue)
	}
	if identity := ec.Status.Identity; identity != nil {
		series.Add(clusterRevision, float64(identity.Revision))
	}
	if p.Quota > 0 {
		series.Add(clusterQuota, float64(p.Quota))
	}
	addMemberSeries(series, &ec.Status)
}

func addMemberSeries(series *gauges.Batch, status *v1alpha1.EtcdClusterStatus) {
	for _, m := range status.Members {
		series.AddBool(memberHealthy, m.Healthy, m.Name)
		series.AddBool(memberLeader, m.Name == status.Leader, m.Name)
		series.Add(memberSize, float64(m.DBSizeBytes), m.Name)
		series.Add(memberSizeInUse, float64(m.DBSizeInUseBytes), m.Name)
		for _, alarm := range m.Alarms {
			series.Add(memberAlarm, 1, m.Name, alarm)
		}
	}
}

func countOperation(ec *v1alpha1.EtcdCluster, operation plan.Operation) {
	if ptr.Deref(ec.Spec.Monitoring, true) {
		operations.WithLabelValues(ec.Namespace, ec.Name, string(operation)).Inc()
	}
}

func forgetMetrics(key client.ObjectKey) {
	clusterMetrics.Forget(key)
	operations.DeletePartialMatch(prometheus.Labels{"namespace": key.Namespace, "name": key.Name})
}

package etcdcluster

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

var (
	clusterLabels = []string{"namespace", "name"}
	memberLabels  = []string{"namespace", "name", "member"}
)

var (
	clusterReady = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_ready",
		Help: "1 if the EtcdCluster is Ready, else 0.",
	}, clusterLabels)
	clusterStalled = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_stalled",
		Help: "1 with the reason while the EtcdCluster is Stalled, else absent.",
	}, []string{"namespace", "name", "reason"})
	clusterHasQuorum = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_has_quorum",
		Help: "1 if the etcd cluster serves linearizable reads, else 0.",
	}, clusterLabels)
	membersDesired = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_members_desired",
		Help: "Desired number of voting etcd members.",
	}, clusterLabels)
	membersHealthy = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_members_healthy",
		Help: "Number of healthy voting etcd members.",
	}, clusterLabels)
	quorumSpread = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_quorum_spread",
		Help: "0 if the loss of one node or zone would cost the quorum, else 1. Absent for one member and for imported clusters.",
	}, clusterLabels)
	clusterRevision = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_revision",
		Help: "Last known revision of the etcd cluster.",
	}, clusterLabels)
	clusterQuota = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_cluster_quota_bytes",
		Help: "Smallest database quota among the etcd members, in bytes. Absent if unknown, as before etcd 3.6.",
	}, clusterLabels)
	memberHealthy = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_member_healthy",
		Help: "1 if the etcd member is healthy, else 0.",
	}, memberLabels)
	memberLeader = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_member_leader",
		Help: "1 if the etcd member is the leader, else 0.",
	}, memberLabels)
	memberSize = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_member_db_size_bytes",
		Help: "Size of the etcd member's database file, in bytes.",
	}, memberLabels)
	memberSizeInUse = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_member_db_size_in_use_bytes",
		Help: "Part of the etcd member's database file that holds data, in bytes.",
	}, memberLabels)
	memberAlarm = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_member_alarm",
		Help: "1 while the etcd member has the alarm (NOSPACE or CORRUPT), else absent.",
	}, []string{"namespace", "name", "member", "alarm"})
	operations = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_etcd_cluster_operations_total",
		Help: "Changes made to the etcd cluster, such as AddLearner, Promote, RemoveMember and Defragment.",
	}, []string{"namespace", "name", "operation"})
)

func init() {
	metrics.Registry.MustRegister(clusterReady, clusterStalled, clusterHasQuorum, membersDesired, membersHealthy, quorumSpread,
		clusterRevision, clusterQuota, memberHealthy, memberLeader, memberSize, memberSizeInUse, memberAlarm, operations)
}

// series is one time series of a cluster: a gauge and the values of its labels after namespace and name.
type series struct {
	gauge         *prometheus.GaugeVec
	first, second string
}

func (s series) labels(key client.ObjectKey) []string {
	return slices.DeleteFunc([]string{key.Namespace, key.Name, s.first, s.second}, func(v string) bool { return v == "" })
}

// export replaces the series of a cluster. It deletes them one by one, because a partial match scans the whole fleet.
func (s *state) export(key client.ObjectKey, values map[series]float64) {
	for previous := range s.series {
		if _, kept := values[previous]; !kept {
			previous.gauge.DeleteLabelValues(previous.labels(key)...)
		}
	}
	for current, value := range values {
		current.gauge.WithLabelValues(current.labels(key)...).Set(value)
	}
	s.series = values
}

func measure(ec *v1alpha1.EtcdCluster, p plan.Plan) map[series]float64 {
	all := ec.Status.Conditions
	values := map[series]float64{{gauge: clusterReady}: oneIf(apimeta.IsStatusConditionTrue(all, v1alpha1.ReadyCondition))}
	if stalled := apimeta.FindStatusCondition(all, v1alpha1.StalledCondition); stalled != nil {
		values[series{gauge: clusterStalled, first: stalled.Reason}] = 1
	}
	if !ptr.Deref(ec.Spec.Monitoring, true) || ec.Status.Hibernated { // Stopped members must raise no alert.
		return values
	}
	values[series{gauge: clusterHasQuorum}] = oneIf(apimeta.IsStatusConditionTrue(all, v1alpha1.AvailableCondition))
	values[series{gauge: membersDesired}] = float64(p.DesiredMembers)
	values[series{gauge: membersHealthy}] = float64(p.HealthyMembers)
	spread := apimeta.FindStatusCondition(all, v1alpha1.QuorumSpreadCondition)
	if spread != nil && spread.Status != metav1.ConditionUnknown && spread.Reason != plan.SingleMemberReason {
		values[series{gauge: quorumSpread}] = oneIf(spread.Status == metav1.ConditionTrue)
	}
	if identity := ec.Status.Identity; identity != nil {
		values[series{gauge: clusterRevision}] = float64(identity.Revision)
	}
	if p.Quota > 0 {
		values[series{gauge: clusterQuota}] = float64(p.Quota)
	}
	measureMembers(values, ec.Status)
	return values
}

func measureMembers(values map[series]float64, status v1alpha1.EtcdClusterStatus) {
	for _, m := range status.Members {
		values[series{gauge: memberHealthy, first: m.Name}] = oneIf(m.Healthy)
		values[series{gauge: memberLeader, first: m.Name}] = oneIf(m.Name == status.Leader)
		values[series{gauge: memberSize, first: m.Name}] = float64(m.DBSizeBytes)
		values[series{gauge: memberSizeInUse, first: m.Name}] = float64(m.DBSizeInUseBytes)
		for _, alarm := range m.Alarms {
			values[series{memberAlarm, m.Name, alarm}] = 1
		}
	}
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

func countOperation(ec *v1alpha1.EtcdCluster, operation plan.Operation) {
	if ptr.Deref(ec.Spec.Monitoring, true) {
		operations.WithLabelValues(ec.Namespace, ec.Name, string(operation)).Inc()
	}
}

func forgetOperations(key client.ObjectKey) {
	operations.DeletePartialMatch(prometheus.Labels{"namespace": key.Namespace, "name": key.Name})
}

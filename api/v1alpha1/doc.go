// Package v1alpha1 defines the custom resources of the metapilot.io API group, with their condition types and reasons.
//
// +kubebuilder:object:generate=true
// +groupName=metapilot.io
package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GroupVersion is the group and version of all kinds here.
var GroupVersion = schema.GroupVersion{Group: "metapilot.io", Version: "v1alpha1"}

// AddToScheme registers the kinds.
func AddToScheme(s *runtime.Scheme) error {
	s.AddKnownTypes(GroupVersion,
		&TenantCluster{}, &TenantClusterList{}, &ClusterScaler{}, &ClusterScalerList{}, &ScalingRecord{}, &ScalingRecordList{},
		&WorkloadProfile{}, &WorkloadProfileList{}, &WorkloadProfileCheckpoint{}, &WorkloadProfileCheckpointList{},
		&FleetReport{}, &FleetReportList{}, &ScalingPolicy{}, &ScalingPolicyList{},
		&EtcdCluster{}, &EtcdClusterList{}, &EtcdBackup{}, &EtcdBackupList{}, &EtcdRestore{}, &EtcdRestoreList{},
		&EtcdMirror{}, &EtcdMirrorList{},
		&EtcdMigration{}, &EtcdMigrationList{},
		&EtcdInspection{}, &EtcdInspectionList{}, &NodeOperation{}, &NodeOperationList{},
		&UpgradePolicy{}, &UpgradePolicyList{}, &TenantClusterTemplate{}, &TenantClusterTemplateList{},
		&NodeGroup{}, &NodeGroupList{})
	metav1.AddToGroupVersion(s, GroupVersion)
	return nil
}

// Labels on every object of a tenant, in addition to the recommended app.kubernetes.io labels.
const (
	TenantLabel    = "metapilot.io/tenant"    // name of the TenantCluster
	FleetLabel     = "metapilot.io/fleet"     // namespace of the TenantCluster
	ComponentLabel = "metapilot.io/component" // etcd, kube-apiserver, kube-controller-manager, kube-scheduler
)

// EtcdClusterLabel is on the objects that belong to an EtcdCluster, such as the pods of a standalone cluster or of its
// backup. Its value is the name of the EtcdCluster.
const EtcdClusterLabel = "metapilot.io/etcd-cluster"

// ShardLabel assigns a TenantCluster to one of the shards that the chart lists. Without it, the default shard has it.
const ShardLabel = "metapilot.io/shard"

// RestartedAnnotation holds spec.sizing.<component>.restartedAt in RFC 3339 format. It is set on the pod template, so a
// change triggers a rollout.
const RestartedAnnotation = "metapilot.io/restarted-at"

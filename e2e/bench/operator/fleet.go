package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	fleetNamespace = "fleet"
	tenantPrefix   = "simulated-"
	// tenantsPerNode gives each node about a hundred pods. All pods of a tenant run on one node.
	tenantsPerNode = 20

	// Tenants and nodes have the loopback addresses 127.<network>.x.y, where x.y encodes their index.
	tenantNetwork, nodeNetwork = 1, 2
)

var components = []string{"etcd", apiServerComponent, "kube-controller-manager", "kube-scheduler"}

func tenantName(i int) string { return fmt.Sprintf("%s%05d", tenantPrefix, i) }
func nodeName(i int) string   { return fmt.Sprintf("node-%04d", i) }
func nodeCount(tenants int) int {
	return (tenants + tenantsPerNode - 1) / tenantsPerNode
}

func tenantKey(i int) client.ObjectKey {
	return client.ObjectKey{Namespace: fleetNamespace, Name: tenantName(i)}
}

// tenantIndex extracts a tenant's index from a host, namespace or object name that contains the tenant's name.
func tenantIndex(name string) (int, bool) {
	_, rest, _ := strings.Cut(name, tenantPrefix)
	i, err := strconv.ParseUint(rest[:min(5, len(rest))], 10, 16)
	return int(i), err == nil
}

func tenantOf(o client.Object) (int, bool) { return tenantIndex(o.GetNamespace() + "/" + o.GetName()) }

func address(network byte, i int) netip.Addr {
	return netip.AddrFrom4([4]byte{127, network, byte(i >> 8), byte(i)})
}

// kwokStages makes nodes Ready. Pods are left to the kubelet of this package, which also resizes them.
const kwokStages = `apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata: {name: node-ready}
spec:
  resourceRef: {apiGroup: v1, kind: Node}
  selector:
    matchExpressions:
    - {key: '.status.conditions.[] | select( .type == "Ready" ) | .status', operator: NotIn, values: ["True"]}
  next:
    statusTemplate: |
      phase: Running
      conditions:
      - {type: Ready, status: "True", reason: KubeletReady, lastHeartbeatTime: {{ Now | Quote }}, lastTransitionTime: {{ Now | Quote }}}
`

func newNode(i int) *corev1.Node {
	capacity := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("64"), corev1.ResourceMemory: resource.MustParse("256Gi"),
		corev1.ResourcePods: resource.MustParse("110"),
	}
	return &corev1.Node{
		Name: nodeName(i), Labels: map[string]string{
			corev1.LabelHostname: nodeName(i), corev1.LabelTopologyZone: fmt.Sprint("zone-", i%3),
		},
		Status: corev1.NodeStatus{
			Capacity: capacity, Allocatable: capacity, NodeInfo: corev1.NodeSystemInfo{KubeletVersion: component.DefaultVersion},
			Addresses: []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: address(nodeNetwork, i).String()}},
		},
	}
}

// createShared creates the nodes, and the Secrets that all backups use.
func (p *metaCluster) createShared(ctx context.Context, tenants int) error {
	for i := range nodeCount(tenants) {
		if err := p.Create(ctx, newNode(i)); err != nil {
			return err
		}
	}
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	secret := func(name string, data map[string]string) error {
		return p.Create(ctx, &corev1.Secret{Namespace: fleetNamespace, Name: name, StringData: data})
	}
	return errors.Join(secret("backup-key", map[string]string{"key": identity.String()}),
		secret("backup-s3", map[string]string{agentapi.AccessKeyIDFile: "unused", agentapi.SecretAccessKeyFile: "unused"}))
}

func tenantMeta(i int) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: fleetNamespace, Name: tenantName(i)}
}

// tenantManifest returns a TenantCluster as YAML, because a typed object would send zero values in place of defaults.
func tenantManifest(i int) string {
	return fmt.Sprintf("{apiVersion: %s, kind: TenantCluster, metadata: {namespace: %s, name: %s}, spec: {version: %s}}",
		v1alpha1.GroupVersion, fleetNamespace, tenantName(i), component.DefaultVersion)
}

func newBackupInspectionAndScaler(i int) []client.Object {
	cluster := v1alpha1.EtcdClusterRef{Name: tenantName(i)}
	return []client.Object{
		&v1alpha1.EtcdBackup{ObjectMeta: tenantMeta(i), Spec: v1alpha1.EtcdBackupSpec{ClusterRef: cluster, Storage: v1alpha1.BackupStorage{
			S3: &v1alpha1.S3Storage{
				Bucket: "backups", Endpoint: "https://s3.invalid", SecretRef: &v1alpha1.SecretRef{Name: "backup-s3"},
			},
			EncryptionSecretRef: &v1alpha1.SecretRef{Name: "backup-key"},
		}}},
		&v1alpha1.EtcdInspection{ObjectMeta: tenantMeta(i), Spec: v1alpha1.EtcdInspectionSpec{ClusterRef: cluster}},
		&v1alpha1.ClusterScaler{ObjectMeta: tenantMeta(i)},
	}
}

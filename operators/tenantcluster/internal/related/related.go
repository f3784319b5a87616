// Package related maps the objects of a tenant to its TenantCluster, and a TenantCluster to its EtcdClusters.
package related

import (
	"context"
	"math/bits"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
)

// Tenant finds the TenantCluster of an object by its labels.
func Tenant(_ context.Context, o client.Object) []reconcile.Request {
	key := client.ObjectKey{Namespace: o.GetLabels()[v1alpha1.FleetLabel], Name: o.GetLabels()[v1alpha1.TenantLabel]}
	if key.Namespace == "" || key.Name == "" {
		return nil
	}
	return []reconcile.Request{{NamespacedName: key}}
}

// EtcdClusterChanged filters out changes of database sizes and small revision steps, which each tenant probe causes.
var EtcdClusterChanged = watches.OnChange(func(ec *v1alpha1.EtcdCluster) any {
	return []any{ec.Generation, ec.Annotations, relevantStatus(ec)}
})

// relevantStatus removes what changes all the time. Any other field counts, so a new one cannot be forgotten.
func relevantStatus(ec *v1alpha1.EtcdCluster) *v1alpha1.EtcdClusterStatus {
	s := ec.Status.DeepCopy()
	if id := s.Identity; id != nil { // The revision counts as changed when it doubles, and later once per RevisionCopyStep.
		doublings := bits.Len64(uint64(min(id.Revision, datastore.RevisionCopyStep)))
		id.Revision = int64(doublings) + id.Revision/datastore.RevisionCopyStep
	}
	if s.Gateway != nil {
		s.Gateway.Replicas = nil
	}
	for i := range s.Members {
		m := &s.Members[i]
		m.DBSizeBytes, m.DBSizeInUseBytes, m.Message = 0, 0, ""
	}
	for i, c := range s.Conditions {
		if c.Type != v1alpha1.WorkloadReadyCondition && c.Type != v1alpha1.RestoreInProgressCondition {
			s.Conditions[i].Message = ""
		}
	}
	return s
}

// TenantsOfEtcdCluster maps an EtcdCluster to the tenant that it serves, and to all whose etcd would have its name.
func TenantsOfEtcdCluster(_ context.Context, o client.Object) (requests []reconcile.Request) {
	if ec, isCluster := o.(*v1alpha1.EtcdCluster); isCluster && ec.Status.Serves != "" {
		requests = append(requests, watches.Request(ec.Namespace, ec.Status.Serves))
	}
	for _, resource := range EtcdResources() {
		if name, found := strings.CutSuffix(o.GetName(), resource.ClusterName("")); found {
			requests = append(requests, watches.Request(o.GetNamespace(), name))
		}
	}
	return requests
}

// EtcdResources lists the resource of every etcd that a tenant can have. "" stands for the main etcd.
func EtcdResources() []v1alpha1.DedicatedResource {
	return append(v1alpha1.DedicatedResources(), "")
}

// EtcdCluster reads the EtcdCluster with the name of one of the tenant's etcds; nil if there is none.
func EtcdCluster(
	ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource,
) (*v1alpha1.EtcdCluster, error) {
	key := client.ObjectKey{Namespace: tc.Namespace, Name: resource.ClusterName(tc.Name)}
	return agentrun.Find[v1alpha1.EtcdCluster](ctx, reader, key)
}

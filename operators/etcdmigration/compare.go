package etcdmigration

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
)

const (
	compareTimeout = 2 * time.Minute
	pageSize       = 1000
)

// observeObjects compares what the tenant's API servers list at the cutover's revision with what the agent reads from
// the cluster that they have left.
func (r *Reconciler) observeObjects(ctx context.Context, s *state) (err error) {
	if !plan.NeedsObjects(s.Observed) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	if s.Objects, err = r.compareObjects(ctx, s); err != nil {
		s.Objects = plan.Comparison{Error: agentpod.Truncate(err.Error())}
	}
	return nil
}

func (r *Reconciler) compareObjects(ctx context.Context, s *state) (none plan.Comparison, _ error) {
	connection, err := tenantaccess.Connect(ctx, r.Direct, s.Tenant, tenantaccess.Admin,
		tenantaccess.WithDialer(r.DialTenant), tenantaccess.Bulk)
	if err != nil {
		return none, err
	}
	defer connection.Close()
	var total int64
	resources, revision := s.movedResources(), plan.Cutover(s.Migration).ToRevision
	for _, resource := range resources {
		listed, err := listObjects(ctx, connection.Metadata, resource, revision)
		if err != nil {
			return none, fmt.Errorf("listing %s at revision %d: %w", resource, revision, err)
		}
		stored, err := s.agent.Objects(ctx, resource.KeyPrefix())
		if err != nil {
			return none, fmt.Errorf("reading %s with the agent: %w", resource, err)
		}
		if !stored.Matches(listed) {
			return plan.Comparison{Mismatch: fmt.Sprintf("the %d %s that the API servers list at revision %d differ in "+
				"names or UIDs from the %d that were stored before the cutover", listed.Count, resource, revision, stored.Count)}, nil
		}
		total += listed.Count
	}
	compared := fmt.Sprint(len(resources), " resources")
	if len(resources) == 1 {
		compared = "the resource " + string(resources[0])
	}
	return plan.Comparison{Equal: fmt.Sprintf("equal: %d objects of %s", total, compared)}, nil
}

// movedResources are the built-in resources whose place in etcd is known, and that the migration has moved.
func (s *state) movedResources() []v1alpha1.DedicatedResource {
	if resource := s.Migration.Spec.Resource; resource != "" {
		return []v1alpha1.DedicatedResource{v1alpha1.DedicatedResource(resource)}
	}
	if resource := s.Gateway.Cluster.Spec.Tenant.Resource; resource != "" {
		return []v1alpha1.DedicatedResource{resource}
	}
	return slices.DeleteFunc(v1alpha1.DedicatedResources(), func(resource v1alpha1.DedicatedResource) bool {
		record := s.Tenant.DedicatedEtcdStatus(resource)
		return record.Routed || record.Moved
	})
}

func listObjects(
	ctx context.Context, api metadata.Interface, resource v1alpha1.DedicatedResource, revision int64,
) (set agentapi.ObjectSet, _ error) {
	objects := api.Resource(schema.GroupVersionResource{Group: resource.Group(), Version: "v1", Resource: string(resource)})
	options := metav1.ListOptions{
		Limit: pageSize, ResourceVersion: strconv.FormatInt(revision, 10), ResourceVersionMatch: metav1.ResourceVersionMatchExact,
	}
	err := tenantaccess.Each(ctx, objects.List, options, func(object *metav1.PartialObjectMetadata) error {
		set.Add(object.Namespace, object.Name, string(object.UID))
		return nil
	})
	return set, err
}

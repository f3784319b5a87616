package doctor

import (
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// controllerShard is the Deployment of a controller, or of one of its shards.
type controllerShard struct {
	*appsv1.Deployment
	selector labels.Selector // Empty without shards.
}

// shardsOf returns the Deployments of a controller with their selectors, or none if it is not installed.
func (c *cluster) shardsOf(controller string) (shards []controllerShard, _ error) {
	deployments, err := c.deployments()
	for i := range deployments {
		d := &deployments[i]
		if d.Name != controller && d.Spec.Template.Labels["app.kubernetes.io/component"] != controller {
			continue
		}
		selector, err := labels.Parse(flagValue(d, "watch-label-selector"))
		if err != nil {
			return nil, fmt.Errorf("invalid --watch-label-selector in Deployment %s: %w", d.Name, err)
		}
		shards = append(shards, controllerShard{d, selector})
	}
	return shards, err
}

// checkShards finds tenants that no shard of a controller selects.
func (c *cluster) checkShards(ctx context.Context) (Result, error) {
	var tenants []metav1.PartialObjectMetadata
	sharded := false
	for _, controller := range []string{masterOperator, workloadRecommender, clusterScaler} {
		shards, err := c.shardsOf(controller)
		if err != nil {
			return Result{}, err
		}
		if !slices.ContainsFunc(shards, func(s controllerShard) bool { return !s.selector.Empty() }) {
			continue
		}
		if !sharded {
			empty := &metav1.PartialObjectMetadataList{}
			empty.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantClusterList"))
			if tenants, err = list[metav1.PartialObjectMetadata](ctx, c, empty); err != nil {
				return Result{}, err
			}
		}
		sharded = true
		if missed := unselected(tenants, shards); len(missed) > 0 {
			return fail(fmt.Sprintf("no shard of the %s selects %d tenant(s), such as %s", controller, len(missed), missed[0]),
				"correct or remove their label "+v1alpha1.ShardLabel+", or add its value to shards in the values of the metapilot chart"), nil
		}
	}
	if !sharded {
		return pass("the controllers are not sharded"), nil
	}
	return pass("each of %d tenant(s) has a shard", len(tenants)), nil
}

func unselected(tenants []metav1.PartialObjectMetadata, shards []controllerShard) (names []string) {
	for i := range tenants {
		tenant := &tenants[i]
		if !slices.ContainsFunc(shards, func(s controllerShard) bool { return s.selector.Matches(labels.Set(tenant.Labels)) }) {
			names = append(names, tenant.Namespace+"/"+tenant.Name)
		}
	}
	return names
}

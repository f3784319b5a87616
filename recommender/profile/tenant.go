package profile

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// noTenant is the tenant key of workloads that belong to no TenantCluster. The default shard handles them.
var noTenant client.ObjectKey

// tenantInLabels returns the TenantCluster that an object's labels name.
func tenantInLabels(o client.Object) client.ObjectKey {
	tenant := client.ObjectKey{Namespace: o.GetLabels()[v1alpha1.FleetLabel], Name: o.GetLabels()[v1alpha1.TenantLabel]}
	if tenant.Namespace == "" || tenant.Name == "" {
		return noTenant
	}
	return tenant
}

// tenantOfCached reads an object from the cache into empty, and returns the TenantCluster that its labels name.
func tenantOfCached(ctx context.Context, cache client.Reader, key client.ObjectKey, empty client.Object) client.ObjectKey {
	if empty == nil || cache.Get(ctx, key, empty, client.UnsafeDisableDeepCopy) != nil {
		return noTenant
	}
	return tenantInLabels(empty)
}

func tenantOfWorkload(ctx context.Context, cache client.Reader, namespace string, ref v1alpha1.ProfileTarget) client.ObjectKey {
	return tenantOfCached(ctx, cache, client.ObjectKey{Namespace: namespace, Name: ref.Name}, newBuiltinObject(ref))
}

// tenantOf returns a profile's TenantCluster. It prefers the labels that the WorkloadReconciler copied to the profile,
// because they remain after the workload is deleted.
func (r *Recommender) tenantOf(ctx context.Context, p *v1alpha1.WorkloadProfile) client.ObjectKey {
	if tenant := tenantInLabels(p); tenant != noTenant {
		return tenant
	}
	return tenantOfWorkload(ctx, r.Client, p.Namespace, p.Spec.TargetRef)
}

// tenantOf follows the same rule as Recommender.tenantOf, starting from the workload.
func (k *WorkloadReconciler) tenantOf(ctx context.Context, workload client.ObjectKey) client.ObjectKey {
	profile := client.ObjectKey{Namespace: workload.Namespace, Name: NameFor(k.Kind.Name, workload.Name)}
	if tenant := tenantOfCached(ctx, k.Client, profile, &v1alpha1.WorkloadProfile{}); tenant != noTenant {
		return tenant
	}
	return tenantOfCached(ctx, k.Client, workload, k.Kind.empty())
}

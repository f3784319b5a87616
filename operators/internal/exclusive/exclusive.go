// Package exclusive records the migrations and mirrors that use an EtcdCluster, as far as package disruption allows.
//
// Migrations and mirrors record a claim in the cluster's status, and a restore takes its lock. Both are written with an
// optimistic lock, so of two operations that start at once, one gets a conflict and then sees the other.
package exclusive

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/status"
)

// ClaimOf returns the claim of an operation's object.
func ClaimOf(kind string, o metav1.Object, readOnly bool) v1alpha1.EtcdOperationClaim {
	return v1alpha1.EtcdOperationClaim{Kind: kind, Name: o.GetName(), UID: string(o.GetUID()), ReadOnly: readOnly}
}

// Holds reports whether the cluster's status has the claim.
func Holds(ec *v1alpha1.EtcdCluster, claim v1alpha1.EtcdOperationClaim) bool {
	return ec != nil && slices.Contains(ec.Status.Operations, claim)
}

// Conflict names the operation that excludes the claim, such as "EtcdMigration move". It is empty if there is none.
// Neither the reader nor the cluster may come from a cache.
func Conflict(
	ctx context.Context, apiReader client.Reader, ec *v1alpha1.EtcdCluster, claim v1alpha1.EtcdOperationClaim,
) (string, error) {
	if Holds(ec, claim) {
		return "", nil
	}
	others, err := Others(ctx, apiReader, ec, claim.UID)
	if lock := ec.Status.Lock; lock != nil {
		others = others.With(disruption.Restore, lock.Kind+" "+lock.Name)
	}
	return others.Blocker(disruption.OfClaim(claim)), err
}

// Others returns the migrations and mirrors that use a cluster, except the one with this UID.
func Others(ctx context.Context, apiReader client.Reader, ec *v1alpha1.EtcdCluster, uid string) (disruption.Running, error) {
	live, err := Live(ctx, apiReader, ec)
	claimed := &v1alpha1.EtcdCluster{Status: v1alpha1.EtcdClusterStatus{Operations: live}}
	return disruption.OfOthers(uid, nil, claimed), err
}

// Live returns the cluster's claims whose objects still exist.
func Live(ctx context.Context, apiReader client.Reader, ec *v1alpha1.EtcdCluster) (live []v1alpha1.EtcdOperationClaim, _ error) {
	for _, claim := range ec.Status.Operations {
		holder := &metav1.PartialObjectMetadata{}
		holder.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(claim.Kind))
		switch err := apiReader.Get(ctx, client.ObjectKey{Namespace: ec.Namespace, Name: claim.Name}, holder); {
		case apierrors.IsNotFound(err):
		case err != nil:
			return nil, fmt.Errorf("reading %s %s: %w", claim.Kind, claim.Name, err)
		case string(holder.UID) == claim.UID:
			live = append(live, claim)
		}
	}
	return live, nil
}

// Acquire records the claim in ec, unless Conflict names another operation. It writes nothing if the claim is held, so
// call it in every reconcile: the EtcdCluster may have been recreated. Retry after a conflict error.
func Acquire(
	ctx context.Context, c client.Client, apiReader client.Reader, ec *v1alpha1.EtcdCluster, claim v1alpha1.EtcdOperationClaim,
) (conflict string, err error) {
	if conflict, err = Conflict(ctx, apiReader, ec, claim); conflict != "" || err != nil || Holds(ec, claim) {
		return conflict, err
	}
	live, err := Live(ctx, apiReader, ec)
	if err != nil {
		return "", err
	}
	return "", store(ctx, c, ec, append(without(live, claim.UID), claim))
}

// Release removes the claim of the operation with this UID from ec, which may be nil.
func Release(ctx context.Context, c client.Client, ec *v1alpha1.EtcdCluster, uid string) error {
	if ec == nil {
		return nil
	}
	if rest := without(ec.Status.Operations, uid); len(rest) < len(ec.Status.Operations) {
		return client.IgnoreNotFound(store(ctx, c, ec, rest))
	}
	return nil
}

func without(claims []v1alpha1.EtcdOperationClaim, uid string) []v1alpha1.EtcdOperationClaim {
	return slices.DeleteFunc(slices.Clone(claims), func(c v1alpha1.EtcdOperationClaim) bool { return c.UID == uid })
}

func store(ctx context.Context, c client.Client, ec *v1alpha1.EtcdCluster, claims []v1alpha1.EtcdOperationClaim) error {
	return status.Change(ctx, c, ec, func() { ec.Status.Operations = claims })
}

package inspect

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/metadata"
)

// cleanReviewsNeeded is how many permission reviews must pass after an RBAC change. The first may hit a stale cache.
const cleanReviewsNeeded = 2

// ReviewHistory lets an inspection skip the review of default permissions while the default roles and bindings stay as
// they are. Other roles and authorizers are not covered, so the caller has to Expire it periodically.
type ReviewHistory struct {
	digest       [sha256.Size]byte
	cleanReviews int
}

// Expire makes the next inspection review all permissions.
func (h *ReviewHistory) Expire() { h.cleanReviews = min(h.cleanReviews, cleanReviewsNeeded-1) }

// refreshAndCheckDue resets the history if a default role or binding has changed, and reports whether a review is due.
func (h *ReviewHistory) refreshAndCheckDue(ctx context.Context, api metadata.Interface) bool {
	if digest, err := rbacDigest(ctx, api); err != nil || digest != h.digest {
		*h = ReviewHistory{digest: digest}
	}
	return h.cleanReviews < cleanReviewsNeeded
}

// rbacDigest hashes the UIDs and resource versions of the default roles and bindings, read from the watch cache.
func rbacDigest(ctx context.Context, api metadata.Interface) (digest [sha256.Size]byte, _ error) {
	var versions []string
	for _, resource := range []string{"clusterroles", "clusterrolebindings", "roles", "rolebindings"} {
		list, err := api.Resource(rbacv1.SchemeGroupVersion.WithResource(resource)).List(ctx, metav1.ListOptions{
			LabelSelector: "kubernetes.io/bootstrapping=rbac-defaults", ResourceVersion: "0",
		})
		if err != nil {
			return digest, err
		}
		for i := range list.Items {
			versions = append(versions, string(list.Items[i].UID)+list.Items[i].ResourceVersion)
		}
	}
	slices.Sort(versions)
	return sha256.Sum256(fmt.Append(nil, versions)), nil
}

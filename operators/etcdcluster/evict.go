package etcdcluster

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// evict bounds the request, because the client would otherwise follow the budget's Retry-After with an outdated decision.
func (s *session) evict(ctx context.Context, pod metav1.ObjectMeta, uid string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	eviction := &policyv1.Eviction{DeleteOptions: &metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(uid)}}
	return client.IgnoreNotFound(s.Client.SubResource("eviction").Create(ctx, &corev1.Pod{ObjectMeta: pod}, eviction))
}

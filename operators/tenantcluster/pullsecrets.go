package tenantcluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// pullSecretTTL is how long a source Secret is reused. Sources are not watched, and a whole fleet may share one.
const pullSecretTTL = 30 * time.Second

func (r *Reconciler) observePullSecrets(ctx context.Context, obs *plan.Observed) error {
	obs.PullSecrets = map[string]*corev1.Secret{}
	for _, s := range plan.PullSecrets(obs.Tenant, r.Config) {
		source, err := r.pullSecret(ctx, s.Source)
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading image pull secret %s: %w", s.Source, err)
		}
		obs.PullSecrets[s.Name] = source
	}
	var copies corev1.SecretList
	var pods corev1.PodList
	home := client.InNamespace(plan.Namespace(obs.Tenant))
	err := r.Client.List(ctx, &copies, home, client.HasLabels{plan.PullSecretLabel}, client.UnsafeDisableDeepCopy)
	if err != nil || len(copies.Items) == 0 {
		return err
	}
	if err := r.Client.List(ctx, &pods, home, client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for _, secret := range copies.Items {
		ref := corev1.LocalObjectReference{Name: secret.Name}
		if !slices.ContainsFunc(pods.Items, func(p corev1.Pod) bool { return slices.Contains(p.Spec.ImagePullSecrets, ref) }) {
			obs.UnusedPullSecrets = append(obs.UnusedPullSecrets, secret.Name)
		}
	}
	return nil
}

func (r *Reconciler) pullSecret(ctx context.Context, key client.ObjectKey) (*corev1.Secret, error) {
	if cached, ok := r.pullSecrets().Get(key); ok {
		return cached.(*corev1.Secret), nil
	}
	secret := &corev1.Secret{}
	if err := r.Direct.Get(ctx, key, secret); err != nil {
		return nil, err
	}
	r.pullSecrets().Set(key, secret, pullSecretTTL)
	return secret, nil
}

func (r *Reconciler) pullSecrets() *cache.Expiring {
	r.pullSecretsOnce.Do(func() { r.pullSecretCache = cache.NewExpiring() })
	return r.pullSecretCache
}

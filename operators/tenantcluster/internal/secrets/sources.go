package secrets

import (
	"context"
	"fmt"
	"sync"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/internal/tenantfiles"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// sourceTTL is how long a source Secret or ConfigMap is cached. Watching them instead would cache every Secret.
const sourceTTL = 30 * time.Second

// Sources reads the objects that are copied into tenants' namespaces. A whole fleet may share one. The zero value is
// ready for use.
type Sources struct {
	once   sync.Once
	recent *utilcache.Expiring
}

func (s *Sources) cache() *utilcache.Expiring {
	s.once.Do(func() { s.recent = utilcache.NewExpiring() })
	return s.recent
}

// PullSecrets returns image pull secrets by the names of their copies; nil for a missing one.
func (s *Sources) PullSecrets(ctx context.Context, apiReader client.Reader, wanted []plan.PullSecret) (map[string]*corev1.Secret, error) {
	all := map[string]*corev1.Secret{}
	for _, w := range wanted {
		source, err := s.pullSecret(ctx, apiReader, w.Source)
		if client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("reading image pull secret %s: %w", w.Source, err)
		}
		all[w.Name] = source
	}
	return all, nil
}

func (s *Sources) pullSecret(ctx context.Context, apiReader client.Reader, key client.ObjectKey) (*corev1.Secret, error) {
	if cached, ok := s.cache().Get(key); ok {
		return cached.(*corev1.Secret), nil
	}
	secret := &corev1.Secret{}
	if err := apiReader.Get(ctx, key, secret); err != nil {
		return nil, err
	}
	s.cache().Set(key, secret, sourceTTL)
	return secret, nil
}

// fileSourceKey changes with the spec and with a reconcile request, so that either reads the sources again.
type fileSourceKey struct {
	tenant     types.UID
	generation int64
	request    string
	object     plan.FileObject
}

// Files returns the sources of the files in a tenant's spec. With requireLabel, Secrets need v1alpha1.TenantReadableLabel.
func (s *Sources) Files(
	ctx context.Context, apiReader client.Reader, tc *v1alpha1.TenantCluster, requireLabel bool,
) (map[string]plan.FileData, error) {
	all := map[string]plan.FileData{}
	for _, object := range plan.FileObjects(tc) {
		key := fileSourceKey{tc.UID, tc.Generation, tc.Annotations[fluxmeta.ReconcileRequestAnnotation], object}
		if cached, ok := s.cache().Get(key); ok {
			all[object.String()] = cached.(plan.FileData)
			continue
		}
		data, err := tenantfiles.Read(ctx, prober.Shared(apiReader), tc.Namespace, object, requireLabel)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", object, err)
		}
		if data.Unusable == "" {
			s.cache().Set(key, data, sourceTTL)
		}
		all[object.String()] = data
	}
	return all, nil
}

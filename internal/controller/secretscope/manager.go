package secretscope

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

type scopedManager struct {
	ctrl.Manager
	view view
}

func (m scopedManager) GetCache() cache.Cache       { return m.view }
func (m scopedManager) GetClient() client.Client    { return scopedClient{m.Manager.GetClient(), m.view} }
func (m scopedManager) GetAPIReader() client.Reader { return scopedAPIReader{m.view.store.binder} }

// Wrap returns the manager to set controllers up with. Its cache has the Secrets with v1alpha1.TenantLabel, and only as
// corev1.Secret: a metadata-only or unstructured watch of Secrets would need cluster-wide access.
func Wrap(m ctrl.Manager, scope Scope) (ctrl.Manager, error) {
	b := binder{scope: scope, writer: m.GetClient(), apiReader: m.GetAPIReader()}
	if !scope.Narrowed() {
		return m, m.Add(manager.RunnableFunc(b.cleanUp))
	}
	core, err := corev1client.NewForConfigAndClient(m.GetConfig(), m.GetHTTPClient())
	if err != nil {
		return nil, err
	}
	s := &store{
		binder: b, core: core.RESTClient(),
		watches: map[string]*namespaceWatch{}, handlers: map[*registration]toolscache.ResourceEventHandler{},
	}
	r := &revoker{binder: b, cached: m.GetClient(), store: s}
	return scopedManager{m, view{m.GetCache(), s, v1alpha1.TenantLabel}}, errors.Join(m.Add(s), r.setupWithManager(m))
}

// EtcdView returns the client and cache of c, which must select v1alpha1.EtcdClusterLabel. If m restricts access to
// Secrets (see Wrap), they read Secrets from m's per-namespace watches.
func EtcdView(m ctrl.Manager, c cluster.Cluster) (client.Client, cache.Cache) {
	scoped, ok := m.(scopedManager)
	if !ok {
		return c.GetClient(), c.GetCache()
	}
	v := view{c.GetCache(), scoped.view.store, v1alpha1.EtcdClusterLabel}
	return scopedClient{c.GetClient(), v}, v
}

// cleanUp retries revokeAll until it succeeds or the manager stops.
func (b binder) cleanUp(ctx context.Context) error {
	_ = wait.PollUntilContextCancel(ctx, time.Minute, true, func(ctx context.Context) (bool, error) {
		err := b.revokeAll(ctx)
		if err != nil {
			ctrl.Log.Error(err, "Failed to delete unused RoleBindings", "name", bindingName)
		}
		return err == nil, nil
	})
	return nil
}

package main

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/dedupe"
	"github.com/metapilot/metapilot/internal/controller/jsonwatch"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/internal/testing/twoshards"
	"github.com/metapilot/metapilot/operators/tenantcluster"
)

func startShard(t *testing.T, apiServer *rest.Config, s *twoshards.Shard) ctrl.Manager {
	o, err := parse(nil)
	scheme := runtime.NewScheme()
	require.NoError(t, errors.Join(err, clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	m, err := s.NewManager(apiServer, ctrl.Options{
		Scheme: scheme, Metrics: server.Options{BindAddress: "0"}, NewCache: jsonwatch.NewCache,
		Cache:      cache.Options{ByObject: cachedKinds(), DefaultTransform: dedupe.Transform},
		Controller: config.Controller{SkipNameValidation: new(true)}, GracefulShutdownTimeout: new(5 * time.Second),
	})
	require.NoError(t, err)
	sizer := &tenantcluster.Sizer{Client: m.GetClient(), Clock: clock.RealClock{}, Workers: 1}
	require.NoError(t, setupTenantControllers(m, o), sizer.SetupWithManager(m))
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(t.Context()) })
	t.Cleanup(running.Wait)
	return m
}

// content leaves out the metadata, which the first shard may still be writing when the test reads it.
func content(o client.Object) any {
	if set, ok := o.(*appsv1.StatefulSet); ok {
		return set.DeepCopy().Spec
	}
	return o.(*corev1.Secret).DeepCopy().Data
}

func TestAMovedTenantChangesCachesAndKeepsItsObjects(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	unlabeled, labeled := twoshards.New(tenantcluster.Owner, &v1alpha1.TenantCluster{}, shardRules())
	first, second := startShard(t, env.Config, unlabeled).GetClient(), startShard(t, env.Config, labeled).GetClient()
	ctx, tc := t.Context(), &v1alpha1.TenantCluster{}
	await := func(done func() bool) {
		t.Helper()
		require.NoError(t, wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, time.Minute, true,
			func(context.Context) (bool, error) { return done(), nil }))
	}
	get := func(c client.Reader, name string, o client.Object) error {
		return c.Get(ctx, client.ObjectKey{Namespace: tc.Status.Namespace, Name: name}, o)
	}
	tenant := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": "TenantCluster",
		"metadata": map[string]any{"namespace": "default", "name": "demo"}, "spec": map[string]any{"version": "v1.36.3"},
	}}
	require.NoError(t, first.Create(ctx, tenant))
	before := map[string]client.Object{"ca": &corev1.Secret{}, "kube-apiserver": &corev1.Secret{}, "etcd": &appsv1.StatefulSet{}}
	service := &corev1.Service{}
	for name, o := range before {
		await(func() bool {
			return errors.Join(first.Get(ctx, client.ObjectKeyFromObject(tenant), tc), get(first, name, o), get(first, "etcd", service)) == nil
		})
		await(func() bool { return apierrors.IsNotFound(get(second, name, o)) })
	}

	require.NoError(t, first.Patch(ctx, tenant, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"`+twoshards.Label+`":"a"}}}`))))
	await(func() bool { return apierrors.IsNotFound(get(first, "ca", &corev1.Secret{})) })
	deleted := service.UID
	require.NoError(t, first.Delete(ctx, service))
	await(func() bool { return get(second, "etcd", service) == nil && service.UID != deleted })
	for name, o := range before {
		was := content(o)
		require.NoError(t, get(second, name, o))
		if !reflect.DeepEqual(content(o), was) {
			t.Errorf("the move has changed %T %s", o, name)
		}
	}
}

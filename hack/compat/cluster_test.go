package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/etcdfleet"
)

// metaCluster is a real API server with the CRDs, and without nodes.
type metaCluster struct {
	client.Client
	t      *testing.T
	config *rest.Config
}

func startMetaCluster(t *testing.T) metaCluster {
	env, scheme := testenv.Start(t, testenv.Options{CRDs: []string{root + "/charts/metapilot-crds/templates"}}), apiScheme(t)
	must(t, clientgoscheme.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	return metaCluster{c, t, env.Config}
}

// runEtcdControllers runs the controllers of the etcd kinds until the test ends.
func (c metaCluster) runEtcdControllers() {
	m, err := ctrl.NewManager(c.config, ctrl.Options{
		Scheme: c.Scheme(), Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(c.t, err)
	options := etcdfleet.Options{AgentImage: "etcd-agent", GatewayImage: "etcd-gateway", Workers: 1}
	options.Pods.Images.Repository = "registry.k8s.io"
	must(c.t, etcdfleet.SetupWithManager(m, "compat", options))
	background(c.t, m.Start)
}

// createEtcdCluster creates a standalone cluster with the identity that it would get from its first member.
func (c metaCluster) createEtcdCluster(name, spec string) *v1alpha1.EtcdCluster {
	ec := &v1alpha1.EtcdCluster{ObjectMeta: named(name)}
	c.create(ec, "spec: "+spec)
	c.await(etcdClientCA(name))
	c.await(etcdPeerCA(name))
	c.patchStatus(ec, `{"identity": {"id": "`+name+`", "clusterID": "a1", "revision": 1}}`)
	return ec
}

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "default", Name: name} }

// create adds the fields of a manifest to the object, and creates it.
func (c metaCluster) create(o client.Object, manifest string) {
	c.t.Helper()
	must(c.t, yaml.UnmarshalStrict([]byte(manifest), o))
	must(c.t, c.Create(c.t.Context(), o))
}

// await reads an object as soon as it exists.
func (c metaCluster) await(o client.Object) {
	c.t.Helper()
	etcdtest.Eventually(c.t, func(ctx context.Context) error { return c.Get(ctx, client.ObjectKeyFromObject(o), o) })
}

func (c metaCluster) patchStatus(o client.Object, status string) {
	c.t.Helper()
	must(c.t, c.Status().Patch(c.t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"status":`+status+`}`))))
}

// writeObject stores an object without what belongs to the API server that had it.
func (r release) writeObject(t *testing.T, name string, o client.Object) {
	t.Helper()
	o.SetUID("")
	o.SetResourceVersion("")
	o.SetCreationTimestamp(metav1.Time{})
	o.SetManagedFields(nil)
	o.SetOwnerReferences(nil)
	text, err := yaml.Marshal(o)
	must(t, err)
	r.write(t, name, text)
}

// storedFacts returns the facts of a JSON document.
func storedFacts(t *testing.T, path string, document []byte) []string {
	t.Helper()
	return jsonFacts(t, path, json.RawMessage(document))
}

// background runs a function until stop is called or the test ends.
func background(t *testing.T, run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
	return func() { cancel(); running.Wait() }
}

// awaitStatus polls an agent until its status is the expected one.
func awaitStatus[S any](t *testing.T, read func() S, expected func(S) bool) (status S) {
	t.Helper()
	etcdtest.Eventually(t, func(context.Context) error {
		if status = read(); !expected(status) {
			return fmt.Errorf("the status is %s", compact(status))
		}
		return nil
	})
	return status
}

package charts

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	etcdplan "github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdfleet"
	"github.com/metapilot/metapilot/operators/tenantcluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	systemNamespace = "metapilot-system"
	operatorUser    = "system:serviceaccount:metapilot-system:master-operator"
)

// installation is a real API server with the chart. The operator runs in the test, as the chart's ServiceAccount.
type installation struct {
	*testing.T
	config *rest.Config
	admin  client.Client
}

func newInstallation(t *testing.T) installation {
	t.Helper()
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}, ControllerManager: true})
	f := installation{T: t, config: env.Config}
	scheme := runtime.NewScheme()
	f.must(clientgoscheme.AddToScheme(scheme))
	f.must(v1alpha1.AddToScheme(scheme))
	var err error
	f.admin, err = client.New(env.Config, client.Options{Scheme: scheme})
	f.must(err)
	for _, name := range []string{systemNamespace, "listed", "other"} {
		f.apply("{apiVersion: v1, kind: Namespace, metadata: {name: " + name + "}}")
	}
	return f
}

func (f installation) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f installation) get(object client.Object) error {
	return f.admin.Get(f.Context(), client.ObjectKeyFromObject(object), object)
}

func (f installation) parse(manifest string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal([]byte(manifest), &object.Object))
	return object
}

func (f installation) apply(manifest string) {
	f.Helper()
	object := client.ApplyConfigurationFromUnstructured(f.parse(manifest))
	f.must(f.admin.Apply(f.Context(), object, client.FieldOwner("test"), client.ForceOwnership))
}

// install applies the chart with the given values of masterOperator. Unlike Helm, it prunes nothing.
func (f installation) install(operator string) {
	f.installValues(fmt.Sprintf("{images: {repository: a}, masterOperator: %s}", operator))
}

func (f installation) installValues(given string) {
	made, err := Render(Metapilot, systemNamespace, component.DefaultVersion, values(f.T, given))
	f.must(err)
	for document := range strings.SplitSeq(strings.TrimPrefix(made, "---\n"), "\n---\n") {
		f.apply(document)
	}
}

func (f installation) operatorConfig() *rest.Config {
	c := rest.CopyConfig(f.config)
	c.Impersonate.UserName = operatorUser
	return c
}

func (f installation) startOperator(scope secretscope.Scope, options ...func(*plan.Config)) (stop func()) {
	m, err := ctrl.NewManager(f.operatorConfig(), ctrl.Options{
		Scheme: f.admin.Scheme(), Metrics: metricsserver.Options{BindAddress: "0"},
		Cache:      cache.Options{ByObject: tenantcluster.Cached()},
		Controller: config.Controller{SkipNameValidation: new(true)}, GracefulShutdownTimeout: new(5 * time.Second),
	})
	f.must(err)
	scope.Account = types.NamespacedName{Namespace: systemNamespace, Name: tenantcluster.Owner}
	m, err = secretscope.Wrap(m, scope)
	f.must(err)
	images := plan.Images{Repository: "registry.k8s.io"}
	settings := plan.Config{Images: images}
	for _, option := range options {
		option(&settings)
	}
	f.must((&tenantcluster.Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder(tenantcluster.Owner),
		Clock: clock.RealClock{}, Config: settings, Workers: 2,
		Network: plan.MetaNetwork{SystemNamespace: systemNamespace},
	}).SetupWithManager(m))
	f.must((&tenantcluster.Sizer{Client: m.GetClient(), Clock: clock.RealClock{}, Workers: 2}).SetupWithManager(m))
	f.must(etcdfleet.SetupWithManager(m, tenantcluster.Owner,
		etcdfleet.Options{Pods: etcdplan.Config{Images: images}, Workers: 2}))
	ctx, cancel := context.WithCancel(f.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := m.Start(ctx); err != nil && ctx.Err() == nil {
			f.Error(err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	f.Cleanup(stop)
	return stop
}

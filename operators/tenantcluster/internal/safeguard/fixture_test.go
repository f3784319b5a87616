package safeguard

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const home = "tc-demo-0d3c5ab1"

var key = client.ObjectKey{Namespace: "fleet", Name: "demo"}

// fixture is an available tenant. The fake client stands for the manager's indexed cache.
type fixture struct {
	*testing.T
	*Reconciler
	clock *clocktesting.FakePassiveClock
	// routes maps the addresses that answer to local listeners.
	routes map[string]string
}

func newFixture(t *testing.T, spec v1alpha1.TenantClusterSpec, objects ...client.Object) *fixture {
	f := &fixture{T: t, clock: clocktesting.NewFakePassiveClock(time.Now()), routes: map[string]string{}}
	tc := &v1alpha1.TenantCluster{Namespace: key.Namespace, Name: key.Name, Spec: spec}
	tc.Status.Namespace, tc.Status.Initialization.ControlPlaneInitialized = home, true
	tc.Status.Conditions = []metav1.Condition{tenant.ConditionTrue(v1alpha1.AvailableCondition, "CanaryPassed", "")}
	scheme := runtime.NewScheme()
	f.must(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	c := fake.NewClientBuilder().WithScheme(scheme).WithIndex(&v1alpha1.EtcdBackup{}, backupIndex, clusterOfBackup).
		WithObjects(append(objects, tc)...).WithStatusSubresource(tc).Build()
	f.Reconciler = &Reconciler{Client: c, Direct: c, Recorder: &events.FakeRecorder{}, Clock: f.clock, Dial: f.dial}
	return f
}

func (f *fixture) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if f.routes[address] == "" {
		return nil, os.ErrDeadlineExceeded
	}
	return (&net.Dialer{}).DialContext(ctx, network, f.routes[address])
}

func (f *fixture) must(errs ...error) {
	f.Helper()
	if err := errors.Join(errs...); err != nil {
		f.Fatal(err)
	}
}

func owned(namespace, name, component string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{
		v1alpha1.TenantLabel: key.Name, v1alpha1.FleetLabel: key.Namespace, v1alpha1.ComponentLabel: component,
	}}
}

func (f *fixture) tenant() *v1alpha1.TenantCluster {
	tc := &v1alpha1.TenantCluster{}
	f.must(f.Client.Get(f.Context(), key, tc))
	return tc
}

// after runs passes, and describes a condition as "STATUS REASON: MESSAGE" or "absent".
func (f *fixture) after(passes int, conditionType string) string {
	f.Helper()
	for range passes {
		_, err := f.checkTenant(f.Context(), key)
		f.must(err)
	}
	if c := tenant.FindCondition(f.tenant().Status.Conditions, conditionType); c != nil {
		return fmt.Sprintf("%s %s: %s", c.Status, c.Reason, c.Message)
	}
	return "absent"
}

func (f *fixture) expect(passes int, conditionType, want string) {
	f.Helper()
	if got := f.after(passes, conditionType); !strings.Contains(got, want) {
		f.Fatalf("%s is %q, want %q", conditionType, got, want)
	}
}

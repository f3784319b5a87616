package upgradepolicy

import (
	"context"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// staleTenants is a client whose cache of tenants has stopped.
type staleTenants struct {
	client.Client
	tenants []v1alpha1.TenantCluster
}

func (c staleTenants) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if tenants, ok := list.(*v1alpha1.TenantClusterList); ok {
		tenants.Items = c.tenants
		return nil
	}
	return c.Client.List(ctx, list, options...)
}

var must = require.NoError

func queuedTenant(t *testing.T, c client.Client, name string) *v1alpha1.TenantCluster {
	tc := &v1alpha1.TenantCluster{Namespace: "default", Name: name}
	must(t, c.Create(t.Context(), withSpec(tc)))
	tc.Status.Upgrade = &v1alpha1.UpgradeStatus{Phase: v1alpha1.UpgradeQueued, Attempt: 2, PhaseStartedAt: metav1.Now()}
	must(t, c.Status().Update(t.Context(), tc))
	return tc
}

func withSpec(tc *v1alpha1.TenantCluster) *v1alpha1.TenantCluster {
	tc.Spec.Version, tc.Spec.Expose.Type = "v1.36.3", v1alpha1.ExposeClusterIP
	tc.Spec.Certificates.LeafValidity.Duration = time.Hour
	tc.Spec.Etcd.Storage.Size = resource.MustParse("8Gi")
	return tc
}

// Every reconcile is that of a newly started operator.
func TestStaleCacheFreesNoSlot(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	must(t, v1alpha1.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	policy := &v1alpha1.UpgradePolicy{Namespace: "default", Name: "all"}
	must(t, c.Create(t.Context(), policy))
	wantAdmitted := func(cache client.Client, want ...string) {
		t.Helper()
		r := &Reconciler{Client: cache, Direct: c, Recorder: &events.FakeRecorder{}, Clock: clock.RealClock{}}
		_, err := r.Reconcile(t.Context(), reconcile.Request{Namespace: "default"})
		must(t, err)
		must(t, c.Get(t.Context(), client.ObjectKeyFromObject(policy), policy))
		conditionstest.Check(t, policy)
		if got := policy.Status.Admitted; len(got) != len(want) || len(got) > 0 && got[0].Name != want[0] {
			t.Fatalf("admitted = %v, want %v", got, want)
		}
	}
	a, b := queuedTenant(t, c, "a"), queuedTenant(t, c, "b")
	wantAdmitted(c, "a")
	earlier := a.DeepCopy()
	earlier.Status.Upgrade.Phase, earlier.Status.Upgrade.Attempt = v1alpha1.UpgradeCompleted, 1
	wantAdmitted(staleTenants{c, []v1alpha1.TenantCluster{*earlier, *b}}, "a")
	wantAdmitted(staleTenants{c, []v1alpha1.TenantCluster{*b}}, "a")
	must(t, c.Delete(t.Context(), a))
	wantAdmitted(c, "b")
	b.Status.Upgrade.Phase = v1alpha1.UpgradeCompleted
	must(t, c.Status().Update(t.Context(), b))
	wantAdmitted(c)
}

package plan

import (
	"slices"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/gatetest"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

func newEtcdCluster(t *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) *v1alpha1.EtcdCluster {
	return datastore.Etcd{Tenant: t, Resource: resource}.ClusterToWrite("")
}

func worldWithEtcdCluster() *world {
	w := newWorld()
	w.run()
	w.o.Tenant.Status.Initialization.ControlPlaneInitialized = true
	w.o.EtcdCluster = newEtcdCluster(w.o.Tenant, "")
	return w
}

func TestUpgradeFollowsTheGateWhateverChecksAreSkipped(t *testing.T) {
	skipped := []v1alpha1.UpgradeCheck{
		v1alpha1.CheckHibernation, v1alpha1.CheckRestore, v1alpha1.CheckRotation, v1alpha1.CheckEtcdHealth,
		v1alpha1.CheckMigration, v1alpha1.CheckControlPlaneHealth,
	}
	gatetest.Check(t, disruption.Upgrade, func(begin gatetest.Begin) bool {
		w := newUpgradeWorld(t, "v1.35.4")
		w.o.EtcdCluster = newEtcdCluster(w.o.Tenant, "")
		w.spec().Version, w.spec().Upgrade = "v1.36.3", &v1alpha1.TenantUpgrade{SkipChecks: skipped}
		for i := 0; i < 8 && !w.status().Upgrade.InProgress(); i++ {
			begin(w.o.Tenant, w.o.EtcdCluster)
			w.step()
		}
		return w.status().Upgrade.InProgress()
	}, disruption.Upgrade)
}

func TestRolloutFollowsTheGate(t *testing.T) {
	gatetest.Check(t, disruption.Rollout, func(begin gatetest.Begin) bool {
		w := worldWithEtcdCluster()
		w.o.Pods[slices.IndexFunc(w.o.Pods, func(p Pod) bool { return p.Component == Etcd })].Hash = "outdated"
		begin(w.o.Tenant, w.o.EtcdCluster)
		return Decide(w.o, w.c).Restart != nil
	})
}

func TestHibernationFollowsTheGate(t *testing.T) {
	gatetest.Check(t, disruption.Hibernation, func(begin gatetest.Begin) bool {
		w := worldWithEtcdCluster()
		w.o.Tenant.Spec.Hibernate = true
		begin(w.o.Tenant, w.o.EtcdCluster)
		return len(Decide(w.o, w.c).Hibernation.Scale) > 0
	})
}

func TestRotationFollowsTheGate(t *testing.T) {
	gatetest.Check(t, disruption.Rotation, func(begin gatetest.Begin) bool {
		w := worldWithEtcdCluster()
		w.o.Credentials[v1alpha1.KeyringSecret], w.o.Rotation.Keyring = Credential{Digest: "id"}, keyring.New("id")
		w.o.Tenant.Spec.Rotation = &v1alpha1.Rotation{Requests: []v1alpha1.RotationRequest{{Name: v1alpha1.CredentialCA, ID: "1"}}}
		begin(w.o.Tenant, w.o.EtcdCluster)
		return len(DecideTenant(w.o, w.c).Rotation.Generate) > 0
	})
}

func TestSplitFollowsTheGate(t *testing.T) {
	gatetest.Check(t, disruption.Split, func(begin gatetest.Begin) bool {
		w := splitting("", false)
		begin(w.o.Tenant, w.o.EtcdCluster)
		return Decide(w.o, w.c).Split.Create != nil
	})
}

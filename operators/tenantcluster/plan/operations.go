package plan

import (
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// running returns the operations that are under way on a tenant and on any of its etcds.
func running(o Observed) disruption.Running {
	clusters := slices.Collect(maps.Values(o.Split.Targets))
	for _, e := range allEtcds(o) {
		clusters = append(clusters, e.Own())
	}
	r := disruption.Of(o.Tenant, clusters...)
	for _, m := range o.Split.Migrations { // A new migration may not have claimed its EtcdClusters yet.
		if isActive(m) {
			r = r.With(disruption.Split, "EtcdMigration "+m.Name)
		}
	}
	if !o.Tenant.Awake() {
		r = r.With(disruption.Hibernation, "the tenant's hibernation")
	}
	return withRotations(r, o.Rotation.Keyring)
}

// planOperations advances rotations, the upgrade and splits. One that starts now is added to what is running, so a
// single change of the spec starts only the first of those that exclude each other.
func planOperations(o Observed, c Config, p *Plan) (blocked, split tenant.Fault) {
	p.Rotation = rotation.Advance(rotationsOf(o))
	r := withRotations(running(o), p.Rotation.Keyring)
	if blocked = planUpgrade(o, c, r, p); p.Upgrade.status.InProgress() {
		r = r.With(disruption.Upgrade, "the tenant's upgrade")
	}
	return blocked, planSplits(o, r, p)
}

// withRotations adds the running rotations to r. It reads them from the keyring, because the status lags behind.
// The keyring may be nil.
func withRotations(r disruption.Running, k *keyring.Keyring) disruption.Running {
	for _, name := range v1alpha1.Credentials() {
		if k.Rotation(name).Running() {
			r = r.With(disruption.Rotation, "the rotation of "+string(name))
		}
	}
	return r
}

// withPermittedHibernation keeps a tenant asleep until its turn in the start queue, and awake while its data is moved.
func withPermittedHibernation(o Observed) Observed {
	t := *o.Tenant
	if t.Status.Hibernation != nil {
		t.Spec.Hibernate = t.Spec.Hibernate || o.StartQueue.Position > 0
	} else if t.Spec.Hibernate {
		o.hibernationWait = running(o).Wait(disruption.Hibernation)
		t.Spec.Hibernate = o.hibernationWait == ""
	}
	o.Tenant = &t
	return o
}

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
	for _, view := range allEtcds(o) {
		clusters = append(clusters, ownEtcdCluster(view))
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

// rolloutStep is the next step in replacing the outdated pods of an etcd.
func rolloutStep(o Observed) disruption.Step {
	r := disruption.Of(o.Tenant, ownEtcdCluster(o))
	if shouldSleep(o) {
		r = r.With(disruption.Hibernation, "the tenant's hibernation")
	}
	return r.Next(disruption.Rollout, members(o))
}

func restart(o Observed) *Restart {
	step := rolloutStep(o)
	i := slices.IndexFunc(o.Pods, func(p Pod) bool { return p.Name == step.Restart })
	if step.Restart == "" || i < 0 {
		return nil
	}
	return &Restart{Pod: step.Restart, UID: o.Pods[i].UID, MoveLeader: step.MoveLeader, Reason: "its pod template changed"}
}

// MayRestartMember reports whether an etcd pod may be deleted without getting in the way of another operation. A broken
// member serves no clients, and may need a new pod to finish joining. The cluster may be nil.
func MayRestartMember(t *v1alpha1.TenantCluster, c *v1alpha1.EtcdCluster, broken bool) bool {
	m := disruption.Member{Name: Etcd, Outdated: true, Broken: broken}
	return c == nil || c.Spec.Tenant == nil || disruption.Of(t, c).Next(disruption.Rollout, []disruption.Member{m}).Wait == ""
}

func members(o Observed) []disruption.Member { return etcdOf(o).Members(EtcdReplicas(o), o.EtcdHash) }

// predatesCA reports whether a member has been ready since before one of etcd's CAs was generated. etcd reads its CAs
// only at startup, so the member rejects the operator or every restarted peer, and a rollout cannot wait for its health.
func predatesCA(o Observed, pod Pod) bool {
	return pod.Ready && !pod.Since.IsZero() &&
		(pod.Since.Before(o.Credentials[EtcdClientCA].NotBefore) || pod.Since.Before(o.Credentials[EtcdPeerCA].NotBefore))
}

package plan

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// How often a tenant is reconciled when nothing happens, in each state.
const (
	probePeriod    = 30 * time.Second // it serves, but is not at rest
	startPeriod    = time.Second      // it is starting, and its own API sends no event
	repairPeriod   = 5 * time.Second  // it has served, and does not now
	diagnosePeriod = 10 * time.Second // it has no running component to probe
)

// DecideTenant returns what to do for a tenant that Locate has placed in its namespace.
func DecideTenant(o Observed, c Config) Plan {
	o.source = etcdset.SourceDigest(o.Tenant)
	o = effective(o, c)
	o.Credentials = credential.WithoutChanged(credentialsOf(o))
	keys := credentialsOf(o)
	p := Plan{Namespace: Namespace(o.Tenant), Issue: credential.ToIssue(keys), Endpoint: keys.Endpoint, Record: credential.NextRecord(keys, identityOf(o))}
	if o.Terminating {
		p.Issue, p.Release = nil, true
		p.Status, p.Recheck = status(o, p, terminatingFault(o)), repairPeriod
		return p
	}
	if !rotation.HasUnmergedKeys(keys, o.Rotation.Copies) { // Otherwise a bundle may have the only copy of a key.
		p.WriteBundle, p.DiscardRestored = keys.Initialized && credential.Complete(keys), credential.RestoredIsSpent(keys)
	}
	p.CreateNamespace, p.RestoreRoles = o.NamespaceMissing, restartForRoles(o)
	invalid := planWorkloads(o, c, &p)
	lost, refused, stalled := etcdFaults(o, p)
	var routes tenant.Fault
	p.Workers, routes = expose.PlanRoutes(exposureOf(o))
	rules := deliverAPIGatewayRules(o, &p)
	blocked, split := planOperations(o, c, &p)
	// The first fault is reported, so causes come before their effects.
	p.Status = status(o, p, cmp.Or(
		finalBackupFault(o), credential.Fault(keys), lost, namespaceConflict(o), invalid, datastore.SetFault(o.Tenant), split,
		firstConfigurationFault(o), routes, rules, blocked, refused, stalled,
		kmsFault(o), extraStartFault(o, true), blockedLeasesFirst(controlPlaneStartFault(o), findingFault(o)), sizing.Fault(o.Sizing),
		findingFault(o), firstExtraFault(o), extraStartFault(o, false), o.schedule.fault))
	p.Recheck = scheduleRecheck(o, cmp.Or(hibernatedRecheck(o, p), recheck(o, p)))
	return p
}

// effective returns the observation with the tenant as it is to run now, which may differ from its spec. Each step
// copies the tenant, and the comments name what it needs from earlier ones.
func effective(o Observed, c Config) Observed {
	o = WithDedicatedEtcds(withEtcdVersion(withScheduledHibernation(o), c))
	o = adjustForSplits(o)          // the set of dedicated etcds
	o = withPermittedHibernation(o) // that set, without those that are being removed
	return withPermittedVersions(o) // the spec before any version is held back
}

// planWorkloads adds the objects and their replicas. It skips components whose spec is invalid, and returns the first fault.
func planWorkloads(o Observed, c Config, p *Plan) (invalid tenant.Fault) {
	p.Objects = []metav1.Object{namespace(o.Tenant, c), withNodePortAllocation(o.Tenant, expose.APIService(o.Tenant))}
	p.etcds = map[v1alpha1.DedicatedResource]etcdset.Spec{}
	wanted, unwanted := supportingObjects(o, c)
	p.Unwanted = slices.Concat(unwanted, unwantedPullSecrets(o, c), backedOffPods(o))
	if canRender(o, c) {
		var shared []metav1.Object
		shared, invalid = sharedObjects(o, c)
		p.Objects = slices.Concat(p.Objects, shared, wanted)
	}
	invalid = cmp.Or(invalid, planEtcds(o, c, p), planDeployments(o, c, p))
	planExtraWorkloads(o, c, p)
	p.Hibernation.planned = true
	switch {
	case shouldSleep(o):
		planSleep(o, p)
	case isWaking(o):
		planWake(o, p)
	default:
		planHeldReplicas(o, p)
		protectAPIServer(o, c, p)
	}
	return invalid
}

func terminatingFault(o Observed) tenant.Fault {
	next := "the tenant will be recreated once it is gone"
	if mainEtcd(o).Initialized() {
		next = "the tenant's data and CAs are deleted with it, and have to be restored from a backup"
	}
	return tenant.Stall("NamespaceTerminating", "namespace "+Namespace(o.Tenant)+" is being deleted; "+next)
}

// blockedLeasesFirst prefers the cause to its effect: a leader that loses its Lease exits.
func blockedLeasesFirst(start, found tenant.Fault) tenant.Fault {
	if start.Reason == v1alpha1.CrashLoopReason && found.Reason == v1alpha1.LeasesBlockedReason {
		return found
	}
	return start
}

// recheck polls for what no watch reports: the tenant's own API, events, pull secrets and the end of a grace period.
// For a tenant at rest it is the next renewal, and the prober does the polling.
func recheck(o Observed, p Plan) time.Duration {
	waits := []time.Duration{
		credential.NextRenewal(credentialsOf(o)), rotation.Recheck(credentialsOf(o)), apiGatewayRecheck(o), upgradeRecheck(o, p),
		wakeRecheck(o, p), findingsRecheck(o, p),
	}
	if next := nextProbe(p.Status); (o.Function.Asked || readyPods(o, Etcd) > 0) && (next < probePeriod || !atRest(o, p)) {
		waits = append(waits, next)
	}
	if !Serving(p.Status.Conditions) || AwaitsFinalBackup(o.Tenant) {
		waits = append(waits, diagnosePeriod)
	}
	if q := o.StartQueue; len(p.Split.records) > 0 || q.Position > 0 && q.Position <= q.Slots {
		waits = append(waits, startPeriod)
	}
	return slices.Min(slices.DeleteFunc(waits, func(d time.Duration) bool { return d == 0 }))
}

func nextProbe(s v1alpha1.TenantClusterStatus) time.Duration {
	switch {
	case !s.Initialization.ControlPlaneInitialized:
		return startPeriod
	case !Serving(s.Conditions), !tenant.IsTrue(s.Conditions, v1alpha1.EtcdClusterHealthyCondition),
		tenant.IsTrue(s.Conditions, v1alpha1.RollingOutCondition):
		return repairPeriod
	}
	return probePeriod
}

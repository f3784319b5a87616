package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/extra"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finalbackup"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/gatewayrules"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/hibernation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/locate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rollout"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// DecideTenant returns what to do for a tenant that Locate has placed in its namespace.
func DecideTenant(o Observed, c Config) Plan {
	o.source = etcdset.SourceDigest(o.Tenant)
	o = withEffectiveSpec(o, c)
	o.Credentials = credential.WithoutChanged(credentialsOf(o))
	t, in, health := o.Tenant, rolloutOf(o, c), healthOf(o)
	keys, extras := in.Keys, extra.Input{Input: in.Input, Seen: o.Extra}
	p := Plan{Namespace: Namespace(t), Issue: credential.ToIssue(keys), Endpoint: keys.Endpoint}
	p.Record = credential.NextRecord(keys, identityOf(keys, in.MainEtcd()))
	if o.Terminating {
		p.Issue, p.Release = nil, true
		p.Status, p.Recheck = status(o, p, terminatingFault(in.MainEtcd())), tenant.RepairPeriod
		return p
	}
	if !rotation.HasUnmergedKeys(keys, o.Rotation.Copies) { // Otherwise a bundle may have the only copy of a key.
		p.WriteBundle, p.DiscardRestored = keys.Initialized && credential.Complete(keys), credential.CanDiscardRestored(keys)
	}
	p.CreateNamespace, p.RestoreRoles = o.NamespaceMissing, health.RestartForRoles()
	invalidSpec := planWorkloads(o, in, &p)
	dataLost, etcdSpecRejected, etcdStalled := etcdFaults(o, p)
	if dataLost.Reason == v1alpha1.WaitingForRestoreReason { // The restore may be waiting for a valid spec in turn.
		dataLost = cmp.Or(invalidSpec, dataLost)
	}
	var badRoutes, badRules tenant.Fault
	p.Workers, badRoutes = expose.PlanRoutes(in.Exposure)
	p.APIGateway, badRules = gatewayrules.Deliver(t, o.APIGateway.Pods)
	upgradeBlocked, failedSplit := planOperations(o, c, &p)
	findingFault := health.Fault()
	// The first fault is reported, so causes come before their effects.
	p.Status = status(o, p, cmp.Or(
		finalbackup.Fault(t, o.Backups, o.Now), credential.Fault(keys), dataLost, namespaceConflict(t, o.OtherNamespaces),
		invalidSpec, datastore.DroppedFault(t), failedSplit, in.FirstFault(o.requested.Spec.Version), badRoutes, badRules,
		upgradeBlocked, etcdSpecRejected, etcdStalled, extras.KMSFault(), extras.ContainerFault(true /* sidecars */),
		blockedLeasesFirst(in.FirstStartFault(), findingFault), sizing.Fault(o.Sizing), findingFault,
		extras.FirstSpecFault(), extras.ContainerFault(false), o.schedule.Fault))
	renewal := credential.NextRenewal(keys)
	p.Recheck = in.Hibernation.Recheck(p.Status, renewal, recheck(o, p, renewal))
	return p
}

// Unplaced is the plan for a tenant without a usable namespace. It creates only the EtcdCluster, with no workload
// digest, so that an EtcdRestore can refer to it. Only Now, Tenant, EtcdCluster and Backups have to be observed.
func Unplaced(o Observed, l Location) Plan {
	p := Plan{Recheck: tenant.DiagnosePeriod}
	if o.EtcdCluster == nil {
		p.EtcdCluster = mainEtcd(o).ClusterToWrite("")
	}
	p.Status = status(o, p, cmp.Or(finalbackup.Fault(o.Tenant, o.Backups, o.Now), locate.StallOf(l)))
	p.Status.Namespace, p.Status.Identity = l.Namespace, o.Tenant.Status.Identity
	return p
}

// UpgradeNeeds returns what the caller must observe next, which is nothing for a tenant in steady state.
func UpgradeNeeds(o Observed, c Config) (needs UpgradeRequirements) {
	if u := o.Tenant.Status.Upgrade; !upgrade.MayCheck(o.Tenant, o.Upgrade) {
		return UpgradeRequirements{Backups: u.Pending() && u.Phase == v1alpha1.UpgradeBackup}
	}
	return upgradeOf(withEffectiveSpec(o, c), c).CheckNeeds()
}

// SurgePodFinding describes why admission rejects the surge pod.
func SurgePodFinding(refusal string) v1alpha1.UpgradeBlocker {
	return v1alpha1.UpgradeBlocker{
		Name:    v1alpha1.CheckSurgePod,
		Message: "admission rejects an additional API server: " + refusal + "; " + podstate.AdmissionRemedy(refusal),
	}
}

// withEffectiveSpec returns o with a copy of the tenant, adjusted for hibernation, splits and the upgrade phase.
func withEffectiveSpec(o Observed, c Config) Observed {
	o.Tenant, o.schedule = hibernation.ApplySchedule(*o.Tenant, o.Now)
	o = WithDedicatedEtcds(withEtcdVersion(o, c))
	t := o.Tenant
	// The etcds that are being removed are hidden from the rest of the decision.
	t.Status.DedicatedEtcds, o.removing = splitsOf(o).Advance()
	// A tenant stays asleep until its turn in the start queue, and awake while its data is moved.
	if t.Status.Hibernation != nil {
		t.Spec.Hibernate = t.Spec.Hibernate || o.StartQueue.Position > 0
	} else if t.Spec.Hibernate {
		o.hibernationWait = runningOperations(o).WaitMessage(disruption.Hibernation)
		t.Spec.Hibernate = o.hibernationWait == ""
	}
	// Versions are held back last, so that o.requested and o.Tenant differ only in what depends on the versions.
	o.requested = t
	permitted := upgradeOf(o, c).Permitted()
	o.Tenant, o.controllersVersion, o.latestTemplates = permitted.Tenant, permitted.ControllersVersion, permitted.Latest
	return o
}

// withEtcdVersion fills in spec.etcd.version on a copy of the tenant. A tenant that has an etcd keeps its version, so
// no default ever upgrades or downgrades one.
func withEtcdVersion(o Observed, c Config) Observed {
	if o.Tenant.Spec.Etcd.Version == "" {
		t := *o.Tenant
		t.Spec.Etcd.Version = cmp.Or(o.Etcd.Version, t.Status.Etcd.Version, render.InitialEtcdVersion(&t, c.Images))
		o.Tenant = &t
	}
	return o
}

// DesiredEtcd returns the version and the arguments of a tenant's etcd that is not deployed yet. The patch release of a
// default version may differ, because it depends on the operator's images.
func DesiredEtcd(t *v1alpha1.TenantCluster) (version string, args []string) {
	var in render.Input
	in.Tenant = withEtcdVersion(Observed{Tenant: t}, Config{}).Tenant
	return in.Tenant.Spec.Etcd.Version, in.Args(Etcd)
}

// DesiredEtcdPod returns a member of a tenant's etcd that has not run yet, or why that etcd cannot run its spec. files has
// the content of each of the FileObjects.
func DesiredEtcdPod(t *v1alpha1.TenantCluster, c Config, files map[string]FileData) (member corev1.PodSpec, invalid string) {
	in := renderOf(withEtcdVersion(Observed{Tenant: t}, c), c)
	in.Files.Sources = files
	template, err := in.TemplateAt(Etcd, render.LatestRevision)
	if err != nil {
		return member, err.Error()
	}
	return template.Spec, in.TemplateFault(Etcd).Message
}

// planWorkloads adds the objects and their replicas. It skips components whose spec is invalid, and returns the first fault.
func planWorkloads(o Observed, in rollout.Input, p *Plan) (invalid tenant.Fault) {
	p.Objects = []metav1.Object{render.Namespace(o.Tenant, in.Config), expose.APIService(o.Tenant)}
	p.etcds = map[v1alpha1.DedicatedResource]etcdset.Spec{}
	wanted, unwanted := supportingObjects(o, in.Input)
	if in.CanRender {
		var shared []metav1.Object
		shared, invalid = in.SharedObjects(o.PullSecrets)
		p.Objects = slices.Concat(p.Objects, shared, wanted)
	}
	invalidEtcd := planEtcds(o, in, p)
	steps, invalidDeployment := in.Plan()
	p.Objects = append(p.Objects, steps.Objects...)
	p.Unwanted = slices.Concat(unwanted, in.UnwantedPullSecrets(o.UnusedPullSecrets), in.BackedOffPods(), steps.Unwanted)
	p.Configuration.Scale, p.Hibernation, p.pending = steps.Scale, steps.Hibernation, in.Pending(p.Objects, p.etcds)
	return cmp.Or(invalid, invalidEtcd, invalidDeployment)
}

// supportingObjects are applied before the workloads, or deleted. The default deny comes after all other policies.
func supportingObjects(o Observed, in render.Input) (wanted, unwanted []metav1.Object) {
	add := func(toApply, toDelete []metav1.Object) {
		wanted, unwanted = slices.Concat(wanted, toApply), slices.Concat(unwanted, toDelete)
	}
	add(netpol.BackendObjects(policiesOf(o)))
	add(in.FilesObjects())
	add(rotation.Objects(rotationsOf(o)))
	add(in.TunnelObjects())
	add(gatewayrules.Objects(o.Tenant, o.APIGateway.Pods))
	add(extra.Input{Input: in, Seen: o.Extra}.Objects())
	add(netpol.Objects(policiesOf(o)))
	add(render.QuotaObjects(o.Tenant, in.Config))
	return wanted, unwanted
}

// planOperations advances rotations, the upgrade and splits (moves of a resource to its own etcd). An operation that
// starts now counts as running, so one change of the spec never starts two operations that exclude each other.
func planOperations(o Observed, c Config, p *Plan) (upgradeBlocked, failedSplit tenant.Fault) {
	p.Rotation = rotation.Advance(rotationsOf(o))
	operations := withRotations(runningOperations(o), p.Rotation.Keyring)
	u := upgradeOf(o, c).Decide(operations, p.pending)
	p.Upgrade = UpgradeSteps{CheckPods: u.CheckPods, RequestSnapshot: u.Backups, SnapshotRequest: u.Request, decided: &u}
	p.Unwanted = append(p.Unwanted, u.Unwanted...)
	if u.Status.InProgress() {
		operations = operations.With(disruption.Upgrade, "the tenant's upgrade")
	}
	for _, record := range o.removing {
		planRemoval(o, record, p)
	}
	splits := splitsOf(o).Plan(operations, o.removing)
	p.Split.Create, p.Split.Update, p.Split.wait = splits.Create, splits.Update, splits.Wait
	p.Split.records = append(p.Split.records, splits.Added...)
	return u.Stall, splits.Fault
}

// planRemoval deletes a dedicated etcd, members and volumes first. Its status entry stays while anything is left.
func planRemoval(o Observed, record v1alpha1.DedicatedEtcdStatus, p *Plan) {
	e := etcdOf(o, record.Resource)
	hasObjects := e.Own() != nil || e.Cluster == nil && o.DedicatedEtcd.Clusters[e.Resource].Found
	if !hasObjects && o.Split.Migrations[e.Resource] == nil {
		return
	}
	p.Split.records = append(p.Split.records, record)
	if hasObjects && e.WorkloadCondition().Reason != etcdset.DeletedReason {
		s := e.Spec()
		s.Delete = true
		p.addEtcdSpec(o, e, s)
	} else {
		p.Split.Remove = append(p.Split.Remove, e.Resource)
	}
}

func terminatingFault(main datastore.Etcd) tenant.Fault {
	next := "the tenant will be recreated once it is gone"
	if main.Initialized() {
		next = "the tenant's data and CAs are deleted with it, and have to be restored from a backup"
	}
	return tenant.Stall("NamespaceTerminating", "namespace "+Namespace(main.Tenant)+" is being deleted; "+next)
}

// namespaceConflict reports a namespace that may hold the tenant's real data, such as one that was restored after a
// TenantCluster from Git had started as a new tenant.
func namespaceConflict(t *v1alpha1.TenantCluster, others []string) tenant.Fault {
	if len(others) == 0 {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.NamespaceConflictReason, fmt.Sprintf(
		"the tenant runs in namespace %s, but %s is also labeled as its own and may hold its data; to keep the present data, "+
			"remove the label %s from the other namespace; to adopt that one and discard the present data, delete this TenantCluster "+
			"with its namespace and create it again",
		Namespace(t), strings.Join(slices.Sorted(slices.Values(others)), ", "), v1alpha1.TenantLabel))
}

// blockedLeasesFirst reports blocked Leases in place of the crash loop they cause: a leader exits without its Lease.
func blockedLeasesFirst(start, found tenant.Fault) tenant.Fault {
	if start.Reason == v1alpha1.CrashLoopReason && found.Reason == v1alpha1.LeasesBlockedReason {
		return found
	}
	return start
}

// recheck returns the time until the next reconcile, which polls what no watch reports: the tenant's API, events, pull
// secrets and grace periods. In steady state it is the next certificate renewal, and ../rest.go polls.
func recheck(o Observed, p Plan, renewal time.Duration) time.Duration {
	health := healthOf(o)
	waits := []time.Duration{
		renewal, rotation.Recheck(credentialsOf(o)), gatewayrules.Recheck(o.Tenant, o.APIGateway.Pods),
		upgrade.Recheck(o.Tenant, p.Status.Upgrade), health.Recheck(p.Status.Conditions),
	}
	next := nextProbe(p.Status)
	if (health.Probed || health.ReadyPods(Etcd) > 0) && (next < tenant.ProbePeriod || !inSteadyState(o, p)) {
		waits = append(waits, next)
	}
	if !Serving(p.Status.Conditions) || AwaitsFinalBackup(o.Tenant) {
		waits = append(waits, tenant.DiagnosePeriod)
	}
	if q := o.StartQueue; len(p.Split.records) > 0 || q.Position > 0 && q.Position <= q.Slots {
		waits = append(waits, tenant.StartPeriod)
	}
	return slices.Min(slices.DeleteFunc(waits, func(d time.Duration) bool { return d == 0 }))
}

func nextProbe(s v1alpha1.TenantClusterStatus) time.Duration {
	switch {
	case !s.Initialization.ControlPlaneInitialized:
		return tenant.StartPeriod
	case !Serving(s.Conditions), !tenant.IsTrue(s.Conditions, v1alpha1.EtcdClusterHealthyCondition),
		tenant.AwaitsPods(s.Conditions):
		return tenant.RepairPeriod
	}
	return tenant.ProbePeriod
}

// inSteadyState reports whether a serving tenant needs no reconcile until an input changes, a certificate is due, or its
// hibernation schedule changes state. No other timeout or grace period can be running in that state.
func inSteadyState(o Observed, p Plan) bool {
	isTrue := func(condition string) bool { return tenant.IsTrue(p.Status.Conditions, condition) }
	healthy := isTrue(v1alpha1.ReadyCondition) && isTrue(v1alpha1.SizeAppliedCondition) &&
		!slices.ContainsFunc([]string{v1alpha1.ReconcilingCondition, v1alpha1.StalledCondition, v1alpha1.RollingOutCondition}, isTrue)
	// The periodic checks in steady state do not probe etcd, so the EtcdCluster's controller must be doing that.
	membersWatched := tenant.IsTrue(mainEtcd(o).Status().Conditions, v1alpha1.ReadyCondition)
	podsSettled := len(o.Preflights)+len(o.Upgrade.CheckPods) == 0 && controlPlaneOf(o).Settled()
	return healthy && membersWatched && podsSettled && !hasOperation(o, p) && o.Workers.RoutesUnavailable == ""
}

func hasOperation(o Observed, p Plan) bool {
	rotating := slices.ContainsFunc(p.Status.Rotations, func(r v1alpha1.RotationStatus) bool { return r.Phase != v1alpha1.RotationCompleted })
	return rotating || p.Status.Upgrade.Pending() || len(o.Split.Migrations) > 0 ||
		p.Status.Hibernation != nil || o.hibernationWait != ""
}

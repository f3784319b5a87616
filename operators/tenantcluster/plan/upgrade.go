package plan

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// upgradeHoldLimit is how long one phase may defer other changes of the components that come later.
const upgradeHoldLimit = 5 * time.Minute

// UpgradeState is what the upgrade feature has observed.
type UpgradeState struct {
	// Images are those of the deployed workloads and of the konnectivity server, by component.
	Images map[string]string
	// Pods are the control plane pods that have not finished, including those of dedicated etcds.
	Pods []VersionedPod
	// PolicyTemplates is true if an UpgradePolicy of the tenant requests the latest pod templates.
	PolicyTemplates bool
	// WaitsFor names the tenant's UpgradePolicies that have not admitted the current attempt.
	WaitsFor []string
	// Backups are the tenant's active EtcdBackups. They are read only while UpgradeNeeds asks for them.
	Backups []v1alpha1.EtcdBackup
	// CheckPods are the existing pods that try the new images.
	CheckPods []Pod
	// RefusedCheckPods names the check pods that admission rejects. They are left out.
	RefusedCheckPods []string
	// Inspected is true if the inspection that UpgradeNeeds asks for has just run. Findings is its result.
	Inspected bool
	Findings  []v1alpha1.UpgradeBlocker

	requested          *v1alpha1.TenantCluster // the tenant before its versions were held back
	controllersVersion string                  // overrides the version of the controller manager and the scheduler
	latestTemplates    []string                // components that must not keep the template of an older revision
}

// upgradable is false for a new tenant, which follows its spec without phases.
func upgradable(o Observed) bool {
	return o.Tenant.Status.Initialization.ControlPlaneInitialized && upgrade.DeployedVersions(versionsOf(o, Config{})).Kubernetes != ""
}

// withPermittedVersions gives each component the version that it has, until the upgrade reaches it. The rest of the
// decision then works as if the spec had those versions.
func withPermittedVersions(o Observed) Observed {
	o.Upgrade.requested = o.Tenant
	if !upgradable(o) {
		return o
	}
	u, versions := o.Tenant.Status.Upgrade, upgrade.DeployedVersions(versionsOf(o, Config{}))
	if upgrade.Reached(u, Etcd) {
		versions.Etcd = u.To.Etcd
	}
	if upgrade.Reached(u, APIServer) {
		versions.Kubernetes = u.To.Kubernetes
	}
	if u.InProgress() && u.Phase == v1alpha1.UpgradeAPIServers {
		o.Upgrade.controllersVersion = cmp.Or(o.Deployments[ControllerManager].Version, u.From.Kubernetes)
	}
	o.Upgrade.latestTemplates = slices.DeleteFunc(slices.Clone(Components), func(component string) bool {
		return !upgrade.Reached(u, component) || !u.PodTemplates
	})
	return atVersions(o, versions)
}

// atVersions returns the inputs with other versions than the spec has. An image or a flag that is meant for the spec's
// version does not reach a component that runs another.
func atVersions(o Observed, versions v1alpha1.UpgradeVersions) Observed {
	requested, t := o.Upgrade.requested, *o.Upgrade.requested
	t.Spec.Version, t.Spec.Etcd.Version = versions.Kubernetes, cmp.Or(versions.Etcd, t.Spec.Etcd.Version)
	o.Tenant = &t
	for _, component := range Components {
		wanted, deployed := requested.Spec.Version, o.Deployments[component].Version
		if component == Etcd {
			wanted, deployed = requested.Spec.Etcd.Version, o.Etcd.Version
		}
		version := programOf(o, component).version
		if version == wanted {
			continue
		}
		image, args := versionedFields(&t, component)
		if *image != "" {
			*image = ""
			if version == deployed {
				*image = o.Upgrade.Images[component]
			}
		}
		*args = withoutNewerFlags(*args, component, version, wanted)
	}
	return o
}

func versionedFields(t *v1alpha1.TenantCluster, component string) (image *string, args *[]v1alpha1.Arg) {
	switch component {
	case Etcd:
		return &t.Spec.Etcd.Image, &t.Spec.Etcd.ExtraArgs
	case APIServer:
		return &t.Spec.APIServer.Image, &t.Spec.APIServer.ExtraArgs
	case ControllerManager:
		return &t.Spec.ControllerManager.Image, &t.Spec.ControllerManager.ExtraArgs
	default:
		return &t.Spec.Scheduler.Image, &t.Spec.Scheduler.ExtraArgs
	}
}

// withoutNewerFlags drops the flags that only the wanted version has. A flag that neither has stays, and is reported.
func withoutNewerFlags(args []v1alpha1.Arg, component, version, wanted string) []v1alpha1.Arg {
	if len(args) == 0 {
		return args
	}
	now, errNow := config.KnownFlags(component, version)
	later, errLater := config.KnownFlags(component, wanted)
	if errNow != nil || errLater != nil {
		return args
	}
	return slices.DeleteFunc(slices.Clone(args), func(a v1alpha1.Arg) bool {
		return !slices.Contains(now, a.Name) && (slices.Contains(later, a.Name) || config.IsNewerThanKnown(wanted))
	})
}

// awaitsUpgradePhase defers other changes of a component that a running upgrade will soon replace. Flags that come with
// a version then cost no second rollout. An upgrade that is blocked, queued, paused or slow defers nothing.
func awaitsUpgradePhase(o Observed, c Config, component string) bool {
	if o.Upgrade.requested == nil || !upgradable(o) || deployedHash(o, component) == "" || !upgradeMayAdvance(o) {
		return false
	}
	u := o.Tenant.Status.Upgrade
	if !u.Pending() {
		return changesComponent(o, component, upgrade.NextVersions(versionsOf(o, c)))
	}
	moving := len(u.BlockedBy) == 0 && u.Phase != v1alpha1.UpgradeQueued && o.Now.Sub(u.PhaseStartedAt.Time) < upgradeHoldLimit
	return moving && !upgrade.Reached(u, component) && changesComponent(o, component, u.To)
}

// upgradeMayAdvance is false while something else must be able to change the workloads.
func upgradeMayAdvance(o Observed) bool {
	t := o.Upgrade.requested
	return !upgrade.Spec(t).Paused && t.Awake() && !mainEtcd(o).Scaling() && Serving(t.Status.Conditions) &&
		!tenant.IsTrue(t.Status.Conditions, v1alpha1.StalledCondition)
}

// changesComponent reports whether a deployed component has another version than the given one.
func changesComponent(o Observed, component string, to v1alpha1.UpgradeVersions) bool {
	if component == Etcd {
		return o.Etcd.Version != "" && o.Etcd.Version != to.Etcd
	}
	deployed := o.Deployments[component].Version
	return deployed != "" && deployed != to.Kubernetes && (component == APIServer || o.Tenant.Status.Upgrade.Pending() ||
		o.Deployments[APIServer].Version != to.Kubernetes)
}

// UpgradeSteps are the actions of the upgrade feature.
type UpgradeSteps struct {
	// CheckPods are to be created.
	CheckPods []*corev1.Pod
	// RequestSnapshot names the EtcdBackups whose reconcile request annotation is to be set to SnapshotRequest.
	RequestSnapshot []string
	SnapshotRequest string

	decided  bool
	status   *v1alpha1.UpgradeStatus
	check    *v1alpha1.UpgradeCheckStatus
	outdated []string
}

func planUpgrade(o Observed, c Config, r disruption.Running, p *Plan) tenant.Fault {
	p.Upgrade = UpgradeSteps{decided: true, status: o.Tenant.Status.Upgrade, outdated: outdatedTemplates(o, c), check: dryRunResult(o, c, r)}
	planCheckPods(o, c, p)
	if !upgradable(o) || !o.Tenant.DeletionTimestamp.IsZero() {
		return tenant.Fault{}
	}
	etcd := mainEtcd(o)
	in := upgrade.Input{
		Now: o.Now, Versions: versionsOf(o, c), Outdated: p.Upgrade.outdated, LatestTemplates: o.Upgrade.PolicyTemplates,
		WaitsFor: o.Upgrade.WaitsFor, Backups: o.Upgrade.Backups, Waking: isWaking(o), Inspected: o.Upgrade.Inspected,
		RolledOut:   map[string]bool{Etcd: etcd.RolledOut() && !etcd.TemplatePending(p.etcds[""])},
		EtcdHealthy: len(etcd.Unready(etcd.Replicas())) == 0,
	}
	for _, component := range Components[1:] {
		in.RolledOut[component] = o.Deployments[component].rolled() && !templatePending(o, *p, component)
	}
	if dryRunRequest(o) == "" {
		in.Checks = func() upgrade.CheckResult { return runUpgradeChecks(o, c, r) }
	}
	result := upgrade.Advance(in)
	p.Upgrade.status, p.Upgrade.RequestSnapshot, p.Upgrade.SnapshotRequest = result.Status, result.Backups, result.Request
	return result.Stall
}

package upgrade

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/versions"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// holdLimit is how long a phase may delay spec changes of the components that later phases upgrade; see Defers.
	holdLimit = 5 * time.Minute
	// stepDelay is the wait after a phase has been stored. A change of the status starts no reconcile.
	stepDelay = 200 * time.Millisecond
)

// State is what was observed for upgrades.
type State struct {
	// Images are those of the deployed workloads and of the konnectivity server, by component.
	Images map[string]string
	// Pods are the control plane pods that have not finished, including those of dedicated etcds.
	Pods []VersionedPod
	// PolicyTemplates is true if an UpgradePolicy of the tenant requests the latest pod templates.
	PolicyTemplates bool
	// WaitsFor names the tenant's UpgradePolicies that have not admitted the current attempt.
	WaitsFor []string
	// Backups are the tenant's active EtcdBackups. They are read only while Requirements ask for them.
	Backups []v1alpha1.EtcdBackup
	// CheckPods are the existing pods that try the new images.
	CheckPods []podstate.Pod
	// RefusedCheckPods names the check pods that admission rejects. They are left out.
	RefusedCheckPods []string
	// Inspected is true if the inspection that Requirements ask for has just run. Findings is its result.
	Inspected bool
	Findings  []v1alpha1.UpgradeBlocker
}

// Planner connects the phases of an upgrade with the tenant's pod templates and health.
type Planner struct {
	render.Input
	// Requested has the versions that the user asked for, whereas Tenant has those that may be deployed now.
	Requested *v1alpha1.TenantCluster
	Seen      State
	Health    finding.Input
}

// upgradable reports whether version changes go through the phases. A new tenant follows its spec directly.
func (in Planner) upgradable() bool {
	return in.Tenant.Status.Initialization.ControlPlaneInitialized && in.deployedVersions().Kubernetes != ""
}

// Permitted returns the render input in which each component keeps its deployed version until the upgrade reaches it.
// The rest of the plan then works as if the spec had those versions.
func (in Planner) Permitted() render.Input {
	if !in.upgradable() {
		return in.Input
	}
	u, effective := in.Tenant.Status.Upgrade, in.deployedVersions()
	if Reached(u, tenant.Etcd) {
		effective.Etcd = u.To.Etcd
	}
	if Reached(u, tenant.APIServer) {
		effective.Kubernetes = u.To.Kubernetes
	}
	if u.InProgress() && u.Phase == v1alpha1.UpgradeAPIServers {
		in.ControllersVersion = cmp.Or(in.Deployments[tenant.ControllerManager].Version, u.From.Kubernetes)
	}
	in.Latest = slices.DeleteFunc(slices.Clone(tenant.Components), func(component string) bool {
		return !Reached(u, component) || !u.PodTemplates
	})
	return in.atVersions(effective)
}

// atVersions returns the inputs with other versions than the spec has. An image or a flag that is meant for the spec's
// version does not reach a component that runs another.
func (in Planner) atVersions(effective v1alpha1.UpgradeVersions) render.Input {
	requested, t := in.Requested, *in.Requested
	t.Spec.Version, t.Spec.Etcd.Version = effective.Kubernetes, cmp.Or(effective.Etcd, t.Spec.Etcd.Version)
	in.Tenant = &t
	for _, component := range tenant.Components {
		wanted := requested.Spec.Version
		if component == tenant.Etcd {
			wanted = requested.Spec.Etcd.Version
		}
		version := in.Version(component)
		if version == wanted {
			continue
		}
		image, args := versionedFields(&t, component)
		if *image != "" {
			*image = ""
			if version == in.DeployedVersion(component) {
				*image = in.Seen.Images[component]
			}
		}
		*args = withoutNewerFlags(*args, component, version, wanted)
	}
	return in.Input
}

func versionedFields(t *v1alpha1.TenantCluster, component string) (image *string, args *[]v1alpha1.Arg) {
	switch component {
	case tenant.Etcd:
		return &t.Spec.Etcd.Image, &t.Spec.Etcd.ExtraArgs
	case tenant.APIServer:
		return &t.Spec.APIServer.Image, &t.Spec.APIServer.ExtraArgs
	case tenant.ControllerManager:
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
	currentFlags, currentErr := config.KnownFlags(component, version)
	wantedFlags, wantedErr := config.KnownFlags(component, wanted)
	if currentErr != nil || wantedErr != nil {
		return args
	}
	return slices.DeleteFunc(slices.Clone(args), func(a v1alpha1.Arg) bool {
		return !slices.Contains(currentFlags, a.Name) && (slices.Contains(wantedFlags, a.Name) || config.IsNewerThanKnown(wanted))
	})
}

// Defers reports whether other changes of a component wait for an upgrade that will soon replace its pods, so that
// flags set along with a version need no second rollout. A blocked, queued, paused or slow upgrade defers nothing.
func (in Planner) Defers(component string) bool {
	if !in.upgradable() || in.DeployedHash(component) == "" || !in.mayAdvance() {
		return false
	}
	u := in.Tenant.Status.Upgrade
	if !u.Pending() {
		return in.changesComponent(component, in.NextVersions())
	}
	moving := len(u.BlockedBy) == 0 && u.Phase != v1alpha1.UpgradeQueued && in.Now.Sub(u.PhaseStartedAt.Time) < holdLimit
	return moving && !Reached(u, component) && in.changesComponent(component, u.To)
}

// mayAdvance is false if the upgrade is paused, or the tenant is asleep, scaling etcd, not serving or Stalled.
func (in Planner) mayAdvance() bool {
	t := in.Requested
	return !Spec(t).Paused && t.Awake() && !slices.ContainsFunc(in.Etcds, datastore.Etcd.Scaling) && tenant.Serving(t.Status.Conditions) &&
		!tenant.IsTrue(t.Status.Conditions, v1alpha1.StalledCondition)
}

// changesComponent reports whether a deployed component has another version than the given one.
func (in Planner) changesComponent(component string, to v1alpha1.UpgradeVersions) bool {
	deployed := in.DeployedVersion(component)
	if component == tenant.Etcd {
		return deployed != "" && deployed != to.Etcd
	}
	return deployed != "" && deployed != to.Kubernetes && (component == tenant.APIServer || in.Tenant.Status.Upgrade.Pending() ||
		in.DeployedVersion(tenant.APIServer) != to.Kubernetes)
}

// Decision is the next step of an upgrade, and of a dry run of its checks.
type Decision struct {
	Status *v1alpha1.UpgradeStatus // nil if there has been no upgrade
	Stall  tenant.Fault
	// Backups names the EtcdBackups from which to request a snapshot, with the annotation's value Request.
	Backups []string
	Request string

	CheckPods []*corev1.Pod // to create
	Unwanted  []metav1.Object

	check    *v1alpha1.UpgradeCheckStatus
	outdated []string // the components and add-ons whose template is that of an older release
}

// Decide returns the next step. r has the running operations, and pending the components whose workloads will change.
func (in Planner) Decide(r disruption.Running, pending map[string]bool) Decision {
	pods := in.wantedCheckPods()
	m := upgrader{Planner: in, running: r, pending: pending,
		Status: in.Tenant.Status.Upgrade.DeepCopy(), check: in.dryRunResult(r),
		outdated:  append(in.Outdated(), OutdatedAddons(in.Tenant)...),
		CheckPods: in.missingCheckPods(pods), Unwanted: in.obsoleteCheckPods(pods)}
	if in.upgradable() && in.Tenant.DeletionTimestamp.IsZero() {
		m.advance()
	}
	return m.Decision
}

// Report fills in the upgrade from a decision, or as stored if that is nil. RollingOut keeps describing the pods only.
func (in Planner) Report(d *Decision, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	stored := in.Tenant.Status
	s.Upgrade, s.UpgradeCheck, s.OutdatedTemplates = stored.Upgrade, stored.UpgradeCheck, stored.OutdatedTemplates
	if d != nil {
		s.Upgrade, s.UpgradeCheck, s.OutdatedTemplates = d.Status, d.check, d.outdated
	}
	u := s.Upgrade
	if !u.Pending() || !tenant.IsTrue(desired, v1alpha1.ReadyCondition) {
		return desired
	}
	reason := v1alpha1.UpgradingReason
	switch {
	case Spec(in.Tenant).Paused:
		reason = v1alpha1.UpgradePausedReason
	case u.Phase == v1alpha1.UpgradeQueued, len(u.BlockedBy) > 0:
		reason = v1alpha1.UpgradeWaitingReason
	}
	return tenant.WithReconciling(desired, reason, Describe(u)+": "+u.Message)
}

// ReportAPIServers fills in the counters of the Cluster API contract. pending is true if their workload is about to change.
func (in Planner) ReportAPIServers(pending bool, s *v1alpha1.TenantClusterStatus) {
	d := in.Deployments[tenant.APIServer]
	s.AvailableReplicas, s.UpToDateReplicas = new(d.Ready), new(int32(0))
	if t := in.Requested; t != nil && d.Current && d.Version == t.Spec.Version && !pending {
		s.UpToDateReplicas = new(d.Updated)
	}
	if s.Version == "" { // Cluster API takes any version for the end of provisioning.
		return
	}
	replicas := map[string]int32{s.Version: 0}
	for _, pod := range in.Seen.Pods {
		if pod.Component == tenant.APIServer && !pod.Terminating {
			replicas[pod.Version]++
		}
	}
	for _, version := range slices.SortedFunc(maps.Keys(replicas), config.CompareVersions) {
		s.Versions = append(s.Versions, v1alpha1.VersionReplicas{Version: version, Replicas: replicas[version]})
	}
}

// Recheck returns the requeue interval for unwatched progress; 0 if the upgrade is blocked, queued or paused.
func Recheck(t *v1alpha1.TenantCluster, u *v1alpha1.UpgradeStatus) time.Duration {
	switch stored := t.Status.Upgrade; {
	case u.Pending() && (stored == nil || stored.Phase != u.Phase || stored.Attempt != u.Attempt || stored.To != u.To):
		return stepDelay
	case dryRunRequest(t) != "":
		return tenant.RepairPeriod
	case !u.Pending(), u.Phase == v1alpha1.UpgradeQueued, len(u.BlockedBy) > 0, Spec(t).Paused, !t.Awake():
		return 0
	}
	return tenant.RepairPeriod
}

// dryRunRequest is the value of the check annotation; empty if there is none, or it has been handled.
func dryRunRequest(t *v1alpha1.TenantCluster) string {
	request := t.Annotations[v1alpha1.UpgradeCheckAnnotation]
	if handled := t.Status.UpgradeCheck; handled != nil && handled.Request == request {
		return ""
	}
	return request
}

var releaseVersion = regexp.MustCompile(`^v1(\.(0|[1-9][0-9]*)){2}$`)

// dryRunVersion returns the version to check, or why it cannot be checked.
func (in Planner) dryRunVersion() (version, invalid string) {
	version, _, _ = strings.Cut(dryRunRequest(in.Tenant), " ")
	running := in.runningVersions().Kubernetes
	switch steps := versions.Minor(version) - versions.Minor(running); {
	case !releaseVersion.MatchString(version):
		return "", fmt.Sprintf("%.40q is not a version such as v1.36.3", version)
	case !in.upgradable():
		return "", "the tenant has not been initialized yet"
	case in.Tenant.Status.Upgrade.InProgress():
		return "", Describe(in.Tenant.Status.Upgrade) + " is in progress"
	case steps < 0 || steps > 1:
		return "", fmt.Sprintf("the tenant runs %s; check the same or the next minor version", running)
	}
	return version, ""
}

// dryRunResult is the next status.upgradeCheck.
func (in Planner) dryRunResult(r disruption.Running) *v1alpha1.UpgradeCheckStatus {
	request := dryRunRequest(in.Tenant)
	if request == "" {
		return in.Tenant.Status.UpgradeCheck
	}
	s := &v1alpha1.UpgradeCheckStatus{Request: request, CheckedAt: tenant.TimeOf(in.Now)}
	_, s.Error = in.dryRunVersion()
	if s.Error != "" {
		return s
	}
	failed, skipped, waiting := in.runChecks(r)
	if waiting != "" {
		return in.Tenant.Status.UpgradeCheck
	}
	s.BlockedBy, s.Skipped = BlockersOf(failed), skipped
	return s
}

// checkTarget returns the inputs as they will be after the upgrade that is to be checked now, if there is one. A dry
// run goes first.
func (in Planner) checkTarget() (render.Input, bool) {
	u, requested := in.Tenant.Status.Upgrade, *in.Requested
	to := v1alpha1.UpgradeVersions{Etcd: requested.Spec.Etcd.Version}
	switch {
	case dryRunRequest(in.Tenant) != "":
		to.Kubernetes, _ = in.dryRunVersion()
		requested.Spec.Version = to.Kubernetes
	case awaitsChecks(in.Tenant, in.Seen):
		to = u.To
		if u.PodTemplates {
			in.Latest = tenant.Components
		}
	}
	if to.Kubernetes == "" || !in.upgradable() {
		return in.Input, false
	}
	in.Requested, in.ControllersVersion = &requested, to.Kubernetes
	return in.atVersions(to), true
}

// awaitsChecks reports whether the stored upgrade is about to be queued, or has just been admitted.
func awaitsChecks(t *v1alpha1.TenantCluster, seen State) bool {
	u := t.Status.Upgrade
	return u.Pending() && !Spec(t).Paused &&
		(u.Phase == v1alpha1.UpgradePreflight || u.Phase == v1alpha1.UpgradeQueued && len(seen.WaitsFor) == 0)
}

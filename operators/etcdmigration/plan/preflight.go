package plan

import (
	"cmp"
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// preflight fails a migration that is invalid or unsafe. It writes no data to either cluster.
func (d *decision) preflight() phase.Outcome {
	return phase.First(d.checkResource, d.checkExclusive, d.checkClusters, d.checkSplit, d.chooseGateway, d.checkTarget,
		d.awaitConflicts, d.claim, d.checkServing, d.runPreflight, d.finishDryRun)
}

func refuse(reason, format string, args ...any) phase.Outcome {
	return phase.Fail(reason, fmt.Sprintf(format, args...)+". Neither cluster was changed")
}

func (d *decision) checkResource() phase.Outcome {
	if d.isSplit() && !v1alpha1.DedicatedResource(d.spec.Resource).IsValid() {
		return refuse(UnsupportedResourceReason, "resource %q cannot be split: kube-apiserver stores all custom "+
			"resources in its main etcd, and the built-in ones that can move are %v", d.spec.Resource, v1alpha1.DedicatedResources())
	}
	return phase.Proceed()
}

// checkExclusive fails instead of waiting, because the request was made for data that the other operation changes.
func (d *decision) checkExclusive() phase.Outcome {
	for _, c := range []Cluster{d.Source, d.Target} {
		if c.Conflict != "" {
			return refuse(OperationInProgressReason, "%s is using EtcdCluster %s; wait for it or delete it, then create a "+
				"new EtcdMigration", c.Conflict, c.Object.Name)
		}
	}
	return phase.Proceed()
}

// checkClusters proceeds if an agent can be given both clusters.
func (d *decision) checkClusters() phase.Outcome {
	names := []string{d.spec.Source.Name, d.spec.Target.Name}
	for i, c := range []Cluster{d.Source, d.Target} {
		if c.Object == nil {
			return d.waitOrStall(ClusterUnavailableReason, "EtcdCluster %s does not exist; create it", names[i])
		}
		if c.Problem != "" {
			return d.waitOrStall(ClusterUnavailableReason, "EtcdCluster %s cannot be used: %s", names[i], c.Problem)
		}
	}
	return phase.Proceed()
}

func (d *decision) checkSplit() phase.Outcome {
	source, target := d.Source.Object, d.Target.Object
	main, resource := d.entryPoint(), v1alpha1.DedicatedResource(d.spec.Resource)
	switch {
	case !d.isSplit(): // These checks apply only when a single resource moves (a split).
	case main.TenantName() != main.Name || target.TenantName() != main.Name || target.Spec.Tenant.Resource != resource ||
		d.Migration.Name != target.Name && !d.spec.DryRun:
		return refuse(InvalidRequestReason, "a resource moves only from a tenant's main etcd to its dedicated one; add "+
			"it to spec.etcd.dedicated of the TenantCluster instead")
	case main.RoutedTo(resource.KeyPrefix()) == target.Name:
		return refuse(ClusterMovedReason, "%s have already moved to EtcdCluster %s", resource, target.Name)
	case isReadOnly(source): // The cleanup deletes the resource from it.
		return refuse(ClusterReadOnlyReason, "%s", readOnlyMessage(source))
	}
	return phase.Proceed()
}

// entryPoint is the EtcdCluster to which the source's clients connect. After an earlier migration, that is the earlier
// source, whose gateway routes them.
func (d *decision) entryPoint() *v1alpha1.EtcdCluster {
	if inbound := d.Source.RoutedFrom; len(inbound) > 0 && inbound[0].RoutedTo("") == d.Source.Object.Name {
		return &inbound[0]
	}
	return d.Source.Object
}

// chooseGateway requires that one gateway can pause all of the source's clients.
func (d *decision) chooseGateway() phase.Outcome {
	source, inbound := d.Source.Object, d.Source.RoutedFrom
	switch moved := source.RoutedTo(""); {
	case moved != "":
		return refuse(ClusterMovedReason, "the data of EtcdCluster %s has moved to %s; use that as the source", source.Name, moved)
	case len(inbound) == 0: // No other cluster's gateway routes to the source.
	case len(inbound) > 1 || source.Spec.Gateway != nil || d.entryPoint() == source:
		return refuse(InvalidRequestReason, "clients reach EtcdCluster %s through the gateway of %s and in other ways, so "+
			"a cutover could not pause them all; route all clients through one gateway", source.Name, inbound[0].Name)
	}
	return d.useGateway(d.entryPoint())
}

func (d *decision) useGateway(owner *v1alpha1.EtcdCluster) phase.Outcome {
	available := owner.Spec.Gateway != nil || owner.Spec.Tenant != nil // A tenant's clients follow a new gateway.
	d.status.Gateway = ""
	switch {
	case d.spec.Mode == v1alpha1.MigrationV2ToV3 && owner.Spec.Imported == nil:
		return refuse(InvalidRequestReason, "mode V2ToV3 needs an imported source, because the clusters that Metapilot "+
			"runs serve no v2 store")
	case d.spec.Mode == v1alpha1.MigrationV2ToV3: // This mode uses no gateway.
	case available:
		d.status.Gateway = owner.Name
	case d.spec.Mode != v1alpha1.MigrationCold:
		return refuse(GatewayRequiredReason, "a hot migration pauses and routes the clients in the source's gateway; set "+
			"spec.gateway of EtcdCluster %s and point all clients at it, or stop them and use mode Cold", owner.Name)
	}
	return phase.Proceed()
}

func (d *decision) checkTarget() phase.Outcome {
	target := d.Target.Object
	movesBack := target.Name == d.status.Gateway // The data returns to the cluster whose gateway the clients use.
	switch {
	case isReadOnly(target):
		return refuse(ClusterReadOnlyReason, "%s", readOnlyMessage(target))
	case len(d.Target.RoutedFrom) > 0:
		return refuse(InvalidRequestReason, "EtcdCluster %s serves the clients of %s; use another target",
			target.Name, d.Target.RoutedFrom[0].Name)
	case target.RoutedTo("") != "" && !movesBack:
		return refuse(ClusterMovedReason, "the clients of EtcdCluster %s use %s; use another target", target.Name, target.RoutedTo(""))
	case target.Spec.Tenant != nil && !d.isSplit() && !movesBack:
		return refuse(InvalidRequestReason, "EtcdCluster %s belongs to a tenant; use a managed or imported target", target.Name)
	}
	return phase.Proceed()
}

func isReadOnly(c *v1alpha1.EtcdCluster) bool {
	return c.Spec.Imported != nil && !c.Spec.Imported.AllowMaintenance
}

func readOnlyMessage(c *v1alpha1.EtcdCluster) string {
	return "Metapilot may only read EtcdCluster " + c.Name + "; set its spec.imported.allowMaintenance to true"
}

// awaitConflicts waits for conflicting operations, even after claiming: the tenant controller may see claims late.
func (d *decision) awaitConflicts() phase.Outcome {
	wait := disruption.OfOthers(string(d.Migration.UID), d.Tenant, d.Source.Object, d.Target.Object).WaitMessage(disruption.Migration)
	switch {
	case d.spec.DryRun: // A dry run disrupts nothing, so it need not wait.
	case wait != "":
		return phase.Wait(OperationInProgressReason, wait)
	case d.status.Gateway != d.Migration.Status.Gateway: // Its tenant has yet to be observed.
		return d.wait("checking both clusters")
	}
	return phase.Proceed()
}

func (d *decision) claim() phase.Outcome {
	if d.spec.DryRun || d.Source.Claimed && d.Target.Claimed {
		return phase.Proceed()
	}
	d.do(Claim)
	return d.wait("claiming both clusters")
}

// checkServing waits until both clusters are Ready. A v2 source is exempt, because readiness is probed over the v3 API.
func (d *decision) checkServing() phase.Outcome {
	if d.spec.Mode == v1alpha1.MigrationV2ToV3 {
		return d.awaitServing(d.Target.Object)
	}
	return cmp.Or(d.awaitServing(d.Source.Object), d.awaitServing(d.Target.Object))
}

// checkUsable stalls for a cluster that will not serve until a user has acted.
func checkUsable(c *v1alpha1.EtcdCluster) phase.Outcome {
	switch {
	case c.DeletionTimestamp != nil:
		return phase.Stall(ClusterUnavailableReason, "EtcdCluster "+c.Name+" is being deleted; to keep it, set its "+
			"deletionPolicy to Retain and create it again, or else delete this EtcdMigration")
	case outage(c) != "":
		return phase.Stall(ClusterUnavailableReason, outage(c))
	}
	return phase.Proceed()
}

// outage describes a cluster that does not serve until a user acts, or returns "".
func outage(c *v1alpha1.EtcdCluster) string {
	stalled := apimeta.FindStatusCondition(c.Status.Conditions, v1alpha1.StalledCondition)
	if stalled == nil || apimeta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ReadyCondition) {
		return ""
	}
	return "EtcdCluster " + c.Name + " is stalled: " + stalled.Message
}

func (d *decision) awaitServing(c *v1alpha1.EtcdCluster) phase.Outcome {
	if outcome := checkUsable(c); outcome != phase.Proceed() {
		return outcome
	}
	ready := cmp.Or(apimeta.FindStatusCondition(c.Status.Conditions, v1alpha1.ReadyCondition),
		&metav1.Condition{Message: "it has no status yet"})
	if ready.Status != metav1.ConditionTrue || c.Status.Hibernated || c.Status.Identity == nil {
		return d.waitOrStall(ClusterUnavailableReason, "waiting for EtcdCluster %s to be Ready: %s", c.Name, ready.Message)
	}
	return phase.Proceed()
}

func (d *decision) runPreflight() phase.Outcome {
	task := d.Pods[PreflightRole]
	// The pod's result applies only to the cluster ID that the target had when the pod started.
	if id := d.Target.Object.Status.Identity.ClusterID; id != d.status.TargetClusterID {
		if !d.deletePods(PreflightRole) {
			d.status.TargetClusterID = id
		}
		return d.wait("checking both clusters")
	}
	switch {
	case task.Refusal.Reason != "":
		return refuse(task.Refusal.Reason, "%s", task.Refusal.Message)
	case task.Result == nil:
		return cmp.Or(d.runPod(PreflightRole), d.wait("checking both clusters"))
	}
	d.status.Keys, d.status.SizeBytes = task.Result.Keys, task.Result.SizeBytes
	need := max(task.Result.SizeBytes, task.Result.StoredBytes) + etcdnames.MinWALBytes
	if volume := d.Target.VolumeBytes; volume > 0 && need > volume {
		return refuse(DoesNotFitReason, "the data takes %d MiB with etcd's overhead and WAL, and a volume of EtcdCluster %s "+
			"has %d MiB; use a target with larger volumes", need>>20, d.spec.Target.Name, volume>>20)
	}
	return phase.Proceed()
}

// finishDryRun ends a dry run, after a dry run of the EtcdRestore that would seed the target.
func (d *decision) finishDryRun() phase.Outcome {
	switch r := d.Restore; {
	case !d.spec.DryRun:
		return phase.Proceed()
	case !Seeds(d.Migration, d.Target.Object), r != nil && r.Status.Phase == v1alpha1.RestoreSucceeded:
		return phase.Succeed(DryRunSucceededReason, d.dryRunReport())
	case r == nil:
		d.do(CreateRestore)
	default:
		if stalled := apimeta.FindStatusCondition(r.Status.Conditions, v1alpha1.StalledCondition); stalled != nil {
			return refuse(SeedFailedReason, "the target could not be seeded: %s", stalled.Message)
		}
	}
	return d.wait("checking that the target can be seeded")
}

func (d *decision) dryRunReport() string {
	how := "the source's clients must be stopped first"
	if d.hasGateway() {
		how = fmt.Sprintf("the gateway of %s would pause its clients for at most %s", d.status.Gateway, maxPause(d.spec))
	}
	return fmt.Sprintf("dry run: all checks have passed; %d keys of %d bytes would move, and %s", d.status.Keys, d.status.SizeBytes, how)
}

package plan

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

const (
	// compareTimeout is the interval in which API servers compact. After it, the cutover's revisions may be gone.
	compareTimeout = 5 * time.Minute
	// handoverPeriod is how long the gateway may need the cluster that the data has left, to let watches resume.
	handoverPeriod = 10 * time.Second
	mismatchPrefix = "mismatch: "
)

// cutover returns the new status's record of the switch to the destination, or nil if clients have not moved yet.
func (d *decision) cutover() *v1alpha1.EtcdMigrationCutover {
	if Reversed(d.Migration) {
		return d.status.RollbackCutover
	}
	return d.status.Cutover
}

func (d *decision) isRouted() bool {
	_, to := Ends(d.Migration)
	return d.Gateway.Exists && d.Gateway.Home == to
}

// switchClients replaces the fence, which pauses clients in the gateway, with a permanent route to the destination. A
// gateway pod that misses this update finds out by itself that the cutover has happened.
func (d *decision) switchClients() phase.Outcome {
	switch from, to := Ends(d.Migration); {
	case !d.hasGateway():
		return phase.Proceed()
	case d.Gateway.Fence.Committed:
		d.do(SetRoute)
		d.plan.Urgent = true
		return d.wait("routing the clients to EtcdCluster %s", to)
	case !d.isRouted():
		return phase.Stall(FenceLostReason, fmt.Sprintf("the gateway has lost both the committed fence and the route, so "+
			"clients may have written to either cluster; they now use %s. Compare %s with it, then delete this EtcdMigration",
			from, to))
	}
	for _, r := range d.Gateway.Replicas {
		if r.Problem != "" && !d.deleted() {
			return d.waitOrStall(GatewayUnavailableReason, "waiting for gateway pod %s to apply the route: %s", r.Name, r.Problem)
		}
	}
	if fence := d.status.Fence; fence != nil {
		d.cutover().Pause = &metav1.Duration{Duration: d.Now.Sub(fence.StartTime.Time).Round(time.Millisecond)}
	}
	d.status.Fence = nil
	return phase.Proceed()
}

// verify waits for the agent to confirm that no write bypassed the gateway, and compares a tenant's objects.
func (d *decision) verify() phase.Outcome {
	return phase.First(d.runAgent, d.checkRefusal, d.compareObjects, d.removeOrigin)
}

// removeOrigin disconnects the gateway from the cluster that the data has left, which can then be deleted.
func (d *decision) removeOrigin() phase.Outcome {
	if !d.Gateway.HasOrigin {
		return phase.Proceed()
	}
	if d.deleted() || d.Now.Sub(d.cutover().Time.Time) >= handoverPeriod {
		d.do(RemoveOrigin)
	}
	return d.wait("waiting for the clients' watches to resume")
}

func (d *decision) compareObjects() phase.Outcome {
	switch c, result := d.cutover(), d.Objects; {
	case d.Agent.Step != StepSealed: // Sealed means that the agent has copied the last changes and stopped writing.
		return d.waitOrStall(d.status.Phase, "waiting for the agent to find its seal")
	case d.Tenant == nil || c.Objects != "": // There is nothing to compare, or the result is already stored.
	case result.Equal != "":
		c.Objects = result.Equal
	case result.Mismatch != "":
		c.Objects = mismatchPrefix + result.Mismatch
	case d.Now.Sub(c.Time.Time) >= compareTimeout:
		c.Objects = "not compared: " + result.Error
	default:
		return d.wait("comparing the tenant's objects: %s", result.Error)
	}
	if mismatch, found := strings.CutPrefix(d.cutover().Objects, mismatchPrefix); found {
		return phase.Stall(ObjectsDifferReason, mismatch+"; nothing is cleaned up. Check the tenant, then roll back or "+
			"delete this EtcdMigration")
	}
	return phase.Proceed()
}

func (d *decision) soakEnd() time.Time { return d.status.Cutover.Time.Add(soak(d.spec)) }

// soak waits while a rollback is possible. It deletes the agent first, which would keep renewing the target's leases.
func (d *decision) soak() phase.Outcome {
	d.status.Progress = nil
	switch podsLeft := d.deletePods(Roles()...); {
	case d.Target.Object == nil:
		return phase.Stall(ClusterUnavailableReason, "EtcdCluster "+d.spec.Target.Name+
			", which has the data, does not exist; create it again")
	case d.Now.Before(d.soakEnd()) && outage(d.Target.Object) != "":
		return phase.Stall(ClusterUnavailableReason, outage(d.Target.Object)+". Before a restore, delete this EtcdMigration")
	case podsLeft || d.Now.Before(d.soakEnd()):
		return d.wait("the target has the data; %s. A rollback is possible until %s", d.clientHint(),
			d.soakEnd().UTC().Format(time.RFC3339))
	}
	return phase.Proceed()
}

// clientHint returns the part of a message that tells users how clients reach the target.
func (d *decision) clientHint() string {
	if d.hasGateway() {
		return "clients reach it through the gateway of " + d.status.Gateway
	}
	return "start the clients with its endpoints"
}

// cleanUp deletes a resource from the source, once no API server and no route refers to it there. The source of a whole
// migration stays as it is.
func (d *decision) cleanUp() phase.Outcome {
	resource, task := v1alpha1.DedicatedResource(d.spec.Resource), d.Pods[CleanupRole]
	switch {
	case !d.isSplit():
		return phase.Succeed(MigratedReason, fmt.Sprintf("the data was moved to EtcdCluster %s; %s. %s keeps what it had at "+
			"revision %d", d.spec.Target.Name, d.clientHint(), d.spec.Source.Name, d.status.Cutover.FromRevision))
	case d.Tenant == nil || !d.Tenant.DedicatedEtcdStatus(resource).Routed || d.isRouted():
		return d.waitOrStall(d.status.Phase, "waiting for the tenant's API servers to connect to EtcdCluster %s directly; "+
			"see the TenantCluster's conditions", d.spec.Target.Name)
	case task.Result != nil:
		return phase.Succeed(MigratedReason, fmt.Sprintf("EtcdCluster %s has the %s; %d keys were deleted from %s, which "+
			"has %d bytes after defragmentation", d.spec.Target.Name, resource, task.Result.Keys, d.spec.Source.Name,
			task.Result.SizeBytes))
	}
	if wait := d.awaitGate(disruption.Cleanup); wait != phase.Proceed() && !task.Exists {
		return wait
	}
	return cmp.Or(d.runPod(CleanupRole),
		d.wait("deleting the %s from EtcdCluster %s, and defragmenting it", resource, d.spec.Source.Name))
}

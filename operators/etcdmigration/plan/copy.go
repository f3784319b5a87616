package plan

import (
	"cmp"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// minReplicas is the number of gateway pods a cutover needs. If one is missing, it may have died with writes in flight.
const minReplicas = 2

// prepare enables the gateway, and checks that it can reach the target before anything is copied.
func (d *decision) prepare() phase.Outcome {
	d.deletePods(PreflightRole)
	return phase.First(d.checkClusters, d.enableGateway, d.checkGateway)
}

func (d *decision) enableGateway() phase.Outcome {
	if c := d.Gateway.Cluster; c != nil && c.Spec.Tenant != nil && c.Spec.Gateway == nil {
		d.do(EnableGateway)
		return d.wait("enabling the gateway of EtcdCluster %s", c.Name)
	}
	return phase.Proceed()
}

// checkGateway proceeds if all clients are behind the gateway, and each of its replicas can use the destination.
func (d *decision) checkGateway() phase.Outcome {
	g, name := d.Gateway, d.status.Gateway
	switch {
	case !d.hasGateway():
		return phase.Proceed()
	case g.Cluster == nil || g.Cluster.Spec.Gateway == nil:
		return phase.Stall(GatewayUnavailableReason, "EtcdCluster "+name+" has no gateway any more; set its spec.gateway again")
	case !g.Exists:
		return d.waitOrStall(GatewayUnavailableReason, "waiting for the gateway of EtcdCluster %s; see its status.gateway", name)
	case !g.HasBackend:
		d.do(AddBackend)
		return d.wait("connecting the gateway to EtcdCluster %s", d.destination().Object.Name)
	}
	return d.checkReplicas()
}

func (d *decision) checkReplicas() phase.Outcome {
	for _, r := range d.Gateway.Replicas {
		if r.Problem != "" {
			return d.waitOrStall(GatewayUnavailableReason, "waiting for gateway pod %s: %s", r.Name, r.Problem)
		}
		if r.Unreachable != "" {
			return d.waitOrStall(GatewayUnavailableReason, "gateway pod %s cannot use EtcdCluster %s yet: %s",
				r.Name, d.destination().Object.Name, r.Unreachable)
		}
	}
	switch {
	case len(d.Gateway.Replicas) < minReplicas:
		return d.waitOrStall(GatewayUnavailableReason, "waiting for the gateway of EtcdCluster %s to have %d pods",
			d.status.Gateway, minReplicas)
	case d.Gateway.Bypassed:
		return d.waitOrStall(GatewayUnavailableReason, "waiting for the tenant's API servers to finish rolling out "+
			"behind the gateway; see the TenantCluster's conditions")
	}
	return phase.Proceed()
}

// copyForward copies the data to the target. A Cold copy pauses writes in the gateway (the fence); if it stalls, they
// resume rather than wait for a user. An unreachable agent may be just one missed poll, so it gets until spec.maxPause.
func (d *decision) copyForward() phase.Outcome {
	outcome := phase.First(d.fenceColdCopy, d.runAgent, d.seed, d.awaitCopy, d.finishCopy)
	stalled := apimeta.FindStatusCondition(outcome.Conditions(), v1alpha1.StalledCondition)
	if stalled != nil && stalled.Reason != agentpod.AgentUnreachableReason && d.status.Fence != nil {
		return d.abandon("the copy has stalled (%s)", stalled.Message)
	}
	return outcome
}

// finishCopy copies the source's EtcdBackups and EtcdInspections for the target. If writes are already paused, as in a
// Cold copy, it also waits for the target to be healthy. Otherwise cutOver does that before it pauses them.
func (d *decision) finishCopy() phase.Outcome {
	switch {
	case d.Backups.Missing:
		d.do(CopyBackups)
		return d.wait("creating the target's EtcdBackups and EtcdInspections")
	case d.status.Fence == nil:
		return phase.Proceed()
	}
	return d.awaitDestination()
}

// fenceColdCopy has the gateway pause writes (the fence) before a Cold copy. If that fails, the copy runs unpaused.
func (d *decision) fenceColdCopy() phase.Outcome {
	switch clusters := d.checkClusters(); {
	case d.spec.Mode != v1alpha1.MigrationCold || !d.hasGateway():
		return phase.Proceed()
	case d.status.Fence != nil && clusters != phase.Proceed():
		return d.abandon("%s", clusters.Conditions()[0].Message)
	case d.status.Fence != nil:
		return phase.First(d.checkFence, d.awaitDrained)
	case d.status.Attempts == 0:
		return phase.First(d.checkClusters, func() phase.Outcome { return d.awaitGate(disruption.Cutover) },
			d.checkGateway, d.raiseFence)
	}
	return d.removeFence()
}

// seed has an EtcdRestore replace the empty target's data with the agent's database.
func (d *decision) seed() phase.Outcome {
	r, awaited := d.Restore, d.Agent.Step == StepAwaitingSeed
	switch {
	case r == nil && awaited:
		d.do(CreateRestore)
		return d.wait("seeding the target")
	case r == nil || r.Status.Phase == v1alpha1.RestoreSucceeded:
		return checkUsable(d.Target.Object)
	}
	if stalled := apimeta.FindStatusCondition(r.Status.Conditions, v1alpha1.StalledCondition); stalled != nil {
		return phase.Stall(SeedFailedReason, "EtcdRestore "+r.Name+" cannot seed the target: "+stalled.Message+
			". If it has failed, delete it to try again")
	}
	return d.wait("seeding the target: EtcdRestore %s is %s", r.Name, cmp.Or(r.Status.Phase, "starting"))
}

func (d *decision) awaitCopy() phase.Outcome {
	if d.Agent.Step != StepReady {
		return cmp.Or(d.checkRefusal(), d.wait("copying the data; the agent's step is %s", d.Agent.Step))
	}
	return d.checkRefusal()
}

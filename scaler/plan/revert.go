package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// revert drafts undoing a size that the pods cannot get, or a replica that did not help. Otherwise it returns nil.
func revert(o *model.Observed, p *model.Policy, causes []model.Cause, proposals []model.Proposal) *draft {
	d := cmp.Or(restoreLimit(o), revertStuckScaleDown(o), revertInfeasible(o), revertInadmissible(o), revertUnschedulable(o))
	if deferred := revertDeferred(o); d == nil && deferred != nil && deferralBlocksMemory(o, p, causes, proposals) {
		d = deferred
	}
	if d != nil {
		d.manual = overridden(o)
		return d
	}
	if !estimator.ReplicaDidNotHelp(o, p, causes) {
		return nil
	}
	size := o.Size
	size.Replicas--
	return &draft{
		decision: model.Revert, revertTo: size,
		reason: fmt.Sprintf("the API server added at %s did not help: about as many requests are queued or rejected "+
			"with 429 as before", o.Added.At.UTC().Format(time.DateTime)),
	}
}

func urgentRevert(to model.Size, reason string) *draft {
	return &draft{decision: model.Revert, revertTo: to, urgent: true, reason: reason}
}

// revertUnschedulable undoes the added replica or the scale-up that has left a pod unschedulable.
func revertUnschedulable(o *model.Observed) *draft {
	for i := range o.Pods {
		switch pod := &o.Pods[i]; {
		case pod.Pending != "Unschedulable" || pod.Size != o.Size.Pod(): // not unschedulable at the current size
		case replicaStarting(o):
			return revertReplica(o, pod)
		case o.LastChange().Decision == model.Up && o.LastChange().To.Pod() == o.Size.Pod():
			return revertRequests(o, pod)
		}
	}
	return nil
}

// revertInterrupted reports whether a revert was recorded but not applied, because the scaler stopped in between.
func revertInterrupted(o *model.Observed) bool {
	last := o.LastChange()
	return last.Decision == model.Revert && last.From.Pod() == o.Size.Pod() && last.From.Pod() != last.To.Pod()
}

// replicaStarting reports whether a replica was added and has not been seen running yet.
func replicaStarting(o *model.Observed) bool {
	addition := &o.Added
	return addition.AddsPod() && addition.EffectiveAt().IsZero() && !addition.Checked && addition.To.Replicas == o.Size.Replicas
}

// revertRequests restores the requests from before a recent scale-up.
func revertRequests(o *model.Observed, pod *model.Pod) *draft {
	size := withLowerRequests(o.Size, o.LastChange().From)
	// A Guaranteed pod would lose its memory limit with its request. That is not worth it for a rollout's surge pod.
	if guaranteed(o.Size) && !desiredReplicasFit(o) {
		size = o.LastChange().From
		size.Replicas = o.Size.Replicas
	}
	if size == o.Size || o.Now.Sub(o.LastChange().At) >= resizeTimeout {
		return nil
	}
	return urgentRevert(size, pod.Name+" is unschedulable with its new requests: "+pod.Says)
}

// desiredReplicasFit reports whether nodes have accepted the current size for the desired number of pods.
func desiredReplicasFit(o *model.Observed) bool {
	fitting := 0
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Placed && !pod.Terminating && pod.Size == o.Size.Pod() && (pod.Pending == "" || pod.Pending == "InProgress") {
			fitting++
		}
	}
	return o.Replicas > 0 && fitting >= o.Replicas
}

// deferralTimeout is how long a deferred resize may wait for free capacity on its node.
const deferralTimeout = time.Minute

// revertDeferred restores the pods' actual requests if the kubelet defers larger ones, so that the kubelet can apply
// the new memory limit. That is unnecessary if pods are replaced, because they can move to another node.
func revertDeferred(o *model.Observed) *draft {
	size, why := o.Size, ""
	for i := range o.Pods {
		if pod := &o.Pods[i]; pod.Pending == "Deferred" && !pod.Terminating {
			size = withLowerRequests(size, pod.Actual)
			why = "node " + pod.Node + " has too little free capacity for the new requests of " + pod.Name + ": " + pod.Says
		}
	}
	if size == o.Size || o.Replaced {
		return nil
	}
	return urgentRevert(size, why)
}

// deferralBlocksMemory reports whether a deferred resize should be reverted: it delays a needed memory increase, or it
// only raised the memory request. A deferred CPU increase alone is kept, because other pods already use that CPU.
func deferralBlocksMemory(o *model.Observed, p *model.Policy, causes []model.Cause, proposals []model.Proposal) bool {
	limitDeferred := func(pod model.Pod) bool {
		return pod.Pending == "Deferred" && pod.Actual.Limits.Memory < o.Size.Limits.Memory
	}
	last := o.LastChange()
	switch {
	case last.To.Pod() != o.Size.Pod(): // The current size is not the result of the last change.
		return revertInterrupted(o)
	case o.LastKill().After(last.At), estimator.UnderPressure(o, p) != "": // Memory is needed now.
		return true
	case o.Now.Sub(last.At) < deferralTimeout:
		return false
	case slices.ContainsFunc(o.Pods, limitDeferred),
		last.From.Limits == last.To.Limits && last.From.Requests.Memory < last.To.Requests.Memory:
		return true
	}
	d := scaleUp(o, p, model.Memory, proposals)
	if d == nil {
		return false
	}
	d.obs, d.policy, d.causes = o, p, causes
	verdicts := d.runGuards(nil)
	return verdicts[len(verdicts)-1].Guard == inProgressGuard // The pending resize is what blocks the increase.
}

// provisioningTimeout is how long a node autoscaler may take to add a node.
const provisioningTimeout = 5 * time.Minute

// revertReplica removes an added replica that has stayed unschedulable.
func revertReplica(o *model.Observed, pod *model.Pod) *draft {
	addition := &o.Added
	if o.Now.Sub(addition.At) < provisioningTimeout {
		return nil
	}
	size := o.Size
	size.Replicas = addition.From.Replicas
	return urgentRevert(size, fmt.Sprintf("%s, added at %s, is unschedulable: %s",
		pod.Name, addition.At.UTC().Format(time.TimeOnly), pod.Says))
}

// revertStuckScaleDown undoes a scale-down that the kubelet does not apply, usually because the memory is in use.
func revertStuckScaleDown(o *model.Observed) *draft {
	down := &o.Lowered // the last scale-down
	if down.At.IsZero() || down.To.Pod() != o.Size.Pod() || down.From.Pod() == down.To.Pod() {
		return nil
	}
	size := down.From
	size.Replicas = o.Size.Replicas
	for i := range o.Pods {
		pod := &o.Pods[i]
		stuck := pod.Pending == "Infeasible" || pod.Pending != "" && o.Now.Sub(down.At) >= resizeTimeout
		if stuck && pod.Placed && pod.Actual != o.Size.Pod() {
			return urgentRevert(size, fmt.Sprintf("the kubelet did not apply the scale-down of %s: the resize is %s: %s",
				pod.Name, pod.Pending, pod.Says))
		}
	}
	return nil
}

// resizeTimeout is how long a scale-down may stay pending, and how long a scale-up is blamed for unschedulable pods.
const resizeTimeout = 15 * time.Minute

// withLowerRequests lowers the requests of size to those of before. It keeps the memory limit, which may be the
// response to an OOM kill, and the QoS class.
func withLowerRequests(size, before model.Size) model.Size {
	if cpu := before.Requests.CPU; cpu > 0 && cpu < size.Requests.CPU {
		size = size.With(model.CPU, cpu, 0)
	}
	if memory := before.Requests.Memory; memory > 0 && !guaranteed(size) {
		size.Requests.Memory = min(size.Requests.Memory, memory)
	}
	return size
}

// guaranteed reports whether a size has the Guaranteed QoS class, which an in-place resize cannot change.
func guaranteed(size model.Size) bool { return size.Requests == size.Limits }

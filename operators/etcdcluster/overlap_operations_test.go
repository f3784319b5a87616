package etcdcluster_test

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// operation describes how a user requests an operation, and sees that it has started.
type operation struct {
	// request returns the object whose status reports on the operation. The name tells two requests apart.
	request func(s *subject, name string) client.Object
	started func(s *subject, requested client.Object) bool
	// statusField says why the operation waits. It defaults to the conditions.
	statusField string
	// description is how others name the first request. It is nil if the operation cannot be kept running here.
	description func(*subject) string
	// holds selects the pods without which the operation cannot end.
	holds func(*subject, *corev1.Pod) bool
	// keepsMembers operations leave etcd healthy, and run until they are deleted.
	keepsMembers bool
	// keepsFirstMember operations leave the first member running, although another one is unhealthy.
	keepsFirstMember bool
	// stopsMembers operations leave no pod.
	stopsMembers bool
	// endless operations could end only with a scheduler or the tenant's API servers, which do not run here.
	endless bool
	// isRepair operations start also while other members are unhealthy.
	isRepair bool
	// needsMembers operations are due only while all members are healthy.
	needsMembers bool
	needsPod     bool
	needsTenant  bool
	// members is the size of the cluster, if it matters.
	members int32
	// heldMembers is the size that it needs to keep running while a pod is held, if that differs.
	heldMembers int32
	// extraArgs are those of the new cluster, in JSON.
	extraArgs string
	// needsDedicated operations need the tenant to have the etcd that splitResources names.
	needsDedicated bool
}

var operations = map[disruption.Operation]operation{
	disruption.Rescue: {
		request: func(s *subject, _ string) client.Object {
			s.crashAndResize()
			return s.cluster()
		},
		started: func(s *subject, _ client.Object) bool {
			pod := s.pod(0)
			return s.exists(pod) && !etcdset.ReadPod(pod).NeedsResize
		},
		isRepair: true, needsPod: true, members: 1,
	},
	disruption.SpaceRecovery: {
		request: func(s *subject, _ string) client.Object {
			s.exhaustQuota()
			return s.cluster()
		},
		started: func(s *subject, _ client.Object) bool {
			status := s.memberStatus()
			return status.DbSize < tightQuota-1<<20 && len(status.Errors) == 0
		},
		extraArgs: fmt.Sprintf(`{"name": "quota-backend-bytes", "value": "%d"}`, tightQuota),
		isRepair:  true, needsPod: true, members: 1,
	},
	disruption.Drain:       drainOperation(3, 0),
	disruption.DrainSingle: drainOperation(1, 1),
	disruption.Rollout: {
		request: func(s *subject, _ string) client.Object {
			s.configure(`{"extraArgs": [{"name": "max-txn-ops", "value": "256"}]}`)
			return s.cluster()
		},
		started: func(s *subject, _ client.Object) bool {
			return slices.ContainsFunc([]*corev1.Pod{s.pod(0), s.pod(1), s.pod(2)}[:s.members], func(pod *corev1.Pod) bool {
				return s.exists(pod) && slices.Contains(pod.Spec.Containers[0].Args, "--max-txn-ops=256")
			})
		},
		description: func(s *subject) string { return "the rollout of EtcdCluster " + s.key.Name },
		holds: func(s *subject, pod *corev1.Pod) bool {
			return s.isMember(pod, 0) || s.isMember(pod, 1) || s.isMember(pod, 2)
		},
		heldMembers: 3, // It ends when the last outdated pod is gone, even if that one's replacement is held.
	},
	disruption.Membership: {
		request: func(s *subject, _ string) client.Object {
			s.configure(fmt.Sprintf(`{"members": %d}`, s.members+2))
			return s.cluster()
		},
		started:     func(s *subject, _ client.Object) bool { return s.exists(s.pod(s.members)) },
		description: func(s *subject) string { return "the membership change of EtcdCluster " + s.key.Name },
		holds:       func(s *subject, pod *corev1.Pod) bool { return s.isMember(pod, s.members) },

		keepsFirstMember: true,
	},
	disruption.Defragmentation: {
		request: func(s *subject, _ string) client.Object {
			s.fragment()
			return s.cluster()
		},
		started:      func(s *subject, _ client.Object) bool { return s.memberStatus().DbSize < wastedBytes },
		needsMembers: true,
	},
	disruption.Restore: {
		request: func(s *subject, name string) client.Object {
			s.startRestore(name, fmt.Sprintf(`"empty": true, "replaceClusterID": %q`, s.before.Identity.ClusterID))
			return s.restore(name)
		},
		started: func(_ *subject, o client.Object) bool {
			past := []string{v1alpha1.RestoreSeeding, v1alpha1.RestoreStarting, v1alpha1.RestoreSucceeded}
			return slices.Contains(past, o.(*v1alpha1.EtcdRestore).Status.Phase)
		},
		description: func(s *subject) string { return "EtcdRestore " + s.restore("first").Name },
		holds: func(s *subject, pod *corev1.Pod) bool {
			return pod.Labels[agentrun.RoleLabel] == "seed" && pod.Labels[v1alpha1.EtcdClusterLabel] == s.key.Name
		},
		stopsMembers: true,
	},
	disruption.Migration: {
		request: func(s *subject, name string) client.Object {
			m := &v1alpha1.EtcdMigration{ObjectMeta: inFleet(s.key.Name + "-" + name)}
			s.apply(m, "EtcdMigration", fmt.Sprintf(`{"source": {"name": %q}, "target": {"name": %q}, "mode": "Cold"}`,
				s.key.Name, s.importOtherEnd(name)))
			return m
		},
		started:      hasClaimed, // It then waits for its target.
		description:  func(s *subject) string { return "EtcdMigration " + s.key.Name + "-first" },
		keepsMembers: true,
	},
	disruption.Split: {
		request: func(s *subject, name string) client.Object { // The tenant would create it only if its API servers ran.
			m := &v1alpha1.EtcdMigration{ObjectMeta: inFleet(splitResources[name].ClusterName(s.key.Name))}
			s.apply(m, "EtcdMigration", fmt.Sprintf(`{"source": {"name": %q}, "target": {"name": %q}, "resource": %q}`,
				s.key.Name, m.Name, splitResources[name]))
			return m
		},
		started:      hasClaimed, // It then waits for its preflight pod.
		description:  func(s *subject) string { return "EtcdMigration " + splitResources["first"].ClusterName(s.key.Name) },
		keepsMembers: true, needsTenant: true, needsDedicated: true,
	},
	disruption.Mirror:       mirrorOperation(`{"target": {"name": %q}, "source": {"name": %q}}`),
	disruption.MirrorSource: mirrorOperation(`{"source": {"name": %q}, "target": {"name": %q}}`),
	disruption.Hibernation: {
		request:     changeTenant(`{"hibernate": true}`),
		started:     func(s *subject, _ client.Object) bool { return !s.exists(s.pod(0)) },
		description: func(*subject) string { return "the tenant's hibernation" },
		endless:     true, needsTenant: true, stopsMembers: true,
	},
	disruption.Upgrade: {
		request: changeTenant(`{"version": "v1.36.3"}`),
		started: func(_ *subject, o client.Object) bool { // Without API servers, it gets no further than their check.
			u := o.(*v1alpha1.TenantCluster).Status.Upgrade
			return u != nil && len(u.BlockedBy) > 0 && !strings.Contains(fmt.Sprint(u.BlockedBy), "must end first")
		},
		statusField: "upgrade",
		needsTenant: true,
	},
	disruption.Rotation: {
		request: changeTenant(`{"rotation": {"requests": [{"name": "ca", "id": "1"}]}}`),
		started: func(_ *subject, o client.Object) bool {
			all := o.(*v1alpha1.TenantCluster).Status.Rotations
			return len(all) > 0 && all[0].Phase != v1alpha1.RotationPending
		},
		statusField: "rotations",
		description: func(*subject) string { return "the rotation of ca" },
		endless:     true, needsTenant: true, keepsFirstMember: true,
	},
}

// splitResources are moved by the first and the second request.
var splitResources = map[string]v1alpha1.DedicatedResource{"first": "events", "second": "leases"}

func hasClaimed(s *subject, o client.Object) bool {
	return slices.ContainsFunc(s.cluster().Status.Operations, func(c v1alpha1.EtcdOperationClaim) bool { return c.Name == o.GetName() })
}

func changeTenant(spec string) func(*subject, string) client.Object {
	return func(s *subject, _ string) client.Object {
		tenant := &v1alpha1.TenantCluster{ObjectMeta: s.objectMeta()}
		s.patch(tenant, `{"spec": `+spec+`}`)
		return tenant
	}
}

// drainOperation drains the node of the first member, in a cluster of some size. It runs until the held member starts.
func drainOperation(members, held int32) operation {
	return operation{
		request: func(s *subject, _ string) client.Object {
			ctx, pod := s.t.Context(), s.pod(0)
			s.must(s.kubelet.AddNode(ctx, s.key.Name))
			s.awaitPod(pod, func() bool { return true })
			s.must(s.client.SubResource("binding").Create(ctx, pod, &corev1.Binding{Target: corev1.ObjectReference{Name: s.key.Name}}))
			op := &v1alpha1.NodeOperation{ObjectMeta: s.objectMeta()}
			s.apply(op, "NodeOperation", fmt.Sprintf( // The drains of other subtests count against the limits.
				`{"nodes": {"names": [%q]}, "limits": {"fleet": {"concurrent": 100, "perMinute": 100}}}`, s.key.Name))
			return op
		},
		started: func(s *subject, o client.Object) bool { // The end of a rollout may have taken the pod off the node.
			return drainapi.MoveOf(s.cluster()) != nil || o.(*v1alpha1.NodeOperation).Status.Phase == v1alpha1.NodeOperationSucceeded
		},
		// While the cluster grows, others may name that membership change instead of the move.
		description: func(s *subject) string { return " of EtcdCluster " + s.key.Name },
		holds:       func(s *subject, pod *corev1.Pod) bool { return s.isMember(pod, held) },
		endless:     true, needsPod: true, keepsFirstMember: held != 0, members: members,
	}
}

// mirrorOperation takes a spec that names the subject first, and then the other end.
func mirrorOperation(spec string) operation {
	return operation{
		request: func(s *subject, name string) client.Object {
			m := &v1alpha1.EtcdMirror{ObjectMeta: inFleet(s.key.Name + "-" + name)}
			s.apply(m, "EtcdMirror", fmt.Sprintf(spec, s.key.Name, s.importOtherEnd(name)))
			return m
		},
		started: func(s *subject, o client.Object) bool {
			var agents corev1.PodList
			s.must(s.client.List(s.t.Context(), &agents, client.MatchingLabels{agentrun.InstanceLabel: o.GetName()}))
			return len(agents.Items) > 0
		},
		description:  func(s *subject) string { return "EtcdMirror " + s.key.Name + "-first" },
		keepsMembers: true,
	}
}

// importOtherEnd creates an EtcdCluster that is down, so that a migration or a mirror neither fails nor ends.
func (s *subject) importOtherEnd(name string) string {
	ec := &v1alpha1.EtcdCluster{ObjectMeta: inFleet(s.key.Name + "-" + name + "-end")}
	s.apply(ec, "EtcdCluster", fmt.Sprintf(`{"imported": {"endpoints": ["http://%s"], "allowMaintenance": true}}`, etcdtest.Address(s.t)))
	return ec.Name
}

func (s *subject) exists(o client.Object) bool {
	err := s.client.Get(s.t.Context(), client.ObjectKeyFromObject(o), o)
	s.must(client.IgnoreNotFound(err))
	return err == nil
}

func (s *subject) isMember(pod *corev1.Pod, i int32) bool {
	return client.ObjectKeyFromObject(pod) == client.ObjectKeyFromObject(s.pod(i))
}

package etcdcluster_test

import (
	"fmt"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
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
	// endless operations could end only with the tenant's API servers, which do not run here.
	endless bool
	// needsMembers operations are due only while all members are healthy.
	needsMembers bool
	needsTenant  bool
}

var operations = map[disruption.Operation]operation{
	disruption.Rollout: {
		request: func(s *subject, _ string) client.Object {
			s.configure(`{"extraArgs": [{"name": "max-txn-ops", "value": "256"}]}`)
			return s.cluster()
		},
		started: func(s *subject, _ client.Object) bool {
			pod := s.pod(0)
			return s.exists(pod) && slices.Contains(pod.Spec.Containers[0].Args, "--max-txn-ops=256")
		},
		description: func(s *subject) string { return "the rollout of EtcdCluster " + s.key.Name },
		holds:       func(s *subject, pod *corev1.Pod) bool { return s.isMember(pod, 0) },
	},
	disruption.Membership: {
		request: func(s *subject, _ string) client.Object {
			s.configure(`{"members": 3}`)
			return s.cluster()
		},
		started:     func(s *subject, _ client.Object) bool { return s.exists(s.pod(1)) },
		description: func(s *subject) string { return "the membership change of EtcdCluster " + s.key.Name },
		holds:       func(s *subject, pod *corev1.Pod) bool { return s.isMember(pod, 1) },
	},
	disruption.Defragmentation: {
		request: func(s *subject, _ string) client.Object {
			s.fragment()
			return s.cluster()
		},
		started:      func(s *subject, _ client.Object) bool { return s.fileSize() < wastedBytes },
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
	},
	disruption.Migration: {
		request: func(s *subject, name string) client.Object {
			m := &v1alpha1.EtcdMigration{ObjectMeta: inFleet(s.key.Name + "-" + name)}
			s.apply(m, "EtcdMigration", fmt.Sprintf(`{"source": {"name": %q}, "target": {"name": %q}, "mode": "Cold"}`,
				s.key.Name, s.importOtherEnd(name)))
			return m
		},
		started: func(s *subject, o client.Object) bool { // It then waits for its target.
			return slices.ContainsFunc(s.cluster().Status.Operations, func(c v1alpha1.EtcdOperationClaim) bool { return c.Name == o.GetName() })
		},
		description:  func(s *subject) string { return "EtcdMigration " + s.key.Name + "-first" },
		keepsMembers: true,
	},
	disruption.Mirror:       mirrorOperation(`{"target": {"name": %q}, "source": {"name": %q}}`),
	disruption.MirrorSource: mirrorOperation(`{"source": {"name": %q}, "target": {"name": %q}}`),
	disruption.Hibernation: {
		request:     changeTenant(`{"hibernate": true}`),
		started:     func(s *subject, _ client.Object) bool { return !s.exists(s.pod(0)) },
		description: func(*subject) string { return "the tenant's hibernation" },
		endless:     true, needsTenant: true,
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
		endless:     true, needsTenant: true,
	},
}

func changeTenant(spec string) func(*subject, string) client.Object {
	return func(s *subject, _ string) client.Object {
		tenant := &v1alpha1.TenantCluster{ObjectMeta: s.objectMeta()}
		s.patch(tenant, `{"spec": `+spec+`}`)
		return tenant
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

const wastedBytes = 20 << 20

// fragment leaves wastedBytes unused in the database file.
func (s *subject) fragment() {
	ctx := s.t.Context()
	etcd, err := s.access.Connect(ctx, s.names.ClientURL(0))
	s.must(err)
	defer etcd.Close()
	for range wastedBytes>>20 + 1 {
		_, err := etcd.Put(ctx, "/large", strings.Repeat("x", 1<<20))
		s.must(err)
	}
	deleted, err := etcd.Delete(ctx, "/large")
	s.must(err)
	_, err = etcd.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical())
	s.must(err)
	_, err = etcd.Put(ctx, "/small", "") // bbolt frees pages only in a later transaction.
	s.must(err)
}

func (s *subject) fileSize() int64 {
	etcd, err := s.access.Connect(s.t.Context(), s.names.ClientURL(0))
	s.must(err)
	defer etcd.Close()
	status, err := etcd.Status(s.t.Context(), s.names.ClientURL(0))
	s.must(err)
	return status.DbSize
}

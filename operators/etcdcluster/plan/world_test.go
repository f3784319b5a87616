package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

const mebibyte = 1 << 20

var names = etcdnames.ForTenant("tc-a")

// world simulates etcd, a StatefulSet and kubelets, in ticks of one second.
type world struct {
	hibernate bool
	now       time.Time
	cluster   *v1alpha1.EtcdCluster
	history   plan.History
	// violations are broken safety rules.
	violations []string

	desired, replicas, membersInUse int32
	volumeBytes                     int64
	slots                           [etcdnames.MaxMembers]slot
	grant                           *plan.Grant
	grantValue                      string
	legacyTemplate, rollingOut      bool
	expandable, slowExpansion       bool

	clusterID, leader uint64
	members           []plan.Member
	alarms            []plan.Alarm
	// acknowledged is the revision of the last acknowledged write.
	acknowledged int64
	quota, live  int64
	lastID       uint64
}

type slot struct {
	pod       *plan.Pod
	nextStart time.Time
	claim     *plan.Claim
	disk      disk
	node      plan.Node
	// crashing makes etcd exit whatever its data, as a bad flag does.
	crashing, partitioned, lagging bool
	// hidden members serve, but the operator cannot connect to them.
	hidden bool
	// untrusted members serve, but the operator rejects their certificate.
	untrusted bool
	// stalePeer makes the member refuse changes of members until it restarts.
	stalePeer bool
	// inconsistent is the result of etcd's initial corruption check.
	inconsistent bool
}

type disk struct {
	memberID               uint64
	revision, size, inUse  int64
	damaged, full, corrupt bool
}

func newWorld(members int32) *world {
	w := &world{
		now:     time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC),
		cluster: &v1alpha1.EtcdCluster{Namespace: "fleet", Name: "a", Generation: 1},
		desired: members, replicas: members, volumeBytes: 8192 * mebibyte, expandable: true,
		clusterID: 0xc1, acknowledged: 1000, quota: 2048 * mebibyte, live: 10 * mebibyte,
	}
	w.cluster.Spec.Tenant = &v1alpha1.TenantEtcd{}
	w.restartOperator()
	for i := range int32(etcdnames.MaxMembers) {
		w.slots[i].node = plan.Node{Name: fmt.Sprint("node-", i)}
	}
	for i := range members {
		w.members = append(w.members, plan.Member{ID: w.newID(), Name: names.PodName(i), PeerURLs: []string{names.PeerURL(i)}})
		w.slots[i].claim = w.newClaim()
		w.slots[i].disk = disk{memberID: w.lastMember().ID, revision: w.acknowledged, size: w.live, inUse: w.live}
	}
	return w
}

func (w *world) lastMember() plan.Member { return w.members[len(w.members)-1] }

func (w *world) newID() uint64 {
	w.lastID++
	return w.lastID
}

func (w *world) newClaim() *plan.Claim {
	const templateBytes = 8192 * mebibyte
	return &plan.Claim{UID: fmt.Sprint("claim-", w.newID()), Bound: true, RequestedBytes: templateBytes, CapacityBytes: templateBytes}
}

func (w *world) restartOperator() { w.history = plan.History{Defragmented: map[uint64]time.Time{}} }

func (w *world) violate(format string, args ...any) {
	w.violations = append(w.violations, fmt.Sprintf(format, args...))
}

func ordinalOf(m plan.Member) int32 {
	host := strings.TrimPrefix(m.PeerURLs[0], "https://")
	i, _ := names.Ordinal(host[:strings.Index(host, ".")])
	return i
}

func (w *world) memberAt(i int32) *plan.Member {
	if at := slices.IndexFunc(w.members, func(m plan.Member) bool { return ordinalOf(m) == i }); at >= 0 {
		return &w.members[at]
	}
	return nil
}

func (s *slot) isRunning() bool { return s.pod != nil && !s.pod.RunningSince.IsZero() }

func (s *slot) isReachable() bool { return s.isRunning() && !s.node.Down && !s.partitioned }

func (w *world) isUp(m plan.Member) bool {
	s := &w.slots[ordinalOf(m)]
	return s.isReachable() && !s.lagging && s.disk.memberID == m.ID
}

// votersWith returns the voters that match, and whether they are a majority.
func (w *world) votersWith(match func(plan.Member) bool) ([]plan.Member, bool) {
	voters := slices.DeleteFunc(slices.Clone(w.members), func(m plan.Member) bool { return m.Learner })
	total := len(voters)
	voters = slices.DeleteFunc(voters, func(m plan.Member) bool { return !match(m) })
	return voters, len(voters) > total/2
}

func (w *world) tick() {
	w.now = w.now.Add(time.Second)
	if r := w.cluster.Status.Replicas; r != nil {
		w.replicas = *r
	}
	if w.hibernate && w.cluster.Status.Hibernated {
		w.replicas = 0
	}
	for i := range int32(len(w.slots)) {
		w.removeEnded(i)
		w.runKubelet(i)
		w.runStatefulSet(i)
	}
	w.runRaft()
	for i := range int32(len(w.slots)) {
		if s, m := &w.slots[i], w.memberAt(i); s.pod != nil && !s.node.Down { // A lost kubelet leaves its last report.
			s.pod.Ready = m != nil && w.leader != 0 && w.isUp(*m) && !m.Learner
		}
	}
}

func (w *world) removeEnded(i int32) {
	s := &w.slots[i]
	if s.pod != nil && (s.pod.Terminating || i >= w.replicas) {
		if s.pod.Terminating = true; !s.node.Down {
			s.pod = nil
		}
	}
	if s.claim != nil && s.claim.Terminating && s.pod == nil {
		s.claim, s.disk = nil, disk{}
	}
}

func (w *world) runStatefulSet(i int32) {
	s := &w.slots[i]
	if s.claim != nil && !w.slowExpansion {
		s.disk.full = s.disk.full && s.claim.CapacityBytes == s.claim.RequestedBytes
		s.claim.CapacityBytes = s.claim.RequestedBytes
	}
	if s.pod != nil || i >= w.replicas {
		return
	}
	if s.claim == nil {
		s.claim = w.newClaim()
		if s.node.Down {
			s.node = plan.Node{Name: "spare-" + s.node.Name}
		}
	}
	s.pod = &plan.Pod{UID: fmt.Sprint("pod-", w.newID()), Created: w.now, Joinable: !w.legacyTemplate, State: "starting"}
	s.nextStart = w.now
}

func (w *world) runKubelet(i int32) {
	s := &w.slots[i]
	if s.pod == nil || s.node.Down || (!s.isRunning() && w.now.Before(s.nextStart)) {
		return
	}
	if !s.isRunning() {
		if s.pod.Fault != plan.NoFault {
			s.pod.Restarts++
		}
		s.pod.RunningSince, s.stalePeer = w.now, false
		w.joinIfEmpty(i)
		s.inconsistent = w.differsFromAPeer(i)
	}
	if fault := w.faultOf(i); fault != plan.NoFault {
		s.pod.RunningSince, s.pod.Fault, s.pod.State = time.Time{}, fault, "etcd exited with code 1 (Error)"
		s.nextStart = w.now.Add(min(time.Duration(s.pod.Restarts)*10*time.Second, 5*time.Minute))
	}
}

func (w *world) joinIfEmpty(i int32) {
	s, m := &w.slots[i], w.memberAt(i)
	if s.disk.memberID != 0 || s.crashing || s.disk.full || w.grant == nil || m == nil ||
		!slices.Contains(strings.Split(w.grantValue, ","), names.PodName(i)+"="+names.PeerURL(i)) {
		return
	}
	if !m.Learner {
		w.violate("the voter %s started without its data", m.Name)
	}
	s.disk.full = w.live > s.claim.CapacityBytes
	if s.disk.full {
		return
	}
	s.disk = disk{memberID: m.ID, damaged: m.Name != ""} // A second empty start panics.
}

func (w *world) differsFromAPeer(i int32) bool {
	own := w.slots[i].disk
	return own.revision > 0 && slices.ContainsFunc(w.members, func(m plan.Member) bool {
		return ordinalOf(m) != i && w.isUp(m) && w.slots[ordinalOf(m)].disk.corrupt != own.corrupt
	})
}

func (w *world) faultOf(i int32) plan.Fault {
	switch s, m := &w.slots[i], w.memberAt(i); {
	case s.crashing:
		return plan.OtherFault
	case s.disk.full:
		return plan.DiskFull
	case s.disk.memberID == 0:
		return plan.EmptyVolume
	case s.disk.damaged:
		return plan.DamagedData
	case m == nil || m.ID != s.disk.memberID:
		return plan.OtherFault
	case s.inconsistent:
		return plan.InconsistentData
	}
	return plan.NoFault
}

// runRaft elects a leader, acknowledges one write and replicates it.
func (w *world) runRaft() {
	up, quorum := w.votersWith(w.isUp)
	if !quorum {
		w.leader = 0
		return
	}
	isCurrent := func(m plan.Member) bool { return w.slots[ordinalOf(m)].disk.revision == w.acknowledged }
	if up = slices.DeleteFunc(up, func(m plan.Member) bool { return !isCurrent(m) }); len(up) == 0 {
		w.violate("a quorum serves without revision %d", w.acknowledged)
		return
	}
	if !slices.ContainsFunc(up, func(m plan.Member) bool { return m.ID == w.leader }) {
		w.leader = up[0].ID
	}
	if len(w.alarms) == 0 {
		w.acknowledged++
	}
	for at, m := range w.members {
		if d := &w.slots[ordinalOf(m)].disk; w.isUp(m) {
			d.revision, d.size, d.inUse = w.acknowledged, max(d.size, w.live), max(d.inUse, w.live)
			w.members[at].Name = names.PodName(ordinalOf(m))
		}
	}
}

func (w *world) observe() plan.Observed {
	o := plan.Observed{
		Now: w.now, Cluster: w.cluster.DeepCopy(), Names: names, Desired: w.desired, VolumeBytes: w.volumeBytes,
		NewIdentityID: names.Namespace, RollingOut: w.rollingOut, MembersInUse: w.membersInUse, History: w.history,
		Hibernate: w.hibernate,
		Workload:  plan.Workload{Exists: true, Replicas: w.replicas, Joinable: !w.legacyTemplate, Grant: w.grant},
	}
	for i := range int32(len(w.slots)) {
		s := &w.slots[i]
		observed := plan.Slot{PeerURL: names.PeerURL(i), Pod: s.pod, Claim: s.claim}
		if s.pod != nil {
			observed.Node = s.node
		}
		o.Workload.Slots = append(o.Workload.Slots, observed)
		if s.isRunning() {
			o.Probes = append(o.Probes, w.probe(i))
		}
	}
	return o
}

func (w *world) probe(i int32) plan.Probe {
	s, m := &w.slots[i], w.memberAt(i)
	if s.untrusted {
		return plan.Probe{Endpoint: names.ClientURL(i), Error: "authentication handshake failed: tls: failed to verify certificate"}
	}
	if !s.isReachable() || s.hidden || m == nil || m.Name == "" {
		return plan.Probe{Endpoint: names.ClientURL(i), Error: "the request timed out"}
	}
	p := plan.Probe{
		Endpoint: names.ClientURL(i), Linearized: w.leader != 0 && w.isUp(*m) && !m.Learner,
		ClusterID: w.clusterID, MemberID: s.disk.memberID, LeaderID: w.leader, Revision: s.disk.revision,
		AppliedIndex: uint64(s.disk.revision), Version: "3.6.14", Size: s.disk.size, SizeInUse: s.disk.inUse,
		Quota: w.quota, Alarms: slices.Clone(w.alarms), Members: slices.Clone(w.members), Digest: "good",
	}
	if s.disk.corrupt {
		p.Digest = fmt.Sprint("corrupt-", i)
	}
	return p
}

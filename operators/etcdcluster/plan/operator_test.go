package plan_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// reconcile stores the status and executes at most the given number of actions, which it returns with the plan.
func (w *world) reconcile(limit int) (plan.Plan, []plan.Action) {
	p := plan.Decide(w.observe())
	w.cluster.Status = p.Status
	conditions.Set(w.cluster, w.now, p.Conditions...)
	actions := slices.Concat(p.Expansions, p.Actions)
	actions = actions[:min(limit, len(actions))]
	if len(actions) == 1 && w.refuses(actions[0]) {
		w.history.RefusedSince = cmp.Or(w.history.RefusedSince, w.now)
		if p.Status.Disruption == "" {
			w.violate("members may be restarted during a change that etcd refuses")
		}
		return p, nil
	}
	w.history.RefusedSince = time.Time{}
	for _, action := range actions {
		w.execute(action)
	}
	return p, actions
}

func (w *world) refuses(a plan.Action) bool {
	at := slices.Index(names.ClientURLs(int32(len(w.slots))), a.Endpoint)
	return (a.Operation == plan.AddLearner || a.Operation == plan.RemoveMember) && w.slots[at].stalePeer
}

func (w *world) slotNamed(name string) (*slot, int32) {
	i, _ := names.Ordinal(strings.TrimPrefix(name, "data-"))
	return &w.slots[i], i
}

func (w *world) execute(a plan.Action) {
	switch s, i := w.slotNamed(a.Name); a.Operation {
	case plan.GrantJoin:
		if w.grant != nil {
			w.violate("the join ConfigMap exists already")
		}
		w.grant, w.grantValue = &plan.Grant{UID: fmt.Sprint(w.newID()), MemberID: a.MemberID, Created: w.now}, a.Value
	case plan.RevokeJoin:
		w.grant = nil
	case plan.DeletePod:
		if s.pod.Terminating = true; a.Force {
			s.pod = nil
		}
	case plan.DeleteClaim:
		if m := w.memberAt(i); m != nil && !m.Learner {
			w.violate("the volume of the voter %s was deleted", m.Name)
		}
		s.claim.Terminating = true
	case plan.ExpandClaim:
		w.expand(s, a.Number)
	default:
		w.changeMembers(a, i)
		w.maintain(a, s)
	}
}

func (w *world) expand(s *slot, bytes int64) {
	if !w.expandable {
		w.history.ExpansionRefused, w.history.ExpansionError = w.now, "the StorageClass does not support resize"
		return
	}
	s.claim.RequestedBytes, s.disk.full = bytes, s.disk.full && w.slowExpansion
}

func (w *world) changeMembers(a plan.Action, i int32) {
	switch a.Operation {
	case plan.AddLearner:
		if slices.ContainsFunc(w.members, func(m plan.Member) bool { return m.Learner }) {
			w.violate("a second learner was added")
		}
		w.members = append(w.members, plan.Member{ID: w.newID(), PeerURLs: []string{a.Value}, Learner: true})
	case plan.Promote:
		if w.grant != nil {
			w.violate("%s was promoted while it may still start empty", a.Name)
		}
		w.memberAt(i).Learner = false
		if w.slots[i].lagging { // A learner that has only just fallen behind looks healthy, also to etcd's own check.
			return
		}
	case plan.RemoveMember:
		if a.MemberID == w.leader {
			w.violate("the leader %s was removed", a.Name)
		}
		w.members = slices.DeleteFunc(w.members, func(m plan.Member) bool { return m.ID == a.MemberID })
	default:
	}
	if _, quorum := w.votersWith(w.isUp); !quorum {
		w.violate("%s %s left no quorum", a.Operation, a.Name)
	}
}

func (w *world) maintain(a plan.Action, s *slot) {
	switch a.Operation {
	case plan.MoveLeader:
		w.leader = a.MemberID
	case plan.Defragment:
		if up, _ := w.votersWith(w.isUp); a.MemberID == w.leader && len(up) > 1 {
			w.violate("the leader %s was defragmented", a.Name)
		}
		s.disk.size, w.history.Defragmented[a.MemberID] = s.disk.inUse, w.now
	case plan.Compact:
		s.disk.inUse, w.history.Compacted, w.history.CompactedRevision = w.live, w.now, a.Number
	case plan.Disarm:
		w.alarms = slices.DeleteFunc(w.alarms, func(b plan.Alarm) bool { return b == plan.Alarm{MemberID: a.MemberID, Type: a.Value} })
	default:
	}
}

// faults change one ordinal.
var faults = map[string]func(*slot){
	"kill-pod":     killPod,
	"delete-claim": deleteClaim,
	"lose-volume":  func(s *slot) { deleteClaim(s); killPod(s) },
	"return-claim": func(s *slot) { s.claim = &plan.Claim{Bound: true} },
	"wipe":         func(s *slot) { s.disk = disk{} },
	"damage":       func(s *slot) { s.disk.damaged = s.disk.memberID != 0 },
	"fill-disk":    func(s *slot) { s.disk.full = true },
	"node-down":    func(s *slot) { s.node.Down = true },
	"corrupt":      func(s *slot) { s.disk.corrupt = true },
	"crash":        func(s *slot) { s.crashing = true },
	"partition":    func(s *slot) { s.partitioned = true },
	"lag":          func(s *slot) { s.lagging = true },
	"stale-peer":   func(s *slot) { s.stalePeer = true },
	"hide":         func(s *slot) { s.hidden = true },
	"untrust":      func(s *slot) { s.untrusted = true },
	"heal":         func(s *slot) { s.crashing, s.partitioned, s.lagging, s.hidden = false, false, false, false },
	"node-up":      func(s *slot) { s.node.Down = false },
}

func killPod(s *slot) {
	if s.pod != nil {
		s.pod.Terminating = true
	}
}

func deleteClaim(s *slot) {
	if s.claim != nil {
		s.claim.Terminating = true
	}
}

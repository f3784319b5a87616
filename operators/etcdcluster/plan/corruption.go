package plan

import (
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// corruption handles members whose data differs. The hashes of their data (digests) decide which one is replaced.
func (c *cluster) corruption() step {
	return firstOf(c.inconsistency, c.corruptAlarm)
}

// corruptAlarm handles a CORRUPT alarm. etcd's periodic check blames a follower even if the leader is the one that differs.
func (c *cluster) corruptAlarm() step {
	alarms := c.alarms(CorruptAlarm)
	if len(alarms) == 0 {
		return step{}
	}
	if c.imported() {
		return stall(v1alpha1.CorruptReason, "etcd has raised a CORRUPT alarm and rejects writes; compare the members with "+
			"\"etcdctl endpoint hashkv --cluster\", replace the one that differs, and run \"etcdctl alarm disarm\"")
	}
	agreeing, differing := c.compareDigests()
	if len(agreeing) < max(c.quorum(), 2) {
		return c.corruptionUndecided(len(agreeing) + len(differing))
	}
	if len(differing) > 0 {
		return c.replaceCorrupt(differing[0], agreeing, "its data differs from that of the majority")
	}
	blamed, found := c.find(func(m member) bool { return !m.Learner && slices.Contains(alarms, Alarm{m.ID, CorruptAlarm}) })
	// An even number of voters means that the corrupt one has just been removed.
	if found && (len(c.voters())%2 == 1 || !blamed.healthy) {
		return c.replaceCorrupt(blamed, agreeing, "etcd has raised a CORRUPT alarm for it")
	}
	if len(agreeing) < len(c.voters()) {
		return c.corruptionUndecided(len(agreeing))
	}
	return progress(c.joinReason(), "clearing the CORRUPT alarm, because all members hold the same data", c.disarm(alarms)...)
}

// compareDigests splits the voters that reported a digest into the largest group that agrees, and the rest.
func (c *cluster) compareDigests() (agreeing, differing []member) {
	hashed := c.filter(func(m member) bool { return !m.Learner && m.healthy && m.probe.Digest != "" })
	counts, common := map[string]int{}, ""
	for _, m := range hashed {
		counts[m.probe.Digest]++
		if counts[m.probe.Digest] > counts[common] {
			common = m.probe.Digest
		}
	}
	agrees := func(m member) bool { return m.probe.Digest == common }
	return keep(hashed, agrees), slices.DeleteFunc(hashed, agrees)
}

func (c *cluster) corruptionUndecided(compared int) step {
	if compared < len(c.voters()) {
		return progress(ClearingAlarmReason, "etcd has raised a CORRUPT alarm; waiting for all members to report their hash")
	}
	return stall(v1alpha1.CorruptReason, "etcd has raised a CORRUPT alarm and rejects writes, and no majority of "+
		"members confirms which data is right; "+c.corruptionRemedy())
}

func (c *cluster) corruptionRemedy() string {
	return c.adviseRestore("spec.backup.name: <EtcdBackup>, or spec.survivor.member: <a member that you trust>")
}

func (c *cluster) replaceCorrupt(m member, agreeing []member, why string) step {
	s := c.replace(m, why)
	if len(s.actions) > 0 { // Neither the request nor the leadership may go to another corrupt member.
		s.actions = []Action{c.remove(m, without(agreeing, m))}
	}
	return s
}

func (c *cluster) disarm(alarms []Alarm) []Action {
	var actions []Action
	for _, a := range alarms {
		actions = append(actions, Action{
			Operation: Disarm, Name: a.Type, Value: a.Type, MemberID: a.MemberID, Endpoint: c.quorumProbe.Endpoint,
		})
	}
	return actions
}

package etcdcluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// hashTimeout allows for reading the whole database.
const hashTimeout = 2 * time.Minute

// quotaMetric has the quota of a member before etcd 3.6, whose status lacks it.
const quotaMetric = "etcd_server_quota_backend_bytes"

// probeAndDecide queries all endpoints at the same time, and returns the plan for their responses.
func (s *session) probeAndDecide(ctx context.Context, o plan.Observed) plan.Plan {
	if o.Unresolved != nil {
		return plan.Decide(o)
	}
	locked := s.cluster.Status.Lock != nil // Members serve until their pods are deleted, but nothing is repaired.
	var endpoints []string
	if s.target.Imported {
		endpoints = s.target.Endpoints()
	}
	for i, slot := range o.Workload.Slots {
		if pod := slot.Pod; pod != nil && !pod.RunningSince.IsZero() && (!locked || !pod.Terminating) {
			endpoints = append(endpoints, s.target.ClientURL(int32(i)))
		}
	}
	for _, state := range s.access.Probe(ctx, endpoints) {
		o.Probes = append(o.Probes, state.Probe)
	}
	if !locked {
		s.addRepairDetails(ctx, o)
	}
	return plan.Decide(o)
}

// addRepairDetails completes the probes with what is needed only for a repair, and may take long to read.
func (s *session) addRepairDetails(ctx context.Context, o plan.Observed) {
	var group sync.WaitGroup
	for i, probe := range o.Probes {
		group.Go(func() { o.Probes[i] = s.withAlarmDetails(ctx, probe) })
	}
	group.Wait()
	if s.hasInconsistentMember(o) {
		s.addDigests(ctx, o.Probes)
	} else {
		s.state.digests = digests{}
	}
}

// withAlarmDetails adds the hash or quota that recovery from an alarm needs. If hashing fails, the plan waits.
func (s *session) withAlarmDetails(ctx context.Context, p plan.Probe) plan.Probe {
	if p.Linearized && hasAlarm(p, plan.CorruptAlarm) && !s.target.Imported {
		if hash, err := s.hashAt(ctx, p.Endpoint, 0); err == nil {
			p.Digest = fmt.Sprintf("%d/%d/%x", hash.CompactRevision, hash.Header.Revision, hash.Hash)
		}
	}
	if p.Quota == 0 && hasAlarm(p, plan.NoSpaceAlarm) {
		p.Quota = int64(s.access.Metrics(ctx, p.Endpoint, quotaMetric)[quotaMetric])
	}
	return p
}

func hasAlarm(p plan.Probe, alarmType string) bool {
	return slices.ContainsFunc(p.Alarms, func(a plan.Alarm) bool { return a.Type == alarmType })
}

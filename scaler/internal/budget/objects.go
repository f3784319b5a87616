package budget

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// Objects are the API objects that determine the scale-down queue.
type Objects struct {
	Scalers  []v1alpha1.ClusterScaler
	Tenants  []v1alpha1.TenantCluster
	Policies []v1alpha1.ScalingPolicy
	Records  []v1alpha1.ScalingRecord // of the last 24 hours, the longest window of a budget
}

// Queue computes the scale-down queue as a newly started cluster-scaler would. It cannot know which components were
// admitted earlier and then failed or timed out, because only the running process remembers that.
func Queue(now time.Time, objects *Objects) fleet.Schedule {
	t := NewTracker(fleet.Defaults())
	for i := range objects.Policies {
		t.setPolicy(&objects.Policies[i])
	}
	for i := range objects.Tenants {
		t.setTenant(&objects.Tenants[i])
	}
	for i := range objects.Scalers {
		t.setScaler(&objects.Scalers[i])
	}
	for i := range objects.Records {
		t.setRecord(&objects.Records[i], now)
	}
	t.reschedule(now)
	return t.schedule
}

// setScaler takes the queue's candidates from a ClusterScaler's status.
func (t *Tracker) setScaler(cs *v1alpha1.ClusterScaler) {
	t.mu.Lock()
	defer t.mu.Unlock()
	name := client.ObjectKeyFromObject(cs)
	info := scalerInfo{tenant: target.TenantOf(cs), labels: cs.Labels}
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		if c.Turn == nil { // Turn is the component's entry in the scale-down queue.
			continue
		}
		info.queued = append(info.queued, c.Name)
		next := newCandidate(fleet.Key{Namespace: cs.Namespace, Name: cs.Name, Component: c.Name}, c)
		if t.candidates[next.Key] != next {
			t.candidates[next.Key], t.dirty = next, true
		}
	}
	t.dequeue(name, info.queued)
	t.scalers[name] = info
}

func newCandidate(key fleet.Key, c *v1alpha1.ScaledComponent) candidate {
	return candidate{
		Key: key, Since: c.Turn.Since.Time, Risk: int64(c.Turn.Risk), DryRun: c.Turn.DryRun,
		Saving: convert.AmountsFromAPI(c.Turn.Saving.Requests),
		size:   convert.SizeFromAPI(c.Size),
	}
}

// dequeue removes a ClusterScaler's candidates, except for the given components.
func (t *Tracker) dequeue(scaler types.NamespacedName, except []string) {
	for _, component := range t.scalers[scaler].queued {
		if !slices.Contains(except, component) {
			delete(t.candidates, fleet.Key{Namespace: scaler.Namespace, Name: scaler.Name, Component: component})
			t.dirty = true
		}
	}
}

// deleteScaler removes the candidates, but remembers the group for as long as budgets count its entries.
func (t *Tracker) deleteScaler(cs *v1alpha1.ClusterScaler, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	name := client.ObjectKeyFromObject(cs)
	if info, found := t.scalers[name]; found {
		t.dequeue(name, nil)
		info.deletedAt, info.queued = now, nil
		t.scalers[name] = info
	}
}

func (t *Tracker) setTenant(tc *v1alpha1.TenantCluster) {
	t.mu.Lock()
	defer t.mu.Unlock()
	name := client.ObjectKeyFromObject(tc)
	if t.tenants[name].labels[t.policy.GroupBy] != tc.Labels[t.policy.GroupBy] {
		t.dirty = true
	}
	t.tenants[name] = tenantInfo{labels: tc.Labels}
}

// deleteTenant remembers the group for as long as budgets count its entries.
func (t *Tracker) deleteTenant(tc *v1alpha1.TenantCluster, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	name := client.ObjectKeyFromObject(tc)
	if info, found := t.tenants[name]; found {
		info.deletedAt = now
		t.tenants[name] = info
	}
}

func (t *Tracker) setPolicy(p *v1alpha1.ScalingPolicy) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.policies[client.ObjectKeyFromObject(p)] = p
	t.selectPolicy()
}

func (t *Tracker) deletePolicy(p *v1alpha1.ScalingPolicy) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.policies, client.ObjectKeyFromObject(p))
	t.selectPolicy()
}

func (t *Tracker) selectPolicy() {
	t.policy, t.dirty = t.defaults, true
	t.activePolicy = fleet.SelectPolicy(slices.Collect(maps.Values(t.policies)))
	if t.activePolicy != nil {
		t.policy = t.defaults.With(t.activePolicy.Spec.Fleet)
	}
}

// setRecord counts a record against the budgets, in place of the reservation that it confirms.
func (t *Tracker) setRecord(r *v1alpha1.ScalingRecord, now time.Time) {
	e := entryOf(r)
	if !e.usesBudget() || e.expired(now) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.lastExpiry) > admissionTimeout { // a standby replica never reschedules
		t.expire(now)
	}
	t.reserved = slices.DeleteFunc(t.reserved, func(reserved entry) bool {
		return reserved.key == e.key && !e.at.Before(reserved.at.Truncate(time.Microsecond))
	})
	t.dirty = true
	count := func(entries map[types.NamespacedName]entry) {
		if name := client.ObjectKeyFromObject(r); r.Status.Phase == v1alpha1.PhaseFailed {
			delete(entries, name)
		} else {
			entries[name] = e
		}
	}
	switch {
	case e.dryRun:
		t.addDryRun(e, convert.SizeFromAPI(r.Spec.From))
	case e.scaleDown:
		count(t.scaleDowns)
	}
	if e.disruptive {
		count(t.disruptions)
	}
	if e.addsReplica {
		count(t.addedReplicas)
	}
	if e.raisesRequest {
		count(t.raisedRequests)
	}
}

// addDryRun tracks, for a component's latest size, when its dry run was first and last recorded.
func (t *Tracker) addDryRun(e entry, from model.Size) {
	run, found := t.dryRuns[e.key]
	switch {
	case !found, run.from != from && e.at.After(run.last):
		run = dryRun{from: from, first: e.at, last: e.at}
	case run.from == from:
		run.first = timeutil.Earlier(run.first, e.at)
		run.last = timeutil.Later(run.last, e.at)
	}
	t.dryRuns[e.key] = run
}

func entryOf(r *v1alpha1.ScalingRecord) entry {
	decided := convert.DecisionFromRecord(r)
	e := entry{
		key:           fleet.Key{Namespace: r.Namespace, Name: r.Spec.Scaler, Component: r.Spec.Component},
		at:            decided.At,
		rolledBackAt:  decided.Regret,
		scaleDown:     decided.Decision == model.Down,
		disruptive:    isVoluntary(r.Spec.Disruptive, r.Spec.Source),
		addsReplica:   decided.AddsPod(),
		raisesRequest: decided.RaisesRequest(),
		dryRun:        decided.DryRun,
	}
	if applied := r.Status.AppliedAt; applied != nil && applied.After(e.at) { // much later if a new leader applied it
		e.at = applied.Time
	}
	return e
}

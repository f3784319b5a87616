// Package qos matches etcd requests to rules, and passes, queues or rejects them by the limits of their classes.
package qos

import (
	"cmp"
	"context"
	"math"
	"reflect"
	"slices"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

// defaultQuota is etcd's default --quota-backend-bytes.
const defaultQuota = 2 << 30

var kinds = map[v1alpha1.EtcdOperation]wire.Kind{
	v1alpha1.EtcdOperationRange: wire.Range, v1alpha1.EtcdOperationPut: wire.Put,
	v1alpha1.EtcdOperationDeleteRange: wire.DeleteRange, v1alpha1.EtcdOperationTxn: wire.Txn,
	v1alpha1.EtcdOperationWatch: wire.Watch, v1alpha1.EtcdOperationLeaseGrant: wire.LeaseGrant,
	v1alpha1.EtcdOperationAuthenticate: wire.Authenticate,
}

type rule struct {
	name       string
	class      *class
	kinds      wire.Kind
	prefixes   []wire.Span
	above      Cost // keysScannedAbove and responseSizeAbove
	quotaAbove float64
	results    *[wouldReject + 1]atomic.Uint64 // requests by result
}

type ruleSet struct {
	rules       []*rule
	classes     map[string]*class
	observeOnly bool
	quota       int64
	minBytes    int64 // the lowest responseSizeAbove
}

// Quota reports the share of a cluster's quota that is in use, given the quota of members that do not report theirs.
type Quota func(fallback int64) (share float64, known bool)

// Limiter applies the current rules.
type Limiter struct {
	set   atomic.Pointer[ruleSet]
	costs costs
}

// NewLimiter returns a limiter without rules.
func NewLimiter() *Limiter {
	l := &Limiter{costs: costs{measuring: map[uint64]chan struct{}{}}}
	l.set.Store(&ruleSet{quota: defaultQuota})
	return l
}

// Configure replaces the rules with a valid set. Unchanged classes keep their tokens. Calls must not overlap.
func (l *Limiter) Configure(q v1alpha1.EtcdQoS) {
	q = etcdgatewayapi.Expand(q)
	old := l.set.Load()
	set := &ruleSet{classes: map[string]*class{}, observeOnly: q.ObserveOnly, quota: defaultQuota, minBytes: math.MaxInt64}
	if q.Quota != nil {
		set.quota = q.Quota.Value()
	}
	for _, spec := range q.Classes {
		c := old.classes[spec.Name]
		if c == nil || !reflect.DeepEqual(c.spec, spec) {
			c = newClass(spec)
		}
		set.classes[spec.Name] = c
	}
	for _, spec := range q.Rules {
		r := newRule(spec, set.classes[spec.Class])
		if i := slices.IndexFunc(old.rules, func(o *rule) bool { return o.name == r.name }); i >= 0 {
			r.results = old.rules[i].results
		}
		if r.above.Bytes > 0 {
			set.minBytes = min(set.minBytes, r.above.Bytes)
		}
		set.rules = append(set.rules, r)
	}
	l.set.Store(set)
}

// FallbackQuota returns the quota of members that do not report theirs.
func (l *Limiter) FallbackQuota() int64 { return l.set.Load().quota }

func newRule(spec v1alpha1.EtcdQoSRule, c *class) *rule {
	r := &rule{
		name: spec.Name, class: c, above: Cost{Keys: spec.KeysScannedAbove},
		quotaAbove: float64(spec.QuotaUsedAbovePercent) / 100, results: new([wouldReject + 1]atomic.Uint64),
	}
	if spec.ResponseSizeAbove != nil {
		r.above.Bytes = spec.ResponseSizeAbove.Value()
	}
	for _, op := range spec.Operations {
		r.kinds |= kinds[op]
	}
	r.kinds = cmp.Or(r.kinds, wire.Range|wire.Put|wire.DeleteRange|wire.Txn)
	for _, prefix := range spec.Prefixes {
		r.prefixes = append(r.prefixes, wire.PrefixSpan(prefix))
	}
	return r
}

func (r *rule) covers(request *wire.Request) bool {
	return request.Kinds&r.kinds != 0 && slices.ContainsFunc(request.Ops, func(op wire.Op) bool {
		return op.Kind&r.kinds != 0 && (len(r.prefixes) == 0 || slices.ContainsFunc(r.prefixes, op.Overlaps))
	})
}

// healthKeys are read by etcdctl, and by kube-apiserver with the --etcd-prefix of Kubernetes or OpenShift.
var healthKeys = []string{"health", "/registry/health", "/kubernetes.io/health"}

// exempt reports whether a request bypasses the rules: it releases a lock, checks health, or accesses kube-apiserver's
// compact_rev_key. Other requests that always pass have no operation that a rule can name.
func exempt(request *wire.Request) bool {
	return request.Unblocks || !slices.ContainsFunc(request.Ops, func(op wire.Op) bool {
		health := op.Kind == wire.Range && slices.Contains(healthKeys, string(op.Key))
		return len(op.End) > 0 || string(op.Key) != "compact_rev_key" && !health
	})
}

// Ticket tracks an admitted request, so that Done can free its slot and record its cost.
type Ticket struct {
	limiter          *Limiter
	set              *ruleSet
	entered          *class   // the class in which the request counts as in flight
	observed         []*class // the classes that only count it, because of observeOnly
	shape            shape    // identifies requests of the same cost
	estimate         Cost
	estimated, first bool // first: identical requests wait for this one's cost
	blocks           bool // it waits for another client, as Lock does, and takes no slot
}

// Admit waits until a request may go to etcd, or returns the gRPC error that rejects it. The caller calls Done on the
// ticket, which is nil if no rule applies.
func (l *Limiter) Admit(ctx context.Context, request *wire.Request, quota Quota) (t *Ticket, err error) {
	set := l.set.Load()
	if exempt(request) {
		return nil, nil
	}
	for _, r := range set.rules {
		if !r.covers(request) {
			continue
		}
		if t == nil {
			t = &Ticket{limiter: l, set: set, blocks: request.Blocks}
		}
		if !t.evaluateConditions(ctx, r, request, quota) {
			continue
		}
		if t.apply(ctx, r, request) == rejected {
			t.Done(nil)
			return nil, status.Errorf(codes.ResourceExhausted, "etcd gateway: too many requests: rule %s has reached "+
				"the limit of class %s; retry later", r.name, r.class.spec.Name)
		}
		if !r.class.spec.ObserveOnly {
			break
		}
	}
	return t, nil
}

// evaluateConditions checks a rule's quota and cost conditions, which are false if unknown. It sets t.estimate.
func (t *Ticket) evaluateConditions(ctx context.Context, r *rule, request *wire.Request, quota Quota) bool {
	if r.quotaAbove > 0 {
		if share, _ := quota(t.set.quota); share <= r.quotaAbove {
			return false
		}
	}
	if r.above != (Cost{}) && !t.estimated {
		t.shape, t.estimated = shapeOf(request), true
		t.estimate, t.first = t.limiter.costs.estimate(ctx, t.shape)
	}
	return (r.above.Keys == 0 || t.estimate.Keys > r.above.Keys) && (r.above.Bytes == 0 || t.estimate.Bytes > r.above.Bytes)
}

func (t *Ticket) apply(ctx context.Context, r *rule, request *wire.Request) (outcome result) {
	switch {
	case slices.Contains(t.observed, r.class): // A rule of higher priority has counted the request.
		return passed
	case t.set.observeOnly || r.class.spec.ObserveOnly:
		outcome, t.observed = r.class.observe(request), append(t.observed, r.class)
	default:
		outcome = r.class.enter(ctx, request)
		if outcome != rejected && !request.Blocks {
			t.entered = r.class
		}
	}
	r.results[outcome].Add(1)
	return outcome
}

// NeedsCost reports whether a rule depends on the cost of the request.
func (t *Ticket) NeedsCost() bool { return t != nil && t.estimated }

// HoldsSlot reports whether the request counts against a maxInFlight.
func (t *Ticket) HoldsSlot() bool { return t != nil && t.entered != nil && t.entered.slots != nil }

// Done ends the request. The cost is nil unless etcd has responded with success.
func (t *Ticket) Done(cost *Cost) {
	if t == nil {
		return
	}
	if t.entered != nil {
		t.entered.leave(true)
	}
	for _, c := range t.observed {
		if !t.blocks {
			c.leave(false)
		}
	}
	// This wakes identical requests, which would be queued or rejected if this one still had its slot.
	if t.estimated {
		t.limiter.costs.record(t.shape, cost, t.first, t.set.minBytes)
	}
}

// EachResult reports how many requests of each rule had each result.
func (l *Limiter) EachResult(report func(rule, class, result string, count uint64)) {
	for _, r := range l.set.Load().rules {
		for i, name := range resultNames {
			report(r.name, r.class.spec.Name, name, r.results[i].Load())
		}
	}
}

// EachClass reports the requests that each class holds now.
func (l *Limiter) EachClass(report func(class string, queued, inFlight int32)) {
	for name, c := range l.set.Load().classes {
		report(name, c.waiting.Load(), c.inFlight.Load())
	}
}

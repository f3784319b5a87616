package qos

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

func configure(t *testing.T, l *Limiter, text string) *Limiter {
	c, err := etcdgatewayapi.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	l.Configure(c.EtcdQoS)
	return l
}

// burst sends requests at once, each of which takes etcd 400 ms, and returns how many had each result by rule.
func burst(t *testing.T, l *Limiter, n int, kind wire.Kind, keys int64, quota float64) map[string]uint64 {
	request := &wire.Request{Kinds: kind, Blocks: kind == wire.Watch, Ops: []wire.Op{{Kind: kind, Span: wire.PrefixSpan("/registry/events/a/")}}}
	var requests sync.WaitGroup
	for range n {
		requests.Go(func() {
			if ticket, err := l.Admit(t.Context(), request, func(int64) (float64, bool) { return quota, true }); err == nil {
				time.Sleep(400 * time.Millisecond)
				ticket.Done(&Cost{Keys: keys, Bytes: 1})
			}
		})
	}
	requests.Wait()
	results := map[string]uint64{}
	l.EachResult(func(rule, _, result string, count uint64) {
		if count > 0 {
			results[rule+" "+result] = count
		}
	})
	return results
}

func TestLimits(t *testing.T) {
	const events = `presets: [Events]`
	type counts = map[string]uint64
	for name, c := range map[string]struct {
		config string
		kind   wire.Kind
		keys   int64
		quota  float64
		want   counts
	}{
		"full":   {events, wire.Put, 0, 0.91, counts{"events-quota passed": 1, "events-quota queued": 1, "events-quota rejected": 48}},
		"delete": {events, wire.DeleteRange, 0, 0.99, counts{"events-write passed": 50}},
		"reads":  {events, wire.Range, 1000, 0, counts{"events-read passed": 3, "events-read queued": 47}},
		"rate": {
			`{classes: [{name: c, qps: 20}], rules: [{name: r, class: c}]}`, wire.Put, 0, 0,
			counts{"r passed": 20, "r queued": 20, "r rejected": 10},
		},
		"watches wait": {
			`{classes: [{name: c, qps: 1, maxWait: 0s}], rules: [{name: r, class: c, operations: [Watch]}]}`, wire.Watch, 0, 0,
			counts{"r passed": 1, "r queued": 49},
		},
		"in flight": {
			`{classes: [{name: c, maxInFlight: 2}], rules: [{name: r, class: c}]}`, wire.Range, 0, 0,
			counts{"r passed": 2, "r queued": 4, "r rejected": 44},
		},
		"an observing class hides no other": {
			`{classes: [{name: o, qps: 1, observeOnly: true}, {name: c, qps: 1, burst: 5, maxWait: 0s}],
			rules: [{name: a, class: o}, {name: b, class: c}]}`, wire.Range, 0, 0,
			counts{"a passed": 1, "a would_queue": 1, "a would_reject": 48, "b passed": 5, "b rejected": 45},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := burst(t, configure(t, NewLimiter(), c.config), 50, c.kind, c.keys, c.quota); !maps.Equal(got, c.want) {
				t.Errorf("%s: got %v, want %v", name, got, c.want)
			}
		})
	}
}

func TestReconfiguringRefillsNoBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const class = `{classes: [{name: c, qps: 1, burst: 5, maxWait: 0s}], `
		l := configure(t, NewLimiter(), class+`rules: [{name: a, class: c}]}`)
		burst(t, l, 5, wire.Put, 0, 0)
		if got := burst(t, configure(t, l, class+`rules: [{name: b, class: c}]}`), 5, wire.Put, 0, 0); got["b rejected"] != 5 {
			t.Errorf("got %v", got)
		}
	})
}

func admit(t *testing.T, l *Limiter, prefix string, change func(*wire.Request)) error {
	request := &wire.Request{Kinds: wire.Range, Ops: []wire.Op{{Kind: wire.Range, Span: wire.PrefixSpan(prefix)}}}
	change(request)
	ticket, err := l.Admit(t.Context(), request, func(int64) (float64, bool) { return 0, true })
	ticket.Done(&Cost{Keys: 5000, Bytes: 1})
	return err
}

// kubectl lists the events of a pod in four pages, while others repeat their first page.
func TestPeopleCanReadEvents(t *testing.T) {
	for _, others := range []int{0, 6} {
		synctest.Test(t, func(t *testing.T) {
			l := configure(t, NewLimiter(), `presets: [Events]`)
			var all sync.WaitGroup
			for range others {
				all.Go(func() {
					for range 30 {
						_ = admit(t, l, "/registry/events/shop/", func(*wire.Request) {})
					}
				})
			}
			time.Sleep(5 * time.Second)
			for range 4 {
				all.Go(func() {
					for page := range int64(4) {
						if err := admit(t, l, "/registry/events/shop/", func(r *wire.Request) { r.OldestRevision = min(page, 1) }); err != nil {
							t.Errorf("page %d beside %d others: %v", page, others, err)
						}
					}
				})
			}
			all.Wait()
		})
	}
}

func TestWaiting(t *testing.T) {
	pool := semaphore.NewWeighted(1 << 30)
	ofSize := func(size int) func(*wire.Request) {
		return func(r *wire.Request) { r.Memory, _ = wire.Reserve(context.WithoutCancel(t.Context()), pool, size) }
	}
	for name, c := range map[string]struct {
		maxWait  string
		change   func(*wire.Request)
		admitted bool
	}{
		"new list":           {"0s", func(*wire.Request) {}, false},
		"later page":         {"0s", func(r *wire.Request) { r.OldestRevision = 1 }, true},
		"unlock":             {"0s", func(r *wire.Request) { r.Unblocks = true }, true},
		"about to time out":  {"5s", func(r *wire.Request) { r.Deadline = time.Now().Add(time.Millisecond) }, false},
		"within queue bytes": {"5s", ofSize(maxQueuedBytes), true},
		"beyond queue bytes": {"5s", ofSize(maxQueuedBytes + 1), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := configure(t, NewLimiter(), `{classes: [{name: c, qps: 1, maxWait: `+c.maxWait+`}], rules: [{name: r, class: c}]}`)
			_ = admit(t, l, "/a/", func(*wire.Request) {})
			if err := admit(t, l, "/a/", c.change); (err == nil) != c.admitted {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
	if !pool.TryAcquire(1<<30 - maxQueuedBytes - 1) {
		t.Error("a request that waited has kept its share of the common pool")
	}
}

package qos

import (
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
	"github.com/metapilot/metapilot/internal/etcdgatewayapi"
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
	request := &wire.Request{Kinds: kind, Ops: []wire.Op{{Kind: kind, Span: wire.PrefixSpan("/registry/events/a/")}}}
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
		"writes": {events, wire.Put, 0, 0.9, counts{"events-write passed": 20, "events-write queued": 20, "events-write rejected": 10}},
		"full":   {events, wire.Put, 0, 0.91, counts{"events-quota passed": 1, "events-quota queued": 1, "events-quota rejected": 48}},
		"delete": {events, wire.DeleteRange, 0, 0.99, counts{"events-write passed": 20, "events-write queued": 20, "events-write rejected": 10}},
		"reads":  {events, wire.Range, 1000, 0, counts{"events-read passed": 21, "events-read queued": 20, "events-read rejected": 9}},
		"scans": {events, wire.Range, 1001, 0, counts{
			"events-read passed": 1, "events-scan passed": 1, "events-scan queued": 1, "events-scan rejected": 47,
		}},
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

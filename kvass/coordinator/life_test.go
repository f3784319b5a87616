package coordinator

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	dto "github.com/prometheus/client_model/go"
)

func connect(n *node)  { n.cut = false }
func cut(n *node)      { n.cut = true }
func estrange(n *node) { n.stranger = true }
func befriend(n *node) { n.stranger = false }

// TestShardsThatRefuseTheTokenAreAlive, for as long as a new one may take to get to all pods: they keep their targets, also when the coordinator starts meanwhile.
func TestShardsThatRefuseTheTokenAreAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b")
		w.now(connect)
		ctx, stop := context.WithCancel(t.Context())
		c, _ := w.coordinate(ctx, t)
		time.Sleep(time.Minute)
		w.now(estrange, "a")
		time.Sleep(2 * time.Minute)
		if v := c.View(); len(v.Moves) > 0 || len(lost(v)) > 0 || v.Shards[0].Targets != 10 || v.Shards[0].Replicas[0].Problem != "another token" {
			t.Errorf("it refuses the token for two minutes: moves %v, lost %v, %+v", v.Moves, lost(v), v.Shards[0])
		}

		stop()
		c, _ = w.coordinate(t.Context(), t)
		time.Sleep(2 * time.Minute)
		if v := c.View(); !strings.Contains(v.Waits, "another token") {
			t.Errorf("a coordinator that has just started plans without what it does not know: %q", v.Waits)
		}
		w.now(befriend)
		time.Sleep(time.Minute)
		if v := c.View(); v.Waits != "" || len(v.Moves) > 0 {
			t.Errorf("all is as it was: waits %q, moves %v", v.Waits, v.Moves)
		}

		w.now(estrange, "a")
		time.Sleep(tokenRotationGrace + time.Minute)
		if v := c.View(); !slices.Equal(lost(v), []string{"a"}) || v.Shards[1].Targets != 20 {
			t.Errorf("it has another token for good: lost %v, %d targets are on the other", lost(v), v.Shards[1].Targets)
		}
	})
}

// Editing how a job is scraped moves nothing, also under a new coordinator that has not seen its shards' state.
func TestEditsMoveNothing(t *testing.T) {
	for name, tc := range map[string]struct {
		configVersions string // of the job
		restart, older bool
	}{
		"interval":                         {configVersions: "scrape_interval: 20s", restart: true},
		"interval, told by older sidecars": {configVersions: "scrape_interval: 20s", restart: true, older: true},
		"path":                             {configVersions: "metrics_path: /other", restart: true},
		"scheme":                           {configVersions: "scheme: https", restart: true},
		"params":                           {configVersions: "params: {module: [other]}", restart: true},
		"params, while it runs":            {configVersions: "params: {module: [other]}"},
		"params, while it runs and older sidecars": {configVersions: "params: {module: [other]}", older: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := begin(t, "a", "b")
				w.now(func(n *node) { n.cut, n.older = false, tc.older })
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				c, _ := w.coordinate(ctx, t)
				time.Sleep(time.Minute)
				before, key := w.scraped(), c.View().Set.Targets[0].Key
				w.configure(t, twenty()+"  "+tc.configVersions+"\n")
				if tc.restart {
					stop()
					c, _ = w.coordinate(t.Context(), t)
				}
				time.Sleep(time.Minute)
				v := c.View()
				if after := w.scraped(); len(before) != 2 || !reflect.DeepEqual(before, after) || len(v.Moves) > 0 {
					t.Errorf("before: %v\nafter: %v\nmoves: %v", before, after, v.Moves)
				}
				if v.Set.Find(key) != nil || v.Stage(0) != Confirmed {
					t.Errorf("the edit was not followed: a target is %s", v.Stage(0))
				}
			})
		})
	}
}

// TestSilentJobsKeepTheirOwn: what a service discovery that is down may know is scraped on, and no target of another job that went while no coordinator ran.
func TestSilentJobsKeepTheirOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b")
		w.now(connect)
		w.configure(t, twenty()+"- {job_name: silent, static_configs: [{targets: [127.0.2.1:1]}]}\n- {job_name: removed, static_configs: [{targets: [127.0.3.1:1]}]}\n")
		ctx, stop := context.WithCancel(t.Context())
		w.coordinate(ctx, t)
		time.Sleep(time.Minute)
		stop()
		fewer, _, _ := strings.Cut(twenty(), "    - 127.0.1.15:1")
		w.configure(t, fewer+"- {job_name: silent, http_sd_configs: [{url: http://127.0.0.1:1}]}\n")
		c, _ := w.coordinate(t.Context(), t)
		expect := func(after time.Duration, want int) {
			t.Helper()
			time.Sleep(after)
			all := slices.Concat(slices.Collect(maps.Values(w.scraped()))...)
			if len(all) != want || !slices.Contains(all, "127.0.2.1:1") {
				t.Errorf("%d targets are scraped, want %d, and that of the silent job among them: %v", len(all), want, all)
			}
		}
		expect(c.Doubt-time.Second, 22)
		expect(time.Minute, 16)
	})
}

// TestEditWhileAServiceDiscoveryIsSilent: targets of before and those that they have become are the same.
func TestEditWhileAServiceDiscoveryIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b")
		w.now(connect)
		text := twenty() + "  http_sd_configs: [{url: http://127.0.0.1:1}]\n"
		w.configure(t, text)
		w.coordinate(t.Context(), t)
		time.Sleep(10 * time.Minute)
		w.configure(t, text+"  scrape_interval: 20s\n")
		time.Sleep(time.Hour)
		if got := w.jobs(); got["a"] != 20 {
			t.Errorf("of 20 targets there are %d", got["a"])
		}
	})
}

// TestNothingToScrape is no reason to wait: a new fleet has no tenants yet.
func TestNothingToScrape(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a")
		w.now(connect)
		w.configure(t, "scrape_config_files: [tenants/*.yml]\n")
		c, _ := w.coordinate(t.Context(), t)
		time.Sleep(time.Minute)
		if v := c.View(); v.Waits != "" {
			t.Errorf("it waits: %s", v.Waits)
		}
	})
}

// TestLostShardsHaveNothing, although they had something when they answered last.
func TestLostShardsHaveNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b")
		w.now(connect)
		c, _ := w.coordinate(t.Context(), t)
		time.Sleep(time.Minute)
		twice := func() float64 {
			var m dto.Metric
			if err := c.metrics.duplicate.Write(&m); err != nil {
				t.Fatal(err)
			}
			return m.GetCounter().GetValue()
		}
		w.now(cut, "a")
		time.Sleep(time.Minute)
		before := twice()
		time.Sleep(time.Hour)
		if v, after := c.View(), twice(); !slices.Equal(lost(v), []string{"a"}) || v.Shards[1].Targets != 20 || after != before {
			t.Errorf("lost %v; in an hour, targets had two shards for %v s", lost(v), after-before)
		}
	})
}

// TestShardsThatComeAgainAreNew: a pod of the same name was there some time ago.
func TestShardsThatComeAgainAreNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b")
		w.now(connect)
		c, _ := w.coordinate(t.Context(), t)
		time.Sleep(time.Minute)
		w.list("a")
		time.Sleep(time.Minute)
		w.list("a", "b")
		time.Sleep(time.Minute)
		if v := c.View(); len(v.Shards) != 2 || len(lost(v)) > 0 {
			t.Errorf("of %d shards these are lost: %v", len(v.Shards), lost(v))
		}
	})
}

// TestLeaderWithoutReachableShards gives way to others, who may reach the shards; but not where there is nobody to answer.
func TestLeaderWithoutReachableShards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t)
		_, ended := w.coordinate(t.Context(), t)
		expect := func(when string, after time.Duration, want int) {
			t.Helper()
			time.Sleep(after)
			if got := ended(); got != want {
				t.Errorf("%s: %d terms have ended, not %d", when, got, want)
			}
		}
		expect("no shards", time.Hour, 0)
		w.list("a", "b")
		expect("two that start", partitionTimeout-10*time.Second, 0)
		w.now(connect, "a")
		expect("one is there", time.Hour, 0)
		w.now(estrange, "a")
		expect("it answers, though not as it should", time.Hour, 0)
		w.now(cut)
		expect("none answers, for some seconds", partitionTimeout-10*time.Second, 0)
		expect("for a minute", 20*time.Second, 1)
		expect("nor in the next term", partitionTimeout-15*time.Second, 1)
		expect("for a minute", 20*time.Second, 2)
	})
}

package kvass

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const (
	globalTargets  = 60
	globalInterval = 5 * time.Second
	sumQuery       = "sum(queue_length)"
	rateQuery      = "sum(rate(requests_total[20s]))"
)

// globalValues are those of the region chart, up to the choice of Thanos or remote write.
const globalValues = `
stage: kvass
kvass:
  image: kvass
  config:
    global: {scrape_interval: 5s, evaluation_interval: 1s}
    scrape_config_files: null
    scrape_configs: [{job_name: queues, file_sd_configs: [{files: [targets.json]}]}]
`

// thanosValues have an alert that no shard would fire alone, and one that every shard but one would.
const thanosValues = `
  thanos:
    enabled: true
    ruler:
      evaluationInterval: 1s
      groups:
      - name: queues
        rules:
        - {record: "shard:queue_length:sum", expr: "sum by (shard) (queue_length)"}
        - alert: QueuesLong
          expr: sum by (shard) (queue_length) > 4500
          for: 2s
          annotations: {summary: "{{ $value }} items wait"}
        - {alert: QueueMissing, expr: 'absent(queue_length{instance="target-0"})', for: 2s}
`

// comparison has three shards, and one unsharded Prometheus that scrapes the same targets.
type comparison struct {
	*fleet
	reference endpoint
	padding   [globalTargets]atomic.Int64 // further series of each target
}

func localAddress(t *testing.T) string { return fmt.Sprintf("127.0.0.1:%d", freePort(t)) }

func newComparison(t *testing.T, r *region, flags ...string) *comparison {
	t.Helper()
	c := &comparison{fleet: &fleet{
		t: t, folder: t.TempDir(), address: localAddress(t), binary: binary(t, component.Prometheus, "v3.16.0"),
		flags: append(flags, "--cap.series=1000", "--moves.cooldown=1s"),
	}}
	c.serveTargets()
	c.configure(r.files["prometheus.yml"])
	for i := range 3 {
		t.Setenv("POD_NAME", fmt.Sprintf("prometheus-%d", i))
		c.join()
	}
	c.coordinate()
	write(t, c.folder, "rules.yaml", "%s", r.files["rules.yaml"])
	c.reference = c.standalone(localAddress(t), `
global: {scrape_interval: 5s, evaluation_interval: 1s}
rule_files: [rules.yaml]
scrape_configs: [{job_name: queues, file_sd_configs: [{files: [targets.json]}]}]
`)
	c.settled(globalTargets)
	return c
}

// serveTargets starts targets whose series have a label shard of their own, which deduplication must keep.
func (c *comparison) serveTargets() {
	started := time.Now()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		i, _ := strconv.Atoi(filepath.Base(r.URL.Path))
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprintf(w, "queue_length{shard=\"a\"} %d\nqueue_length{shard=\"b\"} %d\n", 100+i, 100)
		fmt.Fprintf(w, "requests_total %d\n", time.Since(started).Milliseconds())
		for n := range 5 + c.padding[i].Load() {
			fmt.Fprintf(w, "padding{n=\"%d\"} 1\n", n)
		}
	}))
	c.t.Cleanup(server.Close)
	var groups []map[string]any
	for i := range globalTargets {
		groups = append(groups, map[string]any{
			"targets": []string{server.Listener.Addr().String()},
			"labels":  map[string]string{"__metrics_path__": fmt.Sprint("/", i), "instance": fmt.Sprint("target-", i)},
		})
	}
	text, err := json.Marshal(groups)
	if err != nil {
		c.t.Fatal(err)
	}
	write(c.t, c.folder, "targets.json", "%s", text)
}

// standalone starts a Prometheus that is no shard.
func (c *comparison) standalone(address, config string, flags ...string) endpoint {
	file := write(c.t, c.folder, address+".yml", "%s", config)
	run(c.t, c.binary, append(flags, "--config.file="+file, "--storage.tsdb.path="+c.t.TempDir(), "--web.listen-address="+address)...)
	return endpoint(address)
}

func (c *comparison) mustAgree(e endpoint, queries ...string) {
	c.t.Helper()
	eventually(c.t, 2*time.Minute, func() error {
		var errs []error
		for _, expr := range append(queries, sumQuery, "sum by (shard) (queue_length)", "queue_length", "count(up == 1)") {
			errs = append(errs, e.agrees(c.t, c.reference, expr))
		}
		return errors.Join(errs...)
	})
}

func (c *comparison) placement() map[string]string {
	on := map[string]string{}
	for _, one := range c.settled(globalTargets) {
		on[one.ScrapeURL] = one.Shard
	}
	return on
}

// move makes the targets of one shard grow, so that some must leave it, and logs the errors of each endpoint: those
// of instant queries at the time, which rules see, and those of range queries afterwards, which graphs show.
func (c *comparison) move(endpoints map[string]endpoint) {
	time.Sleep(5 * globalInterval) // fills the range of rateQuery
	before, from := c.placement(), time.Now()
	for address, shard := range before {
		if i, _ := strconv.Atoi(filepath.Base(address)); shard == c.shards[0].name {
			c.padding[i].Store(45)
		}
	}
	live, moved := c.watch(endpoints, before)
	to := time.Now()
	c.t.Logf("%d of %d targets moved; scrape interval %v", moved, globalTargets, globalInterval)
	for _, name := range slices.Sorted(maps.Keys(endpoints)) {
		for _, expr := range []string{sumQuery, rateQuery} {
			var later deviation
			want := c.reference.history(c.t, expr, from, to)
			for i, got := range endpoints[name].history(c.t, expr, from, to) {
				later.add(got, want[i])
			}
			c.t.Logf("%s, %s: at the time %v; afterwards %v", name, expr, live[name+expr], &later)
			if expr == sumQuery && max(later.highest, live[name+expr].highest) > 0 {
				c.t.Errorf("%s counted a moving target twice", name)
			}
		}
	}
}

// watch compares the endpoints with the reference every second, until no target has moved for eight intervals.
func (c *comparison) watch(endpoints map[string]endpoint, before map[string]string) (live map[string]*deviation, moved int) {
	live = map[string]*deviation{}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for changed := time.Now(); moved == 0 || time.Since(changed) < 8*globalInterval; <-tick.C {
		if time.Since(changed) > 5*time.Minute {
			c.t.Fatal("no target moved")
		}
		for _, expr := range []string{sumQuery, rateQuery} {
			want := c.value(c.reference, expr)
			for name, e := range endpoints {
				if live[name+expr] == nil {
					live[name+expr] = &deviation{}
				}
				live[name+expr].add(c.value(e, expr), want)
			}
		}
		if n, pending := c.progress(before); n != moved || pending {
			moved, changed = n, time.Now()
		}
	}
	return live, moved
}

func (c *comparison) progress(before map[string]string) (moved int, pending bool) {
	var response struct {
		Data struct{ ActiveTargets []target }
	}
	if err := get(c.t, "http://"+c.address+"/api/v1/targets", &response); err != nil {
		c.t.Fatal(err)
	}
	for _, one := range response.Data.ActiveTargets {
		if one.Shard != before[one.ScrapeURL] {
			moved++
		}
		pending = pending || one.State != "confirmed"
	}
	return moved, pending
}

func (c *comparison) value(e endpoint, expr string) float64 {
	values, err := e.query(c.t, expr)
	if err != nil {
		c.t.Fatal(err)
	}
	return values["{}"]
}

// startThanos runs the chart's Thanos containers on loopback, and a second query with the other deduplication.
func (c *comparison) startThanos(r *region, thanos string) (query, penalty, ruler endpoint) {
	t := c.t
	listen := func(container, web, grpc string, overrides ...string) {
		run(t, thanos, r.flags(container, append(overrides, "--http-address="+web, "--grpc-address="+grpc)...)...)
	}
	rulerGRPC := localAddress(t)
	stores := []string{fmt.Sprintf("{address: %q}", rulerGRPC)}
	for _, s := range c.shards {
		grpc := localAddress(t)
		listen("thanos", localAddress(t), grpc, "--prometheus.url=http://"+s.server, "--tsdb.path="+filepath.Join(s.folder, "data"))
		stores = append(stores, fmt.Sprintf("{address: %q}", grpc))
	}
	discovery := "--endpoint.sd-config=endpoints: [" + strings.Join(stores, ", ") + "]"
	query, penalty, ruler = endpoint(localAddress(t)), endpoint(localAddress(t)), endpoint(localAddress(t))
	listen("query", string(query), localAddress(t), discovery)
	listen("query", string(penalty), localAddress(t), discovery, "--deduplication.func=penalty")
	listen("ruler", string(ruler), rulerGRPC, "--data-dir="+t.TempDir(), "--query="+string(query),
		"--rule-file="+filepath.Join(c.folder, "rules.y*ml"), `--label=ruler_replica="thanos-ruler-0"`)
	return query, penalty, ruler
}

// mustAlertAlike waits until the ruler fires the same two alerts as the reference, and returns them.
func (c *comparison) mustAlertAlike(ruler endpoint) (firing map[string]int64) {
	c.t.Helper()
	eventually(c.t, 2*time.Minute, func() error {
		want, err := c.reference.alerts(c.t)
		if err != nil {
			return err
		}
		firing, err = ruler.alerts(c.t)
		if err == nil && (len(want) != 2 || !slices.Equal(slices.Sorted(maps.Keys(firing)), slices.Sorted(maps.Keys(want)))) {
			err = fmt.Errorf("the alerts are %v, but %v without shards", firing, want)
		}
		return err
	})
	return firing
}

func TestGlobalViewWithThanos(t *testing.T) {
	thanos := binary(t, component.Thanos, "")
	r := renderRegion(t, globalValues+thanosValues)
	c := newComparison(t, r)
	query, penalty, ruler := c.startThanos(r, thanos)
	c.mustAgree(query, "shard:queue_length:sum")
	c.mustAgree(penalty)
	firing := c.mustAlertAlike(ruler)
	for _, s := range c.shards {
		if own := c.value(endpoint(s.server), "max(sum by (shard) (queue_length))"); own == 0 || own > 4500 {
			t.Errorf("%s has a sum of %v; each shard must have a part that is below the alert's threshold", s.name, own)
		}
	}

	c.move(map[string]endpoint{"Thanos as in the chart": query, "Thanos with penalty": penalty})
	c.mustAgree(query, "shard:queue_length:sum")
	if after := c.mustAlertAlike(ruler); !maps.Equal(after, firing) {
		t.Errorf("the move restarted an alert: %v, but before %v", after, firing)
	}
}

func TestGlobalViewWithRemoteWrite(t *testing.T) {
	address := localAddress(t)
	r := renderRegion(t, globalValues+"  remoteWrite: [{url: 'http://"+address+"/api/v1/write', queue_config: {batch_send_deadline: 1s}}]")
	c := newComparison(t, r, "--storage.mode=single")
	store := c.standalone(address, "storage: {tsdb: {out_of_order_time_window: 10m}}", "--web.enable-remote-write-receiver")
	c.mustAgree(store)
	c.move(map[string]endpoint{"remote write": store})
	c.mustAgree(store)
}

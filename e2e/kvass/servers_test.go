package kvass

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// serverKind is a server that the documentation lists as supported.
type serverKind struct{ name, component, version, agentFlag string }

var serverKinds = []serverKind{
	{"prometheus-3", component.Prometheus, "v3.16.0", ""},
	{"prometheus-2", component.Prometheus, "debian", ""},
	{"agent-3", component.Prometheus, "v3.16.0", "--agent"},
	{"agent-2", component.Prometheus, "debian", "--enable-feature=agent"},
	{"vmagent", component.VMAgent, "debian", ""},
}

// withStore starts a store. It returns the remote_write section for it, and a function that starts a server.
func (k serverKind) withStore(t *testing.T) (store endpoint, section string, launch func(config, address string) *program) {
	store = endpoint(localAddress(t))
	run(t, built(t, component.Prometheus, "v3.16.0"), "--config.file", write(t, t.TempDir(), "store.yml", ""),
		"--storage.tsdb.path", t.TempDir(), "--web.listen-address", string(store), "--web.enable-remote-write-receiver")
	url, path := "http://"+string(store)+"/api/v1/write", built(t, k.component, k.version)
	section = fmt.Sprintf("remote_write: [{url: %q, queue_config: {batch_send_deadline: 1s}}]\n", url)
	return store, section, func(config, address string) *program {
		args := []string{"--config.file", config, "--web.listen-address", address, "--web.enable-lifecycle"}
		switch {
		case k.component == component.VMAgent:
			return run(t, path, "-promscrape.config="+config, "-httpListenAddr="+address, "-remoteWrite.url="+url,
				"-remoteWrite.tmpDataPath="+t.TempDir(), "-promscrape.fileSDCheckInterval=1s", "-promscrape.config.strictParse=false")
		case k.agentFlag != "":
			return run(t, path, append(args, k.agentFlag, "--storage.agent.path", t.TempDir())...)
		}
		return run(t, path, append(args, "--storage.tsdb.path", t.TempDir())...)
	}
}

// parityJobs has one job for each kind of setting that must reach a shard.
const parityJobs = `
global: {scrape_interval: 2s}
scrape_configs:
- job_name: probe/modules
  params: {module: [http], extra: [first, second]}
  static_configs: [{targets: [site-a]}, {targets: [site-b], labels: {module: tcp}}]
  relabel_configs:
  - {source_labels: [module], regex: (.+), target_label: __param_module}
  - {source_labels: [__address__], target_label: __param_target}
  - {source_labels: [__address__], target_label: instance}
  - {target_label: __address__, replacement: "ADDRESS"}
- job_name: discovered-settings
  params: {module: [http]}
  static_configs: [{targets: ["ADDRESS"], labels: {__param_module: dns, __metrics_path__: /own, __scrape_timeout__: 1s}}]
- job_name: collapsed
  static_configs: [{targets: ["a:1", "a:2"]}]
  relabel_configs: [{target_label: __address__, replacement: "ADDRESS"}, {target_label: __tmp, replacement: x}]
- {job_name: basic, basic_auth: {username: u, password: "p$(x)<secret>"}, static_configs: [{targets: ["ADDRESS"]}]}
- {job_name: token, bearer_token_file: token, static_configs: [{targets: ["ADDRESS"]}]}
- {job_name: honor, honor_labels: true, static_configs: [{targets: ["ADDRESS"], labels: {path: overridden}}]}
- {job_name: limited, sample_limit: 3, params: {size: [fixed]}, static_configs: [{targets: ["ADDRESS"]}]}
- {job_name: a/pods, file_sd_configs: [{files: [a.json]}]}
- {job_name: b/pods, file_sd_configs: [{files: [b.json]}]}
- job_name: sized
  metric_relabel_configs: [{source_labels: [__name__], regex: request, action: drop}]
  file_sd_configs: [{files: [sized.json]}]
`

const (
	fixedTargets = 8
	sizedTargets = 12
	parityCap    = 1000
)

// parity is two shards beside one unsharded server of the same kind.
type parity struct {
	*fleet
	sharded, reference endpoint
	exporter           string
	sizes              sync.Map // series by the URL parameter size
}

// ServeHTTP describes the request in a series, so that any difference in how a target is scraped shows in the results.
func (p *parity) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4")
	fmt.Fprintf(w, "request{path=%q,query=%q,auth=%q,timeout=%q} 1\n", r.URL.Path, r.URL.RawQuery,
		r.Header.Get("Authorization"), r.Header.Get("X-Prometheus-Scrape-Timeout-Seconds"))
	for i := range p.size(r.URL.Query().Get("size")) {
		fmt.Fprintf(w, "load{n=\"%d\"} 1\n", i)
	}
}

func (p *parity) size(name string) int {
	n, _ := p.sizes.LoadOrStore(name, 10)
	return n.(int)
}

// discover writes a file of n targets, which differ in a URL parameter.
func (p *parity) discover(file, param string, n int) {
	groups := make([]string, n)
	for i := range groups {
		groups[i] = fmt.Sprintf(`{"targets": [%q], "labels": {"__param_%s": "%d", "instance": "%[3]d"}}`, p.exporter, param, i)
	}
	write(p.t, p.folder, file, "[%s]", strings.Join(groups, ","))
}

func newParity(t *testing.T, kind serverKind) *parity {
	p := &parity{fleet: &fleet{t: t, folder: t.TempDir(), address: localAddress(t)}}
	p.flags = []string{"--storage.mode=single", fmt.Sprint("--cap.series=", parityCap)}
	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	p.exporter = server.Listener.Addr().String()
	write(t, p.folder, "token", "secret")
	p.discover("a.json", "pod", 5)
	p.discover("b.json", "pod", 0)
	p.discover("sized.json", "size", sizedTargets)
	jobs := strings.ReplaceAll(parityJobs, "ADDRESS", p.exporter)

	reference, section, launch := kind.withStore(t)
	p.reference = reference
	launch(write(t, p.folder, "unsharded.yml", "%s", jobs+section), localAddress(t))
	p.sharded, section, p.launch = kind.withStore(t)
	p.configure(jobs + section)
	p.join()
	p.join()
	p.coordinate()
	return p
}

func (p *parity) mustAgree(targets int) {
	p.t.Helper()
	p.settled(targets)
	eventually(p.t, time.Minute, func() error {
		if up, err := p.reference.query(p.t, "up"); len(up) != targets {
			return errors.Join(err, fmt.Errorf("the unsharded server has %d targets, want %d", len(up), targets))
		}
		return cmp.Or(p.sharded.agrees(p.t, p.reference, `{__name__=~"up|request"}`),
			p.sharded.agrees(p.t, p.reference, "sum without (n) (load)"))
	})
}

// mustRebalance grows three targets of one shard beyond its capacity.
func (p *parity) mustRebalance(targets int) {
	byShard := func() map[string][]string {
		names := map[string][]string{}
		for _, one := range p.settled(targets) {
			if _, name, found := strings.Cut(one.ScrapeURL, "size="); found && name != "fixed" {
				names[one.Shard] = append(names[one.Shard], name)
			}
		}
		return names
	}
	fullest := slices.MaxFunc(slices.Collect(maps.Values(byShard())), func(a, b []string) int { return len(a) - len(b) })
	for _, name := range fullest[:3] {
		p.sizes.Store(name, parityCap*35/100)
	}
	eventually(p.t, 2*time.Minute, func() error {
		for shard, names := range byShard() {
			series := 0
			for _, name := range names {
				series += p.size(name)
			}
			if series > parityCap {
				return fmt.Errorf("%s has %d series", shard, series)
			}
		}
		return nil
	})
}

// mustLimit explodes a target, whose scrapes must then fail like those of the job with its own limit.
func (p *parity) mustLimit() {
	p.sizes.Store("0", 10*parityCap)
	eventually(p.t, time.Minute, func() error {
		metrics, err := text(p.t, "http://"+p.address+"/metrics")
		if !strings.Contains(metrics, `metapilot_kvass_targets_down{reason="Limit"} 2`+"\n") {
			return errors.Join(err, errors.New("the coordinator does not report two targets over their limit"))
		}
		return nil
	})
}

func TestEveryServerMatchesAnUnshardedOne(t *testing.T) {
	for _, kind := range serverKinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			p := newParity(t, kind)
			p.mustAgree(fixedTargets + sizedTargets + 5)

			t.Log("all pods of tenant a go, and tenant b gets the address of one")
			p.discover("a.json", "pod", 0)
			p.discover("b.json", "pod", 1)
			const targets = fixedTargets + sizedTargets + 1
			p.mustAgree(targets)

			p.mustRebalance(targets)
			p.mustAgree(targets)
			p.mustLimit()
		})
	}
}

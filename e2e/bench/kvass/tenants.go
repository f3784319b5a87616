package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/kvass/wire"
)

const (
	tenantsPerShard = 250
	// shardCapacity leaves a fifth of a shard free. A target has six series: its own, and five that Prometheus adds.
	shardCapacity = tenantsPerShard * podsPerTenant * 6 * 5 / 4
	// addedTenants are created within one measurement window, which is a multiple of the scrape interval.
	addedTenants = 5
	window       = time.Minute
)

// installation runs the "kvass tenants" job generator, a coordinator and one real shard. Other shards are simulated.
type installation struct {
	process.Group
	meta        *metaCluster
	coordinator string
	othersFull  atomic.Bool // makes the simulated shards report that they are full
}

// fleetCost is the resource usage of an installation with one fleet size.
type fleetCost struct {
	started, final                    map[string]process.Usage
	files, watches                    float64
	idleCores, cpuSecondsPerNewTenant float64
}

func (c fleetCost) shardMiB() float64 {
	return c.started["sidecar"].PeakMiB + c.started["prometheus"].PeakMiB
}

// tenantCosts measures the generated jobs of 1,000 and 10,000 tenants.
func tenantCosts(kvass string) ([]bench.Row, error) {
	buildLog := filepath.Join(os.TempDir(), "bench-kvass-build.log")
	prometheus, err := process.BuildComponent(context.Background(), component.Prometheus, "v3.16.0", buildLog)
	if err != nil {
		return nil, err
	}
	small, err := measureFleet(kvass, prometheus, 1000, false)
	if err != nil {
		return nil, err
	}
	large, err := measureFleet(kvass, prometheus, 10_000, true)
	if err != nil {
		return nil, err
	}
	const base = "1,000 tenants"
	return []bench.Row{
		bench.AtMost("add_tenant_cpu_seconds_10k", "s", large.cpuSecondsPerNewTenant, 1,
			"kvass tenants, coordinator, sidecar and Prometheus: a minute with 5 new tenants minus one with none, divided by 5"),
		bench.AtMost("shard_overhead_ratio_10x", "", large.shardMiB()/small.shardMiB(), 1.2, "shard_mib_10k over its baseline"),
		bench.AtMost("coordinator_mib_10k", "MiB", large.final["coordinator"].PeakMiB, 1024,
			"peak RSS, with the soft limit that the chart's default of 1Gi gives").Beside(base, small.final["coordinator"].PeakMiB),
		bench.Plain("shard_mib_10k", "MiB", large.shardMiB(),
			"peak RSS of sidecar and Prometheus with the targets of 250 tenants, one series each").Beside(base, small.shardMiB()),
		bench.Plain("shard_tenant_files_10k", "", large.files, "tenants whose credentials that shard holds").Beside(base, small.files),
		bench.Plain("generator_mib_10k", "MiB", large.final["tenants"].PeakMiB, "peak RSS of kvass tenants").Beside(base, small.final["tenants"].PeakMiB),
		bench.Plain("coordinator_start_cpu_seconds_10k", "s", large.started["coordinator"].CPUSeconds,
			"until all targets are scraped").Beside(base, small.started["coordinator"].CPUSeconds),
		bench.Plain("coordinator_idle_cores_10k", "", large.idleCores, "mean of a minute without changes"),
		bench.Plain("pod_watches_10k", "", large.watches, "open at the API server").Beside(base, small.watches),
	}, nil
}

func measureFleet(kvass, prometheus string, n int64, grow bool) (cost fleetCost, err error) {
	in := &installation{coordinator: process.FreeAddress()}
	in.meta, err = newMetaCluster()
	if err != nil {
		return cost, err
	}
	defer in.meta.close()
	in.meta.tenants.Store(n)
	var simulated strings.Builder
	for i := range n/tenantsPerShard - 1 {
		s := httptest.NewServer(wire.Handler(&simShard{full: &in.othersFull, targets: map[wire.Key]wire.Status{}}))
		defer s.Close()
		fmt.Fprintf(&simulated, "- {name: simulated-%d, replicas: [%q]}\n", i, s.URL)
	}
	in.Group, err = process.NewGroup()
	if err != nil {
		return cost, err
	}
	defer stopGroup(&in.Group, &err)
	if err := in.install(kvass, prometheus, simulated.String()); err != nil {
		return cost, err
	}
	cost.started, err = in.usage()
	if err != nil {
		return cost, err
	}
	cost.final, cost.files, cost.watches = cost.started, in.shardFiles(), float64(in.meta.podWatches.Load())
	if grow {
		err = in.measureGrowth(&cost)
	}
	return cost, err
}

// install starts the processes with the charts' flags, and waits until all targets are scraped.
func (in *installation) install(kvass, prometheus, simulated string) error {
	const config = "global: {scrape_interval: 30s}\nscrape_config_files: [%s/*.yml]\n"
	sidecar, server := process.FreeAddress(), process.FreeAddress()
	generate := []string{"tenants", "--kubeconfig=kubeconfig", "--metrics={set: Minimal}"}
	if err := errors.Join(
		in.Write("prometheus.yml", fmt.Sprintf(config, "tenants")), in.Write("shard.yml", fmt.Sprintf(config, "not-mounted")),
		in.Write("shards.yml", fmt.Sprintf("shards:\n- {name: real, replicas: ['http://%s']}\n%s", sidecar, simulated)),
		in.Write("kubeconfig", fmt.Sprintf("current-context: a\ncontexts: [{name: a, context: {cluster: a}}]\n"+
			"clusters: [{name: a, cluster: {server: %q}}]\n", in.meta.plain.URL)),
		in.Run("sidecar", kvass, "sidecar", "--config.file=shard.yml", "--web.listen-address="+sidecar, "--prometheus.url=http://"+server),
		in.Run("tenants", kvass, append(generate, "--once")...),
	); err != nil {
		return err
	}
	_, err := awaitBody(http.DefaultClient, "http://"+sidecar+"/v1/state", "shard")
	if err := errors.Join(err,
		in.Run("prometheus", prometheus, "--config.file=shard/prometheus.yml", "--web.enable-lifecycle", "--web.listen-address="+server),
		in.Running["tenants"].Wait(), in.Run("tenants", kvass, generate...),
		in.Run("coordinator", "env", "GOMEMLIMIT=921MiB", kvass, "coordinator", "--kubeconfig=kubeconfig", "--shards.file=shards.yml",
			"--label.tenant=tenant", "--web.listen-address="+in.coordinator, fmt.Sprint("--cap.series=", shardCapacity), "--probe.default-series=6"),
	); err != nil {
		return err
	}
	return in.awaitScraped()
}

func (in *installation) awaitScraped() error {
	body, err := awaitBody(http.DefaultClient, "http://"+in.coordinator+"/metrics",
		fmt.Sprintf("metapilot_kvass_targets{stage=\"confirmed\"} %d\n", in.meta.tenants.Load()*podsPerTenant))
	if err == nil && !bytes.Contains(body, []byte(`metapilot_kvass_targets_down{reason="Other"} 0`)) {
		return errors.New("some scrapes fail")
	}
	return err
}

func (in *installation) shardFiles() float64 {
	files, _ := filepath.Glob(filepath.Join(in.Dir, "shard", "jobs-*.yml")) // The pattern is valid.
	return float64(len(files))
}

// measureGrowth compares the CPU time of an idle window with that of a window in which tenants are added.
func (in *installation) measureGrowth(cost *fleetCost) error {
	in.othersFull.Store(true)
	time.Sleep(window)
	idle, err := in.usage()
	if err != nil {
		return err
	}
	files := in.shardFiles()
	for range addedTenants {
		in.meta.tenants.Add(1)
		time.Sleep(window / addedTenants)
	}
	cost.final, err = in.usage()
	if err != nil {
		return err
	}
	for name, after := range cost.final {
		idleCPU := idle[name].CPUSeconds - cost.started[name].CPUSeconds
		cpuPerTenant := (after.CPUSeconds - idle[name].CPUSeconds - idleCPU) / addedTenants
		fmt.Printf("%s: %.2f CPU s a minute at rest, %.2f for a new tenant, peak %.0f MiB\n", name, idleCPU, cpuPerTenant, after.PeakMiB)
		cost.cpuSecondsPerNewTenant += cpuPerTenant
	}
	cost.idleCores = (idle["coordinator"].CPUSeconds - cost.started["coordinator"].CPUSeconds) / window.Seconds()
	if added := in.shardFiles() - files; added != addedTenants {
		return fmt.Errorf("the real shard loaded %v of %d new tenants in time", added, addedTenants)
	}
	return in.awaitScraped()
}

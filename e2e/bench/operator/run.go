package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/e2e/bench"
)

// result holds the measurements for one fleet size.
type result struct {
	tenants               int
	setup                 time.Duration
	restored              bool
	idle                  idleResult
	pressure, outage, oom latencies
	shards                shardResult
}

// run measures each size, and rewrites the results after each one. It runs inside the namespaces.
func run(ctx context.Context, o options) error {
	if err := configureNamespaces(o.workDir); err != nil {
		return err
	}
	for _, folder := range []string{o.profiles, o.logs, o.snapshots} {
		if err := os.MkdirAll(cmp.Or(folder, o.workDir), 0o755); err != nil {
			return err
		}
	}
	var results []result
	for _, tenants := range o.sizes {
		r, err := (&benchRun{options: o, tenants: tenants}).measure(ctx)
		if err != nil {
			return fmt.Errorf("with %d tenants: %w", tenants, err)
		}
		results = append(results, r)
		fmt.Println("\nThe nodes and the tenants are simulated. The three programs, kube-apiserver and etcd are real.")
		if err := bench.Write(os.Stdout, o.out, "operator", rows(results)); err != nil {
			return err
		}
	}
	return nil
}

// benchRun holds the meta cluster, the simulator and the controllers while one fleet size is measured.
type benchRun struct {
	options
	tenants int
	// restored is true if the fleet comes from a snapshot.
	restored bool

	metaCluster *metaCluster
	cache       cache.Cache
	sim         *simulator
	programs    []*program // the measured ones
	started     int        // how many programs have been started
	// fail ends the run with an error.
	fail     context.CancelCauseFunc
	cleanups []func()
}

func (r *benchRun) measure(ctx context.Context) (_ result, err error) {
	began, measured := time.Now(), result{tenants: r.tenants}
	dataDir := filepath.Join(r.workDir, "etcd")
	defer os.RemoveAll(dataDir)
	r.restored, err = r.restoreSnapshot(dataDir)
	if err != nil {
		return measured, err
	}
	r.metaCluster, err = startMetaCluster(dataDir)
	if err != nil {
		return measured, err
	}
	ctx, r.fail = context.WithCancelCause(ctx)
	defer func() {
		err = cmp.Or(context.Cause(ctx), err)
		r.fail(nil)
		for _, cleanup := range slices.Backward(r.cleanups) {
			cleanup()
		}
		if stopErr := r.metaCluster.Stop(); stopErr != nil {
			log.Printf("warning: stopping the meta cluster: %v", stopErr)
		}
	}()
	for _, step := range []func(context.Context) error{r.metaCluster.install, r.startSimulation, r.startKwok, r.populate, r.saveSnapshot} {
		if err := step(ctx); err != nil {
			return measured, err
		}
	}
	measured.setup, measured.restored = time.Since(began), r.restored
	return r.measureFleet(ctx, measured)
}

func (r *benchRun) measureFleet(ctx context.Context, measured result) (_ result, err error) {
	measured.idle, err = r.measureIdle(ctx)
	if err != nil {
		return measured, err
	}
	measured.shards.unsharded, err = liveHeaps(ctx, r.programs)
	if err != nil {
		return measured, err
	}
	if r.incidents {
		measured.pressure, err = r.measurePressure(ctx)
		if err != nil {
			return measured, err
		}
		measured.outage, measured.oom, err = r.measureOutageAndOOM(ctx)
		if err != nil {
			return measured, err
		}
	}
	measured.shards.defaultShard, measured.shards.labeledShard, err = r.measureShards(ctx)
	return measured, err
}

func (r *benchRun) startSimulation(ctx context.Context) error {
	m, err := ctrl.NewManager(r.metaCluster.Env.Config, ctrl.Options{
		Scheme: r.metaCluster.Scheme(), Metrics: metricsserver.Options{BindAddress: "0"},
		Cache:      cache.Options{DefaultTransform: cache.TransformStripManagedFields()},
		Controller: config.Controller{MaxConcurrentReconciles: 8, SkipNameValidation: new(true)},
	})
	if err != nil {
		return err
	}
	r.cache = m.GetCache()
	r.sim = &simulator{apiReader: r.metaCluster, cache: r.cache, tenants: make([]tenant, r.tenants), started: time.Now()}
	r.sim.apiServerMetrics, r.sim.etcdMetrics, err = r.metaCluster.scrapeForTenants(ctx)
	if err != nil {
		return err
	}
	r.cleanups = append(r.cleanups, r.sim.stop)
	if err := errors.Join(setupWorkloads(ctx, m), r.sim.start()); err != nil {
		return err
	}
	go func() { r.fail(m.Start(ctx)) }()
	r.cache.WaitForCacheSync(ctx)
	return r.metaCluster.ServeMetricsAPI(ctx, r.sim.servePodMetrics)
}

func (r *benchRun) startKwok(context.Context) error {
	stages := filepath.Join(r.workDir, "stages.yaml")
	if err := os.WriteFile(stages, []byte(kwokStages), 0o644); err != nil {
		return err
	}
	return r.start(&program{name: "kwok"}, r.metaCluster.Env.KubeConfig,
		"--manage-all-nodes", "--node-lease-duration-seconds=0", "--config="+stages)
}

// startProgram starts a controller, with flags in place of what its pod would provide. Its leader election Lease is
// long, because the API server shares the cores with everything else and can stall for longer than the default allows.
func (r *benchRun) startProgram(name string, args ...string) error {
	kubeconfig, err := r.metaCluster.Kubeconfig(name)
	if err != nil {
		return err
	}
	switch name {
	case operatorName:
		args = append(args, "--etcd-agent-image=example.org/etcd-agent")
	case scalerName:
		args = append(args, "--kubelet-ca-file="+r.kubeletCAFile())
	}
	r.started++
	p := &program{name: name, host: fmt.Sprint("127.0.1.", r.started)}
	r.programs = append(r.programs, p)
	return r.start(p, kubeconfig, append(args, "--leader-election-namespace="+systemNamespace, "--health-probe-bind-address=0",
		"--leader-election-lease-duration=70s", "--leader-election-renew-deadline=60s",
		fmt.Sprintf("--metrics-bind-address=%s:%d", p.host, metricsPort), fmt.Sprintf("--pprof-bind-address=%s:%d", p.host, pprofPort))...)
}

func (r *benchRun) start(p *program, kubeconfig []byte, args ...string) error {
	logFile := filepath.Join(cmp.Or(r.logs, r.workDir), fmt.Sprintf("%s-%d-%d.log", p.name, r.tenants, r.started))
	if err := p.start(r.workDir, logFile, kubeconfig, r.fail, args...); err != nil {
		return err
	}
	r.cleanups = append(r.cleanups, p.stop)
	return nil
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	// The intervals that the operator gives an agent by default.
	deltaInterval = 4 * time.Second
	idleInterval  = 2 * time.Minute

	writePeriod = 10 * time.Millisecond
	podKey      = "/registry/pods/default/steady"
)

// measureImpact returns what a backup costs: the latency of etcd's writes, and requests to the bucket.
func (t *trial) measureImpact(ctx context.Context) (rows []bench.Row, err error) {
	dataDir := t.Path("source")
	defer os.RemoveAll(dataDir)
	t.source, err = t.startEtcd(ctx, dataDir)
	if err != nil {
		return nil, err
	}
	defer t.source.stop()
	fmt.Fprintln(os.Stderr, "requests of a busy and of an idle backup")
	if rows, err = t.measurePuts(ctx); err != nil {
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "%d MiB: write latency\n", t.size)
	if err := t.source.fill(ctx, t.size<<20); err != nil {
		return nil, err
	}
	t.storage.Prefix += "-latency"
	start := time.Now()
	p99WithAgent, err := t.source.writeSteadily(ctx, podKey, func() error { return errors.Join(t.fullCycle(ctx), t.stopBackup()) })
	if err != nil {
		return nil, err
	}
	drill := agentapi.PrepareOptions{Storage: t.storage, ScratchDir: t.Dir, Drill: true}
	p99WithDrill, err := t.source.writeSteadily(ctx, podKey, func() error { return t.runAgent(ctx, drill.Args()) })
	if err != nil {
		return nil, err
	}
	p99Baseline, err := t.source.writeSteadily(ctx, podKey, sleepFunc(ctx, min(time.Since(start), time.Minute)))
	rows = append(rows, bench.Plain("drill_write_p99_ratio", "ratio", p99WithDrill/p99Baseline,
		fmt.Sprintf("%.1f ms during a restore drill whose scratch space is on etcd's disk", p99WithDrill*1000)))
	rows = append(rows, bench.AtMost("agent_rss_mib_while_verifying", "MiB", t.rssMiB, 128,
		"peak RSS, with mapped file pages, while a scheduled snapshot is compared with the replayed chain"))
	return append(rows, bench.AtMost("backup_write_p99_ratio", "ratio", p99WithAgent/p99Baseline, 2, fmt.Sprintf("%d MiB, 100 puts/s: "+
		"%.1f ms through two snapshots, a verification and a catch-up, and %.1f ms without the agent; all processes share "+
		"the machine", t.size, p99WithAgent*1000, p99Baseline*1000))), err
}

// fullCycle lets the agent take a snapshot, stops it so that it falls behind, and restarts it. The agent then catches
// up, and takes another snapshot that it verifies against the first one and its deltas.
func (t *trial) fullCycle(ctx context.Context) error {
	if err := errors.Join(t.startBackup(ctx), t.stopBackup(), sleepFunc(ctx, 4*t.options.writeDuration)()); err != nil {
		return err
	}
	restart := time.Now()
	t.schedule = "@every 1s"
	if err := t.startBackup(ctx); err != nil {
		return err
	}
	return t.awaitStatus(ctx, "the verified snapshot", func(s agentapi.BackupStatus) bool {
		return s.LastSnapshot != nil && s.LastSnapshot.Time.After(restart)
	})
}

// putLog is an S3 proxy handler that records the time of each upload.
type putLog struct {
	next  http.Handler
	mu    sync.Mutex
	times []time.Time
}

func (l *putLog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPut || r.Method == http.MethodPost {
		l.mu.Lock()
		l.times = append(l.times, time.Now())
		l.mu.Unlock()
	}
	l.next.ServeHTTP(w, r)
}

// take returns the recorded upload times, and clears them.
func (l *putLog) take() (times []time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	times, l.times = l.times, nil
	return times
}

func (t *trial) measurePuts(ctx context.Context) (rows []bench.Row, err error) {
	target, err := url.Parse(t.s3.URL)
	if err != nil {
		return nil, err
	}
	puts := &putLog{next: httputil.NewSingleHostReverseProxy(target)}
	proxy := httptest.NewServer(puts)
	defer proxy.Close()
	t.storage.Endpoint = proxy.URL
	defer func() { t.storage.Endpoint, err = t.s3.URL, errors.Join(err, t.stopBackup()) }()
	if err := t.startBackup(ctx); err != nil {
		return nil, err
	}
	var putTimes []time.Time
	_, err = t.source.writeSteadily(ctx, podKey, func() error {
		err := sleepFunc(ctx, 2*deltaInterval)()
		puts.take()
		err = errors.Join(err, sleepFunc(ctx, time.Minute)())
		putTimes = puts.take()
		return err
	})
	if err = errors.Join(err, t.catchUp(ctx)); err != nil || len(putTimes) < 2 {
		return nil, errors.Join(err, fmt.Errorf("the busy agent has made %d uploads", len(putTimes)))
	}
	puts.take()
	window := idleInterval + 2*deltaInterval
	_, err = t.source.writeSteadily(ctx, "/registry/leases/kube-node-lease/steady", sleepFunc(ctx, window))
	return []bench.Row{
		bench.AtMost("idle_puts_per_minute", "requests", float64(len(puts.take()))/window.Minutes(), 1,
			"PUTs to the bucket while only a Lease changes"),
		bench.AtMost("busy_puts_per_minute", "requests", float64(len(putTimes)-1)/putTimes[len(putTimes)-1].Sub(putTimes[0]).Minutes(), 15,
			"PUTs to the bucket while a pod changes 100 times a second, with the default deltaInterval"),
	}, err
}

func sleepFunc(ctx context.Context, duration time.Duration) func() error {
	return func() error {
		_ = sleep.For(ctx, duration)
		return ctx.Err()
	}
}

// writeSteadily writes a key until the function during returns, and returns the p99 latency in seconds. A write does
// not wait for the previous one, so a stall counts for all writes that it delays.
func (m *member) writeSteadily(ctx context.Context, key string, during func() error) (p99 float64, err error) {
	var (
		writes    sync.WaitGroup
		mu        sync.Mutex
		latencies []float64
		writeErr  error
	)
	write := func() {
		start := time.Now()
		_, err := m.client.Put(ctx, key, compressibleValue(smallBytes))
		mu.Lock()
		defer mu.Unlock()
		latencies, writeErr = append(latencies, time.Since(start).Seconds()), cmp.Or(writeErr, err)
	}
	done, ticker := make(chan error), time.NewTicker(writePeriod)
	defer ticker.Stop()
	go func() { done <- during() }()
	for {
		writes.Go(write)
		select {
		case <-ticker.C:
		case err := <-done:
			writes.Wait()
			slices.Sort(latencies)
			return latencies[len(latencies)*99/100], errors.Join(err, writeErr)
		}
	}
}

// liveBytes returns the size of the database after a compaction and a defragmentation.
func (m *member) liveBytes(ctx context.Context, revision int64) (int64, error) {
	if _, err := m.client.Compact(ctx, revision, clientv3.WithCompactPhysical()); err != nil {
		return 0, err
	}
	if _, err := m.client.Defragment(ctx, m.url); err != nil {
		return 0, err
	}
	status, err := m.client.Status(ctx, m.url)
	if err != nil {
		return 0, err
	}
	return status.DbSizeInUse, nil
}

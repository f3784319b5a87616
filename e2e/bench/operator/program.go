package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/e2e/internal/process"
)

const (
	operatorName    = "master-operator"
	scalerName      = "cluster-scaler"
	recommenderName = "workload-recommender"

	metricsPort, pprofPort = 8080, 6060
)

var programNames = []string{operatorName, scalerName, recommenderName}

// program is a controller, or kwok, that runs as a child process.
type program struct {
	name string
	// host is the loopback address of its metrics and pprof endpoints.
	host string
	*process.Process
	stopped atomic.Bool
}

// start runs the program from workDir. If it exits by itself, fail is called with the end of its log.
func (p *program) start(workDir, logFile string, kubeconfig []byte, fail func(error), args ...string) (err error) {
	kubeconfigFile := filepath.Join(workDir, p.name+p.host+".kubeconfig")
	if err := os.WriteFile(kubeconfigFile, kubeconfig, 0o600); err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(workDir, p.name), args...)
	cmd.Env = []string{"KUBECONFIG=" + kubeconfigFile, "HOME=" + workDir}
	p.Process, err = process.Start(cmd, logFile)
	if err != nil {
		return err
	}
	go func() {
		err := p.Wait()
		if p.stopped.Load() {
			return
		}
		fail(errors.Join(fmt.Errorf("%s has exited; its log ends with:\n%s", p.name, p.LogTail()), err))
	}()
	return nil
}

func (p *program) stop() {
	p.stopped.Store(true)
	p.Kill()
}

// sample is the state of a program, from its own metrics.
type sample struct {
	at                        time.Time
	cpuSeconds, rss, liveHeap float64
	goroutines, openFiles     float64
	reconciles                map[string]float64 // by controller
	shardTenants              int
}

func (p *program) sample(ctx context.Context) (sample, error) {
	text, err := process.Get(ctx, http.DefaultClient, fmt.Sprintf("http://%s:%d/metrics", p.host, metricsPort))
	if err != nil {
		return sample{}, fmt.Errorf("scraping %s: %w", p.name, err)
	}
	return parseSample(text, time.Now())
}

func parseSample(text []byte, at time.Time) (sample, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if err != nil {
		return sample{}, err
	}
	s := sample{at: at, reconciles: map[string]float64{}}
	for name, into := range map[string]*float64{
		"process_cpu_seconds_total": &s.cpuSeconds, "process_resident_memory_bytes": &s.rss,
		"go_gc_heap_live_bytes": &s.liveHeap, "go_goroutines": &s.goroutines, "process_open_fds": &s.openFiles,
	} {
		series := families[name].GetMetric()
		if len(series) != 1 {
			return s, fmt.Errorf("metric %s is missing", name)
		}
		*into = series[0].GetGauge().GetValue() + series[0].GetCounter().GetValue()
	}
	for _, series := range families["metapilot_shard_tenants"].GetMetric() {
		s.shardTenants += int(series.GetGauge().GetValue())
	}
	for _, series := range families["controller_runtime_reconcile_total"].GetMetric() {
		for _, label := range series.GetLabel() {
			if label.GetName() == "controller" {
				s.reconciles[label.GetValue()] += series.GetCounter().GetValue()
			}
		}
	}
	return s, nil
}

func (p *program) writeProfiles(ctx context.Context, folder string, tenants int) error {
	return process.SaveProfiles(ctx, fmt.Sprint(p.host, ":", pprofPort), fmt.Sprintf("%s/%s-%d", folder, p.name, tenants))
}

// machineCPUSeconds returns how long the machine's cores have been busy, in total.
func machineCPUSeconds() (float64, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, err
	}
	const ticksPerSecond = 100
	var user, nice, system, idle, ioWait, irq, softIRQ float64
	_, err = fmt.Sscan(string(bytes.TrimPrefix(stat, []byte("cpu"))), &user, &nice, &system, &idle, &ioWait, &irq, &softIRQ)
	return (user + nice + system + irq + softIRQ) / ticksPerSecond, err
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/internal/format/units"
)

// scaler is a running cluster-scaler.
type scaler struct {
	*process.Process
	metrics, pprof string // addresses
	started        time.Time
}

func (r *run) startScaler(binary string) (*scaler, error) {
	kubeconfig, err := r.Kubeconfig("cluster-scaler")
	if err := errors.Join(err, r.Write("scaler.kubeconfig", string(kubeconfig))); err != nil {
		return nil, err
	}
	s := &scaler{metrics: process.FreeAddress(), pprof: process.FreeAddress(), started: time.Now()}
	// etcd and the API server get the CPU first, because in production they do not share it with the scaler.
	cmd := exec.Command("nice", "-n", "10", binary, "--metrics-address="+s.metrics, "--pprof-address="+s.pprof,
		"--health-address="+process.FreeAddress(), "--leader-namespace=metapilot-system")
	cmd.Args = append(cmd.Args, strings.Fields(r.opts.flags)...)
	cmd.Env = []string{
		"KUBECONFIG=" + r.Path("scaler.kubeconfig"),
		"KUBE_FEATURE_WatchListClient=false",                          // Without a watch cache, streaming a list takes minutes.
		fmt.Sprintf("GOMEMLIMIT=%d", units.GoMemLimit(maxRSSMiB*mib)), // In a pod, it is derived from the cgroup.
	}
	s.Process, err = process.Start(cmd, filepath.Join(cmp.Or(r.opts.debugDir, r.Dir), fmt.Sprintf("cluster-scaler-%d.log", r.tenants)))
	return s, err
}

const mib = 1 << 20

// metric returns the sum of the series that have the labels.
func (s *scaler) metric(ctx context.Context, name string, labels ...string) (float64, error) {
	raw, err := process.Get(ctx, http.DefaultClient, "http://"+s.metrics+"/metrics")
	if err != nil {
		return 0, err
	}
	return sumOf(raw, name, labels...)
}

func sumOf(raw []byte, name string, labels ...string) (sum float64, err error) {
	labeled, unlabeled := name+"{", name+" "
	for line := range strings.Lines(string(raw)) {
		named := strings.HasPrefix(line, labeled) || strings.HasPrefix(line, unlabeled)
		if !named || slices.ContainsFunc(labels, func(label string) bool { return !strings.Contains(line, label) }) {
			continue
		}
		value := line[strings.LastIndexByte(line, ' ')+1:] // Label values may contain spaces too.
		n, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err != nil {
			return 0, fmt.Errorf("reading %q: %w", line, err)
		}
		sum += n
	}
	return sum, nil
}

const scalerController = `controller="clusterscaler"`

// reconciles returns the number of finished reconciles, and the depth of the workqueue.
func (s *scaler) reconciles(ctx context.Context) (finished, queueDepth float64, err error) {
	raw, err := process.Get(ctx, http.DefaultClient, "http://"+s.metrics+"/metrics")
	if err != nil {
		return 0, 0, err
	}
	finished, err = sumOf(raw, "controller_runtime_reconcile_total", scalerController)
	queueDepth, depthErr := sumOf(raw, "workqueue_depth", scalerController)
	return finished, queueDepth, errors.Join(err, depthErr)
}

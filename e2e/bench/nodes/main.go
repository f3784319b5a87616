// Command nodes measures planning and draining on simulated nodes. etcd, kube-apiserver, kube-controller-manager and
// kube-scheduler are real, and kwok stands in for the kubelets.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"go.uber.org/zap/zapcore"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/metapilot/metapilot/e2e/bench"
)

func main() {
	out := flag.String("out", "../bench", "Folder for nodes.json.")
	nodes := flag.Int("nodes", 1000, "Number of nodes, a multiple of 100. There are ten pods for each.")
	flag.Parse()
	ctrl.SetLogger(zap.New(zap.Level(zapcore.ErrorLevel)))
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	ctx, cancel := context.WithTimeout(ctx, 14*time.Minute)
	err := run(ctx, *out, *nodes)
	cancel()
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out string, nodes int) (err error) {
	if nodes < 100 || nodes%100 != 0 {
		return fmt.Errorf("invalid -nodes %d: use a multiple of 100", nodes)
	}
	p, err := newPlane(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.stop()) }()
	if err := p.start(); err != nil {
		return err
	}
	if err := p.populate(ctx, nodes); err != nil {
		return err
	}
	planRows, err := p.measurePlan(ctx, nodes)
	if err != nil {
		return err
	}
	drainRows, err := p.measureDrains(ctx, nodes)
	if err != nil {
		return err
	}
	return bench.Write(os.Stdout, out, "nodes", append(planRows, drainRows...))
}

func progress(what string) { fmt.Fprintln(os.Stderr, time.Now().Format(time.TimeOnly), what) }

// Command nodes measures planning and draining on simulated nodes. etcd, kube-apiserver, kube-controller-manager and
// kube-scheduler are real, and kwok stands in for the kubelets.
package main

import (
	"context"
	"flag"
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
	bench.Main("nodes", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 14*time.Minute)
		defer cancel()
		return run(ctx, *out, *nodes)
	})
}

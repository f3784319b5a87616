// Command nodes measures planning and draining on simulated nodes. etcd, kube-apiserver, kube-controller-manager and
// kube-scheduler are real, and kwok stands in for the kubelets.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"go.uber.org/zap/zapcore"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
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

// Command operator measures the master-operator, the cluster-scaler and the workload-recommender with many tenants.
// The three programs, etcd and kube-apiserver are real. The nodes and the tenants are simulated.
package main

import (
	"context"

	"go.uber.org/zap/zapcore"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/metapilot/metapilot/e2e/bench"
)

func main() {
	ctrl.SetLogger(zap.New(zap.Level(zapcore.ErrorLevel)))
	bench.Main("operator", func(ctx context.Context) error {
		o, err := parseOptions()
		if err != nil {
			return err
		}
		if o.workDir == "" {
			return runIsolated(ctx, o)
		}
		return run(ctx, o)
	})
}

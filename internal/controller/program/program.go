// Package program holds the startup code that all controllers share: flags, logging, leader election, the manager, and
// its health and metrics endpoints.
package program

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/fluxcd/pkg/runtime/logger"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	managerconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/jsonwatch"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// Lease returns a reference to a controller's leader election Lease, for events about the controller as a whole.
func (o *Options) Lease(name string) *coordinationv1.Lease {
	namespace := o.namespace
	if namespace == "" {
		own, err := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace") // as leader election finds it
		if err != nil {
			own = []byte(metav1.NamespaceDefault)
		}
		namespace = strings.TrimSpace(string(own))
	}
	return &coordinationv1.Lease{Namespace: namespace, Name: name}
}

// shutdownTimeout is short because a worker can hang on a closed queue in controller-runtime v0.24.1, which delays the
// failover (kubernetes-sigs/controller-runtime#3538).
const shutdownTimeout = 5 * time.Second

// cacheSyncTimeout is long because listing 10,000 tenants can take minutes, and a restart would repeat the lists.
const cacheSyncTimeout = 30 * time.Minute

// Manager returns a manager that elects its leader under name. It leaves rate limiting to API Priority and Fairness.
func (o *Options) Manager(name string, cacheOptions cache.Options, add ...func(*runtime.Scheme) error) (ctrl.Manager, error) {
	logger.SetLogger(logger.NewLogger(o.loggerOptions()))
	config, err := ctrl.GetConfig()
	if err != nil {
		return nil, err
	}
	config.QPS, config.Burst = -1, -1
	config.DisableCompression = true // Within a cluster, compression costs more than it saves.
	scheme := runtime.NewScheme()
	for _, register := range append(add, clientgoscheme.AddToScheme, v1alpha1.AddToScheme) {
		if err := register(scheme); err != nil {
			return nil, err
		}
	}
	if err := o.waitForAPIServer(config, name); err != nil {
		return nil, err
	}
	lease, err := o.setShard(name, config)
	if err != nil {
		return nil, err
	}
	m, err := ctrl.NewManager(config, ctrl.Options{
		BaseContext: func() context.Context { return shard.Into(context.Background(), o.Shard()) },

		Scheme: scheme, Cache: o.Shard().FilterCache(cacheOptions), NewCache: jsonwatch.NewCache,
		Metrics: o.metricsOptions(), HealthProbeBindAddress: o.probeAddress, PprofBindAddress: o.pprofAddress,
		LeaderElection: o.election.Enable, LeaderElectionID: lease, LeaderElectionNamespace: o.namespace,
		LeaderElectionReleaseOnCancel: o.election.ReleaseOnCancel, LeaseDuration: &o.election.LeaseDuration,
		RenewDeadline: &o.election.RenewDeadline, RetryPeriod: &o.election.RetryPeriod,
		GracefulShutdownTimeout: new(shutdownTimeout), Controller: managerconfig.Controller{CacheSyncTimeout: cacheSyncTimeout},
	})
	if err == nil && o.Shard() != nil {
		err = o.Shard().SetupWithManager(m)
	}
	if err != nil {
		return nil, err
	}
	return m, errors.Join(m.AddHealthzCheck("ping", healthz.Ping), m.AddReadyzCheck("ping", healthz.Ping))
}

// Run runs the manager until ctx is canceled. A shutdown timeout is logged, but is not an error.
func Run(ctx context.Context, m ctrl.Manager) error {
	// Derive GOMEMLIMIT from the container's limit, and refresh it because containers are resized in place.
	if _, err := memlimit.Set(memlimit.WithRefreshInterval(ctx, time.Minute)); err != nil {
		m.GetLogger().Info("Running without a soft memory limit (GOMEMLIMIT)", "reason", err.Error())
	}
	err := m.Start(ctx)
	if ctx.Err() != nil && errors.Is(err, context.DeadlineExceeded) {
		m.GetLogger().Info("Shutdown timed out waiting for workers", "reason", err.Error())
		return nil
	}
	return err
}

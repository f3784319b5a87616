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
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	managerconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/jsonwatch"
	"github.com/metapilot/metapilot/internal/shard"
)

// Lease is the one by which the program of the given name leads: events of the program as a whole are about it.
func (o *Options) Lease(name string) *coordinationv1.Lease {
	namespace := o.namespace
	if namespace == "" {
		own, err := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace") // as leader election finds it
		if err != nil {
			own = []byte(metav1.NamespaceDefault)
		}
		namespace = strings.TrimSpace(string(own))
	}
	return &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
}

// ending is how long workers have to end before the lease is given up all the same. They end at once, but for one that may wait for ever on the queue that was
// closed (kubernetes-sigs/controller-runtime#3538, mended after v0.24.1): meanwhile nobody would lead.
const ending = 5 * time.Second

// reading is how long the first lists may take. Those of ten thousand tenants take minutes where the API server is busy, and a program that gives up has it send
// all of them again.
const reading = 30 * time.Minute

// Manager makes the manager of a program that leads under the given name. The API server's priority and fairness limits its requests, and
// knows why, so the client does not.
func (o *Options) Manager(name string, narrowed cache.Options, add ...func(*runtime.Scheme) error) (ctrl.Manager, error) {
	logger.SetLogger(logger.NewLogger(o.loggerOptions()))
	config, err := ctrl.GetConfig()
	if err != nil {
		return nil, err
	}
	config.QPS, config.Burst = -1, -1
	config.DisableCompression = true // within a cluster the network costs less than packing tens of MB and unpacking them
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

		Scheme: scheme, Cache: narrowed, NewCache: jsonwatch.NewCache,
		Metrics: o.metricsOptions(), HealthProbeBindAddress: o.probeAddress, PprofBindAddress: o.pprofAddress,
		LeaderElection: o.election.Enable, LeaderElectionID: lease, LeaderElectionNamespace: o.namespace,
		LeaderElectionReleaseOnCancel: o.election.ReleaseOnCancel, LeaseDuration: &o.election.LeaseDuration,
		RenewDeadline: &o.election.RenewDeadline, RetryPeriod: &o.election.RetryPeriod,
		GracefulShutdownTimeout: ptr.To(ending), Controller: managerconfig.Controller{CacheSyncTimeout: reading},
	})
	if err == nil && o.Shard() != nil {
		err = o.Shard().SetupWithManager(m)
	}
	if err != nil {
		return nil, err
	}
	return m, errors.Join(m.AddHealthzCheck("ping", healthz.Ping), m.AddReadyzCheck("ping", healthz.Ping))
}

// Run the manager until the context ends. A worker that does not end in time is no failure then: who has asked the program to end would take it for one.
func Run(ctx context.Context, m ctrl.Manager) error {
	// Garbage is collected harder before the container's limit is met. It is read again, as containers are resized in place.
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

// Package program is what Metapilot's controllers have in common as programs: flags, the manager, its probes and its metrics.
//
// It owns how a program starts and knows no controller.
package program

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/spf13/pflag"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	managerconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/jsonwatch"
)

// Options are the flags that every program has.
type Options struct {
	Workers        int
	metricsAddress string
	probeAddress   string
	pprofAddress   string
	leaderElection bool
	namespace      string // of the leader's lease; the pod's own if empty
	development    bool
	version        bool
}

// Register adds the flags. What workers work on is told to the user.
func (o *Options) Register(f *pflag.FlagSet, what string) {
	f.StringVar(&o.metricsAddress, "metrics-address", ":8080", "where metrics are served; 0 for nowhere")
	f.StringVar(&o.probeAddress, "health-address", ":8081", "where /healthz and /readyz are served; 0 for nowhere")
	f.StringVar(&o.pprofAddress, "pprof-address", "", "where profiles of its own memory and CPU are served, such as 127.0.0.1:6060; empty for nowhere")
	f.IntVar(&o.Workers, "workers", 32, what+" that are worked on at the same time")
	f.BoolVar(&o.leaderElection, "leader-elect", true, "let only one of several of this program work")
	f.StringVar(&o.namespace, "leader-namespace", "", "namespace of the leader's lease; that of the program's pod if empty")
	f.BoolVar(&o.development, "development", false, "log for people instead of machines")
	f.BoolVar(&o.version, "version", false, "print the version and exit")
}

// Check tells what is wrong with the flags. For --version it returns an error that ExitCode recognizes.
func (o *Options) Check() error {
	if o.version {
		return errVersionRequested
	}
	if o.Workers < 1 {
		return fmt.Errorf("--workers %d: give a number from 1", o.Workers)
	}
	return nil
}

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
	ctrl.SetLogger(zap.New(zap.UseDevMode(o.development)))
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
	m, err := ctrl.NewManager(config, ctrl.Options{
		Scheme: scheme, Cache: narrowed, NewCache: jsonwatch.NewCache,
		Metrics: metricsserver.Options{BindAddress: o.metricsAddress}, HealthProbeBindAddress: o.probeAddress, PprofBindAddress: o.pprofAddress,
		LeaderElection: o.leaderElection, LeaderElectionID: name, LeaderElectionNamespace: o.namespace,
		LeaderElectionReleaseOnCancel: true, GracefulShutdownTimeout: ptr.To(ending), Controller: managerconfig.Controller{CacheSyncTimeout: reading},
	})
	if err != nil {
		return nil, err
	}
	return m, errors.Join(m.AddHealthzCheck("ping", healthz.Ping), m.AddReadyzCheck("ping", healthz.Ping))
}

// Run the manager until the context ends. A worker that does not end in time is no failure then: who has asked the program to end would take it for one.
func Run(ctx context.Context, m ctrl.Manager) error {
	// Garbage is collected harder before the container's limit is met. It is read again, as containers are resized in place.
	if _, err := memlimit.Set(memlimit.WithRefreshInterval(ctx, time.Minute)); err != nil {
		m.GetLogger().Info("Runs without a soft limit of its memory", "reason", err.Error())
	}
	err := m.Start(ctx)
	if ctx.Err() != nil && errors.Is(err, context.DeadlineExceeded) {
		m.GetLogger().Info("Ended without some of its workers", "reason", err.Error())
		return nil
	}
	return err
}

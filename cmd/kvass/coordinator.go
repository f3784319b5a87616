package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"uuid"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"

	"github.com/metapilot/metapilot/internal/sleep"
	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/coordinator/lead"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/coordinator/web"
)

func coordinatorCommand() *cobra.Command {
	o := &options{}
	c := &cobra.Command{
		Use: "coordinator", Short: "Discover targets and assign them to shards", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := errors.Join(o.validateAndComplete(), o.checkLastGood()); err != nil {
				return err
			}
			return run(c.Context(), o)
		},
	}
	o.flags(c.Flags())
	return c
}

func run(ctx context.Context, o *options) error {
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	klog.SetSlogLogger(log)
	// Derive GOMEMLIMIT from the container's limit, and refresh it because containers are resized in place.
	if _, err := memlimit.Set(memlimit.WithRefreshInterval(ctx, time.Minute)); err != nil {
		log.Info("Running without a soft memory limit", "reason", err)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	kube, err := o.kubernetesClient()
	if err != nil {
		return err
	}
	provider, candidate, err := o.providerAndCandidate(kube, log)
	if err != nil {
		return err
	}
	discoverer, err := discovery.New(ctx, log, registry, o.removalDelay)
	if err != nil {
		return err
	}
	discoverer.Kubeconfig = o.kubeconfig
	client, err := o.access.Client()
	if err != nil {
		return err
	}
	c := coordinator.New(o.Options, coordinator.Deps{
		Discovery: discoverer, Estimator: estimate.New(ctx, log, o.estimate), Shards: provider, HTTP: client, Log: log, Registry: registry,
		LastGood: o.lastGoodStore(kube),
	})
	listener, err := net.Listen("tcp", o.listen)
	if err != nil {
		return err
	}
	log.Info("Listening", "address", listener.Addr())
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make(chan error, 2)
	go func() { errs <- o.access.Serve(ctx, listener, web.Handler(c, registry, o.access.Guard)) }()
	// Load and watch the configuration after the server starts: for a large fleet, parsing outlasts a liveness probe.
	if err := c.Follow(ctx, o.config); err != nil {
		return err
	}
	go discoverer.Run(ctx)
	go c.Run(ctx)
	go func() { errs <- runLeaderElection(ctx, candidate, c, log) }()
	return <-errs
}

// rejoinDelay is the wait after losing leadership, which gives another coordinator time to take over.
const rejoinDelay = 10 * time.Second

// runLeaderElection takes part in the leader election, and rejoins it after each loss, until ctx is canceled.
func runLeaderElection(ctx context.Context, candidate lead.Candidate, c *coordinator.Coordinator, log *slog.Logger) error {
	for ctx.Err() == nil {
		if err := candidate.Run(ctx, c.Lead); err != nil {
			return err
		}
		if sleep.For(ctx, rejoinDelay) == nil {
			log.Info("Rejoining leader election")
		}
	}
	return nil
}

// kubernetesClient returns nil if no flag needs the API server.
func (o *options) kubernetesClient() (kubernetes.Interface, error) {
	if len(o.statefulSets) == 0 && o.leaderLease == "" && o.lastGoodSecret == "" {
		return nil, nil
	}
	config, err := clientcmd.BuildConfigFromFlags("", o.kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("loading the kubeconfig: %w", err)
	}
	return kubernetes.NewForConfig(config)
}

// lastGoodStore returns nil without --config.last-good-secret.
func (o *options) lastGoodStore(client kubernetes.Interface) coordinator.Store {
	namespace, name, found := strings.Cut(o.lastGoodSecret, "/")
	if !found {
		return nil
	}
	return coordinator.SecretStore{Client: client, Namespace: namespace, Name: name}
}

// providerAndCandidate returns the shard provider and the leader election that the flags select.
func (o *options) providerAndCandidate(client kubernetes.Interface, log *slog.Logger) (shards.Provider, lead.Candidate, error) {
	candidate, err := o.setUpLeaderElection(client)
	if o.shardsFile != "" {
		return shards.Static{Path: o.shardsFile}, candidate, err
	}
	if len(o.statefulSets) == 0 {
		folder, absErr := filepath.Abs(o.folder)
		local := &shards.Processes{Command: strings.Fields(o.command), Folder: folder, Scheme: o.scheme, Port: o.port, Log: log}
		return local, candidate, errors.Join(err, absErr)
	}
	return &shards.StatefulSet{
		Client: client, Namespace: o.namespace, Names: o.statefulSets, Scheme: o.scheme, Port: o.port, Zones: o.Zone != "", Log: log,
	}, candidate, err
}

func (o *options) setUpLeaderElection(client kubernetes.Interface) (lead.Candidate, error) {
	if o.leaderLease == "" {
		o.leaderFile = cmp.Or(o.leaderFile, o.config+".leader")
		o.Kept = cmp.Or(o.Kept, o.leaderFile+".config") // The default of --config.last-good-file.
		return lead.File{Path: o.leaderFile}, nil
	}
	namespace, name, ok := strings.Cut(o.leaderLease, "/")
	if !ok {
		return nil, fmt.Errorf("invalid --leader.lease %q: expected namespace/name", o.leaderLease)
	}
	host, err := os.Hostname()
	return lead.Lease{Client: client, Namespace: namespace, Name: name, Identity: host + "_" + uuid.NewV4().String()}, err
}

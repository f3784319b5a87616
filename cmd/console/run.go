package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"
	certutil "k8s.io/client-go/util/cert"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/certwatcher"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/metapilot/metapilot/console"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/internal/version"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

type options struct {
	region                 console.Region
	kubeconfig, certDir    string
	address, healthAddress string
	prometheus             promclient.Options
	version                bool
}

func (o *options) flags() *pflag.FlagSet {
	f := pflag.NewFlagSet("console", pflag.ContinueOnError)
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "Path to a kubeconfig. If empty, the pod's ServiceAccount is used.")
	f.StringVar(&o.address, "bind-address", ":8443", "Address of the UI, which is served over TLS.")
	f.StringVar(&o.healthAddress, "health-probe-bind-address", ":8081", "Address of /healthz and /readyz.")
	f.StringVar(&o.certDir, "cert-dir", "",
		"Directory with tls.crt and tls.key, which are reloaded on change. If empty, a self-signed certificate is used.")
	f.StringVar(&o.region.Name, "region", "default", "Name of this meta cluster in the UI.")
	f.StringVar(&o.region.SystemNamespace, "system-namespace", "metapilot-system", "Namespace of Metapilot's controllers.")
	f.StringVar(&o.region.KvassURL, "kvass-url", "", "URL of kvass's status page, for a link.")
	f.StringVar(&o.prometheus.URL, "prometheus-url", "", "URL of the Prometheus with container usage, for charts.")
	f.BoolVar(&o.version, "version", false, "Print the version and exit.")
	o.prometheus.BindFlags(f)
	return f
}

func run(ctx context.Context, args []string) error {
	var o options
	f := o.flags()
	switch err := f.Parse(args); {
	case errors.Is(err, pflag.ErrHelp):
		return nil
	case err != nil:
		return err
	case f.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", f.Arg(0))
	case o.version:
		fmt.Fprintln(os.Stdout, "console version", version.String())
		return nil
	}
	ctrllog.SetLogger(klog.Background())
	return o.serve(ctx)
}

func (o *options) serve(ctx context.Context) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	c, err := o.console(ctx)
	if err != nil {
		return err
	}
	tlsConfig, err := o.tlsConfig(ctx, group)
	if err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", o.address)
	if err != nil {
		return fmt.Errorf("invalid --bind-address: %w", err)
	}
	klog.InfoS("Serving the console", "address", listener.Addr(), "version", version.String())
	group.Go(func() error { return c.Serve(ctx, tls.NewListener(listener, tlsConfig)) })
	group.Go(func() error { return serveHealth(ctx, o.healthAddress) })
	return group.Wait()
}

func (o *options) console(ctx context.Context) (_ *console.Console, err error) {
	if o.region.Config, err = clientcmd.BuildConfigFromFlags("", o.kubeconfig); err != nil {
		return nil, fmt.Errorf("cannot load a kubeconfig: %w", err)
	}
	if o.prometheus.URL != "" {
		if o.region.Usage, err = fleetreport.Connect(o.prometheus); err != nil {
			return nil, err
		}
	}
	return console.NewShared(ctx, o.region)
}

// tlsConfig uses the certificate in --cert-dir, or else a self-signed one. The UI is never served over plain HTTP,
// because every request carries a viewer's token.
func (o *options) tlsConfig(ctx context.Context, group *errgroup.Group) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	if o.certDir == "" {
		cert, key, err := certutil.GenerateSelfSignedCertKey("localhost", []net.IP{net.IPv4(127, 0, 0, 1)}, nil)
		if err != nil {
			return nil, err
		}
		pair, err := tls.X509KeyPair(cert, key)
		config.Certificates = []tls.Certificate{pair}
		return config, err
	}
	watcher, err := certwatcher.New(filepath.Join(o.certDir, corev1.TLSCertKey), filepath.Join(o.certDir, corev1.TLSPrivateKeyKey))
	if err != nil {
		return nil, fmt.Errorf("invalid --cert-dir: %w", err)
	}
	group.Go(func() error { return watcher.Start(ctx) })
	config.GetCertificate = watcher.GetCertificate
	return config, nil
}

// serveHealth serves the probes. It reports ready before the caches have synced, as the UI explains missing data.
func serveHealth(ctx context.Context, address string) error {
	mux := http.NewServeMux()
	for _, pattern := range []string{"GET /healthz", "GET /readyz"} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	}
	server := &http.Server{Addr: address, Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving health probes: %w", err)
	}
	return nil
}

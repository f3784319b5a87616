package tenant

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/internal/credentials/userconfig"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/internal/sleep"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// dialTimeout is how long a new connection waits for an API server that is restarting.
const dialTimeout = time.Minute

// loopback is the address that clients of the tunnel use. Every tenant's serving certificate includes it.
const loopback = "127.0.0.1"

var errNoAPIServer = errors.New("no API server is ready")

// tunnel connects to a tenant's API by port-forwarding through the meta cluster. TLS is still terminated by the tenant.
type tunnel struct {
	meta        client.Client
	tenant      *v1alpha1.TenantCluster
	portForward func(ctx context.Context, address string) (net.Conn, error)
}

func newTunnel(ctx context.Context, o *cli.Options, name string) (*tunnel, error) {
	c, tc, err := o.ConnectTenant(ctx, name)
	if err != nil {
		return nil, err
	}
	if staysAsleep(tc) {
		return nil, fmt.Errorf("tenant %s is hibernated; run metapilot wake %s -n %s", tc.Name, tc.Name, tc.Namespace)
	}
	portForward, err := o.PortForward()
	return &tunnel{meta: c, tenant: tc, portForward: portForward}, err
}

// staysAsleep reports whether a hibernation has begun and is still requested. A tenant serves while its hibernation
// waits for a migration.
func staysAsleep(tc *v1alpha1.TenantCluster) bool {
	return tc.HibernationRequested() && tc.Status.Hibernation != nil
}

// dial connects to a ready API server pod. It picks one for each connection, so the tunnel survives pod restarts.
func (t *tunnel) dial(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	for {
		conn, err := t.dialReadyPod(ctx)
		if !errors.Is(err, errNoAPIServer) {
			return conn, err
		}
		if sleep.For(ctx, time.Second) != nil {
			return nil, fmt.Errorf("%w; see metapilot status %s -n %s", err, t.tenant.Name, t.tenant.Namespace)
		}
	}
}

func (t *tunnel) dialReadyPod(ctx context.Context) (net.Conn, error) {
	pods, err := tenanttrust.Pods(ctx, t.meta, t.tenant, client.MatchingLabels{v1alpha1.ComponentLabel: plan.APIServer})
	if err != nil {
		return nil, fmt.Errorf("listing the API servers of tenant %s: %w", t.tenant.Name, err)
	}
	ready := slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return !nodeplan.IsReady(&p) })
	failure := errNoAPIServer
	for i := range ready {
		conn, err := t.portForward(ctx, ready[i].Name+"."+t.serviceAddress())
		if err == nil {
			return conn, nil
		}
		failure = err
	}
	return nil, failure
}

func (t *tunnel) serviceAddress() string {
	return plan.ServiceEndpoint(t.tenant).HostPort()
}

// route sends a configuration's connections through the tunnel. HTTPS_PROXY applies only to the meta cluster.
func (t *tunnel) route(config *rest.Config) {
	config.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) { return t.dial(ctx) }
	config.Proxy = http.ProxyURL(nil)
}

func (t *tunnel) admin(ctx context.Context) (userconfig.Admin, error) {
	kubeconfig, err := readKubeconfig(ctx, t.meta, t.tenant.Namespace, t.tenant.Name)
	if err != nil {
		return userconfig.Admin{}, err
	}
	return userconfig.ReadAdmin(kubeconfig)
}

// adminConfig returns the configuration for a client in this process.
func (t *tunnel) adminConfig(ctx context.Context) (*rest.Config, error) {
	admin, err := t.admin(ctx)
	if err != nil {
		return nil, err
	}
	config := &rest.Config{
		Host:   "https://" + loopback,
		CAData: admin.CA, CertData: admin.Cert, KeyData: admin.Key,
	}
	t.route(config)
	return config, nil
}

// Package tenantapi makes the operator's requests to a tenant's API servers: probes, inspections and its own RBAC.
package tenantapi

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/kmshealth"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/workload"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// Client makes requests to one tenant, with certificates from its Vault.
type Client struct {
	Tenant  *v1alpha1.TenantCluster
	Vault   *secrets.Vault
	Clock   clock.PassiveClock
	History *History
}

// History is what the Clients of all tenants remember between reconciles. The zero value is ready for use.
type History struct {
	grants      sync.Map // key of a TenantCluster -> proberGrant
	inspections sync.Map // key of a TenantCluster -> *inspection
}

// Forget drops what is known of a tenant.
func (h *History) Forget(key client.ObjectKey) {
	h.grants.Delete(key)
	h.inspections.Delete(key)
}

// The operator's identities in a tenant.
var (
	// probeIdentity has only the permissions that Client.Probe needs.
	probeIdentity = tenantaccess.Identity{User: "metapilot:operator"}
	// bootstrapIdentity creates the RBAC for the other identities, and inspects the tenant even if its RBAC is broken.
	bootstrapIdentity = tenantaccess.Identity{User: "metapilot:bootstrap", Groups: []string{"system:masters"}}
)

// connection is a tenant's API as the operator sees it. Close it after use: there may be thousands of tenants.
type connection struct {
	*kubernetes.Clientset
	*tenantaccess.Connection
}

// dial returns the tenant's API at its Service. The name that outside clients use may not be reachable from a pod.
func (c Client) dial(who tenantaccess.Identity, options ...tenantaccess.Option) (*connection, error) {
	pair, trust, err := c.Vault.ClientCertificate(plan.CA, who.User, who.Groups...)
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{certificate}}
	config.RootCAs.AppendCertsFromPEM(trust)
	opened, err := tenantaccess.Open(c.Tenant, config, options...)
	return &connection{opened.Clientset(), opened}, err
}

// WithAPIServers calls use with a client for each ready API server among the pods.
func WithAPIServers(
	ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster, pods []corev1.Pod, use func([]kubernetes.Interface) error,
) error {
	var servers []kubernetes.Interface
	for _, dial := range apiServerDialers(pods) {
		connection, err := tenantaccess.Connect(ctx, reader, tc, tenantaccess.Admin, tenantaccess.WithDialer(dial))
		if err != nil {
			return err
		}
		defer connection.Close()
		servers = append(servers, connection.Clientset())
	}
	return use(servers)
}

// apiServerDialers reach one ready API server each. A single one is reached through the Service.
func apiServerDialers(pods []corev1.Pod) (dialers []tenantaccess.Dialer) {
	for i := range pods {
		p := &pods[i]
		serves := p.Labels[v1alpha1.ComponentLabel] == plan.APIServer && p.DeletionTimestamp.IsZero() && nodefit.IsPodReady(p)
		if address := apiAddress(p); serves && address != "" {
			dialers = append(dialers, dialerFor(address, 0))
		}
	}
	if len(dialers) < 2 {
		return []tenantaccess.Dialer{nil} // A nil dialer connects to the Service.
	}
	return dialers
}

// apiAddress is where the Service sends a pod's clients.
func apiAddress(p *corev1.Pod) string {
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		for _, port := range c.Ports {
			if port.Name == "api" && p.Status.PodIP != "" {
				return net.JoinHostPort(p.Status.PodIP, strconv.Itoa(int(port.ContainerPort)))
			}
		}
	}
	return ""
}

// dialerFor connects to an address in place of the Service's. A timeout of 0 means none.
func dialerFor(address string, timeout time.Duration) tenantaccess.Dialer {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{Timeout: timeout}).DialContext(ctx, network, address)
	}
}

// ProbeKMS returns an API server that is unready because of a KMS plugin, or nil. It dials pods, not the Service.
func (c Client) ProbeKMS(ctx context.Context, servers []*corev1.Pod) *plan.Pod {
	if k := c.Vault.Keyring(); k == nil || !slices.ContainsFunc(k.Encryption.Keys, func(key keyring.Key) bool { return key.Plugin != "" }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*ProbeTimeout) // The server waits for each of its providers in turn.
	defer cancel()
	for _, p := range servers {
		pod := workload.ReadPod(p, plan.APIServer)
		if pod.Ready || !pod.Running || p.Status.PodIP == "" {
			continue
		}
		address := net.JoinHostPort(p.Status.PodIP, strconv.Itoa(tenant.APIPort))
		api, err := c.dial(bootstrapIdentity, tenantaccess.WithDialer(dialerFor(address, ProbeTimeout/5)))
		if err != nil { // The CA is unusable, which has its own condition.
			return nil
		}
		pod.Why = kmshealth.Failure(ctx, api.Clientset, client.ObjectKey{Namespace: system, Name: canaryName})
		api.Close()
		if pod.Why != "" {
			return &pod
		}
	}
	return nil
}

// apiGatewayTimeout bounds reading the status of all of a tenant's gateways.
const apiGatewayTimeout = time.Second

// Gateways reads the status of the API gateways in the given pods.
func (c Client) Gateways(ctx context.Context, servers []*corev1.Pod) []plan.APIGatewayPod {
	pods := slices.DeleteFunc(servers, func(pod *corev1.Pod) bool { return !gatewayapi.HasGateway(pod) })
	ctx, cancel := context.WithTimeout(ctx, apiGatewayTimeout)
	defer cancel()
	var reads sync.WaitGroup
	all := make([]plan.APIGatewayPod, len(pods))
	for i, pod := range pods {
		state := &all[i]
		state.Name, state.Rules = pod.Name, pod.Annotations[plan.APIGatewayRulesAnnotation]
		state.Running = gatewayapi.Running(pod) && pod.DeletionTimestamp.IsZero()
		if state.Running {
			reads.Go(func() { readAPIGateway(ctx, c.Tenant, c.Vault.Secret(plan.APIGatewayReader), pod, state) })
		}
	}
	reads.Wait()
	return all
}

func readAPIGateway(
	ctx context.Context, tc *v1alpha1.TenantCluster, secret *corev1.Secret, pod *corev1.Pod, state *plan.APIGatewayPod,
) {
	if secret == nil {
		state.Unreachable = "Secret " + plan.APIGatewayReader + " does not exist yet"
		return
	}
	c, err := gatewayapi.NewClient(secret)
	var report gatewayapi.Report
	if err == nil {
		report, err = gatewayapi.Get(ctx, c, gatewayapi.URL(pod, gatewayapi.StatusPath))
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		err = failed.Err // without the ephemeral port, which would change the status every time
	}
	if err != nil {
		state.Unreachable = err.Error()
		return
	}
	rules, err := plan.APIGatewayRules(tc)
	state.Updated, state.Errors = err == nil && report.Digest == gatewayapi.Digest([]byte(rules)), report.Errors
}

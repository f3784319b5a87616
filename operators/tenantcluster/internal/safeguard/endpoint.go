package safeguard

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const handshakeTimeout = 5 * time.Second

func probesEndpoint(tc *v1alpha1.TenantCluster) bool {
	return expose.IsExposed(tc) && !tc.Spec.Expose.SkipProbe && tc.Spec.ControlPlaneEndpoint != nil
}

// checkEndpoint sets EndpointReachable from a TLS handshake at the endpoint. That is enough, because only the tenant's
// API servers can complete it, and the condition Available shows that they serve.
func (c *check) checkEndpoint(ctx context.Context) error {
	failures := c.endpointFailures
	c.endpointFailures = 0
	if !probesEndpoint(c.tenant) {
		c.removeCondition(v1alpha1.EndpointReachableCondition)
		return nil
	}
	if !isAvailable(c.tenant) {
		// A known outage of the endpoint stands, so that evictions stay paused when the API servers return.
		if last := c.findCondition(v1alpha1.EndpointReachableCondition); last != nil && last.Status != metav1.ConditionFalse {
			c.setCondition(metav1.Condition{
				Type: last.Type, Status: metav1.ConditionUnknown, Reason: "NotProbed", Message: "the tenant's API servers are not available",
			})
		}
		return nil
	}
	roots, err := c.servingCAs(ctx)
	if err != nil {
		return client.IgnoreNotFound(err)
	}
	endpoint := c.tenant.Spec.ControlPlaneEndpoint
	failure := c.handshake(ctx, endpoint, roots)
	switch {
	case failure == nil:
		return c.setReachable(ctx)
	case c.handshake(ctx, tenant.ServiceEndpoint(c.tenant), roots) == nil: // Otherwise the endpoint is not the cause.
		c.endpointFailures = failures + 1
		if c.endpointFailures >= failureThreshold {
			c.setCondition(c.unreachable(failure))
		}
	}
	return nil
}

// setReachable sets EndpointReachable to True, or to Unknown if the handshake bypassed an outside client's path.
func (c *check) setReachable(ctx context.Context) error {
	service, key := &corev1.Service{}, client.ObjectKey{Namespace: c.tenant.Status.Namespace, Name: tenant.APIServer}
	if err := c.Client.Get(ctx, key, service); client.IgnoreNotFound(err) != nil {
		return err
	}
	condition := tenant.ConditionTrue(v1alpha1.EndpointReachableCondition, "Reachable",
		"the API answers at "+c.tenant.Spec.ControlPlaneEndpoint.HostPort())
	if why := kubeProxyBypass(service); why != "" && !expose.UsesRoute(c.tenant) {
		condition.Status, condition.Reason = metav1.ConditionUnknown, "ReachableFromInside"
		condition.Message += ", but " + why + "; monitor the endpoint from outside the meta cluster"
	}
	c.setCondition(condition)
	return nil
}

// kubeProxyBypass explains how kube-proxy treats a pod's connections to a Service differently from an outside client's.
func kubeProxyBypass(s *corev1.Service) string {
	if s.Spec.Type == corev1.ServiceTypeNodePort && s.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal {
		return "externalTrafficPolicy Local does not apply to pods, so a node without an API server answers the master-operator too"
	}
	for _, ingress := range s.Status.LoadBalancer.Ingress {
		if ingress.IP != "" && (ingress.IPMode == nil || *ingress.IPMode == corev1.LoadBalancerIPModeVIP) {
			return "the load balancer has ipMode VIP, so the master-operator's connections do not pass it"
		}
	}
	return ""
}

func (c *check) servingCAs(ctx context.Context) (*x509.CertPool, error) {
	secret, key := &corev1.Secret{}, client.ObjectKey{Namespace: c.tenant.Status.Namespace, Name: tenant.APIServer}
	if err := c.Client.Get(ctx, key, secret); err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(secret.Data[corev1.ServiceAccountRootCAKey])
	return roots, tenanttrust.CheckNamespace(c.tenant, secret)
}

func (c *check) handshake(ctx context.Context, at *v1alpha1.Endpoint, roots *x509.CertPool) error {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	connection, err := c.Dial(ctx, "tcp", at.HostPort())
	if err != nil {
		return err
	}
	secured := tls.Client(connection, &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, ServerName: at.Host})
	defer secured.Close()
	return secured.HandshakeContext(ctx)
}

func (c *check) unreachable(failure error) metav1.Condition {
	const conditionType = v1alpha1.EndpointReachableCondition
	message := fmt.Sprintf("the API servers work, but not at the endpoint %s: %s; check its DNS name, load balancer or route, and firewall",
		c.tenant.Spec.ControlPlaneEndpoint.HostPort(), describeFailure(failure))
	reason := v1alpha1.EndpointUnreachableReason
	if last := c.findCondition(conditionType); last == nil || last.Reason == v1alpha1.EndpointNeverReachedReason {
		reason = v1alpha1.EndpointNeverReachedReason
	}
	return tenant.ConditionFalse(conditionType, reason, message+"; if the meta cluster cannot reach it by design, set spec.expose.skipProbe")
}

// describeFailure classifies an error without quoting it: its ports change, and the tenant's author picks the server.
func describeFailure(failure error) string {
	var lookup *net.DNSError
	var certificate *tls.CertificateVerificationError
	switch {
	case errors.As(failure, &lookup):
		return "its name does not resolve"
	case errors.As(failure, &certificate):
		return "the certificate there is not the tenant's, or not valid for that name"
	case errors.Is(failure, syscall.ECONNREFUSED):
		return "connection refused"
	case os.IsTimeout(failure):
		return "the connection timed out"
	}
	return "the connection failed before the TLS handshake was complete"
}

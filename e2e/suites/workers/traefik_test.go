package workers

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

// routedTenant has the Gateway of docs/reference/workers.md. Only the worker can resolve its names, so it is not probed.
const routedTenant = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: traefik}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: tenants}
spec:
  gatewayClassName: traefik
  listeners:
  - name: tls
    port: 443
    protocol: TLS
    hostname: "*.k8s.test"
    tls: {mode: Passthrough}
    allowedRoutes:
      namespaces:
        from: Selector
        selector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: routed}
spec:
  version: ` + component.DefaultVersion + `
  expose: {type: TLSRoute, hostname: routed.k8s.test, advertiseAddress: %q, skipProbe: true, route: {gateway: {name: tenants}}}
` + joined.Spec

func TestWorkerJoinsThroughTraefik(t *testing.T) {
	s := scenario.NewWithNeighbor(t)
	s.AddDiagnostic("routes.yaml", false, "get", "gateways,tlsroutes,tenantclusters", "--all-namespaces", "-o", "yaml")
	bin, err := filepath.Abs("../../../bin")
	if err != nil {
		t.Fatal(err)
	}
	s.Kubectl("apply", "--server-side", "-f", bin+"/traefik.d/crds")
	s.Kubectl("wait", "--for=condition=Established", "--timeout=2m", "-f", bin+"/traefik.d/crds")
	node := s.Cluster.Nodes[0]
	address := net.JoinHostPort(node.Address.String(), "443")
	s.StartInNode(node.Name, "/usr/bin/env", "-i", "KUBECONFIG="+s.KubeconfigInNode(node.Name), bin+"/traefik",
		"--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.level=INFO",
		"--entryPoints.tls.address="+address, "--providers.kubernetesGateway")
	s.Apply(fmt.Sprintf(routedTenant, node.Address))
	c := joined.Beside(hosted.Through(s, "routed", address), component.DefaultVersion)
	s.Kubectl("wait", "tenantcluster/routed", "--for=condition=Exposed", "--timeout=1m")

	serveWildcardRecord(s, node.Address)
	c.Shell(fmt.Sprintf("echo nameserver %s >/etc/resolv.conf", network.HostAddress))
	printCommand := fmt.Sprintf("%q join-command routed -n %s --kubeconfig %s >/run/join",
		bin+"/metapilot", s.Namespace, s.KubeconfigInNode(c.Worker.Name))
	s.Eventually("join-command succeeds", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := c.Worker.Shell(ctx, printCommand)
		return err == nil, fmt.Sprint(out, err)
	})
	c.Join("$(cat /run/join) --ignore-preflight-errors=SystemVerification")
	c.Deploy()
	c.MustWork()
}

// serveWildcardRecord runs a DNS server for *.k8s.test on the nodes' network, until the test ends.
func serveWildcardRecord(s *scenario.Scenario, gateway netip.Addr) {
	server, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(network.HostAddress, 53)))
	if err != nil {
		s.Fatal(err)
	}
	var done sync.WaitGroup
	s.Cleanup(func() {
		server.Close()
		done.Wait()
	})
	done.Go(func() {
		query := make([]byte, 1500)
		for {
			n, from, err := server.ReadFrom(query)
			if err != nil {
				return
			}
			if answer, err := answerQuery(query[:n], gateway); err == nil {
				_, _ = server.WriteTo(answer, from) // The client retries.
			}
		}
	})
}

func answerQuery(query []byte, gateway netip.Addr) ([]byte, error) {
	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil {
		return nil, err
	}
	m.Response, m.Authoritative, m.RecursionAvailable, m.Additionals = true, true, true, nil
	for _, q := range m.Questions {
		if q.Type == dnsmessage.TypeA && strings.HasSuffix(q.Name.String(), ".k8s.test.") {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: gateway.As4()},
			})
		}
	}
	return m.Pack()
}

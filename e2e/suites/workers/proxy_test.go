package workers

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const (
	registrationDelay, deregistrationDelay = 60 * time.Second, 20 * time.Second
	proxySlots                             = 16
)

// HAProxy passes TLS through, checks no backend and retries no connection.
const proxyConfig = `
global
  maxconn 500
  stats socket ipv4@%[1]s:16999 level admin
defaults
  mode tcp
  balance roundrobin
  retries 0
  timeout connect 2s
  timeout client 1h
  timeout server 1h
listen api
  bind %[1]s:6443
  server-template pod %[2]d 127.0.0.1:6443 disabled
listen tunnel
  bind %[1]s:8132
  server-template pod %[2]d 127.0.0.1:8132 disabled
`

// slowProxy is the load balancer of one tenant. Like a cloud's, it follows the pods late.
type slowProxy struct {
	s       *scenario.Scenario
	address string
	// slots are the pods' addresses, in the order of HAProxy's servers.
	slots []string
	// first and last are when a server, such as api/pod1, was an endpoint of its Service.
	first, last map[string]time.Time
}

func startSlowProxy(s *scenario.Scenario) {
	p := &slowProxy{s: s, address: hosted.NodeAddress(s), first: map[string]time.Time{}, last: map[string]time.Time{}}
	config := filepath.Join(s.TempDir(), "haproxy.cfg")
	binary, err := filepath.Abs("../../../bin/haproxy")
	if err == nil {
		err = os.WriteFile(config, fmt.Appendf(nil, proxyConfig, p.address, proxySlots), 0o600)
	}
	if err != nil {
		s.Fatal(err)
	}
	s.StartInNode("node-1", binary, "-db", "-f", config)
	var done sync.WaitGroup
	done.Go(func() {
		wait.UntilWithContext(s.Context(), func(ctx context.Context) {
			if err := p.sync(ctx); err != nil && ctx.Err() == nil {
				s.Logf("load balancer: %v", err)
			}
		}, time.Second)
	})
	s.Cleanup(done.Wait)
}

func (p *slowProxy) sync(ctx context.Context) error {
	ours := metav1.ListOptions{LabelSelector: "metapilot.io/fleet=" + p.s.Namespace, Limit: 100}
	services, err := p.s.Client.CoreV1().Services("").List(ctx, ours)
	if err != nil {
		return err
	}
	status := fmt.Appendf(nil, `{"status":{"loadBalancer":{"ingress":[{"ip":%q,"ipMode":"Proxy"}]}}}`, p.address)
	for _, service := range services.Items {
		if service.Spec.Type == corev1.ServiceTypeLoadBalancer && len(service.Status.LoadBalancer.Ingress) == 0 {
			_, err = p.s.Client.CoreV1().Services(service.Namespace).Patch(ctx, service.Name, types.MergePatchType, status,
				metav1.PatchOptions{}, "status")
			return err
		}
	}
	ours.LabelSelector += ",metapilot.io/component=kube-apiserver"
	pods, err := p.s.Client.CoreV1().Pods("").List(ctx, ours)
	if err != nil {
		return err
	}
	for i := range pods.Items {
		p.observe(&pods.Items[i])
	}
	return p.configure(ctx)
}

func (p *slowProxy) observe(pod *corev1.Pod) {
	if pod.Status.PodIP == "" || pod.DeletionTimestamp != nil {
		return
	}
	if !slices.Contains(p.slots, pod.Status.PodIP) {
		p.slots = append(p.slots, pod.Status.PodIP)
	}
	ready := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
	for backend, isEndpoint := range map[string]bool{"api": ready, "tunnel": true} {
		if server := fmt.Sprintf("%s/pod%d", backend, slices.Index(p.slots, pod.Status.PodIP)+1); isEndpoint {
			if p.last[server] = time.Now(); p.first[server].IsZero() {
				p.first[server] = time.Now()
			}
		}
	}
}

func (p *slowProxy) configure(ctx context.Context) error {
	var commands []string
	for i, address := range p.slots {
		for _, backend := range []string{"api", "tunnel"} {
			server, state := fmt.Sprintf("%s/pod%d", backend, i+1), "maint"
			if time.Since(p.first[server]) > registrationDelay && time.Since(p.last[server]) < deregistrationDelay {
				state = "ready"
			}
			commands = append(commands, "set server "+server+" addr "+address, "set server "+server+" state "+state)
		}
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", p.address+":16999")
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := fmt.Fprintln(conn, strings.Join(commands, ";")); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, conn)
	return err
}

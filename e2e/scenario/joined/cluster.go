// Package joined gives scenarios a tenant with a real worker node, and takes it through upgrades and rotations.
package joined

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// Spec is the part of a TenantCluster's spec that enables worker nodes. It stops kube-proxy from resizing the conntrack
// table, which is a setting of the whole machine.
const Spec = `  workers:
    kubeProxy: {configuration: {conntrack: {maxPerCore: 0}}}
`

// Cluster is a tenant with one worker.
type Cluster struct {
	*hosted.Tenant
	Worker *cluster.Worker
	// JoinTime is from the start of kubeadm until the node was Ready.
	JoinTime time.Duration
}

// New creates a tenant with Spec and further fields, joins a worker, and waits for the add-ons.
func New(s *scenario.Scenario, version, spec string) *Cluster {
	s.Helper()
	c := Beside(hosted.NewOf(s, "complete", version, Spec+spec), version)
	c.Join(c.JoinCommand())
	return c
}

// Beside starts a worker for a tenant, and does not join it yet.
func Beside(tenant *hosted.Tenant, version string) *Cluster {
	tenant.Helper()
	c := &Cluster{Tenant: tenant, Worker: StartWorker(tenant.Scenario, version)}
	tenant.Cleanup(c.describeIfFailed)
	return c
}

// StartWorker starts a machine that can join a cluster, until the test ends.
func StartWorker(s *scenario.Scenario, version string) *cluster.Worker {
	s.Helper()
	worker, err := s.Cluster.StartWorker(s.Context(), progress.New(s.Output()), version)
	if worker != nil {
		s.Cleanup(func() {
			if err := worker.Remove(); err != nil {
				s.Errorf("removing the worker: %v", err)
			}
		})
	}
	require.NoError(s, err)
	return worker
}

// JoinCommand returns what "metapilot join-command" prints.
func (c *Cluster) JoinCommand() string {
	c.Helper()
	var printed struct{ Command string }
	c.Eventually("join-command succeeds", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := hosted.Metapilot(ctx, c.Scenario, "join-command", c.Name, "-o", "json")
		_, document, _ := strings.Cut(out, "{") // Warnings come first.
		return err == nil && json.NewDecoder(strings.NewReader("{"+document)).Decode(&printed) == nil, fmt.Sprint(out, err)
	})
	// The machine may have cgroup v1, and hides its kernel configuration.
	return printed.Command + " --ignore-preflight-errors=SystemVerification"
}

// Join runs a script that joins the worker, and waits for the node and the add-ons.
func (c *Cluster) Join(script string) {
	c.Helper()
	start := time.Now()
	c.Shell(script)
	c.Eventually("the worker is Ready", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		node, err := c.API.CoreV1().Nodes().Get(ctx, c.Worker.Name, metav1.GetOptions{})
		if err != nil {
			return false, err.Error()
		}
		pods, err := netip.ParsePrefix(node.Spec.PodCIDR)
		if err == nil {
			err = c.Worker.SetPodCIDR(pods)
		}
		return err == nil && Ready(node), fmt.Sprint(err, node.Status.Conditions)
	})
	c.JoinTime = time.Since(start)
	c.AwaitAddons()
}

// Ready reports whether a node has the condition Ready.
func Ready(node *corev1.Node) bool { return nodefit.IsReady(node) }

// AwaitAddons waits until the status reports the tunnel, DNS and kube-proxy as ready.
func (c *Cluster) AwaitAddons() {
	c.Helper()
	c.Eventually("the add-ons are ready", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := c.Field(ctx, "{range .status.workers.addons[*]}{.name}={.state}; {end}")
		return strings.Contains(out, "coredns=") && strings.Count(out, "=Ready;") == strings.Count(out, ";"), fmt.Sprint(out, err)
	})
}

// Shell runs a script on the worker.
func (c *Cluster) Shell(script string) {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), hosted.ReadyTimeout)
	defer cancel()
	if out, err := c.Worker.Shell(ctx, script); err != nil {
		c.Fatalf("on the worker: %v\n%s", err, out)
	}
}

// CLI runs metapilot, and returns what it prints.
func (c *Cluster) CLI(args ...string) string {
	c.Helper()
	out, err := hosted.Metapilot(c.Context(), c.Scenario, args...)
	if err != nil {
		c.Fatalf("metapilot %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// Inside runs kubectl against the tenant.
func (c *Cluster) Inside(ctx context.Context, args ...string) (string, error) {
	out, err := c.Cluster.KubectlFor(ctx, c.KubeconfigFile(), append([]string{"--request-timeout=20s"}, args...)...).CombinedOutput()
	return string(out), err
}

func (c *Cluster) describeIfFailed() {
	if !c.Failed() {
		return
	}
	ctx := context.WithoutCancel(c.Context())
	out, _ := c.Inside(ctx, "get", "nodes,pods", "--all-namespaces")
	c.Log(out)
	out, _ = c.Inside(ctx, "get", "events", "--all-namespaces", "--field-selector=type=Warning")
	c.Log(out)
	out, _ = c.Worker.Shell(ctx, "tail -n 3 /var/log/pods/*/*/*.log")
	c.Log(out)
}

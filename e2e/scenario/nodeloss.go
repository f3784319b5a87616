package scenario

import (
	"context"
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/supervisor"
)

// MoveSystemPods cordons a node other than the first, and moves DNS, the metrics server and Metapilot's controllers off
// it. They have one replica here, and several in production. The caller uncordons the node.
func (s *Scenario) MoveSystemPods(ctx context.Context, node string) error {
	const kubeSystem = "--namespace=kube-system"
	onNode := "--field-selector=spec.nodeName=" + node
	dns, err := s.TryKubectl(ctx, kubeSystem, "get", "pods", "--selector=k8s-app=kube-dns", onNode, "-o=name")
	if err != nil {
		return err
	}
	commands := [][]string{{"cordon", node}}
	if dns != "" { // CoreDNS tolerates the cordon, so pin it to the first node.
		commands = append(commands, []string{kubeSystem, "patch", "deployment/coredns", fmt.Sprintf(
			`--patch={"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": %q}}}}}`, s.Cluster.Nodes[0].Name)})
	}
	for _, namespace := range []string{kubeSystem, "--namespace=" + systemNamespace} {
		commands = append(commands,
			[]string{namespace, "delete", "pods", "--selector=pod-template-hash,k8s-app!=kube-dns", onNode},
			[]string{namespace, "rollout", "status", "deployments", "--timeout=5m"})
	}
	for _, args := range commands {
		if _, err := s.TryKubectl(ctx, args...); err != nil {
			return fmt.Errorf("kubectl %s: %w", strings.Join(args, " "), err)
		}
	}
	return nil
}

// StopAndWait stops a node or another supervised process of the meta cluster, and waits until it has exited.
func (s *Scenario) StopAndWait(ctx context.Context, name string) error {
	if err := s.Cluster.Stop(name); err != nil {
		return err
	}
	return cluster.Poll(ctx, func(context.Context) (bool, string) {
		parts, err := supervisor.FilesIn(s.Cluster.State).ReadStatus()
		for _, part := range parts {
			if part.Name == name {
				return part.PID == 0, name + " is still running"
			}
		}
		return false, fmt.Sprintf("%s has no status: %v", name, err)
	})
}

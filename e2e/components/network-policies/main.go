// Command network-policies enforces NetworkPolicies on one node with the engine of kube-network-policies.
//
// Upstream sends packets to its engine with an nftables queue rule, which many test kernels lack. This program adds
// the equivalent iptables rule; the engine's own attempts to add its rules then fail without harm.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/kube-network-policies/pkg/networkpolicy"
)

const queue = 100

func main() {
	kubeconfig := flag.String("kubeconfig", "", "path to the kubeconfig")
	flag.Parse()
	if err := run(*kubeconfig); err != nil {
		log.Fatal(err)
	}
}

func run(kubeconfig string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	node, err := os.Hostname()
	if err != nil {
		return err
	}
	factory := informers.NewSharedInformerFactory(client, 0)
	engine, err := networkpolicy.NewController(client, factory.Networking().V1().NetworkPolicies(),
		factory.Core().V1().Namespaces(), factory.Core().V1().Pods(), nil, nil, nil, nil,
		networkpolicy.Config{QueueID: queue, NodeName: node})
	if err != nil {
		return err
	}
	if err := divertNewConnections(); err != nil {
		return err
	}
	factory.Start(ctx.Done())
	return engine.Run(ctx)
}

// divertNewConnections queues the first packet of each forwarded connection. The rule has no effect once this program
// has exited.
func divertNewConnections() error {
	rule := []string{
		"FORWARD", "-m", "conntrack", "--ctstate", "NEW", "-j", "NFQUEUE", "--queue-num", fmt.Sprint(queue), "--queue-bypass",
	}
	if exec.Command("iptables", append([]string{"-t", "mangle", "-C"}, rule...)...).Run() == nil {
		return nil
	}
	if out, err := exec.Command("iptables", append([]string{"-t", "mangle", "-A"}, rule...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("adding the NFQUEUE rule: %w: %s", err, out)
	}
	return nil
}

// Command volume-provisioner creates a directory for each claim on the node of its first pod, and removes it when
// the claim is deleted. Each node runs one instance, which manages only that node's volumes. Reconciliation
// is done by the sig-storage provisioner library. It does not enforce a volume's size, and grants every expansion.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/sig-storage-lib-external-provisioner/v13/controller"
)

const (
	provisionerName = "metapilot.io/local-folder"
	retryMax        = 10 * time.Second
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Getenv("VOLUME_ROOT"), os.Getenv("NODE_NAME")); err != nil {
		fmt.Fprintln(os.Stderr, "volume-provisioner:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, root, node string) error {
	if root == "" || node == "" {
		return fmt.Errorf("VOLUME_ROOT (%q) and NODE_NAME (%q) both have to be set", root, node)
	}
	config, err := rest.InClusterConfig()
	if err != nil {
		return err
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	provisioner := localProvisioner{root: root, node: node}
	if err := provisioner.watchExpansions(ctx, client); err != nil {
		return err
	}
	controller.NewProvisionController(ctx, client, provisionerName, provisioner,
		controller.LeaderElection(false), // each instance has a node of its own
		controller.RetryIntervalMax(retryMax),
	).Run(ctx)
	return nil
}

package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
)

const (
	namespace     = "bench"
	createTimeout = 10 * time.Minute
	// productionSpec is the region chart's production set, without the priority class and what needs object storage.
	productionSpec = "replicas: 2, etcd: {members: 3}, encryption: {}, networkPolicy: {}, apiGateway: {},"
)

// contender is a compared implementation. It has its own node and controllers, so that their usage can be charged to
// its one tenant.
type contender struct {
	name                   string
	node                   network.Node
	isTenant, isController func(container) bool
}

// shard returns the contender for a version of Metapilot, whose controllers run as a shard.
func shard(name string, node network.Node) contender {
	c := contender{name: name, node: node}
	c.isTenant = func(k container) bool { return strings.HasPrefix(k.namespace, "tc-"+c.id()+"-") }
	c.isController = func(k container) bool {
		return k.namespace == install.Namespace && strings.Contains(k.pod, "-shard-"+c.id()+"-")
	}
	return c
}

// id names the shard and its tenant.
func (c contender) id() string { return "at-" + c.name }

func (c contender) manifest(spec string) string {
	return tenantManifest(c.id(), v1alpha1.ShardLabel+": "+c.id(), spec+fmt.Sprintf(
		" expose: {type: NodePort, hostname: %q}, placement: {nodeSelector: {%s: %s}},", c.node.Address, corev1.LabelHostname, c.node.Name))
}

// tenantManifest returns a TenantCluster. labels and spec are entries of YAML flow mappings; spec ends with a comma or
// is empty.
func tenantManifest(name, labels, spec string) string {
	return fmt.Sprintf(`---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: %s, labels: {%s}}
spec: {%s version: %s}
`, name, labels, spec, component.DefaultVersion)
}

// create returns the time until all tenants are Ready.
func (b *benchmark) create(ctx context.Context, manifests string) (time.Duration, error) {
	start := time.Now()
	if err := b.c.Apply(ctx, namespace, manifests); err != nil {
		return 0, err
	}
	// One watch takes less CPU from the tenants than polling would.
	err := b.kubectl(ctx, "wait", "tenantclusters", "--all", "--for=condition=Ready", "--timeout="+createTimeout.String())
	return time.Since(start), err
}

// createScaled adds each ClusterScaler once its tenant is Ready, so that no startup boost fills a node.
func (b *benchmark) createScaled(ctx context.Context, spec string, all ...contender) error {
	var tenants, scalers string
	for _, c := range all {
		if spec == productionSpec && c.name == b.current.name { // The release lacks standbyControllers.
			tenants += c.manifest(spec + " standbyControllers: true,")
		} else {
			tenants += c.manifest(spec)
		}
		scalers += fmt.Sprintf("---\napiVersion: metapilot.io/v1alpha1\nkind: ClusterScaler\nmetadata: {name: %s}\nspec: {}\n", c.id())
	}
	if _, err := b.create(ctx, tenants); err != nil {
		return err
	}
	return b.c.Apply(ctx, namespace, scalers)
}

func (b *benchmark) deleteTenants(ctx context.Context) error {
	return b.kubectl(ctx, "delete", "clusterscalers,tenantclusters", "--all", "--timeout=5m")
}

func (b *benchmark) kubectl(ctx context.Context, args ...string) error {
	_, err := b.c.RunKubectl(ctx, append([]string{"--namespace", namespace}, args...)...)
	return err
}

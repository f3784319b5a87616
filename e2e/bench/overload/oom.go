package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const (
	oomNamespace = "bench-overload"
	oomStorm     = 25 * time.Second
)

// oomRows run the demo's storm against tenants of the default size, which no ClusterScaler enlarges.
func oomRows(ctx context.Context) ([]bench.Row, error) {
	c, err := cluster.OpenOwn()
	if err != nil {
		return []bench.Row{{Metric: "protected_storm_oom_kills", Unit: "kills", Aim: "<= 0", How: "not measured: " + err.Error()}}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	protected, err := oomTenant{c, "protected"}.countKills(ctx, ", apiGateway: {}")
	if err != nil {
		return nil, err
	}
	unprotected, err := oomTenant{c, "unprotected"}.countKills(ctx, "")
	how := fmt.Sprintf("%d clients list 50 MB of events for %s, on a tenant with the gateway's default list budget", stormClients, oomStorm)
	return []bench.Row{bench.AtMost("protected_storm_oom_kills", "kills", protected, 0, how).Beside("unprotected", unprotected)}, err
}

type oomTenant struct {
	cluster *cluster.Cluster
	name    string
}

func (t oomTenant) kubectl(ctx context.Context, args ...string) (string, error) {
	out, err := t.cluster.Kubectl(ctx, append([]string{"--namespace", oomNamespace}, args...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

func (t oomTenant) create(ctx context.Context, spec string) (*rest.Config, error) {
	node, err := t.kubectl(ctx, "get", "nodes", "-o", `jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}`)
	if err != nil {
		return nil, err
	}
	if err := t.cluster.Apply(ctx, oomNamespace, fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %s}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: %s}
spec: {version: %s, expose: {type: NodePort, hostname: %q}%s}
`, oomNamespace, t.name, component.DefaultVersion, node, spec)); err != nil {
		return nil, err
	}
	if _, err := t.kubectl(ctx, "wait", "--for=condition=Ready", "tenantcluster", t.name, "--timeout=3m"); err != nil {
		return nil, err
	}
	encoded, readErr := t.kubectl(ctx, "get", "secret", t.name+"-kubeconfig", "-o", "jsonpath={.data.value}")
	kubeconfig, err := base64.StdEncoding.DecodeString(encoded)
	if err := errors.Join(readErr, err); err != nil {
		return nil, err
	}
	return clientcmd.RESTConfigFromKubeConfig(kubeconfig)
}

func (t oomTenant) countKills(ctx context.Context, spec string) (kills float64, err error) {
	defer func() {
		_, deleteErr := t.kubectl(context.WithoutCancel(ctx), "delete", "tenantcluster", t.name, "--ignore-not-found", "--wait=false")
		err = errors.Join(err, deleteErr)
	}()
	config, err := t.create(ctx, spec)
	if err == nil {
		err = load.Fill(ctx, config, load.Etcd, 1000, 50_000)
	}
	if err != nil {
		return 0, err
	}
	home, err := t.kubectl(ctx, "get", "tenantcluster", t.name, "-o", "jsonpath={.status.namespace}")
	if err != nil {
		return 0, err
	}
	stormy, cancel := context.WithTimeout(ctx, oomStorm)
	defer cancel()
	_, err = load.Storm(stormy, config, load.Etcd, stormClients)
	killed := map[string]bool{}
	for ; err == nil && stormy.Err() == nil; time.Sleep(time.Second) {
		var out string
		out, err = t.kubectl(ctx, "--namespace", home, "get", "pods", "-o", `jsonpath={range .items[*].status.containerStatuses[*]}`+
			`{.state.terminated.reason}/{.state.terminated.containerID} `+
			`{.lastState.terminated.reason}/{.lastState.terminated.containerID} {end}`)
		for termination := range strings.FieldsSeq(out) {
			if strings.HasPrefix(termination, "OOMKilled/") {
				killed[termination] = true
			}
		}
	}
	return float64(len(killed)), err
}

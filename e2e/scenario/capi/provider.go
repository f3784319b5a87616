package capi

import (
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/internal/testing/require"
)

//go:embed provider.yaml
var providerManifests string

// Deployment is the name of the MachineDeployment that StartMachines creates.
const Deployment = "nodes"

// clusterManifests describe the meta cluster as a Cluster that manages itself. They set what the webhooks would default.
const clusterManifests = `
apiVersion: v1
kind: Secret
metadata: {name: meta-kubeconfig, labels: {cluster.x-k8s.io/cluster-name: meta}}
type: cluster.x-k8s.io/secret
data: {value: %s}
---
apiVersion: local.metapilot.io/v1
kind: LocalControlPlane
metadata: {name: meta}
status: {externalManagedControlPlane: true, initialization: {controlPlaneInitialized: true}}
---
apiVersion: local.metapilot.io/v1
kind: LocalMachineTemplate
metadata: {name: nodes}
spec: {template: {spec: {}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: meta}
spec:
  controlPlaneEndpoint: {host: kubernetes.default.svc, port: 443}
  controlPlaneRef: {apiGroup: local.metapilot.io, kind: LocalControlPlane, name: meta}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {name: ` + Deployment + `, labels: {cluster.x-k8s.io/cluster-name: meta}}
spec:
  clusterName: meta
  replicas: 0
  rollout: {strategy: {type: OnDelete}}
  selector: {matchLabels: {cluster.x-k8s.io/cluster-name: meta}}
  template:
    metadata: {labels: {cluster.x-k8s.io/cluster-name: meta}}
    spec:
      clusterName: meta
      version: v1.36.3
      bootstrap: {dataSecretName: none}
      infrastructureRef: {apiGroup: local.metapilot.io, kind: LocalMachineTemplate, name: nodes}
`

// provider gives each LocalMachine a node, following Cluster API's contract for infrastructure machines.
type provider struct {
	cluster  *cluster.Cluster
	machines dynamic.ResourceInterface
	options  cluster.NodeOptions
	nodes    map[string]string // by LocalMachine
}

// StartMachines starts Cluster API with an empty MachineDeployment, whose machines become nodes with the given options.
// They are removed when the test ends.
func StartMachines(s *scenario.Scenario, options cluster.NodeOptions) {
	s.Helper()
	StartManager(s)
	config, err := s.Cluster.REST()
	require.NoError(s, err)
	client, err := dynamic.NewForConfig(config)
	require.NoError(s, err)
	machines := schema.GroupVersionResource{Group: "local.metapilot.io", Version: "v1", Resource: "localmachines"}
	p := &provider{s.Cluster, client.Resource(machines).Namespace(s.Namespace), options, map[string]string{}}

	ctx := context.WithoutCancel(s.Context())
	running, stop := context.WithCancel(ctx)
	var done sync.WaitGroup
	done.Go(func() {
		wait.UntilWithContext(running, func(ctx context.Context) {
			if err := p.sync(ctx); err != nil && ctx.Err() == nil {
				s.Logf("local machines: %v", err)
			}
		}, time.Second)
	})
	s.Cleanup(func() {
		// The manager has to remove its finalizers before it stops.
		_, err := s.TryKubectl(ctx, "delete", "clusters.cluster.x-k8s.io/meta", "--ignore-not-found", "--timeout=3m")
		stop()
		done.Wait()
		for _, node := range p.nodes {
			err = errors.Join(err, p.cluster.RemoveNode(ctx, node))
		}
		if err != nil {
			s.Errorf("removing the machines: %v", err)
		}
	})
	kubeconfig := s.Kubectl("config", "view", "--raw", "--flatten", "--minify")
	s.Apply(fmt.Sprintf(clusterManifests, base64.StdEncoding.EncodeToString([]byte(kubeconfig))))
}

func (p *provider) sync(ctx context.Context) error {
	list, err := p.machines.List(ctx, metav1.ListOptions{Limit: 100})
	if err != nil {
		return err
	}
	for i := range list.Items {
		machine := &list.Items[i]
		switch id, _, _ := unstructured.NestedString(machine.Object, "spec", "providerID"); {
		case machine.GetDeletionTimestamp() != nil:
			err = errors.Join(err, p.remove(ctx, machine.GetName()))
		case id == "":
			err = errors.Join(err, p.provision(ctx, machine.GetName()))
		}
	}
	return err
}

func (p *provider) provision(ctx context.Context, machine string) error {
	if err := p.patch(ctx, machine, `{"metadata":{"finalizers":["local.metapilot.io/node"]}}`); err != nil {
		return err
	}
	options := p.options
	options.ProviderID = "local://" + machine
	if p.nodes[machine] == "" {
		node, err := p.cluster.AddNode(ctx, options)
		if err != nil && node != "" {
			err = errors.Join(err, p.cluster.RemoveNode(context.WithoutCancel(ctx), node))
		}
		if err != nil {
			return err
		}
		p.nodes[machine] = node
	}
	return p.patch(ctx, machine,
		fmt.Sprintf(`{"spec":{"providerID":%q},"status":{"initialization":{"provisioned":true}}}`, options.ProviderID))
}

func (p *provider) remove(ctx context.Context, machine string) error {
	if node := p.nodes[machine]; node != "" {
		if err := p.cluster.RemoveNode(ctx, node); err != nil {
			return err
		}
		delete(p.nodes, machine)
	}
	return p.patch(ctx, machine, `{"metadata":{"finalizers":null}}`)
}

func (p *provider) patch(ctx context.Context, machine, patch string) error {
	_, err := p.machines.Patch(ctx, machine, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	return err
}

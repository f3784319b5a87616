// Package karpenter runs Karpenter with its kwok provider. A simulated node cannot run a tenant, so the provider never
// registers one, and each NodeClaim gets a node of the local meta cluster instead.
package karpenter

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
)

// nodePool has up to three nodes of 2 CPUs.
const nodePool = `
apiVersion: karpenter.kwok.sh/v1alpha1
kind: KWOKNodeClass
metadata: {name: e2e}
spec: {nodeRegistrationDelay: 24h}
---
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: e2e}
spec:
  limits: {cpu: 6}
  disruption: {consolidateAfter: Never}
  template:
    metadata: {labels: {pool: e2e, role: rescue}}
    spec:
      nodeClassRef: {group: karpenter.kwok.sh, kind: KWOKNodeClass, name: e2e}
      taints: [{key: e2e, effect: NoSchedule}]
      requirements:
      - {key: node.kubernetes.io/instance-type, operator: In, values: [s-2x-amd64-linux]}
      - {key: topology.kubernetes.io/zone, operator: In, values: [test-zone-a]}`

// machines adds and removes nodes of the local meta cluster to match Karpenter's NodeClaims.
type machines struct {
	s       *scenario.Scenario
	options cluster.NodeOptions
	nodes   map[string]string // by NodeClaim
}

// Start runs Karpenter with one NodePool, whose nodes have the label pool=e2e and the taint e2e. They are removed when
// the test ends.
func Start(s *scenario.Scenario, options cluster.NodeOptions) {
	s.Helper()
	program := s.Build(component.Karpenter, "").Path(component.Karpenter)
	source := s.ModuleFolder(component.Karpenter, "sigs.k8s.io/karpenter")
	for _, crds := range []string{"pkg/apis/crds", "kwok/apis/crds"} {
		s.Kubectl("apply", "--server-side", "-f", filepath.Join(source, crds))
		s.Kubectl("wait", "--for=condition=Established", "--timeout=2m", "-f", filepath.Join(source, crds))
	}
	options.Taints = []corev1.Taint{{Key: "karpenter.sh/unregistered", Effect: corev1.TaintEffectNoExecute}}
	m := &machines{s, options, map[string]string{}}
	s.Cleanup(m.removeAll)
	s.Apply(nodePool)
	node := s.Cluster.Nodes[0].Name
	s.StartInNode(node, "/usr/bin/env", "-i", "KUBECONFIG="+s.KubeconfigInNode(node), program,
		"--disable-leader-election", "--metrics-port=0", "--health-probe-port=0")
	var done sync.WaitGroup
	done.Go(func() {
		wait.UntilWithContext(s.Context(), func(ctx context.Context) {
			if err := m.sync(ctx); err != nil && ctx.Err() == nil {
				s.Logf("machines of Karpenter: %v", err)
			}
		}, 2*time.Second)
	})
	s.Cleanup(done.Wait)
}

func (m *machines) sync(ctx context.Context) error {
	claims, err := m.s.TryKubectl(ctx, "get", "nodeclaims", "-o", "jsonpath={range .items[*]}{.metadata.name}={.status.providerID} {end}")
	if err != nil {
		return err
	}
	for claim, node := range m.nodes {
		if !strings.Contains(claims, claim+"=") {
			err = errors.Join(err, m.s.Cluster.RemoveNode(ctx, node))
			delete(m.nodes, claim)
		}
	}
	for pair := range strings.FieldsSeq(claims) {
		if claim, id, _ := strings.Cut(pair, "="); id != "" && m.nodes[claim] == "" {
			err = errors.Join(err, m.launch(ctx, claim, id))
		}
	}
	return err
}

func (m *machines) launch(ctx context.Context, claim, providerID string) error {
	// Karpenter would copy the simulated hostname to the node, whose local volumes need the real one.
	if _, err := m.s.TryKubectl(ctx, "label", "nodeclaim", claim, corev1.LabelHostname+"-"); err != nil {
		return err
	}
	options := m.options
	options.ProviderID = providerID
	node, err := m.s.Cluster.AddNode(ctx, options)
	if node != "" {
		m.nodes[claim] = node
	}
	return err
}

// removeAll deletes the nodes and Karpenter's objects. Karpenter has stopped by then, so its finalizers are removed
// too.
func (m *machines) removeAll() {
	ctx := context.WithoutCancel(m.s.Context())
	objects, errs := m.s.TryKubectl(ctx, "get", "nodes,nodeclaims", "-l", "karpenter.sh/nodepool=e2e", "-o", "name")
	for object := range strings.FieldsSeq(objects) {
		_, err := m.s.TryKubectl(ctx, "patch", object, "--type=merge", "-p", `{"metadata":{"finalizers":null}}`)
		errs = errors.Join(errs, err)
	}
	for _, node := range m.nodes {
		errs = errors.Join(errs, m.s.Cluster.RemoveNode(ctx, node))
	}
	_, err := m.s.TryKubectl(ctx, "delete", "nodeclaims,nodepools,kwoknodeclasses", "--all", "--timeout=1m")
	if err := errors.Join(errs, err); err != nil {
		m.s.Errorf("removing Karpenter's nodes: %v", err)
	}
}

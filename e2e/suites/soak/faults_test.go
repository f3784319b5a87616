package soak

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
	"github.com/metapilot/metapilot/e2e/soak"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

const (
	stormDuration = 30 * time.Second
	// nodeOutage is long enough for the node to become NotReady.
	nodeOutage = 70 * time.Second
)

func (tc *tenant) storm(ctx context.Context, o soak.Operation) error {
	token, err := tc.token(ctx, "storm")
	if err != nil {
		return err
	}
	_, admin, err := tc.adminKubeconfig(ctx)
	if err != nil {
		return err
	}
	user := rest.AnonymousClientConfig(admin)
	user.BearerToken = token
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	pattern := load.Patterns[slices.IndexFunc(load.Patterns, func(p load.Pattern) bool { return p.Name == o.Variant })]
	counts, err := pattern.Start(ctx, user)
	if err != nil {
		return err
	}
	err = pause(ctx, stormDuration)
	tc.fleet.logf("the storm had %d responses and %d failures", counts.Answered.Load(), counts.Failed.Load())
	return err
}

// killPod kills one pod of a component, chosen by the operation's delay.
func (tc *tenant) killPod(ctx context.Context, o soak.Operation) error {
	return retry(ctx, "a pod to kill", func() error {
		pods, err := tc.podsOf(ctx, o.Variant)
		if err != nil || len(pods) == 0 {
			return errors.Join(err, fmt.Errorf("%s has no pod", o.Variant))
		}
		pod := pods[int(o.Delay.Seconds())%len(pods)]
		tc.fleet.logf("killing pod %s", pod.Name)
		return tc.Client.CoreV1().Pods(pod.Namespace).Delete(ctx, pod.Name, metav1.DeleteOptions{GracePeriodSeconds: new(int64(1))})
	})
}

func (tc *tenant) killController(ctx context.Context, o soak.Operation) error {
	return tc.kubectl(ctx, "--namespace", install.Namespace, "delete", "pods", "-l", "app.kubernetes.io/name="+o.Variant,
		"--grace-period=0", "--force")
}

// killNode cuts the power of the last node for a while. The first one has the address of the tenants' APIs.
func (tc *tenant) killNode(ctx context.Context, _ soak.Operation) error {
	nodes := tc.Scenario.Cluster.Nodes
	if len(nodes) < 2 {
		return errors.New("killing a node needs a second one; start the meta cluster with NODES=3")
	}
	tc.fleet.nodeDown.Store(true)
	defer tc.fleet.nodeDown.Store(false)
	return tc.withoutNode(ctx, nodes[len(nodes)-1].Name, func() error { return pause(ctx, timeout.Scale(nodeOutage)) })
}

func (tc *tenant) withoutNode(ctx context.Context, name string, do func() error) error {
	interrupted := steps(func() error { return tc.StopAndWait(ctx, name) }, do)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout.Scale(hosted.ReadyTimeout)) // The next attempt needs the node.
	defer cancel()
	return errors.Join(interrupted, tc.Scenario.Cluster.Start(name), retry(ctx, "node "+name, func() error {
		if err := tc.LetPodsReachFrom(name, tc.fleet.s3Address()); err != nil {
			return err
		}
		node, err := tc.Client.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		return expect(joined.Ready(node), "it is not Ready")
	}))
}

const deadWebhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: careless}
webhooks:
- name: careless.example.org
  clientConfig: {service: {namespace: default, name: missing}}
  rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
  failurePolicy: Fail
  timeoutSeconds: 2
  sideEffects: None
  admissionReviewVersions: [v1]`

// ownerPolicy denies writes of objects without the label that the checker's have.
const ownerPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: careless}
spec:
  matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], resources: [%s], operations: [CREATE, UPDATE]}]}
  validations: [{expression: "has(object.metadata.labels) && '` + check.OwnerLabel + `' in object.metadata.labels"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: careless}
spec: {policyName: careless, validationActions: [Deny]}`

// mistake is one of a careless admin, who undoes it once a condition reports it. Another operation may hide it, so a
// missing report is no failure by itself. But the mistake then lasts until the checker can find Ready untrue.
func (tc *tenant) mistake(ctx context.Context, o soak.Operation) error {
	if o.Variant == "scheduler-binding" { // Metapilot repairs this by itself.
		if err := tc.asAdmin(ctx, "", "delete", "clusterrolebinding", "system:kube-scheduler", "--ignore-not-found"); err != nil {
			return err
		}
		return tc.asAdmin(ctx, "", "wait", "clusterrolebinding/system:kube-scheduler", "--for=create", "--timeout=15s")
	}
	manifest := map[string]string{
		"pod-webhook": deadWebhook, "lease-policy": fmt.Sprintf(ownerPolicy, "leases"), "configmap-policy": fmt.Sprintf(ownerPolicy, "configmaps"),
	}[o.Variant]
	if err := tc.asAdmin(ctx, manifest, "apply", "--server-side", "-f", "-"); err != nil {
		return err
	}
	holding, cancel := context.WithTimeout(ctx, timeout.Scale(statusGrace+30*time.Second))
	defer cancel()
	if err := tc.await(holding, "a condition that names the mistake", func(t *v1alpha1.TenantCluster) bool {
		return slices.ContainsFunc(t.Status.Conditions, func(c metav1.Condition) bool { return strings.Contains(c.Message, "careless") })
	}); err != nil {
		tc.fleet.logf("%s: %v", o, err)
	}
	return tc.undoMistakes(ctx)
}

func (tc *tenant) undoMistakes(ctx context.Context) error {
	return tc.asAdmin(ctx, "", "delete", "--ignore-not-found",
		"validatingwebhookconfigurations,validatingadmissionpolicybindings,validatingadmissionpolicies", "careless")
}

package soak

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

// tenant is a tenant with a worker and a checker. Operations must not use its API and Config, which a CA rotation
// outdates, nor the helpers that fail the test.
type tenant struct {
	*joined.Cluster
	fleet   *fleet
	index   int
	client  *check.Client
	checker *check.Checker
	// credentials has the checker's valid credential of each signer.
	credentials sync.Map

	// Only the checker's goroutine uses these.
	lastKubeconfig []byte
	lastConditions string
}

// get reads an object of Metapilot in the tenant's namespace, or a list if the path has no name.
func get[T any](ctx context.Context, tc *tenant, path string) (*T, error) {
	return getIn[T](ctx, tc, tc.Namespace, path)
}

func getIn[T any](ctx context.Context, tc *tenant, namespace, path string) (*T, error) {
	object := new(T)
	raw, err := tc.Client.RESTClient().Get().AbsPath("/apis/metapilot.io/v1alpha1/namespaces", namespace, path).DoRaw(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	return object, json.Unmarshal(raw, object)
}

func (tc *tenant) object(ctx context.Context) (*v1alpha1.TenantCluster, error) {
	return get[v1alpha1.TenantCluster](ctx, tc, "tenantclusters/"+tc.Name)
}

// await waits until the TenantCluster is as wanted.
func (tc *tenant) await(ctx context.Context, what string, wanted func(*v1alpha1.TenantCluster) bool) error {
	return retry(ctx, what, func() error {
		t, err := tc.object(ctx)
		if err != nil {
			return err
		}
		return expect(wanted(t), "%s", describe(t.Status.Conditions))
	})
}

// describe returns the conditions Ready, Reconciling and Stalled in one line.
func describe(conditions []metav1.Condition) string {
	ready := condition(conditions, v1alpha1.ReadyCondition)
	text := fmt.Sprintf("Ready=%s %s: %s", ready.Status, ready.Reason, ready.Message)
	for _, name := range []string{v1alpha1.ReconcilingCondition, v1alpha1.StalledCondition} {
		if c := condition(conditions, name); c.Status == metav1.ConditionTrue && c.Message == ready.Message {
			text += "; " + name
		} else if c.Status == metav1.ConditionTrue {
			text += fmt.Sprintf("; %s %s: %s", name, c.Reason, c.Message)
		}
	}
	return text
}

func condition(conditions []metav1.Condition, name string) *metav1.Condition {
	return cmp.Or(apimeta.FindStatusCondition(conditions, name), &metav1.Condition{})
}

func stalled(conditions []metav1.Condition) *metav1.Condition {
	return condition(conditions, v1alpha1.StalledCondition)
}

// metapilot runs the CLI until it succeeds.
func (tc *tenant) metapilot(ctx context.Context, args ...string) error {
	return retry(ctx, "metapilot "+strings.Join(args, " "), func() error { return tc.tryMetapilot(ctx, args...) })
}

func (tc *tenant) tryMetapilot(ctx context.Context, args ...string) error {
	out, err := hosted.Metapilot(ctx, tc.Scenario, args...)
	if err != nil {
		tc.fleet.logf("metapilot %s: %v: %s", strings.Join(args, " "), err, out)
		_ = pause(ctx, 5*time.Second) // The CLI takes a core while it starts.
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// kubectl runs kubectl in the meta cluster until it succeeds.
func (tc *tenant) kubectl(ctx context.Context, args ...string) error {
	return retry(ctx, "kubectl "+strings.Join(args, " "), func() error {
		_, err := tc.TryKubectl(ctx, args...)
		return err
	})
}

func (tc *tenant) patch(ctx context.Context, object, spec string) error {
	return tc.kubectl(ctx, "patch", object, "--type=merge", `--patch={"spec": `+spec+`}`)
}

func (tc *tenant) create(ctx context.Context, namespace, manifest string) error {
	return retry(ctx, "kubectl apply", func() error { return tc.Scenario.Cluster.Apply(ctx, namespace, manifest) })
}

func (tc *tenant) adminKubeconfig(ctx context.Context) ([]byte, *rest.Config, error) {
	secret, err := tc.Client.CoreV1().Secrets(tc.Namespace).Get(ctx, tc.Name+"-kubeconfig", metav1.GetOptions{})
	if err != nil {
		return nil, nil, err
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data["value"])
	return secret.Data["value"], config, err
}

// asAdmin runs kubectl in the tenant with the current kubeconfig, until it succeeds.
func (tc *tenant) asAdmin(ctx context.Context, input string, args ...string) error {
	dir, err := os.MkdirTemp("", "soak")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return retry(ctx, "kubectl "+strings.Join(args, " ")+" in the tenant", func() error {
		kubeconfig, _, err := tc.adminKubeconfig(ctx)
		if err = errors.Join(err, os.WriteFile(dir+"/kubeconfig", kubeconfig, 0o600)); err != nil {
			return err
		}
		cmd := tc.Scenario.Cluster.KubectlFor(ctx, dir+"/kubeconfig", append([]string{"--request-timeout=20s"}, args...)...)
		cmd.Stdin = strings.NewReader(input)
		out, err := cmd.CombinedOutput()
		return expect(err == nil, "%v: %s", err, out)
	})
}

// claimedStatus is all that the checker learns from the meta cluster. It also hands it a changed kubeconfig.
func (tc *tenant) claimedStatus(ctx context.Context) (check.Status, error) {
	if kubeconfig, config, err := tc.adminKubeconfig(ctx); err == nil && !bytes.Equal(kubeconfig, tc.lastKubeconfig) {
		if err := tc.client.Connect(config); err != nil {
			return check.Status{}, err
		}
		tc.lastKubeconfig = kubeconfig
	}
	t, err := tc.object(ctx)
	if err != nil {
		return check.Status{}, err
	}
	status := check.Status{State: stateOf(t.Status.Conditions), Conditions: describe(t.Status.Conditions)}
	if status.Conditions != tc.lastConditions {
		tc.lastConditions = status.Conditions
		tc.fleet.logf("  tenant %d: %s", tc.index+1, status.Conditions)
	}
	return status, expect(!tc.fleet.nodeDown.Load(), "a node is down")
}

func stateOf(conditions []metav1.Condition) check.State {
	switch ready := condition(conditions, v1alpha1.ReadyCondition); {
	case ready.Status == metav1.ConditionTrue && ready.Reason == string(v1alpha1.PhaseHibernated):
		return check.Hibernated
	case ready.Status == metav1.ConditionTrue:
		return check.Ready
	case stalled(conditions).Message != "" || condition(conditions, v1alpha1.ReconcilingCondition).Message != "":
		return check.Explained
	}
	return check.Unexplained
}

const deployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: settled, namespace: default}
spec:
  selector: {matchLabels: {app: settled}}
  template:
    metadata: {labels: {app: settled, round: "%d"}}
    spec: {terminationGracePeriodSeconds: 1, containers: [{name: main, image: %q, args: [wait]}]}`

// settle waits until the tenant is at rest without further help, has all its data, and runs workloads.
func (tc *tenant) settle(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout.Scale(settleLimit))
	defer cancel()
	manifest := fmt.Sprintf(deployment, tc.fleet.next(), tc.Scenario.Cluster.Images[component.Workload])
	err := steps(
		func() error { return retry(ctx, "the tenant to be at rest", func() error { return tc.atRest(ctx) }) },
		func() error { return tc.asAdmin(ctx, manifest, "apply", "--server-side", "-f", "-") },
		func() error { return tc.asAdmin(ctx, "", "rollout", "status", "deployment/settled", "--timeout=15s") },
		func() error { return retry(ctx, "the checker's reads", func() error { return tc.checker.Verify(ctx) }) },
	)
	if err != nil && check.AssertionOf(err) == "" {
		err = check.Violated(tenantsSettle, "%v", err)
	}
	if err != nil {
		return fmt.Errorf("tenant %d: %w", tc.index+1, err)
	}
	tc.Reconnect()
	tc.AwaitAddons()
	tc.MustWork()
	tc.fleet.logf("tenant %d has settled; %d writes are acknowledged", tc.index+1, tc.checker.Writes())
	return nil
}

func (tc *tenant) atRest(ctx context.Context) error {
	t, err := tc.object(ctx)
	if err != nil {
		return err
	}
	s := t.Status
	problems := []error{
		expect(stateOf(s.Conditions) == check.Ready && s.ObservedGeneration == t.Generation, "%s", describe(s.Conditions)),
		expect(s.ReadyReplicas >= 2 && s.ReadyReplicas == s.Replicas, "%d of %d API servers are ready", s.ReadyReplicas, s.Replicas),
		conditionsAre(metav1.ConditionFalse, "the tenant", s.Conditions, v1alpha1.RollingOutCondition),
		conditionsAre(metav1.ConditionTrue, "the tenant", s.Conditions,
			v1alpha1.EncryptedAtRestCondition, v1alpha1.EtcdGatewayReadyCondition),
		tc.etcdAtRest(ctx, t.ServingEtcdCluster("")),
	}
	for _, dedicated := range s.DedicatedEtcds {
		problems = append(problems, tc.etcdAtRest(ctx, t.ServingEtcdCluster(dedicated.Resource)))
	}
	return errors.Join(problems...)
}

func (tc *tenant) etcdAtRest(ctx context.Context, name string) error {
	backup, err := tc.backupOf(ctx, name)
	if err != nil {
		return err
	}
	return errors.Join(
		tc.membersHealthy(ctx, name),
		expect(condition(backup.Status.Conditions, v1alpha1.ReadyCondition).Reason == "BackedUp",
			"EtcdBackup %s: %s", backup.Name, describe(backup.Status.Conditions)),
	)
}

func (tc *tenant) membersHealthy(ctx context.Context, name string) error {
	ec, err := get[v1alpha1.EtcdCluster](ctx, tc, "etcdclusters/"+name)
	if err != nil {
		return err
	}
	return errors.Join(
		expect(ec.Status.ReadyMembers == "3/3", "EtcdCluster %s has %q ready members", name, ec.Status.ReadyMembers),
		conditionsAre(metav1.ConditionTrue, "EtcdCluster "+name, ec.Status.Conditions,
			v1alpha1.ReadyCondition, v1alpha1.AvailableCondition, v1alpha1.MembersHealthyCondition),
	)
}

func (tc *tenant) backupOf(ctx context.Context, etcd string) (*v1alpha1.EtcdBackup, error) {
	backups, err := get[v1alpha1.EtcdBackupList](ctx, tc, "etcdbackups")
	if err != nil {
		return nil, err
	}
	for i := range backups.Items {
		if backups.Items[i].Spec.ClusterRef.Name == etcd {
			return &backups.Items[i], nil
		}
	}
	return nil, fmt.Errorf("EtcdCluster %s has no EtcdBackup", etcd)
}

func conditionsAre(want metav1.ConditionStatus, object string, conditions []metav1.Condition, names ...string) (err error) {
	for _, name := range names {
		c := condition(conditions, name)
		err = errors.Join(err, expect(c.Status == want, "%s has %s=%s %s: %s", object, name, c.Status, c.Reason, c.Message))
	}
	return err
}

// watchForPanics returns a Violation, with the end of the log, for an API server or its gateway that has panicked.
func (tc *tenant) watchForPanics(ctx context.Context) error {
	pods, seen := tc.Client.CoreV1().Pods(tc.Home), map[string]bool{}
	for pause(ctx, 3*time.Second) == nil {
		list, _ := tc.podsOf(ctx, "kube-apiserver")
		for _, pod := range list {
			for _, s := range append(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses...) {
				ended := s.LastTerminationState.Terminated
				if ended == nil || ended.ExitCode != goPanicExitCode || seen[ended.ContainerID] {
					continue
				}
				log, err := pods.GetLogs(pod.Name, &corev1.PodLogOptions{Container: s.Name, Previous: true}).DoRaw(ctx)
				seen[ended.ContainerID] = err == nil
				if at := bytes.LastIndex(log, []byte("\npanic: ")); at >= 0 {
					return check.Violated(apiServersDoNotPanic, "%s of pod %s:\n%s", s.Name, pod.Name,
						log[max(0, at-3000):min(len(log), at+8000)])
				}
			}
		}
	}
	return nil
}

const goPanicExitCode = 2

// podsOf lists the pods of a component. After a migration, those of "etcd" are the target's.
func (tc *tenant) podsOf(ctx context.Context, name string) ([]corev1.Pod, error) {
	namespace, selector, prefix := tc.Home, "metapilot.io/component="+name, ""
	switch name {
	case "etcd-gateway":
		selector = "app.kubernetes.io/name=" + name
	case "etcd-agent":
		namespace, selector = tc.Namespace, "app.kubernetes.io/name="+name
	case "etcd":
		t, err := tc.object(ctx)
		if err != nil {
			return nil, err
		}
		if serving := t.ServingEtcdCluster(""); serving != tc.Name {
			namespace, selector, prefix = tc.Namespace, "apps.kubernetes.io/pod-index", serving+"-"
		}
	}
	list, err := tc.Client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Items, func(p corev1.Pod) bool {
		return p.DeletionTimestamp != nil || !strings.HasPrefix(p.Name, prefix)
	}), nil
}

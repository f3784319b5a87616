package admin

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

const operatorLimitMiB = 320

// After each of twenty mistakes in a seeded order, the tenant's status is true, and its neighbour is served.
func TestCarelessAdmin(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := tenant{hosted.New(s, "careless", `  sizing:
    etcd: {resources: {limits: {memory: 2Gi}}}
    apiServer: {resources: {limits: {memory: 3Gi}}}`)}
	neighbour := tenant{hosted.New(s, "neighbour", "")}
	s.Apply("{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: neighbour}, spec: {}}")
	tc.ApplyInside(`{apiVersion: v1, kind: Node, metadata: {name: worker}}`)
	tc.inside("patch", "node", "worker", "--subresource=status", "--patch", `{"status": {"allocatable": {"pods": "100"}}}`)
	all, operator := actions(), operatorPod(s)
	rand.New(rand.NewPCG(testseed.Get(t), 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for i, a := range all {
		start := time.Now()
		tc.play(a, i == 0)
		if a.name == "flood of large ConfigMaps" {
			neighbour.mustBeRescued()
		}
		neighbour.mustBeResized(fmt.Sprint(300+i, "Mi"))
		t.Logf("%s: %.0f s; the operator uses %d MiB", a.name, time.Since(start).Seconds(), mustStayWithinLimit(s, operator))
		if a.undo != nil {
			a.undo(tc)
			tc.requestReconcile()
		}
		tc.awaitAgreement(true)
	}
}

// play waits for the periodic check only once.
func (tc tenant) play(a action, patient bool) {
	tc.Log("action:", a.name)
	a.do(tc)
	if !patient {
		time.Sleep(2 * time.Second) // for the API server to see a policy or a webhook
		tc.requestReconcile()
	}
	if len(a.reported) > 0 {
		tc.awaitCondition(a.reported...)
	}
	if len(a.restored) > 0 {
		get := slices.DeleteFunc(append([]string{"get"}, a.restored...), func(arg string) bool { return arg == "--wait=false" })
		tc.Eventually(fmt.Sprint(a.restored, " is back"), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			time.Sleep(time.Second)
			out, err := tc.Cluster.KubectlFor(ctx, tc.KubeconfigFile(), get...).CombinedOutput()
			return err == nil, string(out)
		})
	}
	tc.awaitAgreement(!a.breaks)
}

// awaitAgreement waits until both Ready and a Deployment show that the tenant is usable, or that it is not.
func (tc tenant) awaitAgreement(usable bool) {
	tc.Helper()
	tc.Eventually(fmt.Sprint("Ready and a Deployment agree that usable is ", usable), 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		ready, _ := tc.Field(ctx, `{range .status.conditions[?(@.type=="Ready")]}{.status} {.message}{end}`)
		if strings.HasPrefix(ready, "True") != usable {
			return false, "Ready is " + ready
		}
		err := tc.schedulesPod(ctx)
		return (err == nil) == usable, fmt.Sprintf("Ready is %s, and the Deployment: %v", ready, err)
	})
}

// schedulesPod sees only what a user sees.
func (tc tenant) schedulesPod(ctx context.Context) error {
	name := fmt.Sprint("check-", time.Now().UnixNano())
	meta, deployments := metav1.ObjectMeta{Name: name, Labels: map[string]string{"owner": name}}, tc.API.AppsV1().Deployments("default")
	_, err := deployments.Create(ctx, &appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{
		Selector: &metav1.LabelSelector{MatchLabels: meta.Labels},
		Template: corev1.PodTemplateSpec{ObjectMeta: meta, Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: "a", Image: "a"}}, TerminationGracePeriodSeconds: new(int64(0)),
			Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
		}},
	}}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	defer func() { _ = deployments.Delete(ctx, name, metav1.DeleteOptions{}) }()
	return wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, 6*time.Second, true, func(ctx context.Context) (bool, error) {
		pods, err := tc.API.CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "owner=" + name, FieldSelector: "spec.nodeName=worker"})
		return err == nil && len(pods.Items) > 0, err
	})
}

func (tc tenant) memoryLimit(ctx context.Context, component string) string {
	for _, pod := range tc.Pods(ctx, component) {
		if statuses := pod.Status.ContainerStatuses; len(statuses) > 0 && statuses[0].Resources != nil {
			return statuses[0].Resources.Limits.Memory().String()
		}
	}
	return ""
}

// mustBeResized takes a rescue's path through the scaler and the operator. Twenty real kills would outgrow the node.
func (tc tenant) mustBeResized(limit string) {
	tc.Helper()
	tc.Kubectl("patch", "clusterscaler", tc.Name, "--type=merge", "--patch",
		`{"spec": {"overrides": [{"name": "kube-scheduler", "memory": "`+limit+`", "reason": "test"}]}}`)
	tc.Eventually("the neighbour's scheduler has "+limit, time.Minute, func(ctx context.Context) (bool, string) {
		got := tc.memoryLimit(ctx, "kube-scheduler")
		return got == limit, got
	})
}

func (tc tenant) mustBeRescued() {
	tc.Helper()
	tc.must(load.Fill(tc.Context(), tc.Config, load.Etcd, 1000, 50_000))
	before := tc.memoryLimit(tc.Context(), "etcd")
	storm, stop := context.WithCancel(tc.Context())
	defer stop()
	_, err := load.Storm(storm, tc.Config, load.Etcd, 8)
	tc.must(err)
	tc.Eventually("the neighbour's etcd has more than "+before, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		got := tc.memoryLimit(ctx, "etcd")
		return got != before && got != "", got
	})
	stop()
	tc.AwaitReady()
}

func operatorPod(s *scenario.Scenario) corev1.Pod {
	s.Helper()
	pods, err := s.Client.CoreV1().Pods("metapilot-system").List(s.Context(),
		metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=" + hosted.MasterOperator})
	if err != nil || len(pods.Items) != 1 {
		s.Fatalf("want one master-operator: %v", err)
	}
	return pods.Items[0]
}

var residentBytes = regexp.MustCompile(`(?m)^process_resident_memory_bytes (\S+)`)

func mustStayWithinLimit(s *scenario.Scenario, before corev1.Pod) (mib int) {
	s.Helper()
	now := operatorPod(s)
	if now.Status.ContainerStatuses[0].ContainerID != before.Status.ContainerStatuses[0].ContainerID {
		s.Fatalf("the master-operator has restarted: %+v", now.Status.ContainerStatuses[0])
	}
	metrics, err := s.Client.CoreV1().Pods(now.Namespace).ProxyGet("http", now.Name, "8080", "metrics", nil).DoRaw(s.Context())
	match := residentBytes.FindSubmatch(metrics)
	if match == nil {
		s.Fatalf("the master-operator exports no memory usage: %v", err)
	}
	bytes, _ := strconv.ParseFloat(string(match[1]), 64)
	if mib = int(bytes) >> 20; mib > operatorLimitMiB {
		s.Errorf("the master-operator uses %d MiB", mib)
	}
	return mib
}

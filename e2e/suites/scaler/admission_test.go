package scaler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const (
	small = "resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 64Mi}}"
	app   = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec: {terminationGracePeriodSeconds: 1, %s}
`
	appScaler = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: app}
spec:
  workloads: [{kind: Deployment, name: app, container: %q}]
  defaults: {bounds: {max: {memory: 512Mi, cpu: 40m}}}
`
	memoryQuota = `{apiVersion: v1, kind: ResourceQuota, metadata: {name: compute}, spec: {hard: {limits.memory: %dMi}}}`
)

// container is one of the test image, with more fields.
func container(name, args, more string) string {
	return fmt.Sprintf(`{name: %s, image: {{image "workload"}}, imagePullPolicy: Never, args: [%s], %s}`, name, args, more)
}

// deploymentOf is the Deployment app with one container.
func deploymentOf(name, args, more string) string {
	return fmt.Sprintf(app, "containers: ["+container(name, args, more)+"]")
}

// newPlain makes a namespace with a ClusterScaler of the Deployment app, which the test has yet to apply.
func newPlain(t *testing.T, containerName string) scaled {
	t.Helper()
	t.Parallel()
	tc := scaled{&hosted.Tenant{Scenario: scenario.New(t), Name: "app"}}
	t.Cleanup(tc.tellOfFailure)
	tc.Apply(mayScale + fmt.Sprintf(appScaler, containerName))
	return tc
}

// applyAs runs kubectl apply with the given flags.
func (tc scaled) applyAs(manifest string, flags ...string) {
	tc.Helper()
	rendered, err := tc.Cluster.Render(manifest)
	if err != nil {
		tc.Fatal(err)
	}
	cmd := tc.Cluster.Kubectl(tc.Context(), append([]string{"--namespace", tc.Namespace, "apply", "--filename=-"}, flags...)...)
	cmd.Stdin = strings.NewReader(rendered)
	if out, err := cmd.CombinedOutput(); err != nil {
		tc.Fatalf("kubectl apply: %v: %s", err, out)
	}
}

// awaitPod waits until the Deployment has a single pod, which is ready and whose container has a memory limit in a
// range of MiB.
func (tc scaled) awaitPod(name string, least, most int64) {
	tc.Helper()
	tc.Eventually(fmt.Sprintf("%s is ready with %d to %d MiB", name, least, most), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods, err := tc.Client.CoreV1().Pods(tc.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=app", Limit: 10})
		if err != nil {
			return false, err.Error()
		}
		if len(pods.Items) != 1 || !scenario.Ready(&pods.Items[0]) {
			return false, podWords(pods.Items)
		}
		status := &pods.Items[0].Status
		for _, s := range slices.Concat(status.ContainerStatuses, status.InitContainerStatuses) {
			if s.Name == name && s.Resources != nil {
				mib := s.Resources.Limits.Memory().Value() >> 20
				return least <= mib && mib <= most, fmt.Sprintf("it has %d MiB", mib)
			}
		}
		return false, podWords(pods.Items)
	})
}

// awaitStalled waits until the ClusterScaler is stalled with a message that has the text, or is not if that is empty.
func (tc scaled) awaitStalled(text string) {
	tc.Helper()
	tc.Eventually(fmt.Sprintf("Stalled says %q", text), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.TryKubectl(ctx, "get", "clusterscaler", tc.Name, "-o",
			`jsonpath={range .status.conditions[?(@.type=="Stalled")]}{.status} {.message}{end}`)
		stalled := strings.HasPrefix(out, "True") && strings.Contains(out, text)
		return err == nil && (text == "" && out == "" || text != "" && stalled), fmt.Sprint(out, err)
	})
}

// mustPrint runs the CLI and expects the text in its output.
func (tc scaled) mustPrint(text string, args ...string) {
	tc.Helper()
	if out, err := hosted.Metapilot(tc.Context(), tc.Scenario, args...); err != nil || !strings.Contains(out, text) {
		tc.Fatalf("metapilot %s does not print %q (%v):\n%s", strings.Join(args, " "), text, err, out)
	}
}

func TestRescueIsTrimmedToLimitRange(t *testing.T) {
	tc := newPlain(t, "main")
	tc.Apply(`{apiVersion: v1, kind: LimitRange, metadata: {name: cap}, spec: {limits: [{type: Container, max: {memory: 200Mi}}]}}`)
	tc.Apply(deploymentOf("main", `hog, "120"`, small))
	tc.awaitPod("main", 200, 200)
	tc.awaitStalled("")
}

func TestRescueResumesWhenQuotaIsRaised(t *testing.T) {
	tc := newPlain(t, "main")
	tc.Apply(fmt.Sprintf(memoryQuota, 160))
	tc.Apply(deploymentOf("main", `hog, "120"`, small))
	tc.awaitStalled("ResourceQuota " + tc.Namespace + "/compute sets limits.memory to 160Mi")
	tc.mustPrint("raise the quota", "explain", "app")
	tc.Apply(fmt.Sprintf(memoryQuota, 400))
	tc.awaitPod("main", 200, 200) // half of it is for the surge pod
	tc.awaitStalled("")
}

func TestNativeSidecarIsRescued(t *testing.T) {
	tc := newPlain(t, "side")
	tc.Apply(fmt.Sprintf(app, fmt.Sprintf("initContainers: [%s], containers: [%s]",
		container("side", `hog, "70"`, "restartPolicy: Always, "+small), container("main", "wait", small))))
	tc.awaitPod("side", 96, 512)
}

func TestRescuedContainerIsRenamed(t *testing.T) {
	tc := newPlain(t, "")
	tc.applyAs(deploymentOf("main", `hog, "70"`, small), "--server-side")
	tc.awaitPod("main", 96, 512)
	tc.applyAs(deploymentOf("server", `hog, "70"`, small), "--server-side")
	tc.awaitPod("server", 96, 512)
}

func TestApplyResetsSize(t *testing.T) {
	tc := newPlain(t, "main")
	tc.applyAs(deploymentOf("main", `hog, "70"`, small))
	tc.awaitPod("main", 96, 512)
	rescues := len(tc.carriedOut(t.Context(), "app"))
	tc.applyAs(deploymentOf("main", `hog, "71"`, small))
	tc.Eventually("it is rescued again", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		all := tc.carriedOut(ctx, "app")
		return len(all) > rescues, words(all)
	})
	tc.awaitPod("main", 96, 512)
	tc.applyAs(deploymentOf("main", `hog, "71"`, ""))
	tc.Eventually("the size is restored", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		all := tc.records(ctx, "app")
		return slices.ContainsFunc(all, func(r v1alpha1.ScalingRecord) bool { return r.Spec.Source == "restore" }), words(all)
	})
	tc.awaitPod("main", 96, 512)
	tc.awaitStalled("")
}

func TestRequestOfAnHPAIsLeftAlone(t *testing.T) {
	tc := newPlain(t, "main")
	tc.Apply(`{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: wide},
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: app}, maxReplicas: 2}}`)
	tc.Apply(deploymentOf("main", "spin", "resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {cpu: 20m, memory: 64Mi}}"))
	tc.Kubectl("patch", "clusterscaler", "app", "--type=merge", "--patch", `{"spec":{"defaults":{"sources":{"cpu":{"for":"0s"}}}}}`)
	tc.awaitHold("app", "hpa")
	tc.mustPrint("HorizontalPodAutoscaler wide scales on CPU utilization", "explain", "app")
	if all := tc.carriedOut(t.Context(), "app"); len(all) > 0 {
		t.Errorf("the size was changed:\n%s", words(all))
	}
}

// Under a quota, an override is trimmed and a rescue waits without losing the only etcd pod, until the quota is raised.
func TestTenantUnderQuota(t *testing.T) {
	t.Parallel()
	tc := newScaled(t, "capped", "")
	tc.CreateMarker("before")
	etcd := tc.Pods(t.Context(), "etcd")[0]
	used := int64(0)
	for _, component := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
		for _, pod := range tc.Pods(t.Context(), component) {
			used += limit(&pod).Value() >> 20
		}
	}
	tc.ApplyIn(etcd.Namespace, fmt.Sprintf(memoryQuota, used+16))
	tc.Kubectl("--namespace", etcd.Namespace, "wait", "resourcequota/compute", `--for=jsonpath={.status.used.limits\.memory}`)
	quota := "ResourceQuota " + etcd.Namespace + "/compute"

	tc.mustPrint("at least memory limit 2Gi", "override", tc.Name, "etcd", "--memory=2Gi", "--reason=import")
	tc.awaitStalled(quota)
	tc.mustBeAsDecided()
	if got, want := limit(&tc.Pods(t.Context(), "etcd")[0]).Value(), limit(&etcd).Value()+16<<20; got != want {
		t.Errorf("the override gave etcd %d bytes, and the quota leaves %d", got, want)
	}
	tc.mustPrint("override cleared", "override", tc.Name, "etcd", "--clear")
	tc.awaitStalled("")

	tc.fill()
	stop, _ := tc.storm()
	tc.awaitKill("etcd-0")
	tc.awaitStalled("etcd: " + quota)
	stop()
	tc.mustPrint(quota, "explain", tc.Name)
	if pods := tc.Pods(t.Context(), "etcd"); len(pods) != 1 || pods[0].UID != etcd.UID || pods[0].Status.Phase != corev1.PodRunning {
		t.Errorf("the etcd pod did not stay: %s", podWords(pods))
	}
	tc.ApplyIn(etcd.Namespace, fmt.Sprintf(memoryQuota, 4*used))
	tc.awaitStalled("")
	tc.Eventually("etcd is rescued", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		all := tc.carriedOut(ctx, "etcd")
		return len(all) > 1, words(all)
	})
	tc.mustBeAsDecided()
	tc.AwaitReady()
	tc.AwaitMarker("before")
}

package scaler

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/internal/testing/otheroperator"
)

// Under each imitated operator, with its example policy, the API server is rescued, the size survives a new pod, and no
// template is written. With a limit it is OOM-killed. Without one it gets a SIGKILL, which the runtime reports in the
// same way as an OOM kill whose reason it has lost.
func TestOtherOperatorsAreRescued(t *testing.T) {
	t.Parallel() // with those that stop no program
	checkout, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range otheroperator.All {
		t.Run(o.Name, func(t *testing.T) {
			o.Workloads = o.Workloads[:1]
			cp := newOtherControlPlane(t, o)
			policy, err := os.ReadFile(filepath.Join(checkout, "docs", "examples", o.Name+".yaml"))
			cp.must(err)
			cp.Apply(strings.Replace(mayScale, "scaler-workloads", "scaler-pods", 1) + "\n" +
				strings.NewReplacer("metapilot-system", cp.Namespace, "up: DryRun", "up: Auto").Replace(string(policy)))
			if !o.Limits {
				cp.kill(cp.awaitPod("the API server runs", scenario.Ready))
			}
			rescued := cp.awaitPod("the API server runs with more memory", hasMoreMemory)

			cp.Kubectl("delete", "pod", rescued.Name, "--ignore-not-found", "--wait=false")
			next := cp.awaitPod("a new pod has the size", func(pod *corev1.Pod) bool { return pod.UID != rescued.UID && hasMoreMemory(pod) })
			for key := range next.Annotations {
				if strings.HasPrefix(key, podresize.Annotation) {
					t.Errorf("the new pod got its size from a resize, not at admission: %v", next.Annotations)
				}
			}
			if got := cp.Kubectl("get", "deployments,statefulsets", "-o", "jsonpath={.items[*].metadata.generation}"); got != "1" {
				t.Errorf("the workload has generation %s, so its template was written", got)
			}
		})
	}
}

// otherControlPlane is reconciled by its operator whenever the test polls.
type otherControlPlane struct {
	*scenario.Scenario
	reconcile func(context.Context) error
}

func newOtherControlPlane(t *testing.T, o otheroperator.Operator) otherControlPlane {
	cp := otherControlPlane{Scenario: scenario.NewOwn(t)}
	t.Cleanup(scaled{&hosted.Tenant{Scenario: cp.Scenario, Name: o.ControlPlane(cp.Namespace)}}.tellOfFailure)
	config, err := cp.Cluster.REST()
	cp.must(err)
	c, err := client.New(config, client.Options{})
	cp.must(err)
	image, err := cp.Cluster.Render(`{{image "workload"}}`)
	cp.must(err)
	owner := &corev1.ConfigMap{Namespace: cp.Namespace, Name: "owner"}
	cp.must(c.Create(t.Context(), owner))
	memory := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi")}
	workloads := o.Render(owner, corev1.Container{
		Image: image, ImagePullPolicy: corev1.PullNever, Args: []string{"wait"},
		Resources: corev1.ResourceRequirements{Requests: memory, Limits: memory},
	})
	if o.Limits {
		podresize.Template(workloads[0]).Spec.Containers[0].Args = []string{"hog", "70"}
	}
	cp.reconcile = func(ctx context.Context) error { return o.Reconcile(ctx, c, workloads) }
	return cp
}

func (cp otherControlPlane) must(err error) {
	cp.Helper()
	if err != nil {
		cp.Fatal(err)
	}
}

func hasMoreMemory(pod *corev1.Pod) bool {
	status := podresize.Status(pod, pod.Spec.Containers[0].Name)
	return scenario.Ready(pod) && status != nil && status.Resources != nil && status.Resources.Requests.Memory().Value() > 64<<20
}

func (cp otherControlPlane) awaitPod(what string, condition func(*corev1.Pod) bool) (pod *corev1.Pod) {
	cp.Helper()
	cp.Eventually(what, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods, err := cp.Client.CoreV1().Pods(cp.Namespace).List(ctx, metav1.ListOptions{})
		if err := errors.Join(err, cp.reconcile(ctx)); err != nil {
			return false, err.Error()
		}
		for i := range pods.Items {
			pod = &pods.Items[i]
			if pod.DeletionTimestamp == nil && condition(pod) {
				return true, ""
			}
		}
		return false, podWords(pods.Items)
	})
	return pod
}

// kill sends SIGKILL to the process of a pod's only container.
func (cp otherControlPlane) kill(pod *corev1.Pod) {
	dirs, err := cgroup.PodDirs(string(pod.UID))
	if err != nil || len(dirs) != 1 {
		cp.Fatalf("pod %s has the cgroups %v (%v), want one", pod.Name, dirs, err)
	}
	id := strings.TrimPrefix(pod.Status.ContainerStatuses[0].ContainerID, "containerd://")
	procs, err := os.ReadFile(filepath.Join(dirs[0], id, "cgroup.procs"))
	cp.must(err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(procs)))
	if err != nil || pid <= 1 {
		cp.Fatalf("the container has the processes %q, want one", procs)
	}
	cp.must(syscall.Kill(pid, syscall.SIGKILL))
}

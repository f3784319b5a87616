package scaler_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/internal/testing/otheroperator"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/pressure"
)

// newAutopilot runs a scaler with the RBAC and the admission policies that the chart has with autopilotOnly.
func newAutopilot(t *testing.T) *world {
	env := startAPIServer(t, "scalingpolicies", "workloadprofiles")
	w := newWorldWithoutScaler(t, env.Config, clock.RealClock{})
	w.apply(t, "{apiVersion: v1, kind: Namespace, metadata: {name: metapilot-system}}")
	w.installChart(t)
	w.apply(t, `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: verticalpodautoscalers.autoscaling.k8s.io, annotations: {api-approved.kubernetes.io: unapproved}}
spec:
  group: autoscaling.k8s.io
  names: {kind: VerticalPodAutoscaler, plural: verticalpodautoscalers}
  scope: Namespaced
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]`)
	w.config = rest.CopyConfig(env.Config)
	w.config.Impersonate.UserName = "system:serviceaccount:metapilot-system:cluster-scaler"
	w.extraSource = func(m ctrl.Manager) source.Source {
		systemOOMs, err := pressure.SystemOOMs(w.config)
		must(t, err)
		s := pressure.New(m.GetCache(), systemOOMs, clock.RealClock{})
		s.Stops, err = pressure.ContainerStops(w.config)
		must(t, err)
		return s
	}
	w.start()
	return w
}

func (w *world) installChart(t *testing.T) {
	chart, err := loader.LoadDir("../charts/metapilot")
	must(t, err)
	capabilities := common.DefaultCapabilities.Copy()
	capabilities.KubeVersion = common.KubeVersion{Version: "v1.36.3", Major: "1", Minor: "36"}
	values, err := util.ToRenderValues(chart, map[string]any{"autopilotOnly": true, "images": map[string]any{"repository": "example.org"}},
		common.ReleaseOptions{Name: "metapilot", Namespace: v1alpha1.SystemNamespace}, capabilities)
	must(t, err)
	files, err := engine.Render(chart, values)
	must(t, err)
	for name, file := range files {
		for document := range strings.SplitSeq(file, "\n---") {
			if strings.Contains(document, "name: master-operator") || strings.Contains(document, "[secrets]") {
				t.Errorf("%s has more than the autopilot needs:%s", name, document)
			}
			if strings.Contains(document, "apiVersion:") {
				w.apply(t, document)
			}
		}
	}
}

// controlPlane is one that another operator runs. The test stands in for the workload controllers and the kubelet.
type controlPlane struct {
	*world
	t         *testing.T
	operator  otheroperator.Operator
	namespace string
	workloads []client.Object // as the operator wants them
	pods      []*corev1.Pod   // one of each
}

func (w *world) controlPlaneOf(t *testing.T, o otheroperator.Operator, namespace string, r corev1.ResourceRequirements) *controlPlane {
	t.Helper()
	w.apply(t, "{apiVersion: v1, kind: Namespace, metadata: {name: "+namespace+", annotations: {team: a}}}")
	owner := &corev1.ConfigMap{Namespace: namespace, Name: "owner"}
	must(t, w.Create(t.Context(), owner))
	cp := &controlPlane{world: w, t: t, operator: o, namespace: namespace}
	cp.workloads = o.Render(owner, corev1.Container{Image: "example.org/server", Resources: r})
	cp.reconcile()
	for i := range cp.workloads {
		cp.pods = append(cp.pods, cp.newPod(i))
		cp.run(cp.pods[i])
	}
	return cp
}

func (cp *controlPlane) reconcile() {
	cp.t.Helper()
	must(cp.t, cp.operator.Reconcile(cp.t.Context(), cp.Client, cp.workloads))
}

func example(t *testing.T, o otheroperator.Operator) string {
	raw, err := os.ReadFile("../docs/examples/" + o.Name + ".yaml")
	must(t, err)
	return string(raw)
}

// discover applies the operator's example to this namespace only, with mode.up Auto.
func (cp *controlPlane) discover(oldNew ...string) {
	oldNew = append(oldNew, "metapilot-system", cp.namespace, "up: DryRun", "up: Auto")
	cp.apply(cp.t, strings.NewReplacer(oldNew...).Replace(example(cp.t, cp.operator)))
}

func (cp *controlPlane) newPod(workload int, options ...client.CreateOption) *corev1.Pod {
	cp.t.Helper()
	w := cp.workloads[workload]
	template := podresize.Template(w).DeepCopy()
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	owner := metav1.OwnerReference{APIVersion: "apps/v1", Kind: podresize.Kind(w), Name: w.GetName(), UID: "owner", Controller: new(true)}
	if owner.Kind == "Deployment" {
		owner.Kind, owner.Name, pod.Labels["pod-template-hash"] = "ReplicaSet", owner.Name+"-5d9c7", "5d9c7"
	}
	pod.Namespace, pod.GenerateName, pod.Spec.NodeName = cp.namespace, owner.Name+"-", "node-1"
	pod.OwnerReferences = []metav1.OwnerReference{owner}
	must(cp.t, cp.Create(cp.t.Context(), pod, options...))
	return pod
}

// run reports that all containers run with the sizes in the pod's spec.
func (cp *controlPlane) run(pod *corev1.Pod) {
	cp.runs(cp.t, pod)
	cp.tell(cp.t, pod, func() {
		for _, c := range pod.Spec.Containers[1:] {
			status := pod.Status.ContainerStatuses[0]
			status.Name, status.ContainerID, status.Resources = c.Name, "containerd://"+c.Name, c.Resources.DeepCopy()
			status.LastTerminationState = corev1.ContainerState{}
			pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, status)
		}
	})
}

// exit reports exit code 137 of one container of the first pod.
func (cp *controlPlane) exit(container int, reason string, backOff bool) {
	pod := cp.pods[0]
	cp.tell(cp.t, pod, func() {
		s := &pod.Status.ContainerStatuses[container]
		s.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
			Reason: reason, ExitCode: 137, ContainerID: s.ContainerID, StartedAt: s.State.Running.StartedAt, FinishedAt: metav1.Now(),
		}
		s.ContainerID += "-next"
		if backOff {
			s.State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
			pod.Status.Conditions[0].Status = corev1.ConditionFalse
		}
	})
}

func differs(what string, got, want any) string {
	if got == want {
		return ""
	}
	return fmt.Sprintf("%s is %v, want %v", what, got, want)
}

func (cp *controlPlane) await(what string, want any, get func() any) {
	cp.t.Helper()
	eventually(cp.t, func() string {
		if why := differs(what, get(), want); why != "" {
			return fmt.Sprintf("%s; %+v; %s", why, cp.scaler().Status.Conditions, cp.apiServer().Says)
		}
		return ""
	})
}

func memoryOf(pod *corev1.Pod, container int) string {
	r := pod.Spec.Containers[container].Resources
	return fmt.Sprintf("%s/%s", r.Requests.Memory(), r.Limits.Memory())
}

func (cp *controlPlane) awaitRunning(workload, container int, memory string) {
	cp.t.Helper()
	cp.await("the running pod's memory", memory, func() any {
		cp.get(cp.t, cp.pods[workload])
		return memoryOf(cp.pods[workload], container)
	})
}

func (cp *controlPlane) awaitAdmitted(container int, memory string) {
	cp.t.Helper()
	cp.await("a new pod's memory", memory, func() any { return memoryOf(cp.newPod(0, client.DryRunAll), container) })
}

func (cp *controlPlane) awaitNothingStored() {
	cp.t.Helper()
	cp.await("the namespace's metadata", "map[team:a] 1", func() any {
		ns := &corev1.Namespace{Name: cp.namespace}
		cp.get(cp.t, ns)
		return fmt.Sprint(ns.Annotations, len(ns.Labels))
	})
}

// awaitDiscovered waits for a component and a profile for every container.
func (cp *controlPlane) awaitDiscovered() {
	cp.t.Helper()
	containers := 0
	for _, w := range cp.operator.Workloads {
		containers += len(w.Containers)
	}
	cp.await("the number of components with a profile", containers, func() any {
		cp.meter.asked(cp.pods[0])
		return len(slices.DeleteFunc(cp.scaler().Status.Components, func(c v1alpha1.ScaledComponent) bool {
			return strings.Contains(c.WhyNotSmaller, "no WorkloadProfile exists")
		}))
	})
}

// scaler is empty if there is none.
func (cp *controlPlane) scaler() *v1alpha1.ClusterScaler {
	cs, key := &v1alpha1.ClusterScaler{}, client.ObjectKey{Namespace: cp.namespace, Name: cp.operator.ControlPlane(cp.namespace)}
	must(cp.t, client.IgnoreNotFound(cp.Get(cp.t.Context(), key, cs)))
	return cs
}

func (cp *controlPlane) apiServer() v1alpha1.ScaledComponent {
	for _, c := range cp.scaler().Status.Components {
		if c.Name == "kube-apiserver" {
			return c
		}
	}
	return v1alpha1.ScaledComponent{}
}

func (cp *controlPlane) awaitDryRunRescue() {
	cp.t.Helper()
	cp.await("the report's number of dry-run rescues", int32(1), func() any {
		r, err := fleetreport.Reader{Client: cp.Client}.Gather(cp.t.Context(), report.Options{Namespace: cp.namespace, To: time.Now()})
		must(cp.t, err)
		return r.Status.Total.DryRunRescues
	})
}

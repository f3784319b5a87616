package scaler_test

import (
	"fmt"
	"strings"
	"testing"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/actuator"
)

// The scaler beside quotas, admission policies, GitOps tools and autoscalers, on a real API server.
func TestBesideOtherControllers(t *testing.T) {
	t.Parallel()
	env := startAPIServer(t, "scalingpolicies", "workloadprofiles")
	w := newWorld(t, env.Config, clock.RealClock{})
	for name, run := range map[string]func(*testing.T, *world){
		"two components share a quota":            sharesQuota,
		"LimitRange defaults are no other size":   ignoresDefaults,
		"a refused template is not written":       refusedByPolicy,
		"a refused request leaves the limit":      requestRefusedByPolicy,
		"a rewritten template is no loop":         rewrittenByPolicy,
		"gateways and backup agents are rescued":  rescuesAuxiliaryComponents,
		"a native sidecar is rescued":             rescuesSidecar,
		"a rescued container can be renamed":      renamesContainer,
		"an earlier release's container, too":     renamesContainerOfEarlierRelease,
		"a reset size is rescued and restored":    restoresSize,
		"a writer that keeps resetting is slowed": backsOffFromResets,
		"an autoscaler's request is left alone":   leavesRequestToHPA,
		"an override survives an apply":           overrides,
	} {
		t.Run(name, func(t *testing.T) { run(t, w) })
	}
}

// tryApply applies a manifest server-side, as a GitOps tool does.
func (w *world) tryApply(t *testing.T, manager, manifest string, options ...client.ApplyOption) error {
	t.Helper()
	u := &unstructured.Unstructured{}
	must(t, yaml.Unmarshal([]byte(manifest), &u.Object))
	err := w.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(u), append(options, client.FieldOwner(manager))...)
	if err == nil {
		w.awaitCached(t, u)
	}
	return err
}

func (w *world) apply(t *testing.T, manifest string) {
	t.Helper()
	must(t, w.tryApply(t, "flux", manifest, client.ForceOwnership))
}

// awaitSize waits for a size in spec.sizing.
func (w *world) awaitSize(t *testing.T, tc *tenant, component, want string) {
	t.Helper()
	eventually(t, func() string {
		w.get(t, tc.TenantCluster)
		r := actuator.Requirements(actuator.Resources(tc.TenantCluster, component))
		if got := resourceWords(r); got != want {
			return fmt.Sprintf("%s has %s, want %s%s", component, got, want, words(w.records(t, tc.Name)))
		}
		return ""
	})
}

func resourceWords(r corev1.ResourceRequirements) string {
	return fmt.Sprintf("%s %s/%s", r.Requests.Cpu(), r.Requests.Memory(), r.Limits.Memory())
}

// awaitContainer waits for the size of a container in a Deployment's template.
func (w *world) awaitContainer(t *testing.T, deployment, container, want string) {
	t.Helper()
	eventually(t, func() string {
		var d appsv1.Deployment
		must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: deployment}, &d))
		if got := resourceWords(podresize.Container(&corev1.Pod{Spec: d.Spec.Template.Spec}, container).Resources); got != want {
			return fmt.Sprintf("%s has %s, want %s%s", container, got, want, words(w.records(t, deployment)))
		}
		return ""
	})
}

// carriesOutInVain resizes the pod as the master-operator does, and leaves the kubelet's status as it is.
func (w *world) carriesOutInVain(t *testing.T, tc *tenant, pod *corev1.Pod) {
	t.Helper()
	w.get(t, pod)
	component := pod.Labels[v1alpha1.ComponentLabel]
	_, _, err := podresize.Resize(t.Context(), w, pod, component, actuator.Requirements(actuator.Resources(tc.TenantCluster, component)), w.clock.Now())
	must(t, err)
}

func sharesQuota(t *testing.T, w *world) {
	const quota = `{apiVersion: v1, kind: ResourceQuota, metadata: {namespace: tc-quota, name: compute}, spec: {hard: {limits.memory: %s}}}`
	tc := w.tenantOf(t, "quota")
	w.kill(t, tc.etcd)
	w.kill(t, tc.apiServer)
	w.apply(t, fmt.Sprintf(quota, "2Gi"))
	w.scalerOf(t, "quota", "{}")
	w.awaitLimit(t, tc, "etcd", "768Mi")
	w.awaitLimit(t, tc, "kube-apiserver", "1280Mi") // what etcd leaves, although its pod has not been resized yet
	w.carriesOut(t, tc, tc.etcd)
	w.killLater(t, tc.etcd)
	w.awaitStalled(t, "quota", "etcd: ResourceQuota tc-quota/compute sets limits.memory to 2048Mi, but the new size would come to 3584Mi; raise the quota")
	w.apply(t, fmt.Sprintf(quota, "8Gi"))
	w.awaitLimit(t, tc, "etcd", "2304Mi")
	w.awaitStalled(t, "quota", "")
}

func ignoresDefaults(t *testing.T, w *world) {
	w.apply(t, `{apiVersion: v1, kind: Namespace, metadata: {name: tc-defaults}}`)
	w.apply(t, `{apiVersion: v1, kind: LimitRange, metadata: {namespace: tc-defaults, name: l}, spec: {limits: [{type: Container, default: {cpu: 150m}}]}}`)
	tc := w.tenantOf(t, "defaults")
	mustBe(t, "the pod's CPU limit", "150m", tc.apiServer.Spec.Containers[0].Resources.Limits.Cpu().String())
	w.scalerOf(t, "defaults", "{}")
	w.meter.starves(tc.apiServer, "99m", "100Mi")
	w.awaitLent(t, 50, tc) // up to the default limit
}

const manifestOfDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: default, name: %[1]s, labels: {app: %[1]s}}
spec:
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s}}
    spec: {containers: [{name: %s, image: example.org/web %s}]}
`

const smallResources = ", resources: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 512Mi}}"

// fromGit applies a Deployment with container web, and makes its pod and a ClusterScaler of the same name.
func (w *world) fromGit(t *testing.T, name string) *corev1.Pod {
	t.Helper()
	w.apply(t, fmt.Sprintf(manifestOfDeployment, name, "web", smallResources))
	pod := w.podOfWorkload(t, name, size("50m", "96Mi", "512Mi"))
	w.scalerOf(t, name, fmt.Sprintf("{workloads: [{kind: Deployment, name: %s}]}", name))
	w.looks(t, pod, 1)
	return pod
}

// policy binds an admission policy of a kind to the pods or Deployments with the label app=name, and waits until it works.
func (w *world) policy(t *testing.T, kind, name, resources, rest string, works func() bool) {
	t.Helper()
	head := "apiVersion: " + admissionregistrationv1.SchemeGroupVersion.String() + "\nmetadata: {name: " + name + "}\nkind: " + kind
	w.apply(t, fmt.Sprintf(`%s
spec:
  matchConstraints:
    objectSelector: {matchLabels: {app: %s}}
    resourceRules: [{apiGroups: ["", apps], apiVersions: [v1], resources: [%s], operations: [CREATE, UPDATE]}]
  %s`, head, name, resources, rest))
	actions := ""
	if kind == "ValidatingAdmissionPolicy" {
		actions = ", validationActions: [Deny]"
	}
	w.apply(t, fmt.Sprintf("%sBinding\nspec: {policyName: %s%s}", head, name, actions))
	eventually(t, func() string {
		if !works() {
			return "the policy is not in effect"
		}
		return ""
	})
}

// denyPods has a policy refuse the pods of a Deployment for which an expression about their resources r is false.
func (w *world) denyPods(t *testing.T, name, expression string) {
	t.Helper()
	rest := fmt.Sprintf(`validations: [{expression: "object.spec.containers.map(c, c.resources).all(r, %s)", message: too large}]`, expression)
	w.policy(t, "ValidatingAdmissionPolicy", name, "pods, pods/resize", rest, func() bool {
		pods, _ := template(name, size("50m", "1Gi", "2Gi"))
		pod := &corev1.Pod{ObjectMeta: pods.ObjectMeta, Spec: pods.Spec}
		pod.Namespace, pod.Name = "default", "probe"
		return w.Create(t.Context(), pod, client.DryRunAll) != nil
	})
}

func refusedByPolicy(t *testing.T, w *world) {
	pod := w.fromGit(t, "refused")
	w.denyPods(t, "refused", "r.limits.memory == '512Mi'")
	w.kill(t, pod)
	w.awaitStalled(t, "refused", "ValidatingAdmissionPolicy 'refused' with binding 'refused' denied request: too large")
	w.looks(t, pod, 5)
	w.awaitContainer(t, "refused", "web", "50m 96Mi/512Mi")
	if all := w.records(t, "refused"); len(all) != 1 || all[0].Spec.Decision != v1alpha1.DecisionHold {
		t.Errorf("want one hold, got%s", words(all))
	}
}

func requestRefusedByPolicy(t *testing.T, w *world) {
	pod := w.fromGit(t, "request")
	w.denyPods(t, "request", "r.requests.memory == '96Mi'")
	w.kill(t, pod)
	w.awaitContainer(t, "request", "web", "50m 96Mi/768Mi")
	w.awaitInPlace(t, pod, "768Mi")
	w.awaitStalled(t, "request", "")
}

func rewrittenByPolicy(t *testing.T, w *world) {
	pod := w.fromGit(t, "capped")
	const rest = `reinvocationPolicy: Never
  matchConditions: [{name: large, expression: "quantity(object.spec.template.spec.containers[0].resources.limits.memory).isGreaterThan(quantity('600Mi'))"}]
  mutations: [{patchType: JSONPatch, jsonPatch: {expression: "[JSONPatch{op: 'replace', path: '/spec/template/spec/containers/0/resources/limits/memory', value: '600Mi'}]"}}]`
	w.policy(t, "MutatingAdmissionPolicy", "capped", "deployments", rest, func() bool {
		d := &appsv1.Deployment{}
		must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "capped"}, d))
		d.Spec.Template.Spec.Containers[0].Resources = size("50m", "96Mi", "2Gi")
		must(t, w.Update(t.Context(), d, client.DryRunAll))
		return d.Spec.Template.Spec.Containers[0].Resources.Limits.Memory().String() == "600Mi"
	})
	w.kill(t, pod)
	w.awaitContainer(t, "capped", "web", "50m 512Mi/600Mi")
	w.awaitInPlace(t, pod, "600Mi")
	eventually(t, func() string { // killLater needs the annotation, which is written after the resize
		if w.get(t, pod); pod.Annotations[podresize.Annotation] == "" {
			return "the resize is not recorded on the pod"
		}
		return ""
	})
	w.runs(t, pod)
	w.killLater(t, pod)
	w.awaitStalled(t, "capped", "a mutating admission webhook or policy changes the size in the Deployment")
	w.looks(t, pod, 5)
	if all := w.records(t, "capped"); len(all) != 2 {
		t.Errorf("want one rescue and one hold, got%s", words(all))
	}
}

func rescuesSidecar(t *testing.T, w *world) {
	d := w.deploymentOf(t, "native", size("50m", "96Mi", "512Mi"))
	w.edit(t, d, func() {
		d.Spec.Template.Spec.InitContainers = []corev1.Container{
			{Name: "setup", Image: "example.org/setup"},
			{Name: "side", Image: "example.org/side", RestartPolicy: new(corev1.ContainerRestartPolicyAlways), Resources: size("20m", "32Mi", "64Mi")},
		}
	})
	pod := &corev1.Pod{ObjectMeta: *d.Spec.Template.ObjectMeta.DeepCopy(), Spec: *d.Spec.Template.Spec.DeepCopy()}
	pod.Namespace, pod.Name, pod.Spec.NodeName = "default", "native-0", "node-1"
	must(t, w.Create(t.Context(), pod))
	w.runs(t, pod)
	w.kill(t, pod)
	w.tell(t, pod, func() { // the kill was the sidecar's
		side := *pod.Status.ContainerStatuses[0].DeepCopy()
		side.Name, side.Resources = "side", pod.Spec.InitContainers[1].Resources.DeepCopy()
		pod.Status.InitContainerStatuses = []corev1.ContainerStatus{side}
	})
	cs := w.scalerOf(t, "native", "{workloads: [{kind: Deployment, name: native, container: side}]}")
	w.awaitContainer(t, "native", "side", "20m 64Mi/96Mi")
	w.edit(t, cs, func() { cs.Spec.Workloads[0].Container = "setup" })
	w.awaitStalled(t, "native", "to one of its containers or native sidecars")
}

func (w *world) mustRename(t *testing.T, name, resources string) {
	t.Helper()
	must(t, w.tryApply(t, "flux", fmt.Sprintf(manifestOfDeployment, name, "server", resources)))
	var d appsv1.Deployment
	must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, &d))
	if all := d.Spec.Template.Spec.Containers; len(all) != 1 || all[0].Name != "server" {
		t.Errorf("after the rename the containers are %+v", all)
	}
}

func renamesContainer(t *testing.T, w *world) {
	for name, resources := range map[string]string{"renamed": smallResources, "renamed-bare": ""} {
		w.kill(t, w.fromGit(t, name))
		w.awaitContainer(t, name, "web", "50m 512Mi/768Mi")
		w.mustRename(t, name, resources)
	}
}

func renamesContainerOfEarlierRelease(t *testing.T, w *world) {
	w.apply(t, fmt.Sprintf(manifestOfDeployment, "legacy", "web", smallResources))
	must(t, w.tryApply(t, "cluster-scaler/web", `{apiVersion: apps/v1, kind: Deployment, metadata: {namespace: default, name: legacy},
spec: {template: {spec: {containers: [{name: web, resources: {requests: {cpu: 50m, memory: 512Mi}, limits: {memory: 768Mi}}}]}}}}`, client.ForceOwnership))
	renamed := fmt.Sprintf(manifestOfDeployment, "legacy", "server", "")
	if err := w.tryApply(t, "flux", renamed, client.DryRunAll); err == nil {
		t.Fatal("the earlier release's apply does not block the rename, so this test shows nothing")
	}
	w.scalerOf(t, "legacy", "{workloads: [{kind: Deployment, name: legacy}]}")
	eventually(t, func() string {
		if err := w.tryApply(t, "flux", renamed, client.DryRunAll); err != nil {
			return err.Error()
		}
		return ""
	})
	w.apply(t, fmt.Sprintf(manifestOfDeployment, "legacy", "web", ""))
	w.awaitContainer(t, "legacy", "web", "50m 512Mi/768Mi")
	w.mustRename(t, "legacy", "")
}

// reset applies the manifest with its small size again, and replaces the pod as the Deployment's controller would.
func (w *world) reset(t *testing.T, name string, pod *corev1.Pod) *corev1.Pod {
	t.Helper()
	w.apply(t, fmt.Sprintf(manifestOfDeployment, name, "web", smallResources))
	w.awaitStalled(t, name, "flux overwrote the autoscaled size")
	// The scaler's writes have to end first: the API server completes a deletion that a patch runs into by name, which can
	// remove the next pod.
	w.looks(t, pod, 2)
	w.remove(t, pod)
	return w.podOfWorkload(t, name, size("50m", "96Mi", "512Mi"))
}

// killAgain kills in a later second than the last decision: the kubelet reports whole seconds.
func (w *world) killAgain(t *testing.T, name string, pod *corev1.Pod) {
	t.Helper()
	all := w.records(t, name)
	eventually(t, func() string {
		if w.clock.Now().Unix() <= all[len(all)-1].Spec.DecidedAt.Unix() {
			return "the second has not passed"
		}
		return ""
	})
	w.kill(t, pod)
}

func restoresSize(t *testing.T, w *world) {
	pod := w.fromGit(t, "reset")
	w.kill(t, pod)
	w.awaitInPlace(t, pod, "768Mi")
	w.runs(t, pod)
	w.killLater(t, pod)
	w.awaitContainer(t, "reset", "web", "50m 768Mi/2304Mi")
	pod = w.reset(t, "reset", pod)
	w.killAgain(t, "reset", pod)
	w.awaitContainer(t, "reset", "web", "50m 768Mi/2304Mi")
	w.reset(t, "reset", pod)
	w.apply(t, fmt.Sprintf(manifestOfDeployment, "reset", "web", ""))
	w.awaitContainer(t, "reset", "web", "50m 768Mi/2304Mi")
	w.awaitStalled(t, "reset", "")
}

func backsOffFromResets(t *testing.T, w *world) {
	pod := w.fromGit(t, "fought")
	w.kill(t, pod)
	for i := range 4 {
		w.awaitContainer(t, "fought", "web", "50m 512Mi/768Mi")
		w.awaitRecord(t, "fought", v1alpha1.DecisionUp, i+1)
		w.awaitStalled(t, "fought", "")
		pod = w.reset(t, "fought", pod)
		w.killAgain(t, "fought", pod)
	}
	w.looks(t, pod, 5)
	w.awaitContainer(t, "fought", "web", "50m 96Mi/512Mi")
	last := w.awaitRecord(t, "fought", v1alpha1.DecisionUp, 4)
	if held := w.awaitHeld(t, "fought", "fought", "owner"); held.Until.Sub(last.Spec.DecidedAt.Time).Minutes() > 5 {
		t.Errorf("the rescue waits until %s, and the last one was at %s", held.Until, last.Spec.DecidedAt)
	}
}

func leavesRequestToHPA(t *testing.T, w *world) {
	const hpa = `{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {namespace: default, name: by-cpu},
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: wide}, maxReplicas: 2, metrics: [%s]}}`
	pod := w.fromGit(t, "wide")
	w.apply(t, fmt.Sprintf(hpa, "{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}"))
	eventually(t, func() string {
		if says := w.status(t, "wide", "wide").Autoscaler; !strings.Contains(says, "HorizontalPodAutoscaler by-cpu scales on CPU") {
			return "the status says " + says
		}
		return ""
	})
	w.meter.starves(pod, "49m", "50Mi")
	w.looks(t, pod, 3)
	if boosts := w.status(t, "wide", "wide").Boosts; boosts != nil {
		t.Errorf("the request that the HPA measures is boosted: %+v", boosts)
	}
	w.apply(t, fmt.Sprintf(hpa, "{type: Resource, resource: {name: cpu, target: {type: AverageValue, averageValue: 40m}}}"))
	eventually(t, func() string {
		w.get(t, pod)
		if got := resourceWords(pod.Spec.Containers[0].Resources); got != "90m 96Mi/512Mi" {
			return "the pod has " + got + words(w.records(t, "wide"))
		}
		return ""
	})
	// A boost is applied in place: a new template would replace the pod.
	w.awaitContainer(t, "wide", "web", "50m 96Mi/512Mi")
}

func overrides(t *testing.T, w *world) {
	const manifest = `{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {namespace: default, name: manual}, spec: {%s}}`
	tc := w.tenantOf(t, "manual")
	w.apply(t, fmt.Sprintf(manifest, "pause: {reason: moving}, components: [{name: etcd}]"))
	must(t, w.tryApply(t, "on-call", fmt.Sprintf(manifest, `overrides: [{name: etcd, memory: 2Gi, reason: import},
{name: kube-apiserver, memory: 4Gi, reason: over, until: "2020-01-01T00:00:00Z"}]`)))
	w.awaitLimit(t, tc, "etcd", "2Gi")
	r := w.awaitRecord(t, "manual", v1alpha1.DecisionUp, 1)
	mustBe(t, "the record", "override: memory limit 512Mi -> 2048Mi: manual override: import", r.Spec.Source+": "+r.Spec.Reason)
	w.apply(t, fmt.Sprintf(manifest, ""))
	w.carriesOut(t, tc, tc.etcd)
	w.killLater(t, tc.etcd)
	w.awaitLimit(t, tc, "etcd", "3Gi")
	cs := &v1alpha1.ClusterScaler{}
	must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "manual"}, cs))
	if len(cs.Spec.Overrides) != 2 || limitOf(tc.TenantCluster, "kube-apiserver") != "" {
		t.Errorf("the overrides are %+v, and the expired one gave %q", cs.Spec.Overrides, limitOf(tc.TenantCluster, "kube-apiserver"))
	}
}

package sizer

import (
	"os"
	"strings"
	"testing"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/internal/testing/sizingpolicy"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// TestSizerWithAdmission runs the Sizer against the chart's policy and real ResourceQuota and LimitRange admission.
func TestSizerWithAdmission(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../../../charts/metapilot-crds/templates"}, ControllerManager: true})
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	node := &corev1.Node{Name: "node"}
	node.Status.Allocatable = corev1.ResourceList{"cpu": resource.MustParse("4"), "memory": resource.MustParse("8Gi")}
	if err := c.Create(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	t.Run("upgrade", func(t *testing.T) { upgradeLeavesNoGap(newSizerFixture(t, c, "upgrade"), env.Config) })
	t.Run("reinstall", func(t *testing.T) { reinstalledPolicyWorks(newSizerFixture(t, c, "reinstall"), env.Config) })
	t.Run("mode", func(t *testing.T) { autoKeepsTheInstalledMode(newSizerFixture(t, c, "mode"), env.Config) })
	for name, test := range map[string]func(*sizerFixture){
		"beyond-quota": sizeBeyondQuotaIsNotStored, "within-quota": podIsReplacedWithinQuota, "pod-gone": refusedStoredSizeIsGivenUp,
		"beyond-node": sizeBeyondTheNodeIsNotStored, "cpu-default": defaultCPULimitIsKept, "overridden": overriddenSizeIsReported,
		"stuck": stuckMemberIsReplaced, "restarted": readyMemberIsLeftToItsEtcdCluster, "in-template": templateGetsOnlyAdmittedSizes,
		"deleted-claim": memberThatHoldsADeletedClaimIsKept, "pinned": onlyMemberIsKeptOnATaintedNode,
		"other-refused": memberIsRescuedWhileAnotherCannotBeCreated,
	} {
		t.Run(name, func(t *testing.T) {
			f := newSizerFixture(t, c, name)
			f.runEtcdCluster(env.Config)
			test(f)
		})
	}
}

func upgradeLeavesNoGap(f *sizerFixture, config *rest.Config) {
	old, err := os.ReadFile("testdata/sizing-policy-configmap.yaml")
	f.must(err)
	f.applyIn("", string(old))
	f.decide("200Mi", "700Mi")
	f.must(f.c.Create(f.Context(), plan.Sizing(f.tc)))
	f.awaitNewPodsGet("700Mi")
	f.must(f.c.Create(f.Context(), f.statefulSet()))
	pod := f.run(f.awaitPod(nil))

	sizingpolicy.Install(f.T, chartDir, f.c, config)
	exempt := podresize.Replacement{Owner: (&sizedComponent{owner: f.statefulSet(), container: plan.Etcd}).candidateOwner(), Container: plan.Etcd}
	regular := podresize.Replacement{Owner: f.statefulSet(), Container: plan.Etcd}
	f.eventually("the new policy is in effect", func() bool {
		size, err := podresize.AdmittedSize(f.Context(), f.c, exempt)
		f.must(err)
		got, err := podresize.AdmittedSize(f.Context(), f.c, regular)
		if err != nil || got == nil || got.Limits.Memory().String() != "700Mi" {
			f.Fatalf("before the new operator runs, a new pod gets %v, error %v", got, err)
		}
		return size != nil && size.Limits.Memory().String() == "512Mi"
	})
	f.mustKeep(pod)
	f.decide("200Mi", "800Mi")
	f.reconcile()
	f.must(f.c.Update(f.Context(), plan.StoredSizes{plan.Etcd: {Size: plan.PresetSize(plan.Etcd)}}.ConfigMap(f.tc)))
	f.awaitNewPodsGet("800Mi") // the annotations win over the ConfigMap
}

// Deleting the last policy with ConfigMap parameters stops the API server's informer of them for good.
func reinstalledPolicyWorks(f *sizerFixture, config *rest.Config) {
	f.decide("200Mi", "700Mi")
	f.reconcile()
	f.awaitNewPodsGet("700Mi")
	f.must(f.c.DeleteAllOf(f.Context(), &admissionregistrationv1.MutatingAdmissionPolicyBinding{}))
	f.must(f.c.DeleteAllOf(f.Context(), &admissionregistrationv1.MutatingAdmissionPolicy{}))
	f.awaitNewPodsGet("512Mi")
	if policy := sizingpolicy.Install(f.T, chartDir, f.c, config); strings.Contains(policy, "paramKind") {
		f.Error("a fresh install uses parameters")
	}
	f.decide("200Mi", "900Mi")
	f.reconcile()
	f.awaitNewPodsGet("900Mi")
}

func autoKeepsTheInstalledMode(f *sizerFixture, config *rest.Config) {
	mustUsePolicy := func(kubernetes, value string, want bool) {
		f.Helper()
		files, err := sizingpolicy.RenderChart(chartDir, config, kubernetes, value)
		f.must(err)
		policy := strings.Contains(files["metapilot/templates/sizing-policy.yaml"], "kind: MutatingAdmissionPolicy")
		if flag := strings.Contains(files["metapilot/templates/master-operator.yaml"], "--sizing-policy=true"); policy != want || flag != want {
			f.Errorf("%s on %s: policy %v, flag %v, want %v", value, kubernetes, policy, flag, want)
		}
	}
	mustUsePolicy("v1.36.3", "auto", true)
	mustUsePolicy("v1.36.3", "disabled", false)
	mustUsePolicy("v1.35.4", "auto", false)
	if _, err := sizingpolicy.RenderChart(chartDir, config, "v1.35.4", "enabled"); err == nil || !strings.Contains(err.Error(), "requires Kubernetes 1.36") {
		f.Errorf("enabled on 1.35 gives the error %v", err)
	}
	template := f.statefulSet().Spec
	template.Template.Spec.Containers[0].Args = []string{"--sizing-policy=false"}
	f.must(f.c.Create(f.Context(), &appsv1.Deployment{
		Namespace: "default", Name: "master-operator",
		Spec: appsv1.DeploymentSpec{Replicas: new(int32(0)), Selector: template.Selector, Template: template.Template},
	}))
	mustUsePolicy("v1.36.3", "auto", false)
	mustUsePolicy("v1.36.3", "enabled", true)
}

func sizeBeyondQuotaIsNotStored(f *sizerFixture) {
	pod := f.start()
	f.quota("1Gi")
	f.decide("200Mi", "768Mi")
	f.reconcileUntil("the pod is resized", func() bool { return memoryLimitOf(f.pod()) == "768Mi" })
	f.crashLoop()
	f.decide("200Mi", "2304Mi")
	f.mustKeep(pod)
	if refusal := podresize.Refused(f.pod(), plan.Etcd, plan.EffectiveSize(f.tc, plan.Etcd).Requirements()); !strings.Contains(refusal, "exceeded quota: q") {
		f.Errorf("the scaler would read the refusal %q", refusal)
	}
	f.lose(pod)
	if pod = f.run(f.awaitPod(pod)); memoryLimitOf(pod) != "768Mi" || !f.refusedFor("exceeded quota: q")() {
		f.Errorf("the replacement has %s; state %+v", memoryLimitOf(pod), f.state())
	}
	f.quota("3Gi")
	f.reconcileUntil("the raised quota helps", func() bool {
		return memoryLimitOf(f.pod()) == "2304Mi" && len(f.state().Refused) == 0
	})
}

func podIsReplacedWithinQuota(f *sizerFixture) {
	pod := f.start()
	f.quota("1Gi")
	f.crashLoop()
	f.decide("200Mi", "1Gi")
	f.reconcileUntil("the pod is deleted", func() bool { return f.pod().DeletionTimestamp != nil })
	if grace := *f.pod().DeletionGracePeriodSeconds; grace != 1 {
		f.Errorf("the crashed pod has the grace period %d", grace)
	}
	f.lose(pod)
	if got := memoryLimitOf(f.awaitPod(pod)); got != "1Gi" {
		f.Errorf("the replacement has %s", got)
	}
}

func refusedStoredSizeIsGivenUp(f *sizerFixture) {
	f.decide("200Mi", "768Mi")
	pod := f.start()
	f.decide("200Mi", "2304Mi")
	f.reconcile()
	f.awaitNewPodsGet("2304Mi")
	f.quota("1Gi")
	f.lose(pod)
	f.reconcileUntil("there is a pod again", func() bool { return f.pod().UID != "" && f.pod().UID != pod.UID })
	if got := memoryLimitOf(f.pod()); got != "768Mi" || !f.refusedFor("exceeded quota: q")() {
		f.Errorf("the replacement has %s; state %+v", got, f.state())
	}
}

func sizeBeyondTheNodeIsNotStored(f *sizerFixture) {
	pod := f.start()
	f.decide("900Gi", "900Gi")
	f.reconcileUntil("the refusal is reported", f.refusedFor("allocatable"))
	f.lose(pod)
	pod = f.awaitPod(pod)
	f.mustKeep(pod)
	f.awaitNewPodsGet("512Mi")
	f.decide("96Mi", "512Mi")
	f.reconcileUntil("the refusal is gone", func() bool { return len(f.state().Refused) == 0 })
}

func defaultCPULimitIsKept(f *sizerFixture) {
	f.apply(`{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, default: {cpu: 500m}}]}}`)
	f.reconcile()
	f.must(f.c.Create(f.Context(), f.statefulSet()))
	pod := f.awaitPod(nil)
	f.mustKeep(pod)
	f.run(pod)
	f.decide("200Mi", "768Mi")
	f.reconcileUntil("the pod is resized", func() bool { return memoryLimitOf(f.pod()) == "768Mi" })
	if now := f.pod(); now.UID != pod.UID || now.Spec.Containers[0].Resources.Limits.Cpu().String() != "500m" {
		f.Errorf("the pod is %s with %v", now.UID, now.Spec.Containers[0].Resources)
	}
}

func overriddenSizeIsReported(f *sizerFixture) {
	f.decide("200Mi", "768Mi")
	f.clock.advance(-time.Hour) // the size is much older than the pod
	f.reconcile()
	f.awaitNewPodsGet("768Mi")
	f.label(nil) // the policy's binding no longer matches
	f.awaitNewPodsGet("512Mi")
	f.must(f.c.Create(f.Context(), f.statefulSet()))
	pod := f.awaitPod(nil)
	f.mustKeep(pod)
	f.run(pod)
	f.mustKeep(pod)
	if got := strings.Join(f.state().Overrides, ""); !strings.Contains(got, "limits.memory=512Mi instead of") || memoryLimitOf(f.pod()) != "768Mi" {
		f.Errorf("the pod has %s, and the status says %q", memoryLimitOf(f.pod()), got)
	}
	f.label(plan.Labels(f.tc))
	f.reconcileUntil("the override has ended", func() bool { return len(f.state().Overrides) == 0 })
}

func (f *sizerFixture) label(labels map[string]string) {
	f.Helper()
	var ns corev1.Namespace
	f.must(f.c.Get(f.Context(), client.ObjectKey{Name: plan.Namespace(f.tc)}, &ns))
	ns.Labels = labels
	f.must(f.c.Update(f.Context(), &ns))
}

func stuckMemberIsReplaced(f *sizerFixture) {
	f.start()
	f.report(corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, corev1.ConditionFalse)
	f.decide("200Mi", "768Mi")
	f.reconcile()
	wait := f.reconcile().RequeueAfter
	if wait <= 0 {
		f.Fatal("the Sizer does not come back to a resize that is not applied")
	}
	f.awaitNewPodsGet("768Mi")
	f.clock.advance(wait)
	f.reconcile()
	f.eventually("the pod is deleted", func() bool { return f.pod().DeletionTimestamp != nil })
	if grace := f.pod().DeletionGracePeriodSeconds; grace == nil || *grace != 1 {
		f.Errorf("the stuck pod has the grace period %v", grace)
	}
}

func memberThatHoldsADeletedClaimIsKept(f *sizerFixture) {
	pod := f.start()
	f.apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-etcd-0, finalizers: [example.org/test]},
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`)
	claim := &corev1.PersistentVolumeClaim{Namespace: pod.Namespace, Name: "data-etcd-0"}
	f.must(f.c.Delete(f.Context(), claim))
	f.crashLoop()
	f.decide("200Mi", "768Mi")
	f.reconcile()
	f.awaitNewPodsGet("768Mi")
	f.mustKeep(pod)
	f.must(f.c.Patch(f.Context(), claim, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))))
	f.reconcileUntil("the pod is deleted", func() bool { return f.pod().DeletionTimestamp != nil })
}

func memberIsRescuedWhileAnotherCannotBeCreated(f *sizerFixture) {
	f.start()
	f.apply(`{apiVersion: v1, kind: ResourceQuota, metadata: {name: pods}, spec: {hard: {pods: "1"}}}`)
	f.quota("4Gi") // This waits for the quota controller.
	f.must(f.c.Patch(f.Context(), f.statefulSet(), client.RawPatch(types.MergePatchType, []byte(`{"spec":{"replicas":2}}`))))
	f.eventually("the second pod is rejected", func() bool {
		var events corev1.EventList
		f.must(f.c.List(f.Context(), &events, client.InNamespace(plan.Namespace(f.tc)), client.MatchingFields{"reason": "FailedCreate"}))
		return len(events.Items) > 0
	})
	f.crashLoop()
	f.must(f.c.Patch(f.Context(), f.pod(), client.RawPatch(types.MergePatchType,
		[]byte(`{"metadata":{"annotations":{"`+etcdset.ResizeAnnotation+`":"true"}}}`))))
	f.eventually("the pod is deleted", func() bool { return f.pod().DeletionTimestamp != nil })
}

func onlyMemberIsKeptOnATaintedNode(f *sizerFixture) {
	pod := f.start()
	f.applyIn("", `{apiVersion: v1, kind: Node, metadata: {name: node}, spec: {taints: [{key: karpenter.sh/disrupted, effect: NoSchedule}]}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: local}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /data}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]}]}}`)
	f.apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-etcd-0},
spec: {volumeName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`)
	f.apply(`{apiVersion: v1, kind: Pod, metadata: {name: etcd-1}, spec: {containers: [{name: etcd, image: learner}]}}`) // It has no vote.
	f.crashLoop()
	f.decide("200Mi", "768Mi")
	f.reconcile()
	f.awaitNewPodsGet("768Mi")
	f.mustKeep(pod)
	node := &corev1.Node{Name: "node"}
	f.must(f.c.Patch(f.Context(), node, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"taints":null}}`))))
	f.reconcileUntil("the pod is deleted", func() bool { return f.pod().DeletionTimestamp != nil })
}

func readyMemberIsLeftToItsEtcdCluster(f *sizerFixture) {
	f.start()
	f.decide("200Mi", "768Mi")
	f.reconcile()
	f.reconcile()
	f.awaitNewPodsGet("768Mi")
	running := &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(f.clock.Now())}
	pod := f.report(corev1.ContainerState{Running: running}, corev1.ConditionTrue)
	pod.Status.ContainerStatuses[0].LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ContainerID: "late", ExitCode: 137}
	f.must(f.c.Status().Update(f.Context(), pod))
	requested := func() bool { return etcdset.ReadPod(f.pod()).NeedsResize }
	f.reconcileUntil("the restart of the member is requested", requested)
	f.mustKeep(pod)
	f.quota("1Gi")
	f.decide("200Mi", "2Gi")
	f.reconcileUntil("the request is withdrawn, as a new pod would not get the size", func() bool { return !requested() })
}

func templateGetsOnlyAdmittedSizes(f *sizerFixture) {
	f.sizer.StoreOnly = true
	pod := f.start()
	f.quota("1Gi")
	f.decide("200Mi", "2Gi")
	f.mustKeep(pod)
	refusal := podresize.Refused(f.pod(), plan.Etcd, plan.EffectiveSize(f.tc, plan.Etcd).Requirements())
	if stored := f.state().Stored[plan.Etcd].Size; !stored.Equal(plan.PresetSize(plan.Etcd)) || !strings.Contains(refusal, "exceeded quota") {
		f.Errorf("stored is %+v, the pod's refusal %q", stored, refusal)
	}
}

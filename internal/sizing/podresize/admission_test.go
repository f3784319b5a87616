package podresize

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// TestAdmission runs against the admission plugins of a real API server.
func TestAdmission(t *testing.T) {
	env := testenv.Start(t, testenv.Options{})
	c, err := client.New(env.Config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	node := &corev1.Node{Name: "node", Status: corev1.NodeStatus{Allocatable: amounts("4", "8Gi")}}
	if err := c.Create(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]func(*fixture){
		"quota-resize":      quotaRefusesResizeUntilRaised,
		"quota-replacement": replacementGetsTheOldPodsQuota,
		"quota-unknown":     quotaWithoutStatusIsUnknown,
		"limit-range":       limitRangeDefaultsAndMaximum,
		"pod-level":         podLevelLimitRefuses,
		"node":              nodeIsTooSmall,
		"validating":        validatingPolicyRefuses,
		"identity":          policyOnTheIdentityRefuses,
		"mutating":          mutatingPolicyCausesNoLoop,
		"sidecar":           sidecarIsResized,
		"stuck":             stuckPodIsReplaced,
		"terminating":       terminatingPodIsExpedited,
		"boost":             boostExpires,
		"boost-deferred":    deferredBoostIsWithdrawn,
		"boost-refused":     refusedBoostIsTriedOnce,
		"rbac":              func(f *fixture) { missingRBACIsUnknown(f, env.Config) },
	} {
		t.Run(name, func(t *testing.T) { test(newFixture(t, c, name)) })
	}
}

// mustRefuseResize expects one refused attempt, and no second one before the retry.
func (f *fixture) mustRefuseResize(memory, cause string) {
	f.Helper()
	if p := f.advance(memory, noon); p.Step != InPlace || !strings.Contains(p.Refusal, cause) {
		f.Fatalf("the first attempt gives %+v, want a refusal with %q", p, cause)
	}
	if got := Refused(f.pod, "etcd", withLimit(memory)); !strings.Contains(got, cause) {
		f.Errorf("Refused is %q, want %q in it", got, cause)
	}
	version := f.pod.ResourceVersion
	if p := f.advance(memory, noon.Add(time.Second)); p.Step != Held || p.RequeueAfter <= 0 || f.pod.ResourceVersion != version {
		f.Errorf("the second attempt gives %+v, want it held without a write", p)
	}
}

func (f *fixture) mustRefuseReplacement(memory, cause string) {
	f.Helper()
	deleted, err := Replace(f.Context(), f.c, f.pod, f.replacement(memory), noon)
	f.must(err)
	f.reload()
	if got := Refused(f.pod, "etcd", withLimit(memory)); deleted || f.pod.DeletionTimestamp != nil || !strings.Contains(got, cause) {
		f.Errorf("deleted: %v, refusal %q; want the pod kept because of %q", deleted, got, cause)
	}
}

func (f *fixture) mustHaveLimit(mebibytes int64) {
	f.Helper()
	if got := specLimit(f.pod, "etcd"); got != mebibytes*mi {
		f.Errorf("the memory limit is %d MiB, want %d; annotations %v", got/mi, mebibytes, f.pod.Annotations)
	}
}

func quotaRefusesResizeUntilRaised(f *fixture) {
	f.run()
	f.quota("q", "700Mi", "512Mi")
	f.awaitRefusal("512Mi")
	f.mustRefuseResize("768Mi", "exceeded quota: q")
	f.quota("q", "2Gi", "512Mi")
	f.eventually("the quota has room", func() bool {
		admitted, _ := AdmittedSize(f.Context(), f.c, f.replacement("512Mi"))
		return admitted != nil
	})
	f.advance("768Mi", noon.Add(RetryRefusedAfter))
	f.mustHaveLimit(768)
	if got := Refused(f.pod, "etcd", withLimit("768Mi")); got != "" {
		f.Errorf("the refusal %q outlives the resize", got)
	}
}

func replacementGetsTheOldPodsQuota(f *fixture) {
	f.run()
	f.quota("a", "1100Mi", "612Mi")
	f.quota("b", "1Gi", "612Mi")
	f.quota("other-pods", "1Mi", "0", corev1.ResourceQuotaScopeTerminating)
	f.awaitRefusal("512Mi")
	f.mustRefuseReplacement("2Gi", "exceeded quota: a")
	f.mustRefuseReplacement("925Mi", "exceeded quota: b")
	for replicas, fits := range map[int]bool{3: true, 4: false} {
		refusal, err := CheckSize(f.Context(), f.c, []*corev1.Pod{f.pod}, replicas, f.replacement("300Mi"))
		if err != nil || fits != (refusal == "") {
			f.Errorf("%d pods of 300Mi: refusal %q, error %v", replicas, refusal, err)
		}
	}
	if deleted, err := Replace(f.Context(), f.c, f.pod, f.replacement("924Mi"), noon); err != nil || !deleted {
		f.Errorf("a replacement that fits exactly: deleted %v, error %v", deleted, err)
	}
}

func quotaWithoutStatusIsUnknown(f *fixture) {
	f.run()
	f.quota("q", "8Gi", "")
	f.eventually("admission sees the quota", func() bool {
		_, err := checkReplacement(f.Context(), f.c, f.pod, f.replacement("768Mi"))
		return err != nil
	})
	f.mustBeUnknown(f.c, "status unknown for quota")
}

func missingRBACIsUnknown(f *fixture, admin *rest.Config) {
	f.run()
	config := rest.CopyConfig(admin)
	config.Impersonate.UserName = "unprivileged"
	c, err := client.New(config, client.Options{})
	f.must(err)
	f.mustBeUnknown(c, `User "unprivileged" cannot`)
}

func (f *fixture) mustBeUnknown(c client.Client, cause string) {
	f.Helper()
	_, resizeErr := Advance(f.Context(), c, f.pod, "etcd", withLimit("768Mi"), noon)
	_, replaceErr := Replace(f.Context(), c, f.pod, f.replacement("768Mi"), noon)
	for _, err := range []error{resizeErr, replaceErr} {
		if err == nil || !strings.Contains(err.Error(), cause) || strings.Contains(err.Error(), "annotating") {
			f.Errorf("the error is %v, want %q in it", err, cause)
		}
	}
	if f.reload(); f.pod.DeletionTimestamp != nil || Refused(f.pod, "etcd", withLimit("768Mi")) != "" {
		f.Errorf("the pod was deleted or marked: %+v", f.pod.ObjectMeta)
	}
}

func limitRangeDefaultsAndMaximum(f *fixture) {
	f.apply(`{apiVersion: v1, kind: LimitRange, metadata: {name: l},
spec: {limits: [{type: Container, default: {cpu: 500m}, max: {memory: 1Gi}}]}}`)
	f.awaitRefusal("2Gi")
	f.run()
	if p := f.advance("512Mi", noon); p.Step != Done {
		f.Errorf("the default CPU limit is taken for another size: %+v", p)
	}
	f.advance("768Mi", noon)
	f.mustHaveLimit(768)
	if cpu := Container(f.pod, "etcd").Resources.Limits.Cpu().String(); cpu != "500m" {
		f.Errorf("the CPU limit is %s after the resize", cpu)
	}
	f.mustRefuseResize("2Gi", "maximum memory usage per Container is 1Gi")
	f.mustRefuseReplacement("2Gi", "maximum memory usage per Container is 1Gi")
	f.advance("768Mi", noon.Add(time.Minute))
	if got := Refused(f.pod, "etcd", withLimit("2Gi")); got != "" {
		f.Errorf("the refusal %q does not expire after a revert", got)
	}
}

func podLevelLimitRefuses(f *fixture) {
	f.owner.Spec.Template.Spec.Resources = &corev1.ResourceRequirements{Limits: amounts("", "600Mi")}
	f.run()
	f.mustRefuseResize("768Mi", "pod limits")
	f.mustRefuseReplacement("768Mi", "pod limits")
}

func nodeIsTooSmall(f *fixture) {
	f.run()
	huge := size("50m", "900Gi", "", "900Gi")
	p, err := Advance(f.Context(), f.c, f.pod, "etcd", huge, noon)
	if err != nil || !ExceedsNode(p.Refusal) {
		f.Errorf("got %+v, error %v", p, err)
	}
}

func validatingPolicyRefuses(f *fixture) {
	f.run()
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: cap}, spec: {
matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods, pods/resize], operations: [CREATE, UPDATE]}]},
validations: [{expression: "object.spec.containers[0].resources.limits.memory == '512Mi'", message: only 512Mi}]}}`)
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: cap}, spec: {
policyName: cap, validationActions: [Deny], matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: validating}}}}}`)
	f.awaitRefusal("768Mi")
	f.mustRefuseResize("768Mi", "only 512Mi")
	f.mustRefuseReplacement("768Mi", "ValidatingAdmissionPolicy 'cap'")
}

// policyOnTheIdentityRefuses matches what the StatefulSet controller adds to the template: the pod's name and its labels.
func policyOnTheIdentityRefuses(f *fixture) {
	f.run()
	f.pod.Labels = map[string]string{appsv1.StatefulSetPodNameLabel: f.pod.Name, appsv1.PodIndexLabel: "0"}
	f.must(f.c.Update(f.Context(), f.pod))
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: identity}, spec: {
matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]},
variables: [{name: memory, expression: "object.spec.containers[0].resources.limits.memory"}], validations: [
  {expression: "variables.memory != '600Mi' || !object.metadata.name.endsWith('-0')", message: by name},
  {expression: "variables.memory != '700Mi' || object.metadata.labels['apps.kubernetes.io/pod-index'] != '0'", message: by index},
  {expression: "object.metadata.labels['statefulset.kubernetes.io/pod-name'].endsWith('-0')", message: needs the label}]}}`)
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: identity}, spec: {
policyName: identity, validationActions: [Deny], matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: identity}}}}}`)
	f.awaitRefusal("700Mi")
	f.mustRefuseReplacement("600Mi", "by name")
	f.mustRefuseReplacement("700Mi", "by index")
	if deleted, err := Replace(f.Context(), f.c, f.pod, f.replacement("768Mi"), noon); err != nil || !deleted {
		f.Errorf("a replacement that the policy allows: deleted %v, error %v", deleted, err)
	}
}

func mutatingPolicyCausesNoLoop(f *fixture) {
	f.run()
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicy, metadata: {name: pin}, spec: {
reinvocationPolicy: Never,
matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods, pods/resize], operations: [CREATE, UPDATE]}]},
mutations: [{patchType: JSONPatch, jsonPatch: {
  expression: "[JSONPatch{op: 'replace', path: '/spec/containers/0/resources/limits/memory', value: '512Mi'}]"}}]}}`)
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, metadata: {name: pin}, spec: {
policyName: pin, matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: mutating}}}}}`)
	f.eventually("the policy is in effect", func() bool {
		admitted, _ := AdmittedSize(f.Context(), f.c, f.replacement("768Mi"))
		return admitted != nil && Matches(*admitted, withLimit("512Mi"))
	})
	f.mustRefuseResize("768Mi", "changes the size to requests.cpu=50m, requests.memory=96Mi, limits.memory=512Mi")
	f.mustRefuseReplacement("768Mi", "admission would give a new pod")
}

func sidecarIsResized(f *fixture) {
	spec := &f.owner.Spec.Template.Spec
	spec.InitContainers, spec.Containers = spec.Containers, []corev1.Container{{Name: "main", Image: "example.org/main"}}
	spec.InitContainers[0].RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
	f.run(func(p *corev1.Pod) { p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "main"}} })
	f.advance("768Mi", noon)
	f.mustHaveLimit(768)
}

func (f *fixture) mustHaveGrace(seconds int64) {
	f.Helper()
	f.reload()
	if grace := f.pod.DeletionGracePeriodSeconds; grace == nil || *grace != seconds {
		f.Errorf("the pod's metadata is %+v, want a grace period of %d s", f.pod.ObjectMeta, seconds)
	}
}

func stuckPodIsReplaced(f *fixture) {
	f.run(unreadyAt(noon))
	f.advance("768Mi", noon)
	r, later := f.replacement("768Mi"), noon.Add(stuckAfter)
	r.Since = f.pod.CreationTimestamp.Add(-time.Minute)
	if deleted, err := Replace(f.Context(), f.c, f.pod, r, later); deleted || err != nil {
		f.Fatalf("a pod that is newer than the size: deleted %v, error %v", deleted, err)
	}
	r.Since = f.pod.CreationTimestamp.Time
	_, err := Replace(f.Context(), f.c, f.pod, r, later)
	f.must(err)
	f.mustHaveGrace(1)
}

func terminatingPodIsExpedited(f *fixture) {
	f.run(unreadyAt(noon))
	f.must(f.c.Delete(f.Context(), f.pod, client.GracePeriodSeconds(120)))
	f.reload()
	larger, unblocked, later := f.replacement("768Mi"), f.replacement("768Mi"), noon.Add(stuckAfter)
	unblocked.Owner = &appsv1.Deployment{}
	f.must(Expedite(f.Context(), f.c, f.pod, f.replacement("512Mi"), later))
	f.must(Expedite(f.Context(), f.c, f.pod, unblocked, later))
	f.must(Expedite(f.Context(), f.c, f.pod, larger, noon))
	routine := larger
	routine.KeepGracePeriod = true
	f.must(Expedite(f.Context(), f.c, f.pod, routine, later))
	flushing := f.pod.DeepCopy() // it turned unready only after its deletion
	flushing.DeletionTimestamp.Time = noon.Add(119 * time.Second)
	f.must(Expedite(f.Context(), f.c, flushing, larger, later))
	f.mustHaveGrace(120)
	f.must(Expedite(f.Context(), f.c, f.pod, larger, later))
	f.mustHaveGrace(1)
}

package podresize

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func (f *fixture) boostTo(cpu string) v1alpha1.Boost {
	return v1alpha1.Boost{Pod: f.pod.Name, UID: f.pod.UID, CPU: resource.MustParse(cpu), EndTime: metav1.NewTime(noon.Add(time.Minute))}
}

func (f *fixture) mustBoost(b v1alpha1.Boost, now time.Time, want int64) {
	f.Helper()
	_, err := Boost(f.Context(), f.c, f.pod, "etcd", withLimit("512Mi"), []v1alpha1.Boost{b}, now)
	f.must(err)
	f.reload()
	if got := cpuRequest(f.pod, "etcd"); got != want {
		f.Fatalf("the pod requests %dm, want %dm", got, want)
	}
}

func boostExpires(f *fixture) {
	f.run()
	ofPredecessor, dryRun := f.boostTo("400m"), f.boostTo("400m")
	ofPredecessor.UID, dryRun.DryRun = "another", true
	f.mustBoost(ofPredecessor, noon, 50)
	f.mustBoost(dryRun, noon, 50)
	f.mustBoost(f.boostTo("400m"), noon, 400)
	if p := f.advance("512Mi", noon); p.Step != Done || Boosts(f.pod)["etcd"] != 350 {
		f.Errorf("the boosted pod needs step %q, and has the boosts %v", p.Step, Boosts(f.pod))
	}
	f.advance("1Gi", noon)
	if specLimit(f.pod, "etcd") != 1<<30 || cpuRequest(f.pod, "etcd") != 400 {
		f.Errorf("a rescue during the boost gives %s", Describe(Container(f.pod, "etcd").Resources))
	}
	f.mustBoost(f.boostTo("200m"), noon, 200)
	f.mustBoost(f.boostTo("200m"), noon.Add(time.Minute), 50)
	if len(Boosts(f.pod)) > 0 || specLimit(f.pod, "etcd") != 1<<30 {
		f.Errorf("after the boost the pod has %v and %s", f.pod.Annotations, Describe(Container(f.pod, "etcd").Resources))
	}
}

func deferredBoostIsWithdrawn(f *fixture) {
	f.run()
	f.mustBoost(f.boostTo("400m"), noon, 400)
	deferred := corev1.PodCondition{Type: corev1.PodResizePending, Status: corev1.ConditionTrue, Reason: corev1.PodReasonDeferred}
	for _, conditions := range [][]corev1.PodCondition{{deferred}, nil} {
		f.pod.Status.Conditions = conditions
		f.must(f.c.Status().Update(f.Context(), f.pod))
		f.mustBoost(f.boostTo("400m"), noon, 50)
	}
}

func refusedBoostIsTriedOnce(f *fixture) {
	f.owner.Spec.Template.Spec.Resources = &corev1.ResourceRequirements{Requests: amounts("100m", "1Gi")}
	f.run()
	f.mustBoost(f.boostTo("400m"), noon, 50)
	version := f.pod.ResourceVersion
	f.mustBoost(f.boostTo("400m"), noon, 50)
	if p := f.advance("512Mi", noon); p.Step != Done || p.Refusal != "" || f.pod.ResourceVersion != version {
		f.Errorf("a refused boost is written again, or holds the pod's size: %+v", p)
	}
	f.mustBoost(f.boostTo("400m"), noon.Add(time.Hour), 50)
}

package profile_test

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/profile"
)

func generatedProfile(w *world, apiVersion, name string) *v1alpha1.WorkloadProfile {
	return &v1alpha1.WorkloadProfile{
		Name: "deployment-" + name, Namespace: w.namespace,
		Labels: map[string]string{"app.kubernetes.io/managed-by": profile.Owner, "metapilot.io/profile-of": "deployment"},
		Spec:   v1alpha1.WorkloadProfileSpec{TargetRef: v1alpha1.ProfileTarget{APIVersion: apiVersion, Kind: "Deployment", Name: name}},
	}
}

func expiring(p *v1alpha1.WorkloadProfile) bool {
	return p.Annotations["metapilot.io/not-admitted-since"] != ""
}

func (w *world) remove(o client.Object) {
	w.t.Helper()
	if err := w.Delete(w.t.Context(), o); err != nil {
		w.t.Fatal(err)
	}
}

func testRecreation(t *testing.T, w *world) {
	d, released := w.deploy("api", true, 0), generatedProfile(w, "apps/v1", "api")
	released.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(d, appsv1.SchemeGroupVersion.WithKind("Deployment"))}
	w.create(released)
	w.create(generatedProfile(w, "example.com/v1", "removed-kind"))
	manual := generatedProfile(w, "apps/v1", "manual")
	manual.Labels = nil
	w.create(manual)
	w.start()
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool { return len(p.OwnerReferences) == 0 })
	w.remove(w.deploy("manual", true, 0))

	w.remove(d)
	w.profile("api", expiring)
	d = w.deploy("api", true, 0)
	if p := w.profile("api", func(p *v1alpha1.WorkloadProfile) bool { return !expiring(p) }); p.UID != released.UID {
		t.Error("the profile was replaced")
	}

	w.profile("removed-kind", func(p *v1alpha1.WorkloadProfile) bool { return len(p.Status.Conditions) > 0 })
	w.stop()
	w.remove(d)
	w.start()
	w.profile("api", expiring)
	w.stop()
	w.clock.Step(25 * time.Hour)
	w.start()
	w.gone("deployment-api")
	w.gone("deployment-removed-kind")
	if expiring(w.profile("manual", asItIs)) {
		t.Error("a user's profile is going to be deleted")
	}
}

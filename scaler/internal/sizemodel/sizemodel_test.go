package sizemodel

import (
	"errors"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fit"
	"github.com/metapilot/metapilot/scaler/internal/observe"
)

func TestATenantContributesOnlyItsOwnProfiles(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	labels := map[string]string{v1alpha1.TenantLabel: "owner", v1alpha1.FleetLabel: "fleet"}
	cache := fake.NewClientBuilder().WithScheme(scheme).
		WithObjects(&corev1.Namespace{Name: "tc-owner", Labels: labels})
	for name, namespace := range map[string]string{"owner": "tc-owner", "neighbor": "tc-owner", "new": ""} {
		tc := &v1alpha1.TenantCluster{Namespace: "fleet", Name: name}
		tc.Status.Namespace = namespace
		cache.WithObjects(tc)
	}
	profile := &v1alpha1.WorkloadProfile{Namespace: "tc-owner", Name: "etcd"}
	profile.Spec.TargetRef = v1alpha1.ProfileTarget{Kind: "StatefulSet", Name: "etcd"}
	profile.Status.LastSample = new(metav1.Now())
	profile.Status.Containers = []v1alpha1.ContainerProfile{{Name: "etcd"}}
	profile.Status.Containers[0].CPU.Since = &metav1.Time{Time: time.Now().Add(-48 * time.Hour)}
	c := cache.WithObjects(profile).Build()
	e := &Estimator{cache: c, profiles: observe.NewProfiles(c, true), clock: clock.RealClock{}}
	for name, want := range map[string]int{"owner": 1, "neighbor": 0, "new": 0} {
		cs := &v1alpha1.ClusterScaler{Namespace: "fleet", Name: name}
		samples := map[modelKey][]fit.Tenant{}
		if err := e.addSamples(t.Context(), cs, samples); err != nil || len(samples) != want {
			t.Errorf("%s: got samples %v, error %v; want %d", name, samples, err, want)
		}
	}
	migrated := client.RawPatch(types.MergePatchType, []byte(`{"status": {"etcd": {"servedBy": "next"}}}`))
	samples := map[modelKey][]fit.Tenant{}
	err := errors.Join(c.Patch(t.Context(), &v1alpha1.TenantCluster{Namespace: "fleet", Name: "owner"}, migrated),
		e.addSamples(t.Context(), &v1alpha1.ClusterScaler{Namespace: "fleet", Name: "owner"}, samples))
	if err != nil || len(samples) > 0 {
		t.Errorf("the idle source of a migration contributes %v, error %v", samples, err)
	}
}

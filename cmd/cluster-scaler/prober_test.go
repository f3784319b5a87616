package main

import (
	"errors"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestATenantIsProbedOnlyWithItsOwnCredentials(t *testing.T) {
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
	var probed []string
	err := eachProbedTenant(t.Context(), cache.Build(), func(tc *v1alpha1.TenantCluster) { probed = append(probed, tc.Name) })
	if err != nil || !slices.Equal(probed, []string{"owner"}) {
		t.Errorf("probed %v, error %v", probed, err)
	}
}

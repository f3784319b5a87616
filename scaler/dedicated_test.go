package scaler_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// addDedicatedEtcd reports a dedicated etcd with the size of the main one, and returns its member.
func (w *world) addDedicatedEtcd(t *testing.T, tc *tenant, resource v1alpha1.DedicatedResource) *corev1.Pod {
	t.Helper()
	name := resource.Component()
	w.tell(t, tc.TenantCluster, func() {
		tc.Status.DedicatedEtcds = append(tc.Status.DedicatedEtcds, v1alpha1.DedicatedEtcdStatus{Name: name, Resource: resource, Routed: true})
		tc.Status.Sizes = append(tc.Status.Sizes, v1alpha1.ComponentSize{Name: name, Replicas: 1, Size: *tc.Status.Sizes[0].Size.DeepCopy()})
	})
	return w.podOf(t, tc.Name, name, name+"-0", size("50m", "96Mi", "512Mi"))
}

func rescuesEveryDedicatedEtcd(t *testing.T, w *world) {
	tc := w.tenantOf(t, "dedicated")
	secrets, pods := w.addDedicatedEtcd(t, tc, "secrets"), w.addDedicatedEtcd(t, tc, "pods")
	w.addDedicatedEtcd(t, tc, "configmaps")
	w.scalerOf(t, "dedicated", "{}")
	w.kill(t, secrets)
	w.kill(t, pods)
	w.awaitLimit(t, tc, "etcd-secrets", "768Mi")
	w.awaitLimit(t, tc, "etcd-pods", "768Mi")
	w.awaitLimit(t, tc, "etcd-configmaps", "")
	w.awaitLimit(t, tc, "etcd", "")
}

// A dedicated etcd without an entry in spec.sizing has the main etcd's. A decision about the main etcd must not reach it.
func sizesTheMainEtcdAlone(t *testing.T, w *world) {
	tc := w.tenantOf(t, "main-alone")
	w.addDedicatedEtcd(t, tc, "secrets")
	cs := w.scalerOf(t, "main-alone", "{overrides: [{name: etcd, memory: 1Gi, reason: test}]}")
	w.awaitLimit(t, tc, "etcd", "1Gi")
	w.awaitLimit(t, tc, "etcd-secrets", "512Mi")
	w.carriesOut(t, tc, tc.etcd)

	// One that is split off later starts with the size that its data needed in the main etcd, and keeps it.
	w.addDedicatedEtcd(t, tc, "configmaps")
	w.edit(t, cs, func() { cs.Spec.Overrides[0].Memory = quantities("", "2Gi").Memory })
	w.awaitLimit(t, tc, "etcd", "2Gi")
	w.awaitLimit(t, tc, "etcd-configmaps", "1Gi")
	w.awaitLimit(t, tc, "etcd-secrets", "512Mi")

	// What a user writes into that entry can be removed again.
	const tenant = `{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: main-alone, namespace: default}, spec: `
	w.apply(t, tenant+`{sizing: {auxiliary: {etcd-secrets: {resources: {limits: {memory: 900Mi}}}}}}}`)
	w.carriesOut(t, tc, tc.etcd)
	w.edit(t, cs, func() { cs.Spec.Overrides[0].Memory = quantities("", "3Gi").Memory })
	w.awaitLimit(t, tc, "etcd", "3Gi")
	w.apply(t, tenant+`{}}`)
	w.awaitLimit(t, tc, "etcd-secrets", "")
}

func keepsAnInheritedSizeFromGit(t *testing.T, w *world) {
	tc := w.tenantOf(t, "inherited")
	member := w.addDedicatedEtcd(t, tc, "secrets")
	w.apply(t, `{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: inherited, namespace: default},
		spec: {sizing: {etcd: {resources: {limits: {memory: 512Mi}}}}}}`)
	w.scalerOf(t, "inherited", "{}")
	w.kill(t, member)
	w.awaitHeld(t, "inherited", "etcd-secrets", "owner")
	w.awaitLimit(t, tc, "etcd-secrets", "512Mi")
}

package tenantcluster_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const readyPod = `{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}`

func dedicatedTests(t *testing.T, c client.Client) {
	for name, test := range map[string]func(*testing.T, client.Client){
		"the set survives an adoption and a rebuild": dedicatedSetSurvives,
		"a tenant hibernates and wakes in order":     hibernatesAndWakes,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, c)
		})
	}
}

// tenantWithEventsEtcd takes a tenant through the bootstrap of both of its etcds.
func tenantWithEventsEtcd(t *testing.T, c client.Client, name, deletionPolicy string) *hosted {
	t.Helper()
	h := submitTenant(t, c, "default", name, map[string]any{
		"etcd": map[string]any{"dedicated": []any{"events"}}, "deletionPolicy": deletionPolicy,
	})
	h.awaitNamespace()
	h.patchStatus(h.home, "etcd-0", &corev1.Pod{}, readyPod)
	h.awaitGone(h.home, "etcd-bootstrap", &corev1.ConfigMap{})
	h.await(h.home, "etcd-events-bootstrap", &corev1.ConfigMap{}, nil)
	awaitCondition(t, c, h.tc, v1alpha1.AvailableCondition, "False EtcdNotReady", "etcd-events: ")
	if h.exists(h.home, plan.APIServer, &appsv1.Deployment{}) {
		t.Fatal("API servers were created while etcd-events could still bootstrap")
	}
	h.patchStatus(h.home, "etcd-events-0", &corev1.Pod{}, readyPod)
	h.awaitEventsRouted()
	return h
}

func (h *hosted) awaitEventsRouted() {
	h.Helper()
	api, want := &appsv1.Deployment{}, []v1alpha1.DedicatedEtcd{{Resource: "events", Initialized: true, Routed: true}}
	h.await(h.home, plan.APIServer, api, nil)
	h.await("default", h.tc.Name, h.tc, func() bool {
		return h.tc.Status.Identity != nil && slices.Equal(h.tc.Spec.Identity.DedicatedEtcds, want)
	})
	flag := "--etcd-servers-overrides=/events#https://etcd-events-0.etcd-events." + h.home + ".svc:2379"
	if args := api.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, flag) {
		h.Errorf("API servers lack %s: %v", flag, args)
	}
	if h.exists(h.home, "etcd-events-bootstrap", &corev1.ConfigMap{}) {
		h.Error("etcd-events may still bootstrap")
	}
}

func dedicatedSetSurvives(t *testing.T, c client.Client) {
	old := tenantWithEventsEtcd(t, c, "split", "Retain")
	old.patch(old.tc, `{"spec":{"sizing":{"etcdEvents":{"resources":{"limits":{"memory":"700Mi"}}}}}}`)
	sizes := &corev1.ConfigMap{}
	old.await(old.home, plan.SizingConfigMap, sizes, func() bool {
		return sizes.Data["etcd-events.limits.memory"] == "700Mi" && sizes.Data["etcd.limits.memory"] == "512Mi"
	})
	old.patch(old.tc, `{"spec":{"etcd":{"dedicated":[]}}}`)
	old.awaitStalled("True DedicatedEtcdsFixed", "[events]")
	old.awaitEventsRouted()
	bundle := &corev1.Secret{}
	old.await(old.home, v1alpha1.CredentialsBundleSecret, bundle, func() bool {
		return strings.Contains(string(bundle.Data[v1alpha1.CredentialsBundleKey]), `"resource":"events"`)
	})
	old.delete()
	if old.exists("default", "split-events", &v1alpha1.EtcdCluster{}) {
		t.Error("the EtcdCluster has outlived its tenant")
	}

	for _, workload := range []client.Object{
		&appsv1.Deployment{Namespace: old.home, Name: plan.APIServer},
		&appsv1.StatefulSet{Namespace: old.home, Name: "etcd-events"},
	} { // Only the volume is left to show what the tenant had.
		old.must(c.Delete(t.Context(), workload))
	}
	old.awaitGone(old.home, "etcd-events-0", &corev1.Pod{})
	adopter := submitTenant(t, c, "default", "split", nil)
	adopter.awaitNamespace()
	adopter.patchStatus(old.home, "etcd-events-0", &corev1.Pod{}, readyPod)
	adopter.awaitEventsRouted()
	adopter.delete()

	rebuilt := submitTenant(t, c, "default", "split", map[string]any{"initialData": "Restore"})
	rebuilt.handOver(bundle.Data[v1alpha1.CredentialsBundleKey])
	set := &appsv1.StatefulSet{}
	rebuilt.await(old.home, "etcd-events", set, nil)
	rebuilt.await("default", "split-events", &v1alpha1.EtcdCluster{}, nil)
	if *set.Spec.Replicas != 0 || rebuilt.exists(old.home, "etcd-events-bootstrap", &corev1.ConfigMap{}) {
		t.Error("a rebuilt etcd-events may start empty")
	}
}

func (h *hosted) awaitAPIServers(replicas int32) *appsv1.Deployment {
	h.Helper()
	d := &appsv1.Deployment{}
	h.await(h.home, plan.APIServer, d, func() bool { return *d.Spec.Replicas == replicas })
	return d
}

func hibernatesAndWakes(t *testing.T, c client.Client) {
	h := tenantWithEventsEtcd(t, c, "sleepy", "Delete")
	before := h.awaitAPIServers(1)
	h.patchStatus("default", "sleepy", h.tc, `{"initialization":{"controlPlaneInitialized":true}}`)
	h.patch(h.tc, `{"spec":{"hibernate":true,"apiServer":{"extraArgs":[{"name":"event-ttl","value":"2h"}]}}}`)
	h.awaitAPIServers(0)
	for _, name := range []string{"sleepy", "sleepy-events"} {
		awaitCondition(t, c, h.tc, v1alpha1.ReconcilingCondition, "True Hibernating", "EtcdCluster "+name+" to pause")
		h.await(h.home, "etcd-events-0", &corev1.Pod{}, nil)
		h.patchStatus("default", name, &v1alpha1.EtcdCluster{}, `{"hibernated":true}`)
	}
	awaitCondition(t, c, h.tc, v1alpha1.ReadyCondition, "True Hibernated")
	if h.exists(h.home, "etcd-events-0", &corev1.Pod{}) ||
		!h.exists(h.home, "data-etcd-events-0", &corev1.PersistentVolumeClaim{}) {
		t.Error("a hibernated etcd must have its volume and no pod")
	}

	h.patch(h.tc, `{"spec":{"hibernate":null}}`)
	// Until the next reconcile, the status is that of the previous generation.
	h.await("default", "sleepy", h.tc, func() bool { return h.tc.Status.Hibernation.Phase == "Waking" })
	h.patchStatus(h.home, "etcd-0", &corev1.Pod{}, readyPod)
	awaitCondition(t, c, h.tc, v1alpha1.ReconcilingCondition, "True Waking", "etcd-events: ")
	h.awaitAPIServers(0)
	h.patchStatus(h.home, "etcd-events-0", &corev1.Pod{}, readyPod)
	after := h.awaitAPIServers(1)
	if after.Spec.Template.Annotations[plan.HashAnnotation] != before.Spec.Template.Annotations[plan.HashAnnotation] {
		t.Error("the API servers woke with another template than they had")
	}
}

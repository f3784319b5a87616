package tenantcluster_test

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
)

// awaitCondition waits for a condition of the tenant, written as "<status> <reason>: <message>", to contain all texts.
// A missing condition is written as "absent". Every status seen on the way must pass Flux's checker.
func awaitCondition(t *testing.T, c client.Client, tc *v1alpha1.TenantCluster, kind string, texts ...string) {
	t.Helper()
	eventually(t, func() string {
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(tc), tc); err != nil {
			return err.Error()
		}
		conditionstest.Check(t, tc)
		got := "absent"
		if condition := apimeta.FindStatusCondition(tc.Status.Conditions, kind); condition != nil {
			got = fmt.Sprintf("%s %s: %s", condition.Status, condition.Reason, condition.Message)
		}
		for _, text := range texts {
			if !strings.Contains(got, text) {
				return fmt.Sprintf("%s is %q, without %q", kind, got, text)
			}
		}
		return ""
	})
}

func pullSecretsAreCopied(t *testing.T, c client.Client) {
	tc, namespace := create(t, c)
	edit(t, c, tc.Namespace, tc.Name, tc, func() { tc.Spec.ImagePullSecrets = []v1alpha1.PullSecretRef{{Name: "registry"}} })
	awaitCondition(t, c, tc, v1alpha1.StalledCondition, "True PullSecretInvalid", "default/registry does not exist")

	const credentials = `{"auths":{"registry.example":{}}}`
	err := c.Create(t.Context(), &corev1.Secret{
		Namespace: tc.Namespace, Name: "registry",
		Type: corev1.SecretTypeDockerConfigJson, StringData: map[string]string{corev1.DockerConfigJsonKey: credentials},
	})
	if err != nil {
		t.Fatal(err)
	}
	awaitCondition(t, c, tc, v1alpha1.StalledCondition, "absent")
	var pod corev1.PodSpec
	eventually(t, func() string { // The EtcdCluster's controller applies the template.
		etcd := &appsv1.StatefulSet{}
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "etcd"}, etcd); err != nil {
			return err.Error()
		}
		pod = etcd.Spec.Template.Spec
		if len(pod.ImagePullSecrets) != 1 || pod.Containers[0].Image != "registry.k8s.io/etcd:3.6.14-0" {
			return fmt.Sprintf("etcd pulls %s with %v", pod.Containers[0].Image, pod.ImagePullSecrets)
		}
		return ""
	})
	copied := secretOf(t, c, namespace, pod.ImagePullSecrets[0].Name)
	if copied.Type != corev1.SecretTypeDockerConfigJson || string(copied.Data[corev1.DockerConfigJsonKey]) != credentials {
		t.Errorf("the copy is %v", copied)
	}
}

// refusedPodsAreReported has the real StatefulSet controller run into a LimitRange, which only an event reports.
func refusedPodsAreReported(t *testing.T, c client.Client) {
	tc, namespace := create(t, c)
	limits := &corev1.LimitRange{
		Namespace: namespace, Name: "small",
		Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{
			Type: corev1.LimitTypeContainer, Max: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("100Mi")},
		}}},
	}
	if err := c.Create(t.Context(), limits); err != nil {
		t.Fatal(err)
	}
	pod := &corev1.Pod{Namespace: namespace, Name: "etcd-0"}
	eventually(t, func() string { // admission learns of the LimitRange from a cache
		if err := c.Delete(t.Context(), pod); err == nil {
			return "etcd-0 is still being created"
		}
		return ""
	})
	const refusal = "maximum memory usage per Container is 100Mi"
	awaitCondition(t, c, tc, v1alpha1.AvailableCondition, "False EtcdNotReady", refusal)
	awaitCondition(t, c, tc, v1alpha1.SizeAppliedCondition, "False")

	if err := c.Delete(t.Context(), limits); err != nil {
		t.Fatal(err)
	}
	awaitCondition(t, c, tc, v1alpha1.AvailableCondition, "etcd-0: starting")
}

func refusedObjectsAreReported(t *testing.T, c client.Client) {
	tc, namespace := create(t, c)
	hard := corev1.ResourceList{corev1.ResourceServices: resource.MustParse("1")}
	quota := &corev1.ResourceQuota{Namespace: namespace, Name: "services", Spec: corev1.ResourceQuotaSpec{Hard: hard}}
	if err := c.Create(t.Context(), quota); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() string {
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(quota), quota); err != nil || len(quota.Status.Used) == 0 {
			return fmt.Sprint("the quota is not in effect: ", err)
		}
		probe := &corev1.Service{
			Namespace: namespace, Name: "probe", Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone},
		}
		if err := c.Create(t.Context(), probe, client.DryRunAll); err == nil {
			return "admission does not know the quota yet"
		}
		return ""
	})
	if err := c.Delete(t.Context(), &corev1.Service{Namespace: namespace, Name: "etcd"}); err != nil {
		t.Fatal(err)
	}
	awaitCondition(t, c, tc, v1alpha1.StalledCondition, "True ObjectRefused", "exceeded quota: services")
	if err := c.Delete(t.Context(), quota); err != nil {
		t.Fatal(err)
	}
	awaitCondition(t, c, tc, v1alpha1.StalledCondition, "absent")
}

func reconcileRequestIsHandled(t *testing.T, c client.Client) {
	tc, _ := create(t, c)
	awaitCondition(t, c, tc, v1alpha1.ReconcilingCondition, "True EtcdNotReady")
	edit(t, c, tc.Namespace, tc.Name, tc, func() {
		tc.Annotations = map[string]string{"reconcile.fluxcd.io/requestedAt": "now"}
	})
	eventually(t, func() string {
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(tc), tc); err != nil || tc.Status.LastHandledReconcileAt != "now" {
			return fmt.Sprintf("lastHandledReconcileAt is %q: %v", tc.Status.LastHandledReconcileAt, err)
		}
		return ""
	})
}

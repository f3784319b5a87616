package tenantcluster_test

import (
	"fmt"
	"slices"
	"testing"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// applySpec applies a tenant on the server, as Flux does.
func applySpec(t *testing.T, c client.Client, name, spec string) *v1alpha1.TenantCluster {
	t.Helper()
	manifest := minimal(name)
	var input map[string]any
	if err := yaml.Unmarshal([]byte("spec: "+spec), &input); err != nil {
		t.Fatal(err)
	}
	overlay(manifest.Object, input)
	if err := c.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(manifest), client.FieldOwner("git")); err != nil {
		t.Fatal(err)
	}
	tc := &v1alpha1.TenantCluster{}
	eventually(t, func() string {
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(manifest), tc); err != nil || len(tc.Status.Conditions) == 0 {
			return fmt.Sprint("the tenant has no conditions yet: ", err)
		}
		return ""
	})
	return tc
}

// awaitFileCopies waits until the copies of a component's files hold these contents, in any order.
func awaitFileCopies(t *testing.T, c client.Client, tc *v1alpha1.TenantCluster, component string, want ...string) {
	t.Helper()
	eventually(t, func() string {
		var copies corev1.SecretList
		err := c.List(t.Context(), &copies, client.InNamespace(plan.Namespace(tc)), client.MatchingLabels{plan.FilesLabel: component})
		var got []string
		for _, secret := range copies.Items {
			for _, content := range secret.Data {
				got = append(got, string(content))
			}
		}
		if slices.Sort(got); err != nil || !slices.Equal(got, want) {
			return fmt.Sprintf("the copies hold %q, want %q: %v", got, want, err)
		}
		return ""
	})
}

func filesAreCopied(t *testing.T, c client.Client) {
	tc := applySpec(t, c, "files", `{scheduler: {files: [
		{path: /etc/a, configMap: {name: files, key: text}}, {path: /etc/b, configMap: {name: files, key: empty}}]}}`)
	awaitCondition(t, c, tc, v1alpha1.StalledCondition, "True FileMissing", "ConfigMap files does not exist in namespace default")

	source := &corev1.ConfigMap{
		Namespace: tc.Namespace, Name: "files",
		Data: map[string]string{"empty": ""}, BinaryData: map[string][]byte{"text": []byte("one")},
	}
	if err := c.Create(t.Context(), source); err != nil {
		t.Fatal(err)
	}
	awaitCondition(t, c, tc, v1alpha1.StalledCondition, "absent")
	awaitFileCopies(t, c, tc, plan.Scheduler, "", "one")

	edit(t, c, tc.Namespace, source.Name, source, func() { source.BinaryData["text"] = []byte("two") })
	edit(t, c, tc.Namespace, tc.Name, tc, func() { metav1.SetMetaDataAnnotation(&tc.ObjectMeta, fluxmeta.ReconcileRequestAnnotation, "1") })
	awaitFileCopies(t, c, tc, plan.Scheduler, "", "", "one", "two")

	applySpec(t, c, "files", `{scheduler: {files: [{path: /etc/a, secret: {name: files-kubeconfig, key: value}}]}}`)
	awaitCondition(t, c, tc, v1alpha1.StalledCondition, "True FileMissing", "Secret files-kubeconfig is not copied")
	awaitFileCopies(t, c, tc, plan.Scheduler, "", "", "one", "two")
}

func flagsCanBeRepeated(t *testing.T, c client.Client) {
	applySpec(t, c, "repeated", `{apiServer: {extraArgs: [{name: api-audiences, value: old}]}}`)
	tc := applySpec(t, c, "repeated", `{apiServer: {extraArgs: [{name: api-audiences, value: one}, {name: api-audiences, value: two}]}}`)
	want := []v1alpha1.Arg{{Name: "api-audiences", Value: "one"}, {Name: "api-audiences", Value: "two"}}
	if got := tc.Spec.APIServer.ExtraArgs; !slices.Equal(got, want) {
		t.Errorf("stored %v, want %v", got, want)
	}
}

func placementReachesPods(t *testing.T, c client.Client) {
	class := &schedulingv1.PriorityClass{Name: "placed", Value: 1000}
	if err := c.Create(t.Context(), class); err != nil {
		t.Fatal(err)
	}
	tc := applySpec(t, c, "placed", `{placement: {nodeSelector: {example.org/pool: tenants}, priorityClassName: placed,
		tolerations: [{key: dedicated, operator: Exists}], zoneSpread: Required, nodeSpread: Required}}`)
	var pod corev1.Pod
	eventually(t, func() string {
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: plan.Namespace(tc), Name: "etcd-0"}, &pod); err != nil {
			return err.Error()
		}
		return ""
	})
	if s := pod.Spec; s.NodeSelector["example.org/pool"] != "tenants" || *s.Priority != class.Value ||
		s.Tolerations[0].Key != "dedicated" || s.TopologySpreadConstraints[1].WhenUnsatisfiable != corev1.DoNotSchedule {
		t.Errorf("etcd-0 is not placed: %+v", s)
	}
	stateless := &corev1.Pod{
		Namespace: "default", Name: "placed", Labels: map[string]string{"pod-template-hash": "a"},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "a", Image: "example.org/a"}}},
	}
	plan.Spread(tc, &stateless.Spec, map[string]string{"app": "a"}, false)
	if err := c.Create(t.Context(), stateless, client.DryRunAll); err != nil {
		t.Errorf("the spread of a Deployment's pod is refused: %v", err)
	}
}

package apply

import (
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// mirrorPolicy does what registry-rewriting and proxy-injecting webhooks do.
const mirrorPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: mirror}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], resources: [deployments], operations: [CREATE, UPDATE]}]
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{containers: [
          Object.spec.template.spec.containers{name: "app", image: "mirror.example/app",
            env: [Object.spec.template.spec.containers.env{name: "PROXY", value: "on"}]}]}}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: mirror}
spec: {policyName: mirror}
`

func deployment(name string) *appsv1.Deployment {
	labels := map[string]string{"app": name}
	return &appsv1.Deployment{
		Namespace: "default", Name: name,
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: corev1.PodSpec{
				Containers: []corev1.Container{{
					Name: "app", Image: "example.org/app", Args: []string{"--wanted"}, Env: []corev1.EnvVar{{Name: "OWN", Value: "1"}},
				}},
			}},
		},
	}
}

func TestUnderMutatingAdmission(t *testing.T) {
	c, err := client.New(testenv.Start(t, testenv.Options{}).Config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	installPolicy(t, c)
	t.Run("the mutation is accepted and drift is repaired", func(t *testing.T) { acceptsMutation(t, c) })
	t.Run("a field that is no longer wanted goes", func(t *testing.T) { dropsField(t, c) })
	t.Run("a fight with another client backs off", func(t *testing.T) { backsOff(t, c) })
}

func installPolicy(t *testing.T, c client.Client) {
	for document := range strings.SplitSeq(mirrorPolicy, "---") {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), object); err != nil {
			t.Fatal(err)
		}
		if err := c.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	err := wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		d := deployment("probe")
		return c.Create(ctx, d, client.DryRunAll) == nil && d.Spec.Template.Spec.Containers[0].Image == "mirror.example/app", nil
	})
	if err != nil {
		t.Fatalf("the policy does not take effect: %v", err)
	}
}

// settle applies until nothing has to be written, and returns the stored object.
func settle(t *testing.T, a Applier, wanted *appsv1.Deployment) *appsv1.Deployment {
	t.Helper()
	for range 3 {
		changed, err := a.Apply(t.Context(), wanted)
		if err != nil {
			t.Fatal(err)
		}
		if !changed {
			live := &appsv1.Deployment{}
			if err := a.Client.Get(t.Context(), client.ObjectKeyFromObject(wanted), live); err != nil {
				t.Fatal(err)
			}
			return live
		}
	}
	t.Fatal("the object is written again and again")
	return nil
}

func drift(t *testing.T, c client.Client, live *appsv1.Deployment) {
	t.Helper()
	pod := &live.Spec.Template.Spec
	pod.Containers[0].Args = []string{"--edited"}
	pod.Containers = append(pod.Containers, corev1.Container{Name: "added", Image: "example.org/added"})
	if err := c.Update(t.Context(), live); err != nil {
		t.Fatal(err)
	}
}

func acceptsMutation(t *testing.T, c client.Client) {
	wanted := deployment("accepted")
	first := settle(t, Applier{Client: c, Owner: "test", History: &History{}}, wanted)
	restarted := Applier{Client: c, Owner: "test", History: &History{}}
	live := settle(t, restarted, wanted)
	if live.Generation != first.Generation {
		t.Errorf("a restarted controller changed the spec from\n%v to\n%v", first.Spec, live.Spec)
	}
	drift(t, c, live)
	containers := settle(t, restarted, wanted).Spec.Template.Spec.Containers
	if len(containers) != 1 || containers[0].Args[0] != "--wanted" || containers[0].Image != "mirror.example/app" {
		t.Errorf("after the repair: %+v", containers)
	}
}

func dropsField(t *testing.T, c client.Client) {
	a, before := Applier{Client: c, Owner: "test", History: &History{}}, deployment("dropped")
	before.Spec.Template.Spec.PriorityClassName = "high"
	settle(t, a, before)
	if class := settle(t, a, deployment("dropped")).Spec.Template.Spec.PriorityClassName; class != "" {
		t.Errorf("priorityClassName is still %q", class)
	}
}

func backsOff(t *testing.T, c client.Client) {
	now, wanted := time.Now(), deployment("contested")
	a := Applier{Client: c, Owner: "test", History: &History{Now: func() time.Time { return now }}}
	live := settle(t, a, wanted)
	for round := 0; ; round++ {
		drift(t, c, live)
		if _, err := a.Apply(t.Context(), wanted); err != nil && strings.Contains(err.Error(), "backing off") {
			break
		} else if err != nil || round > freeWrites {
			t.Fatalf("no back-off in round %d: %v", round, err)
		}
		live = settle(t, a, wanted)
	}
	now = now.Add(maxDelay)
	if args := settle(t, a, wanted).Spec.Template.Spec.Containers[0].Args; args[0] != "--wanted" {
		t.Errorf("after the back-off the args are %v", args)
	}
}

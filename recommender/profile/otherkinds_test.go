package profile

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

const RolloutCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rollouts.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Rollout, plural: rollouts}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
    subresources:
      scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector}
`

const otherWorkloads = `
{apiVersion: example.com/v1, kind: Rollout, metadata: {name: web}, spec: {replicas: 1}, status: {selector: app=web}}
---
{apiVersion: example.com/v1, kind: Rollout, metadata: {name: new}, spec: {replicas: 1}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: plain}
spec:
  selector: {matchLabels: {app: plain}}
  template: {metadata: {labels: {app: plain}}, spec: {containers: [{name: app, image: app}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: once}
spec:
  manualSelector: true
  selector: {matchLabels: {app: once}}
  template: {metadata: {labels: {app: once}}, spec: {restartPolicy: Never, containers: [{name: app, image: app}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly}
spec:
  schedule: "0 0 * * *"
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: app}]}}}}
`

// CheckOtherKinds is exported so that it can share the API server of TestProfiles.
// The recommender runs with the chart's RBAC rules, which do not let it read a Rollout or a ReplicaSet.
func CheckOtherKinds(t *testing.T, env *testenv.Env) {
	admin, err := client.New(env.Config, client.Options{})
	must(t, err)
	createOtherWorkloads(t, admin)
	restricted := withChartRBAC(t, env.Config, admin)
	r := &Recommender{Client: restricted, Live: restricted}

	for _, tc := range []struct{ apiVersion, kind, name, pod, reason string }{
		{"example.com/v1", "Rollout", "web", "web-7f9-pod", ""},
		{"apps/v1", "ReplicaSet", "plain", "plain-pod", ""},
		{"batch/v1", "Job", "once", "once-pod", ""},
		{"batch/v1", "CronJob", "nightly", "nightly-2900-pod", ""},
		{"example.com/v1", "Rollout", "new", "", reasonNoSelector},
		{"example.com/v1", "Rollout", "missing", "", "TargetNotFound"},
		{"example.com/v1", "Misspelled", "web", "", reasonUnknownKind},
		{"v1", "Pod", "plain-pod", "", reasonUnknownKind},
	} {
		p := &v1alpha1.WorkloadProfile{Namespace: "default"}
		p.Spec.TargetRef = v1alpha1.ProfileTarget{APIVersion: tc.apiVersion, Kind: tc.kind, Name: tc.name}
		got, err := r.resolveTarget(t.Context(), p)
		var pods []string
		for _, pod := range got.pods {
			pods = append(pods, pod.Name)
		}
		if err != nil || got.fault.reason != tc.reason || !slices.Equal(pods, strings.Fields(tc.pod)) {
			t.Errorf("%s %s: got pods %v, fault %v, error %v", tc.kind, tc.name, pods, got.fault, err)
		}
	}
}

func createOtherWorkloads(t *testing.T, admin client.Client) {
	owners := map[string]metav1.OwnerReference{
		"web-7f9":          {APIVersion: "apps/v1", Kind: "ReplicaSet", UID: "1"},
		"plain-other":      {APIVersion: "apps/v1", Kind: "ReplicaSet", UID: "2"},
		"nightly-2900":     {APIVersion: "batch/v1", Kind: "Job", UID: "3"},
		"nightly-two-2900": {APIVersion: "batch/v1", Kind: "Job", UID: "4"},
	}
	for manifest := range strings.SplitSeq(otherWorkloads, "---") {
		o := &unstructured.Unstructured{}
		must(t, yaml.Unmarshal([]byte(manifest), o))
		o.SetNamespace("default")
		must(t, admin.Create(t.Context(), o))
		if o.GetKind() == "ReplicaSet" || o.GetKind() == "Job" {
			owners[o.GetName()] = metav1.OwnerReference{APIVersion: o.GetAPIVersion(), Kind: o.GetKind(), UID: o.GetUID()}
		}
	}
	for name, owner := range owners {
		controller := true
		owner.Name, owner.Controller = name, &controller
		app, _, _ := strings.Cut(name, "-")
		must(t, admin.Create(t.Context(), &corev1.Pod{
			Name: name + "-pod", Namespace: "default", Labels: map[string]string{"app": app}, OwnerReferences: []metav1.OwnerReference{owner},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "app"}}},
		}))
	}
}

// withChartRBAC returns a client that has the rules of the chart's ClusterRole that do not depend on values.
func withChartRBAC(t *testing.T, config *rest.Config, admin client.Client) client.Client {
	template, err := os.ReadFile("../../charts/metapilot/templates/workload-recommender.yaml")
	must(t, err)
	role := &rbacv1.ClusterRole{Name: Owner}
	rules := regexp.MustCompile(`(?m)^- \{apiGroups: [^{\n]*$`).FindAllString(string(template), -1)
	must(t, yaml.Unmarshal([]byte(strings.Join(rules, "\n")), &role.Rules))
	must(t, admin.Create(t.Context(), role))
	must(t, admin.Create(t.Context(), &rbacv1.ClusterRoleBinding{
		Name:     Owner,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: Owner},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: Owner}},
	}))
	testenv.AwaitAllowed(t, kubernetes.NewForConfigOrDie(config), Owner, authorizationv1.ResourceAttributes{Verb: "list", Resource: "pods"})
	config = rest.CopyConfig(config)
	config.Impersonate.UserName = Owner
	restricted, err := client.New(config, client.Options{})
	must(t, err)
	return restricted
}

var must = require.NoError

func TestStartupCountsForACronJobWithoutPods(t *testing.T) {
	p := &v1alpha1.WorkloadProfile{}
	p.Spec.TargetRef.Kind = "CronJob"
	if !(&Recommender{}).countsStartup(p, target{}) {
		t.Error("a backfill would drop the startup of the past runs")
	}
}

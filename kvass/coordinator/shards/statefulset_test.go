package shards_test

import (
	"log/slog"
	"reflect"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
)

func connect(t *testing.T, config *rest.Config) *kubernetes.Clientset {
	t.Helper()
	c, err := kubernetes.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// set of Prometheus pods, with the first ordinal.
func set(name string, first, replicas int32) *appsv1.StatefulSet {
	labels := map[string]string{"app": name}
	return &appsv1.StatefulSet{
		Name: name,
		Spec: appsv1.StatefulSetSpec{
			Replicas: &replicas, ServiceName: "prometheus", Ordinals: &appsv1.StatefulSetOrdinals{Start: first}, Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "prometheus", Image: "prometheus"}}},
			},
		},
	}
}

// allow grants a user exactly the permissions that docs/guides/shard-prometheus.md lists for the coordinator.
func allow(t *testing.T, admin kubernetes.Interface, user string, more ...rbacv1.PolicyRule) {
	t.Helper()
	meta := metav1.ObjectMeta{Name: user}
	role := &rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{"apps"}, Resources: []string{"statefulsets"}, Verbs: []string{"get"}},
		{APIGroups: []string{"apps"}, Resources: []string{"statefulsets/scale"}, Verbs: []string{"update"}},
	}}
	role.Rules = append(role.Rules, more...)
	if _, err := admin.RbacV1().Roles("default").Create(t.Context(), role, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: user}, Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: user}},
	}
	if _, err := admin.RbacV1().RoleBindings("default").Create(t.Context(), binding, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	testenv.AwaitAllowed(t, admin, user, authorizationv1.ResourceAttributes{Namespace: "default", Verb: "get", Group: "apps", Resource: "statefulsets"})
}

// bind pods to zones, as the scheduler does.
func bind(t *testing.T, admin kubernetes.Interface, zones map[string]string) {
	t.Helper()
	for name, zone := range zones {
		pod := &corev1.Pod{
			Name: name, Labels: map[string]string{"app": name[:1], "topology.kubernetes.io/zone": zone},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "prometheus", Image: "prometheus"}}},
		}
		if _, err := admin.CoreV1().Pods("default").Create(t.Context(), pod, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

// lag behind with the second set: shards that are not in both lack a replica.
func lag(t *testing.T, p *shards.StatefulSet) {
	t.Helper()
	both := p.Names
	p.Names = both[:1]
	if err := p.Scale(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	p.Names = both
	if got, err := p.List(t.Context()); err != nil || len(got) != 2 || got[0].Partial || !got[1].Partial {
		t.Errorf("only one set has two replicas, and there are %+v, %v", got, err)
	}
}

// TestStatefulSetsAreShards: pods of the same ordinal are replicas of one, and all sets are scaled, with no more rights than the docs ask for.
func TestStatefulSetsAreShards(t *testing.T) {
	env := testenv.Start(t, testenv.Options{})
	admin := connect(t, env.Config)
	for _, one := range []*appsv1.StatefulSet{set("a", 0, 2), set("b", 5, 2)} {
		if _, err := admin.AppsV1().StatefulSets("default").Create(t.Context(), one, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	bind(t, admin, map[string]string{"a-0": "eu-1", "b-6": "eu-2", "c-0": "eu-3"})
	as := func(user string) *shards.StatefulSet {
		config := rest.CopyConfig(env.Config)
		config.Impersonate = rest.ImpersonationConfig{UserName: user}
		return &shards.StatefulSet{
			Client: connect(t, config), Namespace: "default", Names: []string{"a", "b"}, Scheme: "https", Port: 9095, Zones: true, Log: slog.New(slog.DiscardHandler),
		}
	}
	allow(t, admin, "no-zones")
	allow(t, admin, "kvass", rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"list"}})
	p := as("kvass")
	for _, n := range []int{2, 3, 1} {
		if err := p.Scale(t.Context(), n); err != nil {
			t.Fatal(err)
		}
		want := []shards.Shard{
			{Name: "a-0", Zone: "eu-1", Replicas: []string{"https://a-0.prometheus.default.svc:9095", "https://b-5.prometheus.default.svc:9095"}},
			{Name: "a-1", Zone: "eu-2", Replicas: []string{"https://a-1.prometheus.default.svc:9095", "https://b-6.prometheus.default.svc:9095"}},
			{Name: "a-2", Replicas: []string{"https://a-2.prometheus.default.svc:9095", "https://b-7.prometheus.default.svc:9095"}},
		}[:n]
		if got, err := p.List(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("scaled to %d, there are %+v, %v", n, got, err)
		}
	}
	if got, err := as("no-zones").List(t.Context()); err != nil || len(got) != 1 || got[0].Zone != "" {
		t.Errorf("without the right to list pods, there are %+v, %v", got, err)
	}
	lag(t, p)
	p.Names = []string{"none"}
	if err := p.Scale(t.Context(), 1); err == nil {
		t.Error("a set that does not exist is scaled")
	}
	if got, err := p.List(t.Context()); err == nil {
		t.Errorf("a set that does not exist has shards: %v", got)
	}
}

package charts

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

const twoShards = "{images: {repository: a}, shards: [a, b], console: {enabled: true}}"

// objectsOf returns a chart's objects of one kind.
func objectsOf[T any](t *testing.T, chart, given, kind string) (all []T) {
	t.Helper()
	made, err := Render(chart, systemNamespace, component.DefaultVersion, values(t, given))
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(made, "\n---\n") {
		if strings.Contains(document, "\nkind: "+kind+"\n") {
			var object T
			if err := yaml.Unmarshal([]byte(document), &object); err != nil {
				t.Fatal(err)
			}
			all = append(all, object)
		}
	}
	return all
}

func TestSelectorsMatchOnlyThePodsOfTheirShard(t *testing.T) {
	deployments := objectsOf[appsv1.Deployment](t, Metapilot, twoShards, "Deployment")
	if len(deployments) != 3*3+1 {
		t.Fatalf("got %d Deployments", len(deployments))
	}
	for kind, path := range map[string][]string{
		"Deployment": {"spec", "selector", "matchLabels"}, "PodDisruptionBudget": {"spec", "selector", "matchLabels"},
		"Service": {"spec", "selector"}, "NetworkPolicy": {"spec", "podSelector", "matchLabels"},
	} {
		objects := objectsOf[unstructured.Unstructured](t, Metapilot, twoShards, kind)
		if len(objects) != len(deployments) {
			t.Errorf("got %d objects of kind %s", len(objects), kind)
		}
		for _, object := range objects {
			selector, _, _ := unstructured.NestedStringMap(object.Object, path...)
			for _, d := range deployments {
				if got := labels.SelectorFromSet(selector).Matches(labels.Set(d.Spec.Template.Labels)); got != (object.GetName() == d.Name) {
					t.Errorf("%s %s selects the pods of %s: %t", kind, object.GetName(), d.Name, got)
				}
			}
		}
	}
}

func TestEveryShardMayQueryThanos(t *testing.T) {
	const region = "{stage: kvass, kvass: {image: a, thanos: {enabled: true}, networkPolicy: {enabled: true}}}"
	policies := objectsOf[networkingv1.NetworkPolicy](t, Region, region, "NetworkPolicy")
	query := policies[slices.IndexFunc(policies, func(p networkingv1.NetworkPolicy) bool { return p.Name == "thanos-query" })]
	for _, d := range objectsOf[appsv1.Deployment](t, Metapilot, twoShards, "Deployment") {
		got := slices.ContainsFunc(query.Spec.Ingress[0].From, func(peer networkingv1.NetworkPolicyPeer) bool {
			selector, err := metav1.LabelSelectorAsSelector(peer.PodSelector)
			return err == nil && selector.Matches(labels.Set(d.Spec.Template.Labels))
		})
		if want := strings.HasPrefix(d.Name, "cluster-scaler") || strings.HasPrefix(d.Name, "workload-recommender"); got != want {
			t.Errorf("the pods of %s are admitted: %t", d.Name, got)
		}
	}
}

func TestShardsMayUseTheirLeases(t *testing.T) {
	f := newInstallation(t)
	f.installValues(twoShards)
	allowed := func(account, verb, group, resource, namespace, name string) {
		t.Helper()
		testenv.AwaitAllowed(t, kubernetes.NewForConfigOrDie(f.config), "system:serviceaccount:"+systemNamespace+":"+account,
			authorizationv1.ResourceAttributes{Verb: verb, Group: group, Resource: resource, Namespace: namespace, Name: name})
	}
	for _, account := range []string{"master-operator", "workload-recommender", "cluster-scaler"} {
		for _, verb := range []string{"get", "list", "create", "update", "delete"} {
			allowed(account, verb, "coordination.k8s.io", "leases", systemNamespace, "")
		}
		allowed(account, "list", "metapilot.io", "tenantclusters", "", "")
		allowed(account, "watch", "metapilot.io", "tenantclusters", "", "")
	}
	for _, shard := range []string{shardlease.Default, "a", "b"} {
		allowed("console", "get", "coordination.k8s.io", "leases", systemNamespace, shardlease.ForShard("cluster-scaler", shard))
	}
}

func TestInvalidShardsAreRejected(t *testing.T) {
	for given, want := range map[string]string{
		"shards: [a, a]": "/shards", "shards: [A]": "/shards/0", "shards: [1]": "/shards/0",
		"shards: [" + strings.Repeat("a", 31) + "]":                      "/shards/0",
		"shards: [a], clusterScaler: {args: [--watch-label-selector=x]}": "remove it from the args of cluster-scaler",
	} {
		_, err := Render(Metapilot, systemNamespace, component.DefaultVersion, values(t, "{images: {repository: a}, "+given+"}"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", given, err, want)
		}
	}
}

func TestSizesAreValidValues(t *testing.T) {
	f := newInstallation(t)
	files, err := filepath.Glob("../../charts/metapilot/sizes/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no sizes: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		f.must(err)
		f.installValues(string(text) + "images: {repository: a}\n")
	}
}

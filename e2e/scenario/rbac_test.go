package scenario

import (
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
)

func TestRefusalsAreAskedAboutAsTheyWere(t *testing.T) {
	const recommender = "system:serviceaccount:metapilot-system:workload-recommender"
	for says, want := range map[string]authorizationv1.ResourceAttributes{
		`error retrieving lease: leases.coordination.k8s.io \"workload-recommender\" is forbidden: User \"` + recommender + `\" cannot get resource \"leases\" in API group \"coordination.k8s.io\" in the namespace \"metapilot-system\"`: {
			Name: "workload-recommender", Verb: "get", Resource: "leases", Group: "coordination.k8s.io", Namespace: "metapilot-system",
		},
		`pods is forbidden: User "` + recommender + `" cannot list resource "pods" in API group "" at the cluster scope`: {Verb: "list", Resource: "pods"},
		`workloadprofiles.metapilot.io "etcd" is forbidden: User "` + recommender + `" cannot patch resource "workloadprofiles/status" in API group "metapilot.io" in the namespace "tc-one"`: {
			Name: "etcd", Verb: "patch", Resource: "workloadprofiles", Subresource: "status", Group: "metapilot.io", Namespace: "tc-one",
		},
	} {
		found := forbiddenPattern.FindStringSubmatch(says)
		if found == nil {
			t.Errorf("this is not taken for a refusal: %s", says)
			continue
		}
		if got := reviewOf(found).Spec; *got.ResourceAttributes != want || got.User != recommender {
			t.Errorf("%s\nis asked about as %+v of %s, want %+v", says, got.ResourceAttributes, got.User, want)
		}
	}
}

func TestOnlyTheScalersDenialsInOtherScenariosAreIgnored(t *testing.T) {
	s := &Scenario{Namespace: "e2e-own"}
	for _, tc := range []struct {
		account, namespace string
		ignored            bool
	}{
		{"cluster-scaler", "e2e-other", true},
		{"cluster-scaler", "e2e-own", false},
		{"cluster-scaler", "tc-one", false},
		{"master-operator", "e2e-other", false},
	} {
		line := `deployments.apps "app" is forbidden: User "system:serviceaccount:metapilot-system:` + tc.account +
			`" cannot patch resource "deployments" in API group "apps" in the namespace "` + tc.namespace + `"`
		if got := s.deniedElsewhere(forbiddenPattern.FindStringSubmatch(line)); got != tc.ignored {
			t.Errorf("ignored = %t for %s", got, line)
		}
	}
}

package rendered

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestRules(t *testing.T) {
	const (
		application = "kind: Application, metadata: {finalizers: [" + ArgoFinalizer + "/background]}, "
		automated   = application + "spec: {syncPolicy: {automated: {prune: true}"
	)
	for _, c := range []struct {
		owner, annotations string
		prunes, cascades   bool
	}{
		{"kind: Kustomization, spec: {prune: true}", "kustomize.toolkit.fluxcd.io/reconcile: disabled", false, false},
		{"kind: Kustomization, spec: {prune: true}", "kustomize.toolkit.fluxcd.io/ssa: Ignore", false, false},
		{"kind: Kustomization, spec: {prune: true}", "kustomize.toolkit.fluxcd.io/ssa: IfNotPresent", true, true},
		{"kind: Kustomization, spec: {prune: true, suspend: true}", "", true, false},
		{"kind: Kustomization, spec: {prune: false, deletionPolicy: WaitForTermination}", "", false, true},
		{"kind: HelmRelease, spec: {suspend: true}", "", true, false},
		{"kind: HelmRelease", "helm.sh/resource-policy: Keep", true, false},
		{automated + "}}", "helm.sh/resource-policy: keep", true, false},
		{automated + "}}", `argocd.argoproj.io/sync-options: "Prune=confirm, Delete=false"`, true, false},
		{automated + ", syncOptions: [Prune=false, Delete=false]}}", "", false, false},
		{automated + ", syncOptions: [Prune=false]}}", "argocd.argoproj.io/sync-options: Prune=confirm", true, true},
		{application + "spec: {syncPolicy: {automated: {prune: true, enabled: false}}}", "", false, true},
		{"kind: ApplicationSet, spec: {syncPolicy: {applicationsSync: create-update}}", "", false, true},
		{"kind: ApplicationSet, metadata: {finalizers: [" + ArgoFinalizer + "]}, spec: {syncPolicy: {applicationsSync: create-only}}", "", false, false},
	} {
		owner, o := parse(t, c.owner), parse(t, "kind: TenantCluster, metadata: {annotations: {"+c.annotations+"}}")
		r := rulesOf(owner)
		if prunes, cascades := r.prunes(owner, o), r.cascades(owner, o); prunes != c.prunes || cascades != c.cascades {
			t.Errorf("{%s} with {%s}: prunes %t, cascades %t", c.owner, c.annotations, prunes, cascades)
		}
	}
}

func parse(t *testing.T, fields string) *Object {
	t.Helper()
	u := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte("{"+fields+"}"), &u.Object); err != nil {
		t.Fatal(err)
	}
	return &Object{Unstructured: u}
}

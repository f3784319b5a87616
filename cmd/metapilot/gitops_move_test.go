package main

import "testing"

const (
	movedTenant = `
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: shop, namespace: fleet}
spec: {version: v1.36.3}
`
	otherObject = "\napiVersion: v1\nkind: Namespace\nmetadata: {name: fleet}\n"
	overlays    = "-- overlays/test/kustomization.yaml --\nresources: [ns.yaml, shop.yaml]\n" +
		"-- overlays/prod/kustomization.yaml --\nresources: [ns.yaml]\n-- overlays/test/shop.yaml --" + movedTenant +
		"-- overlays/test/ns.yaml --" + otherObject + "-- overlays/prod/ns.yaml --" + otherObject
	argoApplication = `-- apps/shop.yaml --
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd}
spec:
  destination: {name: test}
  source: {repoURL: "https://example.org/fleet", path: shop}
-- shop/shop.yaml --` + movedTenant
)

func fluxCluster(name string) string {
	return "-- clusters/" + name + `/sync.yaml --
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: sync, namespace: flux-system}
spec: {path: clusters/` + name + ", sourceRef: {kind: GitRepository, name: flux-system}}\n"
}

func TestReportOnMovedTenants(t *testing.T) {
	deleted := []string{"1 tenant will be deleted with its data (test: 1)", "New tenants: 1"}
	for _, c := range []struct {
		name, archive, script string
		code                  int
		want                  []string
	}{
		{"to another overlay", overlays, "cd overlays; mv test/shop.yaml prod; mv test/kustomization.yaml k; " +
			"mv prod/kustomization.yaml test; mv k prod/kustomization.yaml", 3, append(deleted, "2 objects changed")},
		{"to another Flux cluster", fluxCluster("test") + fluxCluster("prod") + "-- clusters/test/shop.yaml --" + movedTenant,
			"mv clusters/test/shop.yaml clusters/prod", 3, append(deleted, "2 objects changed")},
		{"to another Argo CD destination", argoApplication,
			"sed 's/name: test/name: prod/' apps/shop.yaml > new; mv new apps/shop.yaml", 3, []string{"moves to another cluster", "New tenants: 1", "3 objects changed"}},
		{"renamed overlay", overlays, "mv overlays/test overlays/staging", 0,
			[]string{"0 objects changed", "moved from test to staging", "TenantCluster fleet/shop"}},
		{"to another plain folder", "-- a/shop.yaml --" + movedTenant + "-- b/ns.yaml --" + otherObject, "mv a/shop.yaml b", 0,
			[]string{"0 objects changed", "moved from a to b"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			folder := starter(t)
			sh(t, folder, "git", "rm", "-rq", ".")
			writeArchive(t, folder, c.archive)
			commit(t, folder)
			sh(t, folder, "sh", "-ec", c.script)
			expectGitops(t, folder, c.code, reportArgs, c.want...)
		})
	}
}

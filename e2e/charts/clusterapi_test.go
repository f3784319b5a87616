package charts

import (
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// templatesAreNotExempt creates tenants as Cluster API's manager, which belongs to an exempt group.
func (f installation) templatesAreNotExempt() {
	f.install(`{clusterAPI: {enabled: true}}, tenantPolicy: {enabled: true, strict: true, exemptGroups: [platform]}`)
	f.apply(`{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: capi-manager},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-api"}, subjects: [{kind: User, name: capi-manager}]}`)
	config := rest.CopyConfig(f.config)
	config.Impersonate = rest.ImpersonationConfig{UserName: "capi-manager", Groups: []string{"platform"}}
	manager, err := client.New(config, client.Options{})
	f.must(err)
	create := func(spec string, annotations map[string]string) error {
		tenant := f.parse(tenantManifest("other", "new", spec))
		tenant.SetAnnotations(annotations)
		return manager.Create(f.Context(), tenant, client.DryRunAll)
	}
	cloned := map[string]string{"cluster.x-k8s.io/cloned-from-name": "hosted"}
	for spec, want := range map[string]string{
		"replicas: 1": "spec.networkPolicy is required",
		"networkPolicy: {}, imageRepository: unlisted.example.org": "allowed registry",
	} {
		f.eventually(func() error { return create(spec, nil) })
		f.must(wantError(create(spec, cloned), want))
	}
	f.must(create("networkPolicy: {}", cloned))
}

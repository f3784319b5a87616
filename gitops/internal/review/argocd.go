package review

import (
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// argoConfigs returns what both revisions show of Argo CD's configuration. Its own chart is usually remote, so the
// changed values files count too.
func (v *review) argoConfigs() (configs [2]*argocd.Config) {
	for i, r := range v.sides {
		configs[i] = &argocd.Config{}
		for _, o := range r.objects() {
			configs[i].Add(o.Object)
		}
		for _, name := range v.changed {
			var values map[string]any
			if source.IsYAML(name) && len(r.objectsIn(name)) == 0 && yaml.Unmarshal(r.repo.Text(name), &values) == nil {
				configs[i].Add(values)
			}
		}
	}
	return configs
}

// argoChange returns how Argo CD's configuration changes for an owner, which may be nil, or the empty string.
func (v *review) argoChange(owner *rendered.Object) string {
	if owner == nil {
		return ""
	}
	o := &build.Object{Unstructured: owner.Unstructured}
	if !build.IsApplication(o) && !build.IsApplicationSet(o) {
		return ""
	}
	return v.argo()[0].ChangeFor(o, v.argo()[1])
}

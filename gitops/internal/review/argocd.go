package review

import (
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// argoConfigs collects Argo CD's own configuration from both revisions. Argo CD's chart is usually remote and not
// rendered, so the changed values files are searched too.
func (v *reviewer) argoConfigs() (configs [2]*argocd.Config) {
	for i, r := range []Revision{v.before, v.after} {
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

// argoChange describes how a change to Argo CD's configuration affects an owner, if at all. The owner may be nil.
func (v *reviewer) argoChange(owner *rendered.Object) string {
	if owner == nil {
		return ""
	}
	o := &build.Object{Unstructured: owner.Unstructured}
	if !build.IsApplication(o) && !build.IsApplicationSet(o) {
		return ""
	}
	return v.argo()[0].DescribeChange(o, v.argo()[1])
}

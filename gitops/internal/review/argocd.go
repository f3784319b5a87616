package review

import (
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// argoConfig collects Argo CD's own configuration from a revision. Argo CD's chart is usually remote and not rendered,
// so the changed values files are searched too.
func (r Revision) argoConfig(changed []string) *argocd.Config {
	config := &argocd.Config{}
	for _, o := range r.objects() {
		config.Add(o.Object)
	}
	for _, name := range changed {
		var values map[string]any
		if source.IsYAML(name) && len(r.objectsIn(name)) == 0 && yaml.Unmarshal(r.repo.Text(name), &values) == nil {
			config.Add(values)
		}
	}
	return config
}

// argoChange describes how a change to Argo CD's configuration affects an Application or ApplicationSet, if at all.
func (v *reviewer) argoChange(owner *rendered.Object) string {
	if owner == nil {
		return ""
	}
	o := &build.Object{Unstructured: owner.Unstructured}
	if !build.IsApplication(o) && !build.IsApplicationSet(o) {
		return ""
	}
	before, after := v.argoConfigs()
	return before.DescribeChange(o, after)
}

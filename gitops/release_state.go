package gitops

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
)

var revisionField = regexp.MustCompile(`\.Revision\b|\.Release\s+"Revision"`)

func usesRevision(text []byte) bool {
	return bytes.Contains(text, []byte("Revision")) && revisionField.Match(text) // The first test is much faster.
}

func usesOperation(text []byte) bool {
	return bytes.Contains(text, []byte("IsInstall")) || bytes.Contains(text, []byte("IsUpgrade"))
}

// buildForFlux renders a release. Unlike Argo CD, Flux gives a chart access to the cluster and to the history of its
// release. If the result depends on those, and the chart may hold Metapilot's objects, there is a gap beside its objects.
func (r *repository) buildForFlux(in *installation) result {
	built := in.build()
	if in.loaded == nil || len(built.objects) == 0 && len(built.failures) > len(in.missing) {
		return built
	}
	built, known := r.installOrUpgrade(in, built)
	holdsOurs := slices.ContainsFunc(built.objects, func(o object) bool { return isOurs(&o) })
	if cause := in.stateDependence(built.objects, known); cause != "" && (holdsOurs || anyTemplate(in.loaded, definesMetapilot.Match)) {
		f := newFailure(opaque(in.owner.errorAt("", "HelmRelease %s depends on the cluster, because its chart %s", in.owner.GetName(), cause)))
		f.setInputs(in.upgradeTriggers())
		f.Key, f.Suspect = "cluster state", true
		built.failures = append(built.failures, f)
	}
	return built
}

// installOrUpgrade returns the upgrade of a release that the previous revision has. The result is not known if the two
// differed there already, because the cluster may hold either.
func (r *repository) installOrUpgrade(in *installation, install result) (built result, known bool) {
	key, upgrade := in.owner.scope()+" "+in.namespace+"/"+in.name, install
	if anyTemplate(in.loaded, usesOperation) {
		other := *in
		other.upgrade, other.missing = true, nil
		upgrade = other.build()
		in.calledLookup, in.tenantTemplates = other.calledLookup, other.tenantTemplates
	}
	equal := func(a, b object) bool {
		return a.Unstructured == b.Unstructured || reflect.DeepEqual(a.Object, b.Object)
	}
	if len(install.failures) == len(upgrade.failures) && slices.EqualFunc(install.objects, upgrade.objects, equal) {
		r.stateless.Store(key, true)
		return install, true
	}
	if _, exists := r.installed.Load(key); exists {
		return upgrade, true
	}
	return install, false
}

// stateDependence returns why the effect of an upgrade is unknown, or the empty string.
func (in *installation) stateDependence(objects []object, operationKnown bool) string {
	isUpgradeHook := func(o object) bool {
		return o.origin.Untracked && isOurs(&o) && strings.Contains(o.GetAnnotations()["helm.sh/hook"], "upgrade")
	}
	switch {
	case in.calledLookup && in.lookupMatters():
		return "calls lookup"
	case anyTemplate(in.loaded, usesRevision):
		return "uses .Release.Revision"
	case !operationKnown:
		return "renders an install and an upgrade differently"
	case slices.ContainsFunc(objects, isUpgradeHook):
		return "has one of Metapilot's objects as an upgrade hook"
	}
	return ""
}

// upgradeTriggers returns what makes Flux upgrade the release when it changes.
func (in *installation) upgradeTriggers() []any {
	hash := sha256.New()
	for _, f := range in.chart.files {
		if chartFile.MatchString(f.Name) {
			fmt.Fprintf(hash, "%q %d %s", f.Name, len(f.Data), f.Data)
		}
	}
	spec, _ := in.owner.Object["spec"].(map[string]any)
	return []any{hash.Sum(nil), in.name, in.namespace, in.defaults, in.values, spec["postRenderers"], spec["commonMetadata"]}
}

// anyTemplate reports whether a template of a chart or of its enabled dependencies matches. Notes produce no objects.
func anyTemplate(c *chart.Chart, matches func([]byte) bool) bool {
	return slices.ContainsFunc(c.Templates, func(f *common.File) bool { return !strings.HasSuffix(f.Name, "NOTES.txt") && matches(f.Data) }) ||
		slices.ContainsFunc(c.Dependencies(), func(sub *chart.Chart) bool { return anyTemplate(sub, matches) })
}

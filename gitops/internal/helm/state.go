package helm

import (
	"bytes"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	chart "helm.sh/helm/v4/pkg/chart/v2"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

var revisionField = regexp.MustCompile(`\.Revision\b|\.Release\s+"Revision"`)

func usesRevision(text []byte) bool {
	return bytes.Contains(text, []byte("Revision")) && revisionField.Match(text) // The first test is much faster.
}

func usesInstallOrUpgrade(text []byte) bool {
	return bytes.Contains(text, []byte("IsInstall")) || bytes.Contains(text, []byte("IsUpgrade"))
}

// BuildForFlux renders a release. Unlike Argo CD, Flux gives a chart access to the cluster and to its release history.
// If the output depends on those and may contain Metapilot's objects, a failure is added to the result.
func (in *Installation) BuildForFlux() build.Result {
	built := in.Build()
	if in.loaded == nil || len(built.Objects) == 0 && len(built.Failures) > len(in.missingDependencies) { // Rendering has failed.
		return built
	}
	upgradeMatchesInstall := in.renderUpgradeAndCompare(built)
	hasMetapilot := slices.ContainsFunc(built.Objects, func(o build.Object) bool { return build.IsMetapilot(&o) })
	cause := in.stateDependence(built.Objects, upgradeMatchesInstall)
	if cause != "" && (hasMetapilot || anyTemplate(in.loaded, build.DefinesMetapilot.Match)) {
		err := in.Owner.ErrorAt("", "HelmRelease %s depends on the cluster, because its chart %s", in.Owner.GetName(), cause)
		f := build.NewFailure(build.NotRenderable("make the chart depend on its values alone", err))
		f.SetInputs(in.upgradeTriggers())
		f.Key = "cluster state"
		f.FailsReview = true // A change that upgrades the release fails the review.
		built.Failures = append(built.Failures, f)
	}
	return built
}

// renderUpgradeAndCompare reports whether an upgrade renders the same as an install. It records any call of lookup.
func (in *Installation) renderUpgradeAndCompare(install build.Result) bool {
	if !anyTemplate(in.loaded, usesInstallOrUpgrade) {
		return true
	}
	asUpgrade := *in
	asUpgrade.upgrade, asUpgrade.missingDependencies = true, nil
	upgrade := asUpgrade.Build()
	in.calledLookup, in.tenantTemplates = asUpgrade.calledLookup, asUpgrade.tenantTemplates
	return len(install.Failures) == len(upgrade.Failures) &&
		slices.EqualFunc(install.Objects, upgrade.Objects, func(a, b build.Object) bool { return reflect.DeepEqual(a.Object, b.Object) })
}

// stateDependence returns how the chart's output depends on the live cluster or the release history, or "".
func (in *Installation) stateDependence(objects []build.Object, upgradeMatchesInstall bool) string {
	isUpgradeHook := func(o build.Object) bool {
		return o.Origin.Untracked && build.IsMetapilot(&o) && strings.Contains(o.GetAnnotations()["helm.sh/hook"], "upgrade")
	}
	switch {
	case in.calledLookup && in.lookupMatters():
		return "calls lookup"
	case anyTemplate(in.loaded, usesRevision):
		return "uses .Release.Revision"
	case !upgradeMatchesInstall:
		return "renders an install and an upgrade differently"
	case slices.ContainsFunc(objects, isUpgradeHook):
		return "has one of Metapilot's objects as an upgrade hook"
	}
	return ""
}

// upgradeTriggers returns the inputs whose change makes Flux upgrade the release.
func (in *Installation) upgradeTriggers() []any {
	files := slices.DeleteFunc(slices.Clone(in.Chart.files), func(f *archive.BufferedFile) bool {
		return !chartFile.MatchString(f.Name)
	})
	spec, _ := in.Owner.Object["spec"].(map[string]any)
	return []any{digestOf(files), in.Name, in.Namespace, in.Defaults, in.Values, spec["postRenderers"], spec["commonMetadata"]}
}

// anyTemplate reports whether a template of a chart or of its enabled dependencies matches. Notes produce no objects.
func anyTemplate(c *chart.Chart, matches func([]byte) bool) bool {
	return slices.ContainsFunc(c.Templates, func(f *common.File) bool { return !strings.HasSuffix(f.Name, "NOTES.txt") && matches(f.Data) }) ||
		slices.ContainsFunc(c.Dependencies(), func(sub *chart.Chart) bool { return anyTemplate(sub, matches) })
}

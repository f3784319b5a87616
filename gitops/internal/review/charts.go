package review

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// localChart is the chart of a HelmRelease that is in this repository.
type localChart struct {
	folder string
	paths  []string // The folder, and the release's valuesFiles.
}

// checkChartVersions checks HelmReleases whose chart is in this repository. Unless reconcileStrategy is Revision, Flux
// packages the chart only when its version or spec.chart changes. Until then, the cluster has an older chart than the
// one that is rendered, so a change to such a release cannot be assessed, and fails the review.
func (v *reviewer) checkChartVersions(ctx context.Context) {
	old, next := v.before, v.after
	comparison := rendered.Compare(old.Applied, next.Applied)
	editsByPaths := memoize(func(key string) string { // Many releases share a chart, and reading Git history is slow.
		paths := strings.Split(key, "\n")
		return old.pendingEdits(ctx, &localChart{folder: paths[0], paths: paths})
	})
	for _, o := range rendered.Objects(old.Applied) {
		chart, successor := old.versionedChart(o), comparison.Successor(o)
		if chart == nil || successor == nil {
			continue
		}
		cacheKey := strings.Join(chart.paths, "\n")
		var action, edits string
		switch {
		case old.packagingInputs(o, chart.folder) != next.packagingInputs(successor, chart.folder):
			action, edits = "Flux also applies ", editsByPaths(cacheKey)
		case !reflect.DeepEqual(o.ReleaseInputs, successor.ReleaseInputs):
			action, edits = "Flux upgrades it without ", cmp.Or(v.warnOfDeferredEdits(chart), editsByPaths(cacheKey))
		default:
			v.warnOfDeferredEdits(chart)
		}
		if edits != "" {
			v.failReview(o, action+edits, reviewByHand(o.File))
		}
	}
}

// versionedChart returns the local chart of a HelmRelease if Flux packages it by version, and otherwise nil.
func (r Revision) versionedChart(o *rendered.Object) *localChart {
	release := &build.Object{Unstructured: o.Unstructured}
	if !build.IsRelease(release) || build.StringAt(release, "spec", "chart", "spec", "reconcileStrategy") == "Revision" {
		return nil
	}
	p := fileReferencesOf(r.repo, release)
	if len(p.Deploys) == 0 || !r.repo.IsBuilt(path.Join(p.Deploys[0], "Chart.yaml")) {
		return nil
	}
	return &localChart{folder: p.Deploys[0], paths: slices.Concat(p.Deploys, p.Reads)}
}

// packagingInputs returns the inputs whose change makes Flux package a release's chart again.
func (r Revision) packagingInputs(release *rendered.Object, folder string) string {
	var chart struct{ Name, Version string }
	_ = yaml.Unmarshal(r.repo.Text(path.Join(folder, "Chart.yaml")), &chart) // Rendering reports an invalid chart.
	spec, _, _ := unstructured.NestedMap(release.Object, "spec", "chart", "spec")
	interval, _, _ := unstructured.NestedString(release.Object, "spec", "interval") // It is the default for the chart's.
	return fmt.Sprint(chart, build.Merged(map[string]any{"interval": interval}, spec))
}

// warnOfDeferredEdits warns if a chart with tenants is edited without a new version, and describes the edits, if any.
func (v *reviewer) warnOfDeferredEdits(chart *localChart) string {
	if len(v.before.inputsAmong(v.changed, chart.paths)) == 0 ||
		!v.inEitherRevision(func(r Revision) bool { return r.IncludesMetapilotObjects(chart.paths...) }) {
		return ""
	}
	warning := "Flux applies the changes to the chart " + chart.folder + " only with its next version; " +
		"raise the version, or set reconcileStrategy: Revision"
	if !slices.Contains(v.Warnings, warning) {
		v.Warnings = append(v.Warnings, warning)
	}
	return "this change's edits to " + chart.folder
}

// pendingEdits describes the edits to a chart with tenants since its last version. Flux may not have them yet.
func (r Revision) pendingEdits(ctx context.Context, chart *localChart) string {
	var edited []string
	commit, packaged, err := r.repo.AtLastChange(ctx, path.Join(chart.folder, "Chart.yaml"), "^version:")
	if err == nil {
		edited, err = r.repo.ChangedFrom(ctx, packaged)
	}
	edited = r.inputsAmong(edited, chart.paths)
	heldTenants := slices.ContainsFunc(edited, func(name string) bool { return build.HoldsMetapilot(packaged.Text(name)) })
	switch {
	case !heldTenants && !r.IncludesMetapilotObjects(chart.paths...): // The chart has no tenants, so its edits do not matter.
	case err != nil:
		return fmt.Sprintf("any edits to %s since its last version, which are unknown: %v", chart.folder, err)
	case len(edited) > 0:
		return fmt.Sprintf("the edits to %s since its last version, which metapilot gitops report %.12s shows", chart.folder, commit)
	}
	return ""
}

// inputsAmong returns those of the files, existing or not, that the named charts and values files are built from.
func (r Revision) inputsAmong(files, names []string) []string {
	inputs := r.Inputs(names...)
	return slices.DeleteFunc(slices.Clone(files), func(file string) bool {
		return isIrrelevant(file) || !slices.ContainsFunc(inputs, func(input string) bool { return source.Within(file, input) })
	})
}

package gitops

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/helm"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// chartRoots returns the selected charts that nothing installs as roots, which are rendered by themselves: once with
// their default values, and once for each values file.
func (r *renderer) chartRoots(selected func(folder string) bool) (roots []root) {
	for _, folder := range r.ChartFolders {
		if !r.IsBuilt(folder) && selected(folder) {
			for _, values := range append([]string{""}, r.valuesFiles(folder)...) {
				roots = append(roots, root{folder: folder, chart: true, values: values})
			}
		}
	}
	return roots
}

var applicationKind = regexp.MustCompile(`(?m)^kind: "?Application(Set)?"?\s*$`)

// makesApplications reports whether a chart's templates contain Argo CD Applications (the app-of-apps pattern).
func (r *renderer) makesApplications(chart string) bool {
	return slices.ContainsFunc(r.FilesIn(path.Join(chart, "templates")), func(name string) bool { return applicationKind.Match(r.Text(name)) })
}

var environmentValues = regexp.MustCompile(`^(values[-_./][^/]+|[^/]+[-_.]values)\.ya?ml$`)

// valuesFiles returns files such as values-prod.yaml.
func (r *renderer) valuesFiles(chart string) []string {
	return slices.DeleteFunc(r.FilesIn(chart), func(name string) bool {
		return !environmentValues.MatchString(strings.TrimPrefix(name, chart+"/")) || r.Excludes(name, false)
	})
}

// buildChartRoot renders a chart that nothing installs, and records its output as guessed.
func (r *renderer) buildChartRoot(k root) (built build.Result) {
	owner := &build.Object{Unstructured: &unstructured.Unstructured{}, File: path.Join(k.folder, "Chart.yaml"), Entry: k.folder}
	owner.SetKind("chart")
	owner.SetName(k.folder)
	c, err := helm.Load(r.Repository, &r.Files, k.folder)
	in := &helm.Installation{Owner: owner, Chart: c, Name: "release-name", Namespace: build.DefaultNamespace}
	if err == nil && k.values != "" {
		var l build.Layer
		l, err = helm.FileLayer(r.Repository, k.values)
		in.Add(l)
	}
	built.Add(k.folder, nil, err)
	if err == nil {
		built = in.Build()
	}
	for i := range built.Failures {
		f := &built.Failures[i]
		f.Entry = k.folder
		if k.values != "" && err == nil { // Only warn: the values file may be meant to be combined with others.
			f.Class, f.Remedy = rendered.NotRenderable, build.CommitOwner
		}
	}
	var output []any
	for _, o := range built.Objects {
		output = append(output, o.Object)
	}
	r.GuessedCharts[k.folder] += fmt.Sprint(output)
	return built
}

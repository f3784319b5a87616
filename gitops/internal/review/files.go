package review

import (
	"bytes"
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// docExtensions mark files that define no objects, whatever they contain.
var docExtensions = strings.Fields(".md .markdown .mdx .txt .rst .adoc .html .svg .png .jpg .jpeg .gif .webp .ico .pdf .drawio .snapshot")

// configExtensions mark files that a tool may take values from.
var configExtensions = strings.Fields(".yaml .yml .json .jsonnet .libsonnet .cue .k .nix .tf .tfvars .hcl .tpl .gotmpl .j2 .jinja .toml .env .ts .py")

func hasExtension(name string, extensions []string) bool {
	return slices.Contains(extensions, strings.ToLower(path.Ext(name)))
}

func isDocumentation(name string) bool {
	return hasExtension(name, docExtensions) || slices.Contains([]string{"README", "LICENSE", "NOTICE", "CODEOWNERS", "OWNERS"}, path.Base(name))
}

// toolFile matches the configuration of tools that maintain a repository and apply nothing from it.
var toolFile = regexp.MustCompile(`(^|/)(\.git(hub/|lab|ignore|keep|attributes)|\.?renovate[^/]*\.json5?$|mkdocs\.ya?ml$|Taskfile\.ya?ml$)`)

// isIrrelevant reports whether a file cannot affect the build of its folder. A .txt file can, as charts may read it.
func isIrrelevant(name string) bool {
	return toolFile.MatchString(name) || isDocumentation(name) && (path.Ext(name) != ".txt" || path.Base(name) == "NOTES.txt")
}

// checkFile adds a finding for a changed file, unless the file is rendered with its real values. A finding is an error
// if the file may affect Metapilot's objects (FailsReview). It always passes if the file cannot define tenants (Inert).
func (v *reviewer) checkFile(name string) {
	if !source.Within(name, ".") || isDocumentation(name) || v.inEitherRevision(func(r Revision) bool { return r.isRendered(name) }) {
		return
	}
	isUnread := func(r Revision) bool { return r.repo.Exists(name) && !r.hasRead(name) }
	switch {
	case !v.inEitherRevision(isUnread):
		v.checkFileWithoutOwner(name)
	case !v.isRenamed(name):
		v.checkUnreadFile(name)
	}
}

// checkFileWithoutOwner checks a changed file that is rendered although no Flux or Argo CD object is known to apply it.
// A chart's values are then guessed, so a change that does not show in the output may still show with the real values.
func (v *reviewer) checkFileWithoutOwner(name string) {
	old, next := v.before, v.after
	chart := cmp.Or(old.repo.ChartOf(name), next.repo.ChartOf(name))
	f := rendered.Finding{Subject: name, File: name, Reason: "nothing in this repository applies this file", Remedy: build.CommitOwner, Inert: true}
	affectsMetapilot := func(r Revision) bool {
		return r.IncludesMetapilotObjects(cmp.Or(chart, name)) || r.rendersMetapilotIn(path.Dir(name))
	}
	sameOutput := old.guessedOutput(chart) != "" && old.guessedOutput(chart) == next.guessedOutput(chart)
	switch {
	case !v.inEitherRevision(affectsMetapilot):
		v.addFinding(f)
	case sameOutput && !build.IsChartFile(name) && !v.changesOnlyComments(name):
		f.FailsReview = true
		f.Reason = "the values of the chart " + chart + " are unknown, and those in its directory do not show the change"
		v.addFinding(f)
	case !old.repo.IsBuilt(name) && !next.repo.IsBuilt(name):
		v.Warnings = append(v.Warnings, name+" is assessed by itself, because no kustomization, Flux object or Argo CD Application is known to apply it")
	}
}

var commentLine = regexp.MustCompile(`(?m)^[ \t]*(#[^{\n]*)?\r?(\n|\z)`)

func (v *reviewer) changesOnlyComments(name string) bool {
	text := func(r Revision) []byte { return bytes.TrimSpace(commentLine.ReplaceAll(r.repo.Text(name), nil)) }
	return bytes.Equal(text(v.before), text(v.after))
}

// checkUnreadFile checks a changed file that is not rendered at all.
func (v *reviewer) checkUnreadFile(name string) {
	f := rendered.Finding{
		Subject: name, File: name, Reason: "no rendering reads this file", Remedy: build.CommitOwner,
		Inert: toolFile.MatchString(name) || !hasExtension(name, configExtensions) || v.inEitherRevision(func(r Revision) bool { return r.repo.ChartOf(name) != "" }),
	}
	consumer := cmp.Or(v.before.consumerOf(name), v.after.consumerOf(name))
	f.FailsReview = consumer != ""
	if f.FailsReview && consumer != name {
		f.Reason += ", and it may have values for the tenants in " + consumer
	}
	if f.FailsReview || !source.IsHidden(name) {
		v.addFinding(f)
	}
}

// consumerOf returns the file or chart with Metapilot's objects that may use a file which rendering never read, or "".
func (r Revision) consumerOf(name string) string {
	chart := r.repo.ChartOf(name)
	switch {
	case toolFile.MatchString(name), chart != "" && r.repo.FleetLayout:
		return ""
	case r.hasMetapilotObjects(name):
		return name
	case !r.mayDefineUnownedTenants(name):
		return ""
	case r.IncludesMetapilotObjects(cmp.Or(chart, name)):
		return cmp.Or(chart, name)
	case chart != "":
		return ""
	}
	// If another tool fills in a template with tenants, its inputs are unknown, so this file may be one of them.
	for _, template := range r.unownedTenantFiles() {
		if r.repo.ChartOf(template) != "" || len(r.objectsIn(template)) == 0 {
			return template
		}
	}
	return r.chartUsingValues(name)
}

// chartUsingValues returns a chart with Metapilot's objects for which the file may be a values file. If nothing is
// known to install the chart, its templates must use one of the file's keys. Otherwise they must use all of them.
func (r Revision) chartUsingValues(name string) string {
	var values map[string]any
	if yaml.Unmarshal(r.repo.Text(name), &values) != nil || r.repo.FleetLayout {
		return ""
	}
	for _, chart := range r.repo.ChartFolders {
		used := r.countUsedKeys(chart, values)
		if used > 0 && (used == len(values) || !r.isRendered(chart)) && r.IncludesMetapilotObjects(chart) {
			return chart
		}
	}
	return ""
}

func (r Revision) countUsedKeys(chart string, values map[string]any) (used int) {
	files := r.Inputs(chart)
	for key := range values {
		use := regexp.MustCompile(`\.Values(\.| +")` + regexp.QuoteMeta(key) + `\b`)
		if slices.ContainsFunc(files, func(file string) bool { return use.Match(r.repo.Text(file)) }) {
			used++
		}
	}
	return used
}

// checkSubmodule adds a finding for a submodule whose commit changes, because its files are in neither revision.
func (v *reviewer) checkSubmodule(name string) {
	v.addFinding(rendered.Finding{
		Subject: name, File: name, Reason: "it is a submodule, whose files are not compared", Remedy: reviewByHand(name),
		FailsReview: v.inEitherRevision(func(r Revision) bool { return r.wouldRead(name) }),
	})
}

// wouldRead reports whether anything would apply the files of a folder that is missing.
func (r Revision) wouldRead(folder string) bool {
	for at := folder; at != path.Dir(at); at = path.Dir(at) { // A parent folder may be applied with all that is below it.
		if parent := path.Dir(at); r.repo.IsBuilt(parent) && r.repo.KustomizationFile(parent) == "" || r.rendersMetapilotIn(parent) {
			return true
		}
	}
	overlaps := func(pattern string) bool {
		fixed, _, hasWildcard := strings.Cut(pattern, "*")
		return source.Within(pattern, folder) || source.Within(folder, pattern) || hasWildcard && strings.HasPrefix(folder, fixed)
	}
	needsFolder := func(part *rendered.UnrenderedPart) bool { // A kustomization's error names the missing folder.
		return slices.ContainsFunc(slices.Concat(part.Paths, part.Deploys), overlaps) || strings.Contains(part.Err.Error(), path.Base(folder))
	}
	generatesFromFolder := func(o *rendered.Object) bool {
		return o.GetKind() == "ApplicationSet" &&
			slices.ContainsFunc(fileReferencesOf(r.repo, &build.Object{Unstructured: o.Unstructured}).Names(), overlaps)
	}
	return slices.ContainsFunc(r.Applied, func(c *rendered.Cell) bool {
		return slices.ContainsFunc(c.Gaps, needsFolder) || slices.ContainsFunc(c.Objects, generatesFromFolder)
	})
}

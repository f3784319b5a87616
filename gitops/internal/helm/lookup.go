package helm

import (
	"path"
	"regexp"
	"slices"

	chart "helm.sh/helm/v4/pkg/chart/v2"
)

var (
	templateDefinition = regexp.MustCompile(`\b(?:define|block)\s+"([^"]*)"`)
	templateCall       = regexp.MustCompile(`\b(?:include|template)\s+"([^"]*)"`)
	// mayCallLookup matches lookup, and also tpl and dynamic includes, whose content is unknown before rendering.
	mayCallLookup = regexp.MustCompile(`\{\{[^}]*\b(lookup\b|tpl\b|include\s+[($.])`)
	// reachesTenants matches a template that has a Metapilot object, or that changes the values of other templates.
	reachesTenants = regexp.MustCompile(`apiVersion"?:\s*["']?metapilot\.io/|\b(set|unset|merge|mergeOverwrite)\s+[$\w]*\.Values`)
)

// lookupMatters reports whether the result of lookup may affect Metapilot's objects, in a template or its includes.
// Many charts only use lookup for other objects, for example to keep a generated Secret.
func (in *Installation) lookupMatters() bool {
	t := templateIndex{texts: map[string][]byte{}, definedIn: map[string][]string{}}
	t.add(in.loaded)
	for name := range t.texts {
		files := t.withIncludes(name)
		if t.anyMatch(files, mayCallLookup) && (slices.Contains(in.tenantTemplates, name) || t.anyMatch(files, reachesTenants)) {
			return true
		}
	}
	return false
}

// templateIndex has the template files of a chart and of its dependencies.
type templateIndex struct {
	texts     map[string][]byte
	definedIn map[string][]string // The files of each named template.
}

func (t templateIndex) add(c *chart.Chart) {
	for _, f := range c.Templates {
		name := path.Join(c.ChartFullPath(), f.Name)
		t.texts[name] = f.Data
		for _, match := range templateDefinition.FindAllSubmatch(f.Data, -1) {
			t.definedIn[string(match[1])] = append(t.definedIn[string(match[1])], name)
		}
	}
	for _, sub := range c.Dependencies() {
		t.add(sub)
	}
}

func (t templateIndex) withIncludes(name string) []string {
	files := []string{name}
	for i := 0; i < len(files); i++ {
		for _, match := range templateCall.FindAllSubmatch(t.texts[files[i]], -1) {
			for _, file := range t.definedIn[string(match[1])] {
				if !slices.Contains(files, file) {
					files = append(files, file)
				}
			}
		}
	}
	return files
}

func (t templateIndex) anyMatch(files []string, pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(files, func(name string) bool { return pattern.Match(t.texts[name]) })
}

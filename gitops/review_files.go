package gitops

import (
	"cmp"
	"path"
	"regexp"
	"slices"

	"github.com/metapilot/metapilot/internal/rendered"
)

var ciFile = regexp.MustCompile(`^\.git(hub/|lab)`)

// judgeFiles reports the changed files that neither revision's rendering has read.
func (v *review) judgeFiles(strays [2]*Fleet) {
	for _, name := range v.changed {
		switch {
		case !v.isUnread(name):
		case v.repos[1].excludes(name, false):
			if !v.first && !v.repos[0].excludes(name, false) {
				v.addFinding(v.newlyExcludedFile(name))
			}
		case v.renderedAsStray(strays, name):
			v.noteStray(strays, name)
		case !isHidden(name) || !ciFile.MatchString(name) && v.defines(name):
			v.addFinding(v.unreadFile(name))
		}
	}
}

func (v *review) isUnread(name string) bool {
	return within(name, ".") && !isDocumentation(name) && !v.repos[0].isRead(name) && !v.repos[1].isRead(name)
}

// defines reports whether a file has one of Metapilot's kinds in either revision.
func (v *review) defines(name string) bool {
	return definesMetapilot.Match(v.repos[0].text(name)) || definesMetapilot.Match(v.repos[1].text(name))
}

// renderedAsStray reports whether strays cover a file in each revision that has it. A chart's default values must yield
// some of Metapilot's objects for that.
func (v *review) renderedAsStray(strays [2]*Fleet, name string) bool {
	for i, r := range v.repos {
		if r.exists(name) && !strays[i].repo.isRead(name) {
			return false
		}
	}
	chart := cmp.Or(v.repos[0].chartOf(name), v.repos[1].chartOf(name))
	return chart == "" || strays[0].hasScope(chart) || strays[1].hasScope(chart)
}

func (v *review) noteStray(strays [2]*Fleet, name string) {
	if v.defines(name) || slices.ContainsFunc(strays[:], func(f *Fleet) bool { return f.hasScope(cmp.Or(v.repos[1].chartOf(name), path.Dir(name))) }) {
		v.Warnings = append(v.Warnings, name+" is assessed by itself, because no kustomization, Flux object or Argo CD Application is known to apply it")
		return
	}
	v.addFinding(rendered.Finding{Subject: name, Reason: "nothing in this repository applies this file", Inert: true})
}

// unreadFile judges a file that is not understood. A file of a chart can only affect that chart, and the fleet layout
// installs its charts only by HelmReleases. Any other file may have the values for a template of tenants.
func (v *review) unreadFile(name string) rendered.Finding {
	f := rendered.Finding{Subject: name, Reason: "no rendering reads this file", Suspect: v.defines(name), Inert: !hasExtension(name, configuration)}
	for i, fleet := range []*Fleet{v.Before, v.After} {
		if r, chart := v.repos[i], v.repos[i].chartOf(name); chart != "" {
			f.Suspect, f.Inert = !r.fleetLayout && (f.Suspect || r.anyText(chart, definesMetapilot.Match) || fleet.hasScope(chart)), true
		}
	}
	if f.Suspect || f.Inert {
		return f
	}
	if template := cmp.Or(v.repos[0].tenantTemplate(), v.repos[1].tenantTemplate()); template != "" {
		f.Suspect, f.Reason = true, f.Reason+", and it may have values for the tenants in "+template
	}
	return f
}

// tenantTemplate returns a file that defines tenants with values that are unknown, or the empty string.
func (r *repository) tenantTemplate() string {
	for _, name := range r.unaccounted() {
		if parsed := r.files[name]; parsed == nil || len(parsed.objects) == 0 {
			return name
		}
	}
	return ""
}

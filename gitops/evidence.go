package gitops

import (
	"bytes"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/rendered"
)

// What an unrendered part holds cannot be known, so these patterns decide whether it may hold Metapilot's objects.
var (
	// mentionsMetapilot is for the manifest and values of something that is installed from elsewhere.
	mentionsMetapilot = regexp.MustCompile(`(?i:metapilot)|` + ownKinds + `|(\\n|\W)(tenants|etcdClusters)\\?"?:`)
	// definesMetapilot is for files, in which the name alone may be a command or a comment.
	definesMetapilot = regexp.MustCompile(`metapilot\.io/v\d|` + ownKinds + `|(?m:^[\s{-]*"?(tenants|etcdClusters)"?\s*[:=])`)
	tenantName       = regexp.MustCompile(`tenant|(^|/)region$`)
)

const ownKinds = `\b(TenantCluster|ClusterScaler|ScalingPolicy|EtcdRestore)\b`

// namesTenants reports whether a name, chart, path or URL outside Helm values suggests tenants.
func namesTenants(value any) bool {
	switch v := value.(type) {
	case []any:
		return slices.ContainsFunc(v, namesTenants)
	case map[string]any:
		for key, inner := range v {
			text, _ := inner.(string)
			switch key {
			case "values", "valuesObject", "valuesFrom", "helm", "postBuild", "labels", "secretRef":
			case "name", "chart", "path", "url", "repoURL":
				if tenantName.MatchString(text) {
					return true
				}
				fallthrough
			default:
				if namesTenants(inner) {
					return true
				}
			}
		}
	}
	return false
}

// anywhere is the evidence of a generator whose paths are unknown. It stands for all files that nothing else applies.
const anywhere = "."

// evidenceOf returns the folders of this repository that an owner may apply.
func (r *repository) evidenceOf(o *object) (folders []string) {
	if o.GetKind() == "ResourceSet" {
		return []string{anywhere}
	}
	if isApplicationSet(o) {
		template, _, _ := unstructured.NestedMap(o.Object, "spec", "template")
		o = &object{Unstructured: &unstructured.Unstructured{Object: merged(template, map[string]any{"apiVersion": "argoproj.io/v1alpha1", "kind": "Application"})}}
	}
	for _, p := range sourcePaths(o, nil) {
		fixed := p.path
		if i := strings.IndexAny(fixed, "{$"); i >= 0 {
			fixed = path.Dir(fixed[:i] + "x")
		} else if isRelease(o) && !r.exists(path.Join(r.fromRoot(fixed), "Chart.yaml")) || path.Clean(fixed) == "." {
			continue
		}
		if folder := r.fromRoot(fixed); r.exists(folder) {
			folders = append(folders, folder)
		}
	}
	return folders
}

// documentation has the extensions of files that define no objects, whatever they contain.
var documentation = strings.Fields(".md .markdown .mdx .txt .rst .adoc .html .svg .png .jpg .jpeg .gif .webp .ico .pdf .drawio .snapshot")

// configuration has the extensions of files that a tool may take values from.
var configuration = strings.Fields(".yaml .yml .json .jsonnet .libsonnet .cue .k .nix .tf .tfvars .hcl .tpl .gotmpl .j2 .jinja .toml .env .ts .py")

func hasExtension(name string, extensions []string) bool {
	return slices.Contains(extensions, strings.ToLower(path.Ext(name)))
}

func isDocumentation(name string) bool {
	return hasExtension(name, documentation) || slices.Contains([]string{"README", "LICENSE", "NOTICE", "CODEOWNERS", "OWNERS"}, path.Base(name))
}

// text returns a file as UTF-8, or nothing if it cannot be read.
func (r *repository) text(name string) []byte {
	raw, _ := r.readBytes(name)
	if text, err := manifest.UTF8(raw); err == nil {
		return text
	}
	return raw
}

// anyText reports whether a file matches, or one below a folder, or one that a kustomization among them refers to.
func (r *repository) anyText(name string, matches func([]byte) bool) bool {
	return slices.ContainsFunc(r.reach(name), func(file string) bool { return matches(r.text(file)) })
}

func (r *repository) reach(name string) (files []string) {
	visit := func(name string, isDir bool) bool {
		if !isDir && !isDocumentation(name) {
			files = append(files, name)
		}
		if k, err := r.kustomizationAt(name); err == nil {
			files = append(files, r.offline().references(name, k).files()...)
		}
		return true
	}
	if !r.isDir(name) {
		visit(name, false)
	}
	_ = r.walk(name, visit) // What cannot be listed is no evidence.
	return files
}

func (r *repository) kustomizationAt(name string) (*types.Kustomization, error) {
	if !isKustomizationFile(name) {
		return nil, fs.ErrNotExist
	}
	return r.readKustomization(name)
}

// offline returns the source without remote charts and bases, for looking at what may never be applied.
func (s *source) offline() *source {
	local := *s
	local.remote = nil
	return &local
}

// mayHold reports whether a gap may hold Metapilot's objects.
func (r *repository) mayHold(g *rendered.Gap) bool {
	return g.Suspect || slices.ContainsFunc(g.Evidence, func(name string) bool {
		if name == anywhere && g.Class != rendered.Mistake {
			return len(r.unaccounted()) > 0
		}
		return r.anyText(name, definesMetapilot.Match)
	})
}

// findUnaccounted returns the files that define tenants, but that are not rendered with their real values.
func (r *repository) findUnaccounted() (files []string) {
	_ = r.walk(".", func(name string, isDir bool) bool { // What cannot be listed is no evidence.
		if isHidden(name) || r.gitIgnored[r.full(name)] || r.excludes(name, isDir) || r.fleetLayout && name == chartsFolder {
			return false
		}
		if !isDir && hasExtension(name, configuration) && (!r.isRead(name) || slices.Contains(r.guessed, r.chartOf(name))) {
			if text := r.text(name); bytes.Contains(text, []byte("TenantCluster")) && bytes.Contains(text, []byte("metapilot.io/v")) {
				files = append(files, name)
			}
		}
		return true
	})
	return files
}

// chartOf returns the chart that a file belongs to, or the empty string.
func (r *repository) chartOf(name string) string {
	if i := slices.IndexFunc(r.chartFolders, func(folder string) bool { return within(name, folder) }); i >= 0 {
		return r.chartFolders[i]
	}
	return ""
}

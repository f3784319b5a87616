package appset

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

type gitGenerator struct {
	RepoURL         string            `json:"repoURL"`
	Revision        string            `json:"revision"`
	Directories     []pattern         `json:"directories"`
	Files           []pattern         `json:"files"`
	PathParamPrefix string            `json:"pathParamPrefix"`
	Values          map[string]string `json:"values"`
	// Inherited are the parameters of the first generator of a matrix.
	Inherited params `json:"inherited"`
}

type pattern struct {
	Path    string `json:"path"`
	Exclude bool   `json:"exclude"`
}

func (e *expansion) git(config any) (all []params, err error) {
	var g gitGenerator
	if err := decode(config, &g); err != nil {
		return nil, fmt.Errorf("git generator: %w", err)
	}
	folders := len(g.Directories) > 0
	names, err := e.repository.List(g.RepoURL, g.Revision, folders)
	if err != nil {
		return nil, err
	}
	for _, name := range g.selected(names) {
		contents, folder, file := []params{nil}, name, ""
		if !folders {
			folder, file = path.Dir(name), path.Base(name)
			if contents, err = e.readParams(name); err != nil {
				return nil, err
			}
		}
		for _, content := range contents {
			p, err := e.withValues(&g, build.MergePatch(content, e.pathParams(g.PathParamPrefix, folder, file)))
			if err != nil {
				return nil, err
			}
			all = append(all, p)
		}
	}
	return all, nil
}

// selected returns the names that a pattern includes and none excludes.
func (g *gitGenerator) selected(names []string) []string {
	patterns, compile := g.Files, pathspec
	if len(g.Directories) > 0 {
		patterns, compile = g.Directories, func(glob string) func(string) bool {
			return func(name string) bool { matched, _ := path.Match(glob, name); return matched } // Argo CD skips a bad pattern.
		}
	}
	included, excluded := map[string]bool{}, map[string]bool{}
	for _, p := range patterns {
		matches := compile(p.Path)
		for _, name := range names {
			if matches(name) {
				included[name], excluded[name] = true, excluded[name] || p.Exclude
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !included[name] || excluded[name] })
}

// pathspec matches as git ls-files does, which Argo CD uses by default: a wildcard also matches slashes.
func pathspec(glob string) func(string) bool {
	wildcards := strings.NewReplacer(`\*`, ".*", `\?`, ".", `\[!`, "[^", `\[`, "[", `\]`, "]")
	expression, err := regexp.Compile("^" + wildcards.Replace(regexp.QuoteMeta(path.Clean(glob))) + "(/.*)?$")
	return func(name string) bool { return err == nil && expression.MatchString(name) }
}

// readParams reads a file with one map of parameters, or a list of them.
func (e *expansion) readParams(name string) (all []params, err error) {
	text, err := e.repository.Read(name)
	if err != nil {
		return nil, err
	}
	var one params
	err = yaml.Unmarshal(text, &one)
	if err == nil {
		return []params{one}, nil
	}
	if yaml.Unmarshal(text, &all) != nil {
		return nil, build.WithFileAndLine(name, 0, err)
	}
	return all, nil
}

func (e *expansion) pathParams(prefix, folder, file string) params {
	fields := params{"basename": path.Base(folder), "basenameNormalized": normalize(path.Base(folder))}
	if file != "" {
		fields["filename"], fields["filenameNormalized"] = file, normalize(file)
	}
	segments := strings.Split(folder, "/")
	if e.GoTemplate {
		fields["path"], fields["segments"] = folder, segments
		if prefix != "" {
			return params{prefix: params{"path": fields}}
		}
		return params{"path": fields}
	}
	name := strings.TrimPrefix(prefix+".path", ".")
	p := params{name: folder}
	for key, value := range fields {
		p[name+"."+key] = value
	}
	for i, segment := range segments {
		p[fmt.Sprintf("%s[%d]", name, i)] = segment
	}
	return p
}

func (e *expansion) withValues(g *gitGenerator, p params) (params, error) {
	if len(g.Values) == 0 {
		return p, nil
	}
	values := params{}
	for key, template := range g.Values {
		value, err := e.render(template, build.MergePatch(p, g.Inherited))
		if err != nil {
			return nil, err
		}
		values[key] = value
	}
	return build.MergePatch(p, params{"values": values}), nil
}

package gitops

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// bootstrapSource is the GitRepository that flux bootstrap creates for the repository itself.
const bootstrapSource = "flux-system"

// skipRemedy ends the messages about what is out of reach.
const skipRemedy = "or annotate it with " + skipAnnotation + `: "true" to leave it out`

var urlPrefix = regexp.MustCompile(`^([a-z+]+://)?([^@/]+@)?([^:/]+)(:\d+)?[:/]`)

// normalURL gives the HTTPS and SSH addresses of a repository the same form.
func normalURL(url string) string {
	url = strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(url), "/"), ".git")
	return urlPrefix.ReplaceAllString(url, "$3/")
}

func isGitRepository(o *object) bool { return o.is("source.toolkit.fluxcd.io", "GitRepository") }

func stringAt(o *object, path ...string) string {
	value, _, _ := unstructured.NestedString(o.Object, path...)
	return value
}

// findOwnURLs decides which repository URLs in the manifests mean this repository: those of its Git remotes, else those
// with the same repository name, which covers forks and mirrors. Without remotes it is the URL of Flux's bootstrap
// source, else the URLs for which most paths exist here.
func (r *repository) findOwnURLs() {
	existing, bootstrap := r.countPaths()
	urls := slices.Sorted(maps.Keys(existing))
	switch {
	case len(r.remotes) > 0:
		for _, key := range []func(string) string{path.Clean, path.Base} {
			r.ownURLs = slices.DeleteFunc(slices.Clone(urls), func(url string) bool {
				return !slices.ContainsFunc(r.remotes, func(remote string) bool { return key(normalURL(remote)) == key(url) })
			})
			if len(r.ownURLs) > 0 {
				break
			}
		}
		for _, remote := range r.remotes {
			r.ownURLs = append(r.ownURLs, normalURL(remote))
		}
	case bootstrap == "" && len(urls) > 0:
		most := max(1, slices.Max(slices.Collect(maps.Values(existing))))
		r.ownURLs = slices.DeleteFunc(urls, func(url string) bool { return existing[url] < most })
	}
	if bootstrap != "" {
		r.ownURLs = append(r.ownURLs, bootstrap)
	}
}

// countPaths returns, for each repository URL in the manifests, how many of its paths exist here.
func (r *repository) countPaths() (existing map[string]int, bootstrap string) {
	existing = map[string]int{}
	urls := map[string]string{} // By GitRepository.
	var all []object
	for _, name := range r.manifests {
		all = append(all, r.file(name).objects...)
	}
	for _, o := range all {
		if isGitRepository(&o) {
			urls[o.GetName()] = normalURL(stringAt(&o, "spec", "url"))
			r.gitRepositories = append(r.gitRepositories, o)
		}
	}
	for _, o := range all {
		for _, p := range sourcePaths(&o, urls) {
			count := existing[p.url]
			if r.exists(r.fromRoot(p.path)) {
				count++
			}
			existing[p.url] = count
		}
	}
	delete(existing, "")
	return existing, urls[bootstrapSource]
}

type sourcePath struct{ url, path string }

func sourcePaths(o *object, gitRepositories map[string]string) (paths []sourcePath) {
	var app application
	switch {
	case isFluxKustomization(o):
		paths = append(paths, sourcePath{gitRepositories[stringAt(o, "spec", "sourceRef", "name")], stringAt(o, "spec", "path")})
	case isRelease(o):
		name := stringAt(o, "spec", "chart", "spec", "sourceRef", "name")
		paths = append(paths, sourcePath{gitRepositories[name], stringAt(o, "spec", "chart", "spec", "chart")})
	case isApplication(o) && o.decodeSpec(&app) == nil:
		for _, s := range app.sources() {
			if s.Chart == "" {
				paths = append(paths, sourcePath{normalURL(s.RepoURL), s.Path})
			}
		}
	}
	return paths
}

// fluxSource returns the files of a Flux source, which has to be this repository. A GitRepository that is not defined
// in the repository is taken for the one that it was bootstrapped with.
func (r *repository) fluxSource(c *cluster, o *object, field string, ref sourceRef) (*source, error) {
	remote := func(what string) error {
		return o.errorAt(field, "%s %s cannot be rendered, because %s; copy its files into this repository, %s",
			o.GetKind(), o.GetName(), what, skipRemedy)
	}
	if ref.Kind != "GitRepository" && ref.Kind != "" {
		return nil, remote("its source is the " + ref.Kind + " " + ref.Name)
	}
	repo, defined := c.config("GitRepository", cmp.Or(ref.Namespace, o.GetNamespace()), ref.Name)
	if !defined {
		if repo, defined = r.findGitRepository(ref.Name); !defined {
			return r.withSourceIgnore(""), nil
		}
	}
	if url := stringAt(&repo, "spec", "url"); ref.Name != bootstrapSource && !slices.Contains(r.ownURLs, normalURL(url)) {
		return nil, remote("its source is another repository, " + withoutCredentials(url))
	}
	for _, pin := range []string{"tag", "semver", "commit"} {
		if revision := stringAt(&repo, "spec", "ref", pin); revision != "" {
			return nil, remote(fmt.Sprintf("GitRepository %s is pinned to %s %s", ref.Name, pin, revision))
		}
	}
	return r.withSourceIgnore(stringAt(&repo, "spec", "ignore")), nil
}

// findGitRepository finds a source that has not been applied yet.
func (r *repository) findGitRepository(name string) (object, bool) {
	i := slices.IndexFunc(r.gitRepositories, func(o object) bool { return o.GetName() == name })
	if i < 0 {
		return object{}, false
	}
	return r.gitRepositories[i], true
}

var credentials = regexp.MustCompile(`://[^/@]*:[^/@]*@`)

func withoutCredentials(url string) string { return credentials.ReplaceAllString(url, "://") }

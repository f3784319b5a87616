package gitops

import (
	"maps"
	"path"
	"slices"

	"github.com/metapilot/metapilot/gitops/internal/argocd"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// findOwnURLs decides which repository URLs in the manifests refer to this repository. It takes those that match a Git
// remote, or else a remote's repository name, which covers forks and mirrors. Without remotes it takes the URL of
// Flux's bootstrap source, or else the URLs for which the most paths exist here.
func (r *renderer) findOwnURLs() {
	pathCounts, bootstrapURL := r.countPaths()
	urls := slices.Sorted(maps.Keys(pathCounts))
	switch {
	case len(r.Remotes) > 0:
		for _, normalize := range []func(string) string{path.Clean, path.Base} {
			r.OwnURLs = slices.DeleteFunc(slices.Clone(urls), func(url string) bool {
				return !slices.ContainsFunc(r.Remotes, func(remote string) bool { return normalize(source.NormalURL(remote)) == normalize(url) })
			})
			if len(r.OwnURLs) > 0 {
				break
			}
		}
		for _, remote := range r.Remotes {
			r.OwnURLs = append(r.OwnURLs, source.NormalURL(remote))
		}
	case bootstrapURL == "" && len(urls) > 0:
		most := max(1, slices.Max(slices.Collect(maps.Values(pathCounts))))
		r.OwnURLs = slices.DeleteFunc(urls, func(url string) bool { return pathCounts[url] < most })
	}
	if bootstrapURL != "" {
		r.OwnURLs = append(r.OwnURLs, bootstrapURL)
	}
}

// countPaths returns, for each repository URL in the manifests, how many of its paths exist here.
func (r *renderer) countPaths() (pathCounts map[string]int, bootstrapURL string) {
	pathCounts = map[string]int{}
	urls := map[string]string{} // By GitRepository.
	var all []build.Object
	for _, name := range r.Manifests {
		all = append(all, r.File(name).Objects...)
	}
	for _, o := range all {
		if build.IsGitRepository(&o) {
			urls[o.GetName()] = source.NormalURL(build.StringAt(&o, "spec", "url"))
			r.GitRepositories = append(r.GitRepositories, o)
		}
	}
	for _, o := range all {
		for _, p := range sourcePaths(&o, urls) {
			count := pathCounts[p.url]
			if r.Exists(r.FromRoot(p.path)) {
				count++
			}
			pathCounts[p.url] = count
		}
	}
	delete(pathCounts, "")
	return pathCounts, urls[flux.BootstrapSource]
}

type sourcePath struct{ url, path string }

func sourcePaths(o *build.Object, gitRepositories map[string]string) (paths []sourcePath) {
	switch {
	case build.IsFluxKustomization(o):
		paths = append(paths, sourcePath{gitRepositories[build.StringAt(o, "spec", "sourceRef", "name")], build.StringAt(o, "spec", "path")})
	case build.IsRelease(o):
		name := build.StringAt(o, "spec", "chart", "spec", "sourceRef", "name")
		paths = append(paths, sourcePath{gitRepositories[name], build.StringAt(o, "spec", "chart", "spec", "chart")})
	case build.IsApplication(o):
		argocd.VisitGitSources(o, func(url, folder string) { paths = append(paths, sourcePath{source.NormalURL(url), folder}) })
	}
	return paths
}

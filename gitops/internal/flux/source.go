package flux

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// BootstrapSource is the GitRepository that flux bootstrap creates for the repository itself.
const BootstrapSource = "flux-system"

// sourceOf finds the object that a Flux reference names.
func sourceOf(r *build.Repository, c *build.Cluster, o *build.Object, ref sourceRef) (build.Object, bool) {
	kind := cmp.Or(ref.Kind, "GitRepository")
	found, defined := c.Config(kind, cmp.Or(ref.Namespace, o.GetNamespace()), ref.Name)
	if !defined && kind == "GitRepository" {
		return findGitRepository(r, ref.Name)
	}
	return found, defined
}

// filesOf returns the files of a Flux source. An undefined GitRepository is assumed to be this repository.
func filesOf(r *build.Repository, c *build.Cluster, o *build.Object, field string, ref sourceRef) (*source.Files, error) {
	repo, defined := sourceOf(r, c, o, ref)
	switch {
	case ref.Kind == build.ExternalArtifact && defined && len(build.ArtifactNames(&repo)) > 0:
		return generateArtifact(r, c, &repo, ref.Name)
	case ref.Kind == build.ExternalArtifact && !c.ConfigsComplete:
		return nil, ErrNotAppliedYet
	case ref.Kind != "GitRepository" && ref.Kind != "":
		return nil, o.NotRenderableAt(build.CommitOutput, field, "its source is the %s %s", ref.Kind, ref.Name)
	case !defined:
		return r.WithSourceIgnore(""), nil
	}
	return gitSource(r, o, field, &repo)
}

// gitSource returns the files of a GitRepository that an owner refers to.
func gitSource(r *build.Repository, o *build.Object, field string, repo *build.Object) (*source.Files, error) {
	url, pin := build.StringAt(repo, "spec", "url"), pinOf(repo)
	reason := fmt.Sprintf("GitRepository %s is pinned to %s", repo.GetName(), pin)
	switch {
	case !isOwnSource(r, repo):
		reason = "its source is another repository, " + source.WithoutCredentials(url)
	case pin == "":
		return r.WithSourceIgnore(build.StringAt(repo, "spec", "ignore")), nil
	}
	s, err := r.RemoteRepository(url, cmp.Or(pin, build.StringAt(repo, "spec", "ref", "name"), build.StringAt(repo, "spec", "ref", "branch")))
	if err != nil {
		return nil, o.NotRenderableAt(build.FetchRemote, field, "%s%s", reason, source.RemoteNote(err))
	}
	return s.WithSourceIgnore(build.StringAt(repo, "spec", "ignore")), nil
}

// pinOf returns the commit, version range or tag of a GitRepository.
func pinOf(repo *build.Object) string {
	ref := func(field string) string { return build.StringAt(repo, "spec", "ref", field) }
	tag, isTag := strings.CutPrefix(ref("name"), "refs/tags/")
	if !isTag {
		tag = ref("tag")
	}
	return cmp.Or(ref("commit"), ref("semver"), tag)
}

// branchOf returns the branch of a source, unless it is the default one.
func branchOf(r *build.Repository, c *build.Cluster, o *build.Object, ref sourceRef) string {
	repo, defined := sourceOf(r, c, o, ref)
	if !defined {
		return ""
	}
	return source.NonDefaultBranch(cmp.Or(build.StringAt(&repo, "spec", "ref", "name"), build.StringAt(&repo, "spec", "ref", "branch")))
}

// findGitRepository finds a GitRepository by name among all manifests, including those that are not applied yet.
func findGitRepository(r *build.Repository, name string) (build.Object, bool) {
	i := slices.IndexFunc(r.GitRepositories, func(o build.Object) bool { return o.GetName() == name })
	if i < 0 {
		return build.Object{}, false
	}
	return r.GitRepositories[i], true
}

func isOwnSource(r *build.Repository, repo *build.Object) bool {
	return repo.GetName() == BootstrapSource || slices.Contains(r.OwnURLs, source.NormalURL(build.StringAt(repo, "spec", "url")))
}

package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/internal/vfs"
)

// bootstrapSource is the GitRepository that flux bootstrap creates for the repository itself.
const bootstrapSource = "flux-system"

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

// sourceOf finds the object that a Flux reference names.
func (r *repository) sourceOf(c *cluster, o *object, ref sourceRef) (object, bool) {
	kind := cmp.Or(ref.Kind, "GitRepository")
	found, defined := c.config(kind, cmp.Or(ref.Namespace, o.GetNamespace()), ref.Name)
	if !defined && kind == "GitRepository" {
		return r.findGitRepository(ref.Name)
	}
	return found, defined
}

// fluxSource returns the files of a Flux source. A GitRepository that is not defined in the repository is taken for the
// one that it was bootstrapped with.
func (r *repository) fluxSource(c *cluster, o *object, field string, ref sourceRef) (*source, error) {
	repo, defined := r.sourceOf(c, o, ref)
	switch {
	case ref.Kind == externalArtifact && defined && len(artifactNames(&repo)) > 0:
		return r.generateArtifact(c, &repo, ref.Name)
	case ref.Kind == externalArtifact && !c.settled:
		return nil, errNotAppliedYet
	case ref.Kind != "GitRepository" && ref.Kind != "":
		return nil, o.opaqueAt(field, "its source is the %s %s", ref.Kind, ref.Name)
	case !defined:
		return r.withSourceIgnore(""), nil
	}
	return r.gitSource(o, field, &repo)
}

// gitSource returns the files of a GitRepository that an owner refers to.
func (r *repository) gitSource(o *object, field string, repo *object) (*source, error) {
	url, pin := stringAt(repo, "spec", "url"), pinOf(repo)
	reason := fmt.Sprintf("GitRepository %s is pinned to %s", repo.GetName(), pin)
	switch {
	case repo.GetName() != bootstrapSource && !slices.Contains(r.ownURLs, normalURL(url)):
		reason = "its source is another repository, " + withoutCredentials(url)
	case pin == "":
		return r.withSourceIgnore(stringAt(repo, "spec", "ignore")), nil
	}
	s, err := r.remoteRepository(url, cmp.Or(pin, stringAt(repo, "spec", "ref", "name"), stringAt(repo, "spec", "ref", "branch")))
	if err != nil {
		return nil, o.opaqueAt(field, "%s%s", reason, remoteNote(err))
	}
	return s, nil
}

// pinOf returns the commit, version range or tag of a GitRepository.
func pinOf(repo *object) string {
	ref := func(field string) string { return stringAt(repo, "spec", "ref", field) }
	tag, isTag := strings.CutPrefix(ref("name"), "refs/tags/")
	if !isTag {
		tag = ref("tag")
	}
	return cmp.Or(ref("commit"), ref("semver"), tag)
}

// fluxBranch returns the branch of a source, unless it is the default one.
func (r *repository) fluxBranch(c *cluster, o *object, ref sourceRef) string {
	repo, defined := r.sourceOf(c, o, ref)
	if !defined {
		return ""
	}
	return otherBranch(cmp.Or(stringAt(&repo, "spec", "ref", "name"), stringAt(&repo, "spec", "ref", "branch")))
}

func otherBranch(name string) string {
	if name = strings.TrimPrefix(name, "refs/heads/"); name == "HEAD" || name == "main" || name == "master" {
		return ""
	}
	return name
}

// missingFolder returns the error of an owner whose path does not exist.
func (o *object) missingFolder(field, folder, branch string) error {
	if branch != "" {
		return o.opaqueAt(field, "its path %s is on the branch %s, and not in this revision", folder, branch)
	}
	return o.errorAt(field, "%s %s: %s is not a directory in this repository", o.GetKind(), o.GetName(), folder)
}

var errOffline = errors.New("remote sources are not enabled")

// remoteNote continues the reason for which a remote source is not rendered.
func remoteNote(err error) string {
	if errors.Is(err, errOffline) {
		return ""
	}
	return ": " + withoutCredentials(err.Error())
}

// remoteRepository mounts another Git repository, or another revision of this one.
func (s *source) remoteRepository(url, ref string) (*source, error) {
	if s.remote == nil {
		return nil, errOffline
	}
	files, err := s.remote.Repository(url, ref)
	if err != nil {
		return nil, err
	}
	return s.mount(withoutCredentials(url)+"@"+ref, files), nil
}

// remoteFile mounts what a function downloads, and returns its name.
func (s *source) remoteFile(url, base string, download func() ([]byte, error)) (string, error) {
	if s.remote == nil {
		return "", errOffline
	}
	text, err := download()
	if err != nil {
		return "", err
	}
	files := vfs.NewIndex()
	files.Add(base, 0, vfs.Bytes(text))
	return path.Join(s.mount(withoutCredentials(url), files).root, base), nil
}

// remoteChart mounts the archive of a chart, and returns its name.
func (s *source) remoteChart(repository, name, version string) (string, error) {
	return s.remoteFile(repository+"/"+name+"@"+version, "chart.tgz", func() ([]byte, error) { return s.remote.Chart(repository, name, version) })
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

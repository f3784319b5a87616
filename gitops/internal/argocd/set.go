package argocd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/gitops/internal/appset"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// ApplySet returns the Applications that an ApplicationSet generates.
func ApplySet(r *build.Repository, o *build.Object) (built build.Result) {
	applications, err := appset.Expand(o.Unstructured, generatorFiles{r})
	built.Local = err == nil && len(applications) == 0 // Otherwise each Application reports whether it is local.
	for _, u := range applications {
		built.Objects = append(built.Objects, build.Object{Unstructured: u, File: o.File, Entry: o.Entry, Unknown: o.Unknown})
	}
	for _, one := range build.SplitErrors(err) {
		usesUnknownFunction := strings.Contains(one.Error(), "not defined")
		if errors.Is(one, appset.ErrUnsupported) || errors.As(one, &build.NotRenderedError{}) || usesUnknownFunction {
			one = o.NotRenderableAt(build.ListTargets, "spec.generators", "%v", one)
		} else {
			one = o.ErrorAt("spec", "ApplicationSet %s: %w", o.GetName(), one)
		}
		built.Failures = append(built.Failures, build.NewFailure(one))
	}
	return built
}

// generatorFiles gives Git generators the files of this repository.
type generatorFiles struct{ *build.Repository }

func (g generatorFiles) List(url, revision string, folders bool) (names []string, err error) {
	if !g.IsOwnURL(url) || pinnedRevision.MatchString(revision) {
		return nil, build.NotRenderable(build.ListTargets, fmt.Errorf("its git generator reads %s at %s", source.WithoutCredentials(url), cmp.Or(revision, "HEAD")))
	}
	err = g.Walk(g.Relative("."), func(name string, isDir bool) bool {
		if g.GitIgnored[g.Full(name)] || folders && source.IsHidden(name) {
			return false
		}
		if isDir == folders {
			names = append(names, g.Full(name))
		}
		return true
	})
	slices.Sort(names)
	return names, err
}

func (g generatorFiles) Read(name string) ([]byte, error) {
	g.MarkUsed(g.Relative(name))
	return g.ReadText(g.Relative(name))
}

package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/gitops/internal/appset"
)

func isApplicationSet(o *object) bool { return o.is("argoproj.io", "ApplicationSet") }

// applySet returns the Applications that an ApplicationSet generates.
func (r *repository) applySet(o *object) (built result) {
	applications, err := appset.Expand(o.Unstructured, generatorFiles{r})
	built.local = err == nil && len(applications) == 0 // Otherwise its Applications decide.
	for _, u := range applications {
		built.objects = append(built.objects, object{Unstructured: u, place: place{file: o.file}, entry: o.entry, unknown: o.unknown})
	}
	for _, one := range split(err) {
		if errors.Is(one, appset.ErrUnsupported) || errors.As(one, &unrendered{}) || strings.Contains(one.Error(), "not defined") {
			one = o.opaqueAt("spec.generators", "%v", one)
		} else {
			one = o.errorAt("spec", "ApplicationSet %s: %w", o.GetName(), one)
		}
		built.failures = append(built.failures, newFailure(one))
	}
	return built
}

// generatorFiles gives Git generators the files of this repository.
type generatorFiles struct{ *repository }

func (g generatorFiles) List(url, revision string, folders bool) (names []string, err error) {
	if !g.isOwnURL(url) || pinnedRevision.MatchString(revision) {
		return nil, opaque(fmt.Errorf("its git generator reads %s at %s", withoutCredentials(url), cmp.Or(revision, "HEAD")))
	}
	err = g.walk(g.relative("."), func(name string, isDir bool) bool {
		if g.gitIgnored[g.full(name)] || folders && isHidden(name) {
			return false
		}
		if isDir == folders {
			names = append(names, g.full(name))
		}
		return true
	})
	slices.Sort(names)
	return names, err
}

func (g generatorFiles) Read(name string) ([]byte, error) {
	g.use(g.relative(name))
	return g.readText(g.relative(name))
}

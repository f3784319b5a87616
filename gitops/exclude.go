package gitops

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/fluxcd/pkg/sourceignore"

	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/rendered"
)

// exclusionFile lists paths in the syntax of .gitignore. They are not searched for manifests, and nothing in them that
// cannot be assessed fails a report. What a kustomization or an owner elsewhere refers to is still rendered.
const exclusionFile = ".metapilotignore"

func (s *source) exclusions() func(name string, isDir bool) bool {
	text, _ := s.readBytes(exclusionFile) // The file is optional.
	if decoded, err := manifest.UTF8(text); err == nil {
		text = decoded
	}
	matcher := sourceignore.NewMatcher(sourceignore.ReadPatterns(bytes.NewReader(text), nil))
	return func(name string, isDir bool) bool {
		return len(text) > 0 && name != "" && name != "." && matcher.Match(strings.Split(name, "/"), isDir)
	}
}

// isExcluded is for a name that may be a file or a folder.
func (r *repository) isExcluded(name string) bool { return r.excludes(name, r.isDir(name)) }

// newlyExcluded returns a cluster with a gap for each object of the previous revision that is missing because its
// root is excluded now.
func (r *repository) newlyExcluded(previous *Fleet) *cluster {
	c := newCluster("excluded")
	for i := range previous.Cells {
		for _, o := range previous.Cells[i].origins {
			root := o.entry
			if len(o.via) != 1 || !r.isExcluded(root) || !r.exists(root) || r.isRead(root) {
				continue
			}
			f := newFailure(unrendered{fmt.Errorf("%s is excluded in %s", root, exclusionFile), rendered.Skipped})
			f.Subject, f.File = root, root
			f.assign(o.scope())
			c.failures = append(c.failures, f)
		}
	}
	return c
}

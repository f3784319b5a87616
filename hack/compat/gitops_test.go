package compat

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"testing"
	"testing/fstest"

	"github.com/metapilot/metapilot/gitops"
)

// releasedRepository returns the released example repository with the charts of the given tree.
func releasedRepository(t *testing.T, r release, charts fs.FS) fstest.MapFS {
	repository := fstest.MapFS{}
	copyFiles(t, repository, ".", r.files(t), "gitops/fleet")
	copyFiles(t, repository, "charts", charts, "charts")
	return repository
}

// gitopsFacts requires the same objects from an untouched repository, and the same names after its charts are updated.
func gitopsFacts(t *testing.T, r release) []string {
	return append(renderedFacts(t, "released charts", releasedRepository(t, r, r.files(t)), true),
		renderedFacts(t, "current charts", releasedRepository(t, r, os.DirFS(root)), false)...)
}

func renderedFacts(t *testing.T, prefix string, repository fs.FS, withContent bool) (facts []string) {
	fleet, err := gitops.Render(repository)
	if err != nil {
		t.Log("rendering the repository:", err)
		return nil
	}
	if err := fleet.Err(); err != nil {
		t.Log("rendering cells:", err)
	}
	facts = append(facts, fmt.Sprintf("%s: %d of %d cells render", prefix, fleet.Rendered(), len(fleet.Cells)))
	for _, cell := range fleet.Cells {
		for _, o := range cell.Objects {
			fact := fmt.Sprintf("%s: %s: %s %s/%s", prefix, cell.Name, o.GetKind(), o.GetNamespace(), o.GetName())
			if withContent {
				fact += fmt.Sprintf(" %.4x", sha256.Sum256([]byte(compact(o.Object))))
			}
			facts = append(facts, fact)
		}
	}
	return facts
}

func TestGitOpsBreaksAreReported(t *testing.T) {
	r := newest(t)
	repository := releasedRepository(t, r, r.files(t))
	released := renderedFacts(t, "", repository, true)
	file := repository["base/metapilot.yaml"]
	file.Data = replaced(t, file.Data, "registry.example.org", "other.example.org")
	mustReport(t, lost(released, renderedFacts(t, "", repository, true)), "Deployment metapilot-system/master-operator")
	delete(repository, "base/products/general.yaml")
	mustReport(t, lost(released, renderedFacts(t, "", repository, true)), "cells render")
}

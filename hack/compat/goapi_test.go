package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

const module = "github.com/metapilot/metapilot"

// publicPackages loads the packages of the main module that other modules can import.
func publicPackages(t *testing.T) (public []*types.Package) {
	t.Helper()
	all, err := packages.Load(&packages.Config{Context: t.Context(), Dir: root, Mode: packages.NeedName | packages.NeedTypes}, "./...")
	must(t, err)
	for _, p := range all {
		if len(p.Errors) > 0 {
			t.Fatalf("loading %s: %v", p.PkgPath, p.Errors)
		}
		if path := strings.Split(p.PkgPath, "/"); p.Name != "main" && !slices.Contains(path, "internal") && !slices.Contains(path, "hack") {
			public = append(public, p.Types)
		}
	}
	return public
}

func recordGoAPI(t *testing.T, r release) {
	r.write(t, "go-api.gz", exportData(t, publicPackages(t)))
}

func compareGoAPI(t *testing.T, r release) []string {
	return apiBreaks(t, r.read(t, "go-api.gz"), publicPackages(t))
}

func apiBreaks(t *testing.T, exported []byte, current []*types.Package) (findings []string) {
	t.Helper()
	released := importData(t, exported)
	report := apidiff.ModuleChanges(&apidiff.Module{Path: module, Packages: released}, &apidiff.Module{Path: module, Packages: current})
	for _, change := range report.Changes {
		if !change.Compatible && !onlyMoved(change.Message, released, current) {
			findings = append(findings, change.Message)
		}
	}
	return findings
}

func typeCheck(t *testing.T, path, source string) []*types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", source, 0)
	must(t, err)
	p, err := new(types.Config).Check(path, files, []*ast.File{file}, nil)
	must(t, err)
	return []*types.Package{p}
}

func TestGoAPIBreaksAreReported(t *testing.T) {
	const released = "package p; type T struct{ A int }; type I interface{ M() }; func F(int) {}; const C = 1; type A = T; var V int; func G[E any](E) {}"
	exported := exportData(t, typeCheck(t, module+"/p", released))
	for _, tc := range []struct{ old, with, want string }{
		{"A int", "A, B int", ""},
		{"A int", "B int", "T.A: removed"},
		{"A int", "A int; B []int", "old is comparable, new is not"},
		{"M()", "M(); N()", "I.N: added"},
		{"F(int)", "F(int, ...int)", "F: changed"},
		{"C = 1", "C = 2", "C: value changed"},
		{"A = T", "A = I", "A: changed"},
		{"var V int", "var V uint", "V: changed"},
		{"[E any](E)", "[E any]([]E)", "G: changed"},
	} {
		mustReport(t, apiBreaks(t, exported, typeCheck(t, module+"/p", string(replaced(t, []byte(released), tc.old, tc.with)))), tc.want)
	}
	mustReport(t, apiBreaks(t, exported, nil), "/p: removed")
}

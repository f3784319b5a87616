package compat

import (
	"bytes"
	"go/token"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/gcexportdata"
)

// indexPath names a package that redeclares the exported objects of all others, as "API <package> <name>". Export data
// holds one package with every type that it refers to, so a file for each package would take ten times the space.
const indexPath = "index"

func exportData(t *testing.T, all []*types.Package) []byte {
	t.Helper()
	index := types.NewPackage(indexPath, indexPath)
	for _, p := range all {
		for _, name := range slices.DeleteFunc(p.Scope().Names(), func(name string) bool { return !token.IsExported(name) }) {
			redeclare(index, "API "+p.Path()+" "+name, p.Scope().Lookup(name))
		}
	}
	var out bytes.Buffer
	must(t, gcexportdata.Write(&out, nil, index)) // without a FileSet there are no file paths in it
	return out.Bytes()
}

func importData(t *testing.T, data []byte) []*types.Package {
	t.Helper()
	loaded, public := map[string]*types.Package{}, map[string]*types.Package{}
	index, err := gcexportdata.Read(bytes.NewReader(data), token.NewFileSet(), loaded, indexPath)
	must(t, err)
	for _, key := range index.Scope().Names() {
		words := strings.Fields(key)
		importPath, name := words[1], words[2]
		if loaded[importPath] == nil {
			loaded[importPath] = types.NewPackage(importPath, path.Base(importPath))
		}
		public[importPath] = loaded[importPath]
		redeclare(public[importPath], name, index.Scope().Lookup(key))
	}
	return slices.Collect(maps.Values(public))
}

// redeclare does nothing if the package has that name. A type is therefore stored as a variable of that type: reading
// the variable declares the type in its own package.
func redeclare(p *types.Package, name string, object types.Object) {
	switch o := object.(type) {
	case *types.Const:
		object = types.NewConst(token.NoPos, p, name, o.Type(), o.Val())
	case *types.Func:
		object = types.NewFunc(token.NoPos, p, name, o.Signature())
	default:
		object = types.NewVar(token.NoPos, p, name, o.Type())
	}
	p.Scope().Insert(object)
}

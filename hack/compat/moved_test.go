package compat

import (
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// onlyMoved reports whether a finding of apidiff is about a type that has moved to or between internal packages, and has
// kept its fields and methods. apidiff does not follow such a move, and no other module can notice it.
func onlyMoved(finding string, released, current []*types.Package) bool {
	name, _, isTypeChange := strings.Cut(finding, ": changed from ")
	before, after := lookup(name, released), lookup(name, current)
	if !isTypeChange || before == nil || after == nil {
		return false
	}
	if c, isConst := before.(*types.Const); isConst {
		if now, still := after.(*types.Const); !still || !constant.Compare(c.Val(), token.EQL, now.Val()) {
			return false
		}
	}
	return moves{}.keeps(before.Type(), after.Type())
}

// lookup resolves apidiff's names: ./path.Name, ./path.Type.Field and ./path.(*Type).Method.
func lookup(name string, all []*types.Package) types.Object {
	parts := strings.Split(strings.NewReplacer("./", "", "(*", "", ")", "").Replace(name), ".")
	i := slices.IndexFunc(all, func(p *types.Package) bool { return p.Path() == module+"/"+parts[0] })
	if i < 0 || len(parts) < 2 {
		return nil
	}
	object := all[i].Scope().Lookup(parts[1])
	if object != nil && len(parts) > 2 {
		object, _, _ = types.LookupFieldOrMethod(object.Type(), true, nil, parts[2])
	}
	return object
}

// moves has the successor of each named type that was seen.
type moves map[*types.Named]*types.Named

func (m moves) keeps(before, after types.Type) bool {
	switch before := types.Unalias(before).(type) {
	case *types.Named:
		if alias, isAlias := after.(*types.Alias); isAlias && alias.String() == before.String() && !strings.HasPrefix(before.String(), module) {
			return true // A library has moved its type, and left an alias.
		}
		return as(after, func(after *types.Named) bool { return m.keepsNamed(before, after) })
	case *types.Struct:
		return as(after, func(after *types.Struct) bool { return m.keepsFields(before, after) })
	case *types.Pointer:
		return as(after, func(after *types.Pointer) bool { return m.keeps(before.Elem(), after.Elem()) })
	case *types.Slice:
		return as(after, func(after *types.Slice) bool { return m.keeps(before.Elem(), after.Elem()) })
	case *types.Map:
		return as(after, func(after *types.Map) bool {
			return m.keeps(before.Key(), after.Key()) && m.keeps(before.Elem(), after.Elem())
		})
	case *types.Signature:
		return as(after, func(after *types.Signature) bool { return m.keepsSignature(before, after) })
	}
	return types.Unalias(before).String() == types.Unalias(after).String()
}

func as[T types.Type](t types.Type, check func(T) bool) bool {
	typed, ok := types.Unalias(t).(T)
	return ok && check(typed)
}

func (m moves) keepsNamed(before, after *types.Named) bool {
	if path := after.String(); !strings.HasPrefix(path, module) || !strings.Contains(path, "/internal/") {
		return before.String() == path || renamed(before, after)
	}
	if m[before] != nil {
		return m[before] == after
	}
	m[before] = after
	for method := range before.Methods() {
		now, _, _ := types.LookupFieldOrMethod(after, true, nil, method.Name())
		if method.Exported() && (now == nil || !m.keeps(method.Type(), now.Type())) {
			return false
		}
	}
	return m.keeps(before.Underlying(), after.Underlying())
}

// renamed reports whether a type's old name is an alias of its new one. apidiff compares their fields and methods, but
// follows the alias only within its own package.
func renamed(before, after *types.Named) bool {
	pkg := after.Obj().Pkg()
	if pkg == nil || before.String() != pkg.Path()+"."+before.Obj().Name() {
		return false
	}
	alias, found := pkg.Scope().Lookup(before.Obj().Name()).(*types.TypeName)
	return found && types.Identical(alias.Type(), after)
}

func (m moves) keepsFields(before, after *types.Struct) bool {
	for field := range before.Fields() {
		now, _, _ := types.LookupFieldOrMethod(after, true, nil, field.Name())
		if field.Exported() && (now == nil || !m.keeps(field.Type(), now.Type())) {
			return false
		}
	}
	return !types.Comparable(before) || types.Comparable(after)
}

func (m moves) keepsSignature(before, after *types.Signature) bool {
	keeps := func(before, after *types.Tuple) bool {
		return slices.EqualFunc(slices.Collect(before.Variables()), slices.Collect(after.Variables()),
			func(a, b *types.Var) bool { return m.keeps(a.Type(), b.Type()) })
	}
	return before.Variadic() == after.Variadic() && keeps(before.Params(), after.Params()) && keeps(before.Results(), after.Results())
}

func TestAMovedTypeMustKeepItsFieldsAndMethods(t *testing.T) {
	const declared = "type T struct{ A int; Next *T }; func (T) M(int) {}"
	released := typeCheck(t, module+"/p", "package p; "+declared)
	for moved, want := range map[string]bool{
		declared: true,
		"type T struct{ A, B int; Next *T }; func (T) M(int) {}":        true,
		"type T struct{ Next *T }; func (T) M(int) {}":                  false,
		"type T struct{ A string; Next *T }; func (T) M(int) {}":        false,
		"type T struct{ A int; Next *T; B []int }; func (T) M(int) {}":  false,
		"type T struct{ A int; Next *T }; func (T) M(int, string) {}":   false,
		"type T struct{ A int; Next *T }; func (T) Other(int) { _ = 1}": false,
	} {
		target := typeCheck(t, module+"/internal/q", "package q; "+moved)[0].Scope().Lookup("T")
		current := types.NewPackage(module+"/p", "p")
		current.Scope().Insert(types.NewTypeName(token.NoPos, current, "T", target.Type()))
		if got := onlyMoved("./p.T: changed from T to q.T", released, []*types.Package{current}); got != want {
			t.Errorf("%s: got %t", moved, got)
		}
	}
}

func TestARenamedTypeMustLeaveAnAlias(t *testing.T) {
	released := typeCheck(t, module+"/p", "package p; type Old struct{}; var V Old")
	for old, want := range map[string]bool{"type Old = New": true, "type Old New": false, "": false} {
		current := typeCheck(t, module+"/p", "package p; type New struct{}; var V New; "+old)
		if got := onlyMoved("./p.V: changed from Old to New", released, current); got != want {
			t.Errorf("%q: got %t", old, got)
		}
	}
}

func TestALibraryMayMoveATypeBehindAnAlias(t *testing.T) {
	declare := func(library, source string) []*types.Package {
		p := types.NewPackage(module+"/p", "p")
		p.Scope().Insert(types.NewVar(token.NoPos, p, "V", typeCheck(t, library, "package l; "+source)[0].Scope().Lookup("T").Type()))
		return []*types.Package{p}
	}
	released := declare("example.com/l", "type T struct{}")
	for library, want := range map[string]bool{"example.com/l": true, "example.com/l/v2": false} {
		if got := onlyMoved("./p.V: changed from T to U", released, declare(library, "type T = U; type U struct{}")); got != want {
			t.Errorf("%s: got %t", library, got)
		}
	}
}

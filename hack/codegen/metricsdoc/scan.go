package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

type metric struct {
	name, kind, help string
	labels           []string
}

var constructor = regexp.MustCompile(`^prometheus\.New(Counter|Gauge|Histogram|Summary|Desc)(Vec|Func)?$`)

// scan returns the metrics defined in the production code below dir, sorted by name.
func scan(files fs.FS, dir string) ([]metric, error) {
	var all []metric
	err := fs.WalkDir(files, dir, func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, 0)
		if err != nil {
			return err
		}
		for _, m := range scanFile(file) {
			if m.name == "" || m.kind == "" || m.help == "" || slices.Contains(m.labels, "") {
				return fmt.Errorf("%s: cannot read the metric %+v: define it with string literals, "+
					"and use a Desc in the file that declares it", name, m)
			}
			all = append(all, m)
		}
		return nil
	})
	slices.SortFunc(all, func(a, b metric) int { return strings.Compare(a.name, b.name) })
	return all, err
}

// scanFile returns the metrics that a file defines through Prometheus constructors or gauges.Set.Declare, including
// those in local helper closures such as gauge := func(name, help string) {...}.
func scanFile(file *ast.File) (metrics []metric) {
	var visit func(root ast.Node, args bindings)
	visit = func(root ast.Node, args bindings) {
		ast.Inspect(root, func(n ast.Node) bool {
			name, value := assignment(n)
			if closure, ok := value.(*ast.FuncLit); ok {
				for _, call := range calls(file, name) {
					if call.Pos() > closure.End() {
						visit(closure.Body, args.with(closure.Type, call))
					}
				}
				return false
			}
			if call, ok := n.(*ast.CallExpr); ok {
				if match := constructor.FindStringSubmatch(types.ExprString(call.Fun)); match != nil {
					metrics = append(metrics, args.metric(file, call, match[1], match[2] == "Vec"))
				} else if strings.HasSuffix(types.ExprString(call.Fun), ".Declare") {
					labels := append([]string{"namespace", "name"}, args.list(&ast.CompositeLit{Elts: call.Args[2:]})...)
					metrics = append(metrics, metric{args.text(call.Args[0]), "gauge", args.text(call.Args[1]), labels})
				}
			}
			return true
		})
	}
	if file.Name.Name != "gauges" { // That package implements Declare, and defines no metrics itself.
		visit(file, globals(file))
	}
	return metrics
}

// assignment returns the two sides of a declaration or assignment of a single value.
func assignment(n ast.Node) (name string, value ast.Expr) {
	if a, ok := n.(*ast.AssignStmt); ok && len(a.Lhs) == 1 {
		return types.ExprString(a.Lhs[0]), a.Rhs[0]
	}
	if v, ok := n.(*ast.ValueSpec); ok && len(v.Values) == 1 {
		return v.Names[0].Name, v.Values[0]
	}
	return "", nil
}

func calls(file *ast.File, function string) (found []*ast.CallExpr) {
	for n := range ast.Preorder(file) {
		if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == function {
			found = append(found, call)
		}
	}
	return found
}

// descKind finds the value type that a collector uses with the Desc. If the Desc is passed on under another name, it
// returns the type that all constant metrics of the file share, or "" if they differ.
func (b bindings) descKind(file *ast.File, desc ast.Expr) string {
	var kinds []string
	for _, use := range calls(file, "prometheus.MustNewConstMetric") {
		valueType := strings.TrimPrefix(types.ExprString(use.Args[1]), "prometheus.")
		kind := strings.ToLower(strings.TrimSuffix(valueType, "Value"))
		if b.resolve(use.Args[0]) == desc {
			return kind
		}
		kinds = append(kinds, kind)
	}
	kinds = slices.Compact(kinds)
	if len(kinds) == 1 {
		return kinds[0]
	}
	return ""
}

// bindings maps identifiers to their values.
type bindings map[string]ast.Expr

// globals binds the package-level constants and variables of a file.
func globals(file *ast.File) bindings {
	bound := bindings{}
	for _, declaration := range file.Decls {
		if group, ok := declaration.(*ast.GenDecl); ok {
			for _, spec := range group.Specs {
				if name, value := assignment(spec); value != nil {
					bound[name] = value
				}
			}
		}
	}
	return bound
}

// with adds the parameters of a closure, bound to the arguments of one call.
func (b bindings) with(closure *ast.FuncType, call *ast.CallExpr) bindings {
	bound, args := maps.Clone(b), call.Args
	for _, field := range closure.Params.List {
		for _, name := range field.Names {
			if _, variadic := field.Type.(*ast.Ellipsis); variadic {
				bound[name.Name] = &ast.CompositeLit{Elts: args}
			} else if len(args) > 0 {
				bound[name.Name], args = args[0], args[1:]
			}
		}
	}
	return bound
}

func (b bindings) metric(file *ast.File, call *ast.CallExpr, kind string, vector bool) metric {
	if kind == "Desc" {
		return metric{b.text(call.Args[0]), b.descKind(file, call), b.text(call.Args[1]), b.list(call.Args[2])}
	}
	opts := b.fields(call.Args[0])
	m := metric{name: opts["Name"], kind: strings.ToLower(kind), help: opts["Help"]}
	for _, prefix := range []string{"Subsystem", "Namespace"} {
		if opts[prefix] != "" && m.name != "" {
			m.name = opts[prefix] + "_" + m.name
		}
	}
	if vector {
		m.labels = b.list(call.Args[1])
	}
	return m
}

func (b bindings) resolve(e ast.Expr) ast.Expr {
	if name, ok := e.(*ast.Ident); ok && b[name.Name] != nil {
		return b[name.Name]
	}
	return e
}

// text evaluates a string literal or a concatenation of literals. It returns "" for anything else.
func (b bindings) text(e ast.Expr) string {
	switch e := b.resolve(e).(type) {
	case *ast.BasicLit:
		if s, err := strconv.Unquote(e.Value); err == nil {
			return s
		}
	case *ast.BinaryExpr:
		if x, y := b.text(e.X), b.text(e.Y); x != "" && y != "" {
			return x + y
		}
	}
	return ""
}

// list evaluates a slice literal of strings. What cannot be evaluated appears as "".
func (b bindings) list(e ast.Expr) (texts []string) {
	if types.ExprString(e) == "nil" {
		return nil
	}
	literal, ok := b.resolve(e).(*ast.CompositeLit)
	if !ok {
		return []string{""}
	}
	for _, element := range literal.Elts {
		texts = append(texts, b.text(element))
	}
	return texts
}

// fields evaluates the string fields of a struct literal.
func (b bindings) fields(e ast.Expr) map[string]string {
	values := map[string]string{}
	if literal, ok := e.(*ast.CompositeLit); ok {
		for _, element := range literal.Elts {
			if field, ok := element.(*ast.KeyValueExpr); ok {
				values[types.ExprString(field.Key)] = b.text(field.Value)
			}
		}
	}
	return values
}

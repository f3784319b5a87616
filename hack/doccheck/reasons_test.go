package doccheck

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const conditionsPage = "docs/reference/conditions.md"

var (
	// setsConditions matches the files in which reasons are defined.
	setsConditions = regexp.MustCompile(
		`^(api|operators|recommender/profile|scaler/internal|internal/(conditions|contract/agentapi))/|^scaler/\w+\.go$`)
	reasonName    = regexp.MustCompile(`^[rR]eason([A-Z]|$)|Reason$`)
	reasonLiteral = regexp.MustCompile(`^"[A-Z]\w+"$`)
	tableRow      = regexp.MustCompile(`(?m)^\|.*`)
	// foreignReasons are read from other projects' objects, and never set.
	foreignReasons = []string{"Evicted", "NotUpToDate"}
)

// reasonScanner finds string literals that go into a constant, variable, field, parameter or result that is named as a
// reason. It reads only syntax, so it misses reasons that are computed, such as the names of phases.
type reasonScanner struct {
	// positions has the indexes of such parameters or fields, by "package.Name" of the function or struct.
	positions map[string][]int
	// found maps each reason to a file that has it.
	found map[string]string
	file  string
}

func scanReasons(t *testing.T, sources map[string]string) map[string]string {
	t.Helper()
	s := &reasonScanner{positions: map[string][]int{}, found: map[string]string{}}
	trees := map[string]*ast.File{}
	for file, text := range sources {
		tree, err := parser.ParseFile(token.NewFileSet(), file, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		trees[file] = tree
	}
	for _, pass := range []func(ast.Node){s.declare, s.collect} {
		for file, tree := range trees {
			s.file = file
			for node := range ast.Preorder(tree) {
				pass(node)
			}
		}
	}
	return s.found
}

func reasonPositions(fields *ast.FieldList) []int {
	if fields == nil {
		return nil
	}
	var positions []int
	i := 0
	for _, field := range fields.List {
		for j, name := range field.Names {
			if isReason(name) {
				positions = append(positions, i+j)
			}
		}
		i += max(len(field.Names), 1)
	}
	return positions
}

func isReason(e ast.Expr) bool {
	if selector, ok := e.(*ast.SelectorExpr); ok {
		e = selector.Sel
	}
	name, ok := e.(*ast.Ident)
	return ok && reasonName.MatchString(name.Name)
}

// key returns the key in positions of a function or type. A method is looked for in the current package.
func (s *reasonScanner) key(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return path.Base(path.Dir(s.file)) + "." + e.Name
	case *ast.SelectorExpr:
		if pkg, ok := e.X.(*ast.Ident); ok && s.positions[pkg.Name+"."+e.Sel.Name] != nil {
			return pkg.Name + "." + e.Sel.Name
		}
		return s.key(e.Sel)
	}
	return ""
}

func (s *reasonScanner) declare(node ast.Node) {
	record := func(name *ast.Ident, fields *ast.FieldList) {
		key := s.key(name)
		s.positions[key] = append(s.positions[key], reasonPositions(fields)...)
	}
	switch n := node.(type) {
	case *ast.FuncDecl:
		record(n.Name, n.Type.Params)
	case *ast.TypeSpec:
		if structType, ok := n.Type.(*ast.StructType); ok {
			record(n.Name, structType.Fields)
		}
	}
}

func (s *reasonScanner) collect(node ast.Node) {
	switch n := node.(type) {
	case *ast.ValueSpec:
		for i, name := range n.Names {
			s.addAssigned(name, n.Values, i)
		}
	case *ast.AssignStmt:
		for i, target := range n.Lhs {
			s.addAssigned(target, n.Rhs, i)
		}
	case *ast.KeyValueExpr:
		s.addAssigned(n.Key, []ast.Expr{n.Value}, 0)
	case *ast.CallExpr:
		s.add(n.Args, s.positions[s.key(n.Fun)]...)
	case *ast.CompositeLit:
		s.add(n.Elts, s.positions[s.key(n.Type)]...)
	case *ast.FuncDecl:
		for inner := range ast.Preorder(n) {
			if statement, ok := inner.(*ast.ReturnStmt); ok {
				s.add(statement.Results, reasonPositions(n.Type.Results)...)
			}
		}
	}
}

func (s *reasonScanner) addAssigned(target ast.Expr, values []ast.Expr, position int) {
	if isReason(target) {
		s.add(values, position)
	}
}

func (s *reasonScanner) add(values []ast.Expr, positions ...int) {
	for i, value := range values {
		literal, ok := value.(*ast.BasicLit)
		if ok && slices.Contains(positions, i) && reasonLiteral.MatchString(literal.Value) {
			s.found[strings.Trim(literal.Value, `"`)] = s.file
		}
	}
}

func TestReasonScanning(t *testing.T) {
	found := scanReasons(t, map[string]string{
		"conditions/set.go": `package conditions
			func Is(kind, reason, message string) {}`,
		"plan/plan.go": `package plan
			const FullReason, kind = "Constant", "Secret"
			type fault struct{ reason, message string }
			func (d decider) stall(reason string) {}
			func decide() (reason, message string) {
				conditions.Is("Ready", "Argument", "Message")
				d.stall("Method")
				c.Status, c.Reason = "True", "Assigned"
				use(fault{"Positional", "Message"}, Condition{Type: "Ready", Reason: "Keyed"}, pod.Reason == "Evicted")
				return "Returned", "Message"
			}`,
	})
	want := []string{"Argument", "Assigned", "Constant", "Keyed", "Method", "Positional", "Returned"}
	if got := slices.Sorted(maps.Keys(found)); !slices.Equal(got, want) {
		t.Errorf("reasons are %q, want %q", got, want)
	}
}

func TestEveryReasonIsDocumented(t *testing.T) {
	sources := map[string]string{}
	for _, file := range filesWith(t, ".go") {
		if setsConditions.MatchString(file) && !testOnly.MatchString(file) {
			sources[file] = read(t, file)
		}
	}
	found := scanReasons(t, sources)
	if len(found) == 0 {
		t.Fatal("found no reason in the code")
	}
	t.Logf("the code has %d reasons", len(found))
	tables := strings.Join(tableRow.FindAllString(read(t, conditionsPage), -1), "\n")
	for _, reason := range slices.Sorted(maps.Keys(found)) {
		if !strings.Contains(tables, "`"+reason+"`") && !slices.Contains(foreignReasons, reason) {
			t.Errorf("%s has the reason %s: explain it in a table of %s", found[reason], reason, conditionsPage)
		}
	}
}

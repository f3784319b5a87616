package archtest

import (
	"go/ast"
	"go/token"
)

// checkHeaders rejects state changes in the header of an if or switch, where readers expect only a condition.
func checkHeaders(t tree) []problem {
	var found []problem
	for _, f := range t.production() {
		for _, h := range f.stateChanges {
			found = append(found, problem{f.path, h.line, h.name + " header changes state", "put the statement on a line of its own"})
		}
	}
	return found
}

// headerOf returns the keyword and the init statement of an if or switch. The statement is nil if there is none.
func headerOf(n ast.Node) (keyword string, init ast.Stmt) {
	switch n := n.(type) {
	case *ast.IfStmt:
		return "if", n.Init
	case *ast.SwitchStmt:
		return "switch", n.Init
	case *ast.TypeSwitchStmt:
		return "switch", n.Init
	}
	return "", nil
}

// changesState is true for every init statement but a declaration, or a call whose last result is assigned to err.
func changesState(init ast.Stmt) bool {
	assignment, ok := init.(*ast.AssignStmt)
	if !ok {
		return init != nil
	}
	_, isCall := assignment.Rhs[0].(*ast.CallExpr)
	last, isName := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	assignsError := isCall && len(assignment.Rhs) == 1 && isName && last.Name == "err"
	return assignment.Tok != token.DEFINE && !assignsError
}

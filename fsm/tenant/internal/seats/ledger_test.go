package seats

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The compiler can't keep the types of one package apart.
func TestOnlyTheLedgerCountsAndStores(t *testing.T) {
	calls := map[string]int{"track": 0, "untrack": 0, "touchLease": 0, "storeHold": 0}
	names, err := filepath.Glob("*.go")
	require.NoError(t, err)
	positions := token.NewFileSet()
	for _, name := range names {
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, declaration := range file.Decls {
			f, isFunc := declaration.(*ast.FuncDecl)
			allowed := strings.HasPrefix(name, "ledger") || isFunc && f.Recv != nil && types.ExprString(f.Recv.List[0].Type) == "*Ledger"
			for node := range ast.Preorder(declaration) {
				use, ok := node.(*ast.SelectorExpr)
				if !ok {
					continue
				}
				if _, guarded := calls[use.Sel.Name]; guarded {
					calls[use.Sel.Name]++
					require.True(t, allowed, "%s uses %s: make the change through a method of Ledger", positions.Position(use.Pos()), use.Sel.Name)
				}
			}
		}
	}
	for method, n := range calls {
		require.Positive(t, n, "%s has been renamed", method)
	}
}

package size

import (
	"go/ast"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestOnlyMachinesKnowOldFormats(t *testing.T) {
	require.Empty(t, checksOfOldFormats(t, os.DirFS("../..")),
		"a cluster serves only in fsm.OldestServedFormat or later, so these always come out the same: delete them")
}

var (
	formatNamed = regexp.MustCompile(`[fF]ormat(\(\))?$`)
	comparison  = regexp.MustCompile(`^([<>]=?|[=!]=)$`)
	// The last name of fsm.FirstFormat, fsm.Format(pagesFormat) or license.OpKey.Since.
	lastName = regexp.MustCompile(`(\w+)(\.Since|\))?$`)
	// A constant such as `pagesFormat = 3`, or a command or query with or without `Since: 3`.
	definition = regexp.MustCompile(`(?m)^\s*(?:const |var )?(\w+)(?: +[\w.]+)? += (?:(\d+)\b|(?:fsm\.)?(?:Command|Query)\[.*\{Op: \d+(?:, Since: (\d+))?)`)
)

// checksOfOldFormats returns the comparisons outside fsm that tell apart formats in which no cluster serves.
func checksOfOldFormats(t *testing.T, tree fs.FS) (found []string) {
	numbers, files := map[string]int{}, map[string]*ast.File{}
	eachSource(t, tree, func(name string, text []byte, file *ast.File) {
		for _, m := range definition.FindAllStringSubmatch(string(text), -1) {
			number, _ := strconv.Atoi(m[2] + m[3])
			numbers[m[1]] = max(numbers[m[1]], number, 1)
		}
		ownFormats := path.Dir(name) == "internal/transfer/backup"
		if !strings.HasPrefix(name, "fsm/") && !ownFormats && !servesTests.MatchString(path.Dir(name)) {
			files[name] = file
		}
	})
	oldest := numbers["OldestServedFormat"]
	require.Positive(t, oldest)
	delete(numbers, "OldestServedFormat")
	delete(numbers, "LatestFormat")
	isOld := func(format, bound string, splitsBelow bool) bool {
		name := lastName.FindStringSubmatch(bound)
		if name == nil || !formatNamed.MatchString(format) {
			return false
		}
		number, err := strconv.Atoi(name[1])
		if err != nil {
			number = numbers[name[1]]
		}
		return number > 0 && (number < oldest || number == oldest && splitsBelow)
	}
	for name, file := range files {
		for node := range ast.Preorder(file) {
			if e, ok := node.(*ast.BinaryExpr); ok && comparison.MatchString(e.Op.String()) {
				x, y := types.ExprString(e.X), types.ExprString(e.Y)
				if isOld(x, y, e.Op == token.LSS || e.Op == token.GEQ) || isOld(y, x, e.Op == token.GTR || e.Op == token.LEQ) {
					found = append(found, name+": "+types.ExprString(e))
				}
			}
		}
	}
	return found
}

func TestWhatChecksAnOldFormat(t *testing.T) {
	const machine = `package fsm
const FirstFormat Format = 1
const OldestServedFormat Format = 5
var OpFirst = Command[A, B]{Op: 9}
var OpOld = Command[A, B]{Op: 1, Since: 5}
var QueryNew = Query[A, B]{Op: 2, Since: 6}
var old = m.Format() < 3`
	for check, old := range map[string]bool{
		"s.Format() >= 3": true, "s.Format() < 5": true, "4 < format": true, "s.Format() == fsm.FirstFormat": true, "b.format() >= pages": true,
		"s.Format() < license.OpOld.Since": true, "s.Format() >= OpFirst.Since": true,
		"s.Format() > 5": false, "s.Format() >= license.QueryNew.Since": false, "s.Format() < fsm.OldestServedFormat": false, "header.Format == 0": false, "size < 3": false,
	} {
		found := checksOfOldFormats(t, fstest.MapFS{
			"fsm/format.go": {Data: []byte(machine)}, "api/a.go": {Data: []byte("package api\nconst pages = 3\nvar b = " + check)},
		})
		require.Equal(t, old, len(found) > 0, check)
	}
}

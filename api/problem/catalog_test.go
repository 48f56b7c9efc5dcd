package problem

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// programsFiles are the files whose refusals no portal can provoke.
var programsFiles = []string{
	"edge/access.go", "edge/content.go", "edge/h2.go", "edge/intent.go", "edge/server.go", "seats/batch.go", "seats/lease.go", "seats/preview.go", "seats/settlement.go", "tenants/events.go",
	"account/audit_head.go", "admin/backup.go", "admin/cluster.go", "admin/dev.go", "admin/keks.go", "admin/members.go",
}

// programsOnly are the beginnings of such refusals in other files.
var programsOnly = []string{
	"this requires a user's session", "the cookie counts only", "the API key is not valid", "this key is only for",
	"that is not a ticket's id", "%s: PUT it here",
	"must be a record's sequence", "can't be set together with email", "is for one person",
}

// keyOf returns the text of a literal. It has a 7 for all else, which no catalog has.
func keyOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return text
		}
	case *ast.BinaryExpr:
		return keyOf(e.X) + keyOf(e.Y)
	case *ast.CallExpr:
		if f, ok := e.Fun.(*ast.SelectorExpr); ok && f.Sel.Name == "Sprintf" {
			return "7" + keyOf(e.Args[0])
		}
	}
	return "7"
}

// keyAt says which argument of a function is the key of a Message.
var keyAt = map[string]int{"Check": 2, "check": 2, "InvalidMember": 1, "BadParameter": 1, "RefuseQuery": 1, "tokenProblem": 1, "problem.Errorf": 0, "said": 0}

// messageOf returns the key that a node gives to a problem, or nil, and its arguments.
func messageOf(n ast.Node) (key ast.Expr, args []ast.Expr) {
	switch n := n.(type) {
	case *ast.CompositeLit:
		for _, element := range n.Elts {
			switch field, _ := element.(*ast.KeyValueExpr); {
			case field == nil:
			case types.ExprString(field.Key) == "Detail":
				key = field.Value
			case types.ExprString(field.Key) == "Args":
				if list, ok := field.Value.(*ast.CompositeLit); ok {
					args = list.Elts
				}
			}
		}
	case *ast.CallExpr:
		name := types.ExprString(n.Fun)
		at, ok := keyAt[name]
		if !ok {
			at, ok = keyAt[name[strings.LastIndex(name, ".")+1:]]
		}
		if ok && at < len(n.Args) {
			return n.Args[at], n.Args[at+1:]
		}
	}
	return key, args
}

// TestProblemsHaveGerman checks that no code, Why or detail of a handler lacks its German.
func TestProblemsHaveGerman(t *testing.T) {
	for _, m := range Types {
		said := germanTypes[m.Code]
		assert.True(t, said.title != "" && (said.detail == "") == (m.detail == ""), "%s needs its German in codes_de.go", m.Code)
	}
	for why, key := range Words {
		if assert.Contains(t, germanWords, why, "add it to words_de.go") {
			assert.Equal(t, germanWords[why], german().texts[key], "%s has the English of something else", why)
		}
	}
	checked := 0
	files, err := fs.Glob(os.DirFS(".."), "*/*.go")
	require.NoError(t, err)
	for _, file := range slices.DeleteFunc(files, func(f string) bool {
		return slices.Contains(programsFiles, f) || path.Dir(f) == "body" || path.Dir(f) == "guard"
	}) {
		inspect(t, func(n ast.Node) bool {
			expr, args := messageOf(n)
			key := keyOf(expr)
			if strings.Contains(strings.Trim(key, "7:; "), " ") && key != namedField && !slices.ContainsFunc(programsOnly, func(p string) bool { return strings.HasPrefix(key, p) }) {
				checked++
				assert.NotEmpty(t, german().texts[key], "%s: %q needs its German in details_de.go, and %%s or %%d for what is computed", file, key)
				assert.Len(t, args, strings.Count(key, "%"), "%s: arguments of %q", file, key)
			}
			return true
		}, "api/"+file)
	}
	require.Greater(t, checked, 200, "the handlers have moved, or say their details in another way")
	for _, err := range []error{core.ErrEmail, core.ErrPersonName, core.ErrPassword, billing.ErrNoEInvoice, textfile.ErrNUL} {
		assert.NotEqual(t, err.Error(), Message{"%s", []any{err}}.In(core.German))
	}
	for _, c := range []*catalog{english, german()} {
		for key, text := range c.texts {
			assert.LessOrEqual(t, strings.Count(text, "%"), strings.Count(key, "%"), key)
		}
	}
}

func TestProblemsAreReworded(t *testing.T) {
	type told struct {
		Title, Detail string
		Errors        []struct{ Detail string }
	}
	tell := func(asked core.Language, p *Problem) (said []string) {
		var got told
		require.NoError(t, json.Unmarshal(Append(nil, URLs{}, p, nil, asked), &got))
		said = []string{got.Title, got.Detail}
		for _, e := range got.Errors {
			said = append(said, e.Detail)
		}
		return said
	}
	role := OfDecision(core.InvalidField, core.LayerNone, core.WhyNotOneOf.In("role", "owner", "admin", "viewer"), "")
	require.Equal(t, []string{"Ungültige Angabe", "einige Angaben sind ungültig", "muss owner, admin oder viewer sein"}, tell(core.German, role))
	require.Equal(t, []string{"Invalid field", "some entries are not valid", "must be owner, admin or viewer"}, tell(core.English, role))
	for _, asked := range []core.Language{"", "fr"} {
		require.Equal(t, []string{"Invalid field", "role: must be owner, admin or viewer", "must be owner, admin or viewer"}, tell(asked, role))
	}
	for want, m := range map[string]Message{
		"die Lizenz ist widerrufen: Erstellen Sie eine neue": {Words[core.WhyLicenseOver], []any{core.LicenseRevoked}},
		"die Lizenz wird in EUR abgerechnet":                 {Words[core.WhyLicenseCurrency], []any{"EUR"}},
		"darf höchstens 200 Zeichen lang sein":               {"must be at most %d characters", []any{200}},
		"der Name www ist reserviert":                        {"%s", []any{core.TenantID("www").ValidateSignUp()}},
		"must be something that no catalog has":              {Key: "must be something that no catalog has"},
		"Nicht gefunden":                                     {},
	} {
		require.Equal(t, []string{"Nicht gefunden", want}, tell(core.German, &Problem{Code: core.NotFound, Detail: m.Key, Args: m.Args}))
	}
}

func TestArgumentsOfMessages(t *testing.T) {
	c := &catalog{texts: map[string]string{"is %s": "ist %s", "%d of %s": "nur %s", "empty": "leer"}, words: map[string]string{"day": "Tag"}, or: " oder "}
	for want, m := range map[string]Message{
		"ist a, b oder c": {"is %s", []any{OneOf{"a", "b", "c"}}}, "ist a": {"is %s", []any{OneOf{"a"}}}, "ist Tag": {"is %s", []any{"day"}},
		"ist leer": {"is %s", []any{errors.New("empty")}}, "ist empty": {"is %s", []any{"empty"}}, "ist ist 1": {"is %s", []any{Message{"is %s", []any{1}}}},
		"nur 12": {"%d of %s", []any{12, "day"}}, "100%s": {Key: "100%s"}, "%s and 2": {"%s and %d", []any{"%s", 2}},
	} {
		require.Equal(t, want, c.say(m.Key, m.Args))
	}
}

package problem

import (
	"cmp"
	"encoding/json"
	"go/ast"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// forPrograms are the files whose refusals no portal can provoke.
var forPrograms = []string{
	"edge/access.go", "edge/content.go", "edge/h2.go", "edge/intent.go", "edge/server.go", "seats/batch.go", "seats/lease.go", "tenants/events.go",
	"account/audit_head.go", "admin/backup.go", "admin/cluster.go", "admin/dev.go", "admin/keks.go", "admin/members.go",
}

// programsOnly are the beginnings of such refusals in other files.
var programsOnly = []string{
	"this requires a user's session", "the cookie counts only", "the API key is not valid", "this key is only for",
	`may only be "linearizable"`, "that is not a ticket's id", "7: PUT it here", "7: start with GET",
	"must be a record's sequence", "can't be set together with email", "is for one person",
}

var sevens = strings.NewReplacer("%s", "7", "%d", "7", "%q", "7")

// sampleText returns a text that an expression may have, with 7 for all that is computed.
func sampleText(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return text
		}
	case *ast.BinaryExpr:
		return sampleText(e.X) + sampleText(e.Y)
	case *ast.CallExpr:
		if f, ok := e.Fun.(*ast.SelectorExpr); ok && f.Sel.Name == "Sprintf" {
			return sevens.Replace(sampleText(e.Args[0]))
		}
	}
	return "7"
}

// detailArgument returns the expression that a node gives to a problem as a detail, or nil.
func detailArgument(n ast.Node) ast.Expr {
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		if key, ok := n.Key.(*ast.Ident); ok && strings.EqualFold(key.Name, "detail") {
			return n.Value
		}
	case *ast.CallExpr:
		name, _ := n.Fun.(*ast.Ident)
		if method, ok := n.Fun.(*ast.SelectorExpr); ok {
			name = method.Sel
		}
		if name != nil && len(n.Args) > 1 && slices.Contains([]string{"Check", "InvalidMember", "BadParameter", "RefuseQuery", "tokenProblem"}, name.Name) {
			return n.Args[len(n.Args)-1]
		}
	}
	return nil
}

// TestProblemsHaveGerman checks that no code, Why or detail of a handler lacks its German.
func TestProblemsHaveGerman(t *testing.T) {
	book := germanBook()
	for _, m := range Types {
		german := germanTypes[m.Code]
		assert.True(t, german.title != "" && (german.detail == "") == (m.detail == ""), "%s needs its German in codes_de.go", m.Code)
	}
	for why, english := range Words {
		if assert.Contains(t, germanWords, why, "add it to words_de.go") {
			assert.Equal(t, sevens.Replace(germanWords[why]), book.Say(sevens.Replace(english)), why)
		}
	}
	checked := 0
	files, err := fs.Glob(os.DirFS(".."), "*/*.go")
	require.NoError(t, err)
	for _, file := range slices.DeleteFunc(files, func(f string) bool {
		return slices.Contains(forPrograms, f) || path.Dir(f) == "body" || path.Dir(f) == "guard"
	}) {
		inspect(t, func(n ast.Node) bool {
			english := sampleText(detailArgument(n))
			if strings.Contains(strings.Trim(english, "7:; "), " ") && !slices.ContainsFunc(programsOnly, func(p string) bool { return strings.HasPrefix(english, p) }) {
				checked++
				if _, ok := book.find(english); !ok {
					t.Errorf("%s: %q needs its German in details_de.go", file, english)
				}
			}
			return true
		}, "api/"+file)
	}
	require.Greater(t, checked, 200, "the handlers have moved, or say their details in another way")
	for _, err := range []error{core.ErrEmail, core.ErrPersonName, core.ErrPassword} {
		assert.NotEqual(t, err.Error(), book.Say(err.Error()))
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
	for english, german := range map[string]string{
		"the license is revoked: generate a new one": "die Lizenz ist widerrufen: Erstellen Sie eine neue",
		"the license is in EUR":                      "die Lizenz wird in EUR abgerechnet",
		"must be at most 200 characters":             "darf höchstens 200 Zeichen lang sein",
		"must be something that no book knows":       "must be something that no book knows",
		"":                                           "Nicht gefunden",
	} {
		require.Equal(t, []string{"Nicht gefunden", german}, tell(core.German, &Problem{Code: core.NotFound, Detail: english}))
	}
}

// TestWhichPhraseFits: the longest; and a short one takes only words as its argument, since it might fit other sentences.
func TestWhichPhraseFits(t *testing.T) {
	book := newPhrasebook([]phrase{
		{"is %s", "short %s"}, {"the list is only %s.", "long %s"}, {"the list is only %d of %s.", "longer %s/%s"}, {"the list is only%s.", "shorter %s"}, {"none", ""},
	}, map[string]string{"day": "Tag"}, " oder ")
	for english, want := range map[string]string{
		"is a, b or c": "short a, b oder c", "is day": "short Tag", "the list is only a few.": "long a few", "the list is only 12 of day.": "longer 12/Tag",
		"the list is only x of y.": "long x of y", "is a sentence": "", "it is a": "", "the list is only a!": "", "the list is only: a few.": "", "none": "",
	} {
		require.Equal(t, cmp.Or(want, english), book.Say(english))
	}
	p := &Problem{Invalid: []body.FieldError{{Detail: "is a"}, {Detail: "is b"}}}
	detail, invalid := book.reword(p, "x: is a")
	require.Equal(t, []any{"x: is a", Fields{{Detail: "short a"}, {Detail: "short b"}}, "is a"}, []any{detail, invalid, p.Invalid[0].Detail})
	p.Invalid = p.Invalid[:1]
	detail, _ = book.reword(p, "is c")
	require.Equal(t, "short c", detail)
}

package problem

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// declaredWhys returns the constants of reason.go by name.
func declaredWhys(t *testing.T) map[string]core.Why {
	t.Helper()
	whys := map[string]core.Why{}
	inspect(t, func(n ast.Node) bool {
		if c, ok := n.(*ast.ValueSpec); ok && strings.HasPrefix(c.Names[0].Name, "Why") {
			text, err := strconv.Unquote(c.Values[0].(*ast.BasicLit).Value)
			require.NoError(t, err)
			whys[c.Names[0].Name] = core.Why(text)
		}
		return true
	}, "internal/core/reason.go")
	return whys
}

// TestEveryWhyHasWords checks that each Why has its words, that there are no others, and that the
// words take as many arguments as the Reasons have.
func TestEveryWhyHasWords(t *testing.T) {
	declared, seen := declaredWhys(t), map[core.Why]bool{}
	for name, why := range declared {
		require.False(t, seen[why], "%s: another Why is %q, too", name, why)
		require.Contains(t, Words, why, "%s has no words", name)
		require.Equal(t, strings.Count(Words[why], "%s"), strings.Count(germanWords[why], "%s"), "arguments of %s in German", name)
		r, ok := core.ParseReason(string(why))
		require.True(t, ok && r.Why == why, "%s: %q is not in lower_snake_case", name, why)
		seen[why] = true
	}
	for why := range Words {
		require.True(t, seen[why], "words for %q, which is no Why", why)
	}

	used := map[string]bool{}
	inspect(t, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		if !ok || method.Sel.Name != "In" && method.Sel.Name != "Text" {
			return true
		}
		if of, ok := method.X.(*ast.SelectorExpr); ok && declared[of.Sel.Name] != "" {
			why, args := declared[of.Sel.Name], len(call.Args)
			if method.Sel.Name == "In" {
				args--
			}
			if why == core.WhyNotOneOf {
				args = min(args, 1)
			}
			require.Equal(t, strings.Count(Words[why], "%s"), args, "arguments of %s", of.Sel.Name)
			used[of.Sel.Name] = true
		}
		return true
	}, append(slices.Clone(refusing), "api/edge/certificate_trust.go")...)
	for name := range declared {
		require.True(t, used[name], "nothing is refused because of %s", name)
	}
}

func TestReworded(t *testing.T) {
	for detail, want := range map[string][2]string{
		"":                                    {"", ""},
		`caps: too_many "100"`:                {"caps", "has at most 100"},
		"user_missing":                        {"", "there is no such user"},
		`role: not_one_of "owner"`:            {"role", "must be owner"},
		`role: not_one_of "owner" "admin" ""`: {"role", "must be owner, admin or "},
		"id: is missing":                      {"", "id: is missing"}, // by the release before
		`caps: too_many`:                      {"caps", "too_many"},
		`caps: of_a_later_release "a" "b"`:    {"caps", `of_a_later_release "a" "b"`},
	} {
		field, what := Reworded(detail)
		require.Equal(t, want, [2]string{field, what.Error()}, detail)
	}
}

func TestOnlyFieldsAreLeftOutOfDetails(t *testing.T) {
	p := InvalidMember("/a", "is missing")
	p.Detail = "why"
	require.Contains(t, string(Append(nil, URLs{}, p, nil, core.English)), `"detail":"why"`)
	require.Contains(t, string(Append(nil, URLs{}, p.Naming("a"), nil, core.English)), `"detail":"some entries are not valid"`)
	require.NotContains(t, string(Append(nil, URLs{Tenant: "url"}, noTenant, nil, core.German)), "use url")
}

// refusing are the sources that refuse for a Reason.
var refusing = []string{"fsm/*/*.go", "fsm/tenant/internal/*/*.go", "shard/*.go", "internal/tenancy/*/*.go", "internal/billing/*/*.go"}

// inspect calls f for every node of the sources, without tests, that match one of the patterns, which begin at the repository's root.
func inspect(t *testing.T, f func(ast.Node) bool, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		files, err := filepath.Glob("../../" + pattern)
		require.NoError(t, err)
		require.NotEmpty(t, files, pattern)
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			ast.Inspect(parsed, f)
		}
	}
}

// TestMachinesHaveNoSentences checks that refusals have a Reason and no sentence, which replicas
// would store and older nodes would have to understand.
func TestMachinesHaveNoSentences(t *testing.T) {
	sentence := func(e ast.Expr) {
		ast.Inspect(e, func(n ast.Node) bool {
			text, ok := n.(*ast.BasicLit)
			require.False(t, ok && text.Kind == token.STRING && text.Value != `": "` && strings.Contains(text.Value, " "),
				"%v is a sentence in a refusal: declare a Why in reason.go, and its words in api/problem/words.go", n)
			return true
		})
	}
	inspect(t, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			if key, ok := n.Key.(*ast.Ident); ok && key.Name == "Detail" {
				sentence(n.Value)
			}
		case *ast.CallExpr:
			name := ""
			switch f := n.Fun.(type) {
			case *ast.Ident:
				name = f.Name
			case *ast.SelectorExpr:
				name = f.Sel.Name
			}
			if (name == "acked" || name == "WithDetail" || strings.HasPrefix(name, "refuse")) && len(n.Args) == 2 {
				sentence(n.Args[1])
			}
		}
		return true
	}, refusing...)
}

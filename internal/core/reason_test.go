package core

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReason(t *testing.T) {
	for text, want := range map[string]Reason{
		"user_missing":                   {Why: WhyUserMissing},
		"overage/caps/3/key_id: missing": {Field: "overage/caps/3/key_id", Why: WhyMissing},
		`caps: too_many "100"`:           {Field: "caps", Why: WhyTooMany, Args: []string{"100"}},
		`not_one_of "" "a: \"b\" c"`:     {Why: WhyNotOneOf, Args: []string{"", `a: "b" c`}},
		`unknown "\xff\u00fc\n"`:         {Why: WhyUnknown, Args: []string{"\xffü\n"}},
	} {
		require.Equal(t, text, want.String())
		got, ok := ParseReason(text)
		require.True(t, ok, text)
		require.Equal(t, want, got)
	}
	require.Equal(t, `caps: too_many "100"`, WhyTooMany.In("caps", 100))
	require.Equal(t, `out_of_range "1" "30"`, WhyOutOfRange.Text(1, 30))
	require.Equal(t, `tenant_deleted`, WhyTenantDeleted.Text())

	for _, sentence := range []string{
		"", ": ", ": missing", "id: ", "id: is missing", "the tenant is suspended: ask its administrator", "Missing", "two words: missing",
		`missing "`, `missing "a"b`, `missing "a","b"`, "missing \"a\" `b`", `missing "a" b`, `missing "a" `, "missing `a`", `missing  "a"`, `the plan "free" is too small`, `there is a tenant "acme"`,
	} {
		_, ok := ParseReason(sentence)
		require.False(t, ok, sentence)
	}
}

// FuzzReason checks that ParseReason reverses String, whatever the arguments are, and that no text
// makes it fail.
func FuzzReason(f *testing.F) {
	f.Add("caps/3", "100", "", `caps: too_many "100"`)
	f.Add("", `a" "b`, "\xff\x00: é", "id: is missing")
	f.Fuzz(func(t *testing.T, field, a, b, text string) {
		field = strings.ReplaceAll(field, " ", "")
		for _, args := range [][]string{nil, {a}, {a, b}} {
			want := Reason{Field: field, Why: WhyOutOfRange, Args: args}
			got, ok := ParseReason(want.String())
			require.True(t, ok, want.String())
			require.Equal(t, want, got)
		}
		if r, ok := ParseReason(text); ok {
			again, ok := ParseReason(r.String())
			require.True(t, ok, text)
			require.Equal(t, r, again)
		}
	})
}

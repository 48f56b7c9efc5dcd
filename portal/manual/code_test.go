package manual

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommands(t *testing.T) {
	for block, want := range map[string][]Command{
		"$ a\nit's $5\n  more\n$ b\n":       {{"$ ", "a\n", "it's $5\n  more\n"}, {"$ ", "b\n", ""}},
		"$ a \\\n  b |\n  c &&\n  d\ne\n":   {{"$ ", "a \\\n  b |\n  c &&\n  d\n", "e\n"}},
		"$ a -d '{\n$ \"b\": 1}'\n{}\n":     {{"$ ", "a -d '{\n$ \"b\": 1}'\n", "{}\n"}},
		"$ a \"it's\" # don't\nb\n":         {{"$ ", "a \"it's\" # don't\n", "b\n"}},
		"site$   a &\noffice$ b\nprinted\n": {{"site$   ", "a &\n", ""}, {"office$ ", "b\n", "printed\n"}},
		"printed\n$ a\n":                    {{"", "", "printed\n"}, {"$ ", "a\n", ""}},
	} {
		require.Equal(t, want, Commands(block), block)
	}
}

func TestCodeIsEscaped(t *testing.T) {
	page := string(smallSite(map[string]string{"docs/a.md": "# A\n\n```console\n$ <i>\n<u>\n```\n\n```\"><q> title=\"<s>\"\n<em>\n```"}).File("/docs/a"))
	require.Contains(t, page, "<span class=\"prompt\">$ </span><kbd>&lt;i&gt;\n</kbd><samp>&lt;u&gt;\n</samp>")
	require.Contains(t, page, "<figcaption>&lt;s&gt;</figcaption>")
	require.NotRegexp(t, "<q>|<em>", page)
}

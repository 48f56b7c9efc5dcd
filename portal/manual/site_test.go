package manual

import (
	"archive/zip"
	"encoding/json"
	"html"
	"io/fs"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
)

var (
	tree  = os.DirFS("../..")
	links = regexp.MustCompile(`<[^>]* (?:href|src)="([^"]*)"`)
)

func forDevelopers(string, string) []Reader { return []Reader{Developers} }

// TestEveryLinkResolves follows the links of all pages, of the search, and of the portals into the manual.
func TestEveryLinkResolves(t *testing.T) {
	spec, err := fs.ReadFile(tree, "api/openapi.yaml")
	require.NoError(t, err)
	site := New(Sources{Files: cloudlicenses.Manual, OpenAPI: spec, Readers: forDevelopers, Now: time.Now})
	pages, err := site.read()
	require.NoError(t, err)
	var broken []string
	follow := func(from, link string) {
		if why := whyBroken(site, from, link); why != "" {
			if p := pages[from]; p != nil {
				from = p.source
			}
			broken = append(broken, from+": "+strings.TrimPrefix(link, repository)+": "+why)
		}
	}
	for from, content := range site.rendered() {
		for _, link := range links.FindAllSubmatch(content, -1) {
			follow(from, html.UnescapeString(string(link[1])))
		}
	}
	require.NoError(t, fs.WalkDir(cloudlicenses.Manual, ".", func(name string, _ fs.DirEntry, err error) error {
		if p := pages[address(name)]; p != nil && path.Ext(name) == ".md" && p.source != name {
			broken = append(broken, name+": "+p.source+" has its address")
		}
		return err
	}))
	var index []passage
	require.NoError(t, json.Unmarshal(site.File(searchURL), &index))
	require.Greater(t, len(index), 500)
	for _, p := range index {
		follow(searchURL, p.URL)
	}
	inPortal := regexp.MustCompile("['\"`](/docs[\\w/.#-]*)")
	require.NoError(t, fs.WalkDir(tree, "portal/web/src", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		source, err := fs.ReadFile(tree, name)
		for _, link := range inPortal.FindAllSubmatch(source, -1) {
			follow(name, string(link[1]))
		}
		return err
	}))
	if slices.Sort(broken); len(broken) > 0 {
		t.Errorf("broken links:\n%s", strings.Join(slices.Compact(broken), "\n"))
	}
}

// inPortal returns a file of the built portal; nil: it has none.
func inPortal(name string) []byte {
	built, err := zip.OpenReader("../built.zip")
	if err != nil {
		return nil
	}
	defer built.Close()
	content, _ := fs.ReadFile(built, name)
	return content
}

func whyBroken(site *Site, from, link string) string {
	inRepository, isSource := strings.CutPrefix(link, repository)
	to, err := url.Parse(inRepository)
	var target []byte
	switch {
	case err != nil:
		return err.Error()
	case link == "":
		return "no address"
	case to.Scheme != "" || link == "/":
		return ""
	case isSource:
		if _, err := fs.Stat(tree, to.Path); err != nil {
			return "no such file"
		}
		if path.Ext(to.Path) != ".md" {
			return ""
		}
		text, _ := fs.ReadFile(tree, to.Path)
		body, _ := parse(to.Path, text).html()
		target = []byte(body)
	case to.Path == "":
		target = site.rendered()[from]
	case to.Path == "/highlight.js":
		target = inPortal("highlight.js")
	default:
		target = site.File(to.Path)
	}
	switch {
	case target == nil:
		return "no such page"
	case to.Fragment != "" && !strings.Contains(string(target), ` id="`+to.Fragment+`"`):
		return "no such heading"
	}
	return ""
}

const smallSpec = `
tags: [{ name: leases }]
security: [{ apiKey: [] }]
paths:
  /things/{id}:
    parameters: [{ name: id, in: path, required: true, schema: { type: string } }]
    put:
      tags: [leases]
      summary: Put a thing
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/Thing' } } } }
      responses: { '204': { description: It is there. } }
components:
  schemas:
    Size: { type: integer, maximum: 9, description: Any size. }
    Thing:
      type: object
      required: [size]
      properties:
        size: { $ref: '#/components/schemas/Size', description: Of <one> thing. }
        parts: { type: array, items: { $ref: '#/components/schemas/Thing' } }
        owner: { anyOf: [{ type: object, properties: { kind: { type: string, enum: [a, b] } } }, { type: 'null' }] }
`

func smallSite(files map[string]string) *Site {
	sources := fstest.MapFS{}
	for name, text := range files {
		sources[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return New(Sources{Files: sources, OpenAPI: []byte(smallSpec), Readers: forDevelopers, Now: time.Now})
}

func TestNavigationFollowsTheREADMEs(t *testing.T) {
	site := smallSite(map[string]string{
		"docs/README.md":   "# Start\n\n- [V](v/README.md)\n- [D](d)",
		"docs/v/README.md": "# V\n\nStart with [T](t.md).\n\n## Sell\n\n1. [Z](z.md)\n2. [A](a.md)",
		"docs/v/a.md":      "# A", "docs/v/z.md": "# Z", "docs/v/t.md": "# T", "docs/v/unlisted.md": "# U", "docs/d/README.md": "# D", "docs/d/x.md": "# X",
		"tools/one/README.md": "# One",
	})
	_, contents, _ := strings.Cut(string(site.File("/docs/v/z")), "<nav")
	var order []string
	for _, link := range links.FindAllStringSubmatch(contents, -1) {
		order = append(order, strings.TrimPrefix(link[1], "/docs/"))
	}
	require.Equal(t, []string{"v", "v/t", "v/z", "v/a", "v/unlisted", "d", "api", "tools"}, order)
	require.Contains(t, contents, `Sell</li><li><a href="/docs/v/z"`)
	require.Equal(t, 1, strings.Count(contents, "Sell"))
	require.Contains(t, string(site.File("/docs/tools")), `<ul><li><a href="/docs/tools/one">One</a></li></ul>`)
}

func TestPages(t *testing.T) {
	site := smallSite(map[string]string{
		"docs/a.md": "# A <b>\n\n<script>alert(1)</script>\n\n## `max_age`, größer?\n\n## A <b>\n\n" +
			"[x](javascript:alert(1)) [why](adr/1.md#so) ![p](img/p.png) [API](../api/openapi.yaml)",
		"docs/adr/1.md": "# Why", "docs/img/p.png": "picture",
	})
	page := string(site.File("/docs/a"))
	require.NotContains(t, page, "alert(1)")
	for _, want := range []string{
		`<title>A &lt;b&gt; · cloudlicenses manual</title>`, `<h2 id="max_age-größer">`, `<h2 id="a-b-1">A &lt;b&gt;</h2>`, `src="/docs/img/p.png"`, `<a href="/docs/api">API</a>`,
		`<a href="` + repository + `docs/adr/1.md#so" data-source="docs/adr/1.md">why</a>`,
	} {
		require.Contains(t, page, want)
	}
	for _, url := range []string{"/docs/adr/1", "/docs/adr/1.md", "/docs/a.md", "/docs/img", "/docs/docs/img/p.png", "/docs/img/../img/p.png", "/docs/page.html"} {
		require.Nil(t, site.File(url), url)
	}
	site.sources.Now = nil // a picture needs no page
	require.Equal(t, "picture", string(site.File("/docs/img/p.png")))
}

func TestReference(t *testing.T) {
	pages, err := reference([]byte(smallSpec), forDevelopers, time.Now())
	require.NoError(t, err)
	p := parse("", pages["docs/api/developers/leases.md"])
	require.Equal(t, "Leases Put a thing PUT /things/{id} Authentication: a customer's API key. Parameters id path, string, required "+
		"Request body size integer, required, at most 9 Of <one> thing. parts array of object owner object or null kind string Values: a, b. "+
		"204 No Content It is there.", p.plain(p.tree))
	_, err = reference([]byte(smallSpec), func(string, string) []Reader { return nil }, time.Now())
	require.EqualError(t, err, "nobody can call PUT /things/{id}")
}

func TestFieldKeepsItsTable(t *testing.T) {
	spec := strings.Replace(smallSpec, "Of <one> thing.", `"Is one of:\n\n| size | is |\n|---|---|\n| 1 | small |\n", enum: [1]`, 1)
	pages, err := reference([]byte(spec), forDevelopers, time.Now())
	require.NoError(t, err)
	body, err := parse("", pages["docs/api/developers/leases.md"]).html()
	require.NoError(t, err)
	require.Regexp(t, `(?s)<td>small</td>\s*</tr>\s*</tbody>\s*</table>\s*<p>Values: <code>1</code>.</p>\s*</li>\s*<li>.*parts`, string(body))
}

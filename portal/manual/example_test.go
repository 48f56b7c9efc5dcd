package manual

import (
	"html"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"
)

const specWithExamples = `
tags: [{ name: things }]
security: [{ session: [] }]
paths:
  /things/{id}:
    parameters:
      - { name: id, in: path, examples: { admin-put: { value: a b }, vendor-put: { value: v }, admin-remove: { value: gone } } }
    put:
      operationId: put
      tags: [things]
      summary: Put a thing
      parameters: [{ name: tag, in: query, schema: { pattern: '^x+$' }, examples: { admin-put: { value: [x, $y] } } }]
      requestBody: { content: { application/json: { examples: { admin-put: { value: { owner: O'Neill, fee: 5.00, code: '7' } } } } } }
      responses:
        '201': { content: { application/json: { examples: { admin-put: { value: { until: null } } } } } }
        default: { content: { application/problem+json: { examples: { admin-put-taken: { summary: It is taken, value: { status: 409 } } } } } }
`

func siteWithExamples() *Site {
	guide := &fstest.MapFile{Data: []byte("# Guide\n\n[a](../../api/openapi.yaml#put) [b](../../api/openapi.yaml#unknown)")}
	return New(Sources{
		Files:   fstest.MapFS{"docs/vendors/guide.md": guide, "docs/developers/guide.md": guide},
		Now:     time.Now,
		OpenAPI: []byte(specWithExamples), Readers: func(string, string) []Reader { return []Reader{Administrators, Vendors} },
	})
}

func TestReadersSeeTheirExamples(t *testing.T) {
	site := siteWithExamples()
	page := html.UnescapeString(string(site.File("/docs/api/administrators/things")))
	require.Contains(t, page, `curl -X PUT "$LICENSE_SERVER_URL/things/a%20b?tag=x&tag=%24y" \
  -H "Authorization: Bearer $SESSION" \
  -H 'Content-Type: application/json' \
  -d '{"owner": "O'\''Neill", "fee": 5.00, "code": "7"}'`)
	require.Contains(t, page, "201 Created\n\n"+`{"until": null}`)
	require.Regexp(t, `(?s)It is taken</summary>.*409 Conflict.*</details>\s*<p><a.*<details><summary><strong>Parameters`, page)
	require.NotRegexp(t, `VENDORS|gone|x\+`, page)
	require.Contains(t, string(site.File("/docs/api/vendors/things")), "$VENDORS/things/v")

	require.Regexp(t, `PUT /things/\{id\}.*It is taken.*tag`, string(site.File(searchURL)))
	require.NotRegexp(t, `Neill|Conflict`, string(site.File(searchURL)))
}

func TestOverviewSetsTheVariables(t *testing.T) {
	overview := string(siteWithExamples().File("/docs/api"))
	for _, caller := range callers {
		require.Contains(t, overview, caller.url+"=")
		require.Contains(t, overview, caller.credential+"=")
	}
}

func TestLinksLeadToOperations(t *testing.T) {
	site := siteWithExamples()
	require.Contains(t, string(site.File("/docs/vendors/guide")), `<a href="/docs/api/vendors/things#put-a-thing">a</a> <a href="/docs/api#unknown">`)
	require.Contains(t, string(site.File("/docs/developers/guide")), `<a href="/docs/api/administrators/things#put-a-thing">`)
	require.Equal(t, "no such heading", whyBroken(site, "", "/docs/api#unknown"))
}

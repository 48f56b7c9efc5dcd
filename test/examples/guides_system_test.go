//go:build system && linux

package examples

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/portal/manual"
)

// TestMainCallsOfTheGuides runs the commands in a shell, with the narrowest credentials that their pages name.
func TestMainCallsOfTheGuides(t *testing.T) {
	for _, now := range []string{"2027-01-01 00:30", "2028-02-29 23:30"} {
		t.Run(now, func(t *testing.T) {
			s := laterStory(t, now)
			vendorKey := func(scope string) string {
				return "VENDOR_API_KEY=" + s.withScope("vendorUser-generateVendorKey-crm", `{"app_name": "Guide", "scopes": [%q]}`, scope).Text("api_key")
			}
			account := s.withScope("admin-createServiceAccount", `{"name": "guide", "role": "admin", "scopes": [%q]}`, "key:write")

			s.requireFeesOnlyNow(s.follow("vendors/generate-a-license.md", vendorKey("license:write"))["license_id"].(string))
			s.useOverage(s.follow("administrators/create-an-api-key.md", "SESSION="+account.Text("token"))["api_key"].(string), "cad")
			s.follow("vendors/report-revenue.md", vendorKey("invoice:read"))
		})
	}
}

// withScope sends an example that creates a credential, with another body.
func (s *story) withScope(name, body, scope string) *apitest.Reply {
	e := s.examples[name]
	e.Body = fmt.Sprintf(body, scope)
	return s.request(e).Wants(s.t, 201, "")
}

// shell leads curl to the node and gives date the node's clock, in a time zone whose day can differ from UTC's.
const shell = `set -eu
export TZ=%s
VENDORS=http://vendors.example.com LICENSE_SERVER_URL=http://mercedes.example.com
curl() { command curl -q --silent --show-error --noproxy '*' --connect-to ::%s "$@"; }
date() { command date -d @%d "$@"; }
`

var (
	consoleBlock = regexp.MustCompile("(?s)```console\n(.*?)```")
	leftOut      = regexp.MustCompile(`,\s*…`)
)

// follow runs the first console block of a page, and returns the reply, which must have what the page shows.
func (s *story) follow(page, variable string) (reply map[string]any) {
	text, err := os.ReadFile("../../docs/" + page)
	require.NoError(s.t, err)
	zone := "WEST8"
	if s.now().Hour() >= 12 {
		zone = "EAST-8"
	}
	script, shown := fmt.Sprintf(shell, zone, strings.TrimPrefix(s.node.Config().EdgeURL, "http://"), s.now().Unix()), ""
	for _, command := range manual.Commands(consoleBlock.FindStringSubmatch(string(text))[1]) {
		script, shown = script+command.Text, shown+command.Output
	}
	sh := exec.CommandContext(s.t.Context(), "sh", "-c", script)
	sh.Env = append(os.Environ(), variable)
	printed, err := sh.CombinedOutput()
	require.NoError(s.t, err, "%s: %s", page, printed)
	var want any
	require.NoError(s.t, json.Unmarshal([]byte(leftOut.ReplaceAllString(shown, "")), &want), page)
	require.NoError(s.t, json.Unmarshal(printed, &reply), "%s: %s", page, printed)
	require.True(s.t, has(reply, want), "%s shows\n%s\nbut the reply is\n%s", page, shown, printed)
	return reply
}

// has reports whether a JSON value has all the members and items that are wanted. A string can end in an ellipsis.
func has(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		members, _ := got.(map[string]any)
		for name, member := range want {
			if !has(members[name], member) {
				return false
			}
		}
		return true
	case []any:
		for _, item := range want {
			if !slices.ContainsFunc(apitest.AsList(got), func(got any) bool { return has(got, item) }) {
				return false
			}
		}
		return true
	case string:
		if start, cut := strings.CutSuffix(want, "…"); cut {
			return strings.HasPrefix(fmt.Sprint(got), start)
		}
	}
	return got == want
}

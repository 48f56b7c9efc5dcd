package notify

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestOperatorsWeek(t *testing.T) {
	night := time.Date(2026, 3, 4, 4, 0, 10, 0, time.FixedZone("", 3600))
	week := OperatorsWeek{PortalURL: "https://10.0.0.1:8081", Since: night.Add(-time.Hour), Checkouts: 1, Failures: 310, Omitted: 2, Incidents: []Incident{
		{Kind: "disk", Of: []string{"n1"}, From: night},
		{Kind: "outage", Of: []string{"1", "2"}, From: night, To: night.Add(115 * time.Second), Failures: 310, Hurt: []string{"BMW <AG>", "Audi"}},
	}}
	letter, err := week.Letter()
	require.NoError(t, err)
	require.Equal(t, "Your cluster's week: 4 incidents", letter.Subject)
	require.Contains(t, letter.Text, `Since Wed 4 Mar 02:00 UTC the nodes have counted 1 checkout and 310 failed requests.

- Disk of n1 nearly full since Wed 4 Mar 03:00 UTC.

- No leader in group 1, 2 on Wed 4 Mar 03:00 UTC, for 1m55s. 310 requests failed. Hit hardest: BMW <AG>, Audi

And 2 more.

Open the week's time line:
https://10.0.0.1:8081/cluster?hours=168

A node forgets what it has counted when it restarts. This mail goes to the address in --operators-mail.

--`)
	require.Contains(t, letter.HTML, "BMW &lt;AG&gt;")

	week.Incidents[1].Hurt = []string{"Audi"}
	for omitted, want := range []string{"Hit hardest: Audi\n\nOpen", "Hit hardest: Audi\n\nAnd 1 more."} {
		week.Omitted = omitted
		letter, err = week.Letter()
		require.NoError(t, err)
		require.Contains(t, letter.Text, want)
	}
}

func TestLinesOfIncidents(t *testing.T) {
	from := time.Date(2026, 3, 4, 3, 0, 10, 0, time.UTC)
	for kind, words := range map[string]string{
		"elections": "Group a kept changing its leader", "node": "Node a down", "clock": "Clock of a off",
		"certificates": "Certificates of a ending or not renewed", "backups": "Backup failed at a", "of a later release": "Errors",
	} {
		in := Incident{Kind: kind, Of: []string{"a"}, From: from}
		require.Equal(t, DigestLine{Severity: core.SeverityUrgent, Text: words + " since Wed 4 Mar 03:00 UTC."}, in.line())
		in.To = from.Add(1400 * time.Millisecond)
		require.Equal(t, DigestLine{Severity: core.SeverityInfo, Text: words + " on Wed 4 Mar 03:00 UTC, for 1s."}, in.line())
		in.Failures = 1
		require.Equal(t, DigestLine{Severity: core.SeverityWarning, Text: words + " on Wed 4 Mar 03:00 UTC, for 1s. 1 request failed."}, in.line())
	}
	require.Equal(t, "no incidents", countOf(0, "incident"))
}

func TestDigestAsHTML(t *testing.T) {
	l, err := Digest{
		BaseURL: tenantURL, Subject: "S", Intro: "a\u202eb", More: "M", Note: "N", Home: Link{"Home", "/home"}, Stop: Link{"Stop", "/account"},
		Lines: []DigestLine{{core.SeverityUrgent, "red", Link{"Look", "/a"}}, {core.SeverityWarning, "amber", Link{}}, {core.SeverityInfo, "gray", Link{}}},
	}.Letter(core.German)
	require.NoError(t, err)
	require.Regexp(t, `(?s)<html lang="de">.*<title>S</title>.*<p>a b</p>.*#c02a2a.*>red<br><a href="`+tenantURL+`/a"[^>]*>Look<.*#a75f00.*>amber</td>.*#667080.*>gray</td>`+
		`.*<p>M</p>.*href="`+tenantURL+`/home"[^>]*>Home<.*>N <a href="`+tenantURL+`/account"[^>]*>Stop<.*vom Lizenzserver mercedes.cloudlicenses.com`, l.HTML)
}

func TestTextsOfADigestAreOneLine(t *testing.T) {
	const two = "a\nb"
	l, err := Digest{
		BaseURL: "http://acme.localhost", Subject: two + strings.Repeat("x", 198), Intro: two, More: two, Note: two, Home: Link{two, "/home"}, Lines: []DigestLine{{Text: two}},
	}.Letter(core.English)
	require.NoError(t, err)
	require.Equal(t, "a b"+strings.Repeat("x", 196)+"…", l.Subject)
	require.Equal(t, "a b\n\n- a b\n\na b\n\na b:\nhttp://acme.localhost/home\n\na b\n\n-- \n"+
		"This email was sent by the license server of acme.localhost. Replies are not read.\n", l.Text)
}

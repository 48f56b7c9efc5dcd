package notify

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOperatorsWeek(t *testing.T) {
	night := time.Date(2026, 3, 4, 3, 0, 10, 0, time.UTC)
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
`)
	require.Contains(t, letter.HTML, "BMW &lt;AG&gt;")
}

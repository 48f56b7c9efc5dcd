package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// TestHostnamesByFormat: replicas of the first release must decide alike while the cluster uses
// its format.
func TestHostnamesByFormat(t *testing.T) {
	k := &key{}
	k.Restrictions.Hostnames = []string{"ws-1.falke.example", "müller-pc", "az`{"}
	for name, want := range map[string][2]cl.Code{
		"WS-1.falke.example":  {cl.OK, cl.OK},
		"ws-1.falke.example.": {cl.HostnameNotAllowed, cl.OK},
		"MÜLLER-PC":           {cl.HostnameNotAllowed, cl.OK},
		"müller-PC":           {cl.OK, cl.OK},
		"AZ`{":                {cl.OK, cl.OK},
		"az@{":                {cl.HostnameNotAllowed, cl.HostnameNotAllowed},
		"az`[":                {cl.HostnameNotAllowed, cl.HostnameNotAllowed},
		"ws-1":                {cl.HostnameNotAllowed, cl.HostnameNotAllowed},
	} {
		for i, f := range []fsm.Format{fsm.FirstFormat, fsm.LatestFormat} {
			require.Equal(t, want[i], refuseHostname(asking{key: k, caller: &license.Caller{Hostname: name}, format: f}), "%s, format %d", name, f)
		}
	}
}

package keys

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestHostnamesByFormat: replicas of the first release must decide alike while the cluster uses
// its format.
func TestHostnamesByFormat(t *testing.T) {
	k := &Key{}
	k.Restrictions.Hostnames = []string{"ws-1.falke.example", "müller-pc", "az`{"}
	for name, want := range map[string][2]core.Code{
		"WS-1.falke.example":  {core.OK, core.OK},
		"ws-1.falke.example.": {core.HostnameNotAllowed, core.OK},
		"MÜLLER-PC":           {core.HostnameNotAllowed, core.OK},
		"müller-PC":           {core.OK, core.OK},
		"AZ`{":                {core.OK, core.OK},
		"az@{":                {core.HostnameNotAllowed, core.HostnameNotAllowed},
		"az`[":                {core.HostnameNotAllowed, core.HostnameNotAllowed},
		"ws-1":                {core.HostnameNotAllowed, core.HostnameNotAllowed},
	} {
		for i, f := range []fsm.Format{fsm.FirstFormat, fsm.LatestFormat} {
			require.Equal(t, want[i], refuseHostname(asking{key: k, caller: &license.Caller{Hostname: name}, format: f}), "%s, format %d", name, f)
		}
	}
}

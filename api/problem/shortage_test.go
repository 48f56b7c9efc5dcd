package problem

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func onePool(core.Why) bool { return false }

func TestShortages(t *testing.T) {
	type figures = license.Shortage
	const unavailable = core.LicenseUnavailable
	for _, c := range []struct {
		code            core.Code
		why             core.Why
		figures         figures
		english, german string
	}{
		{unavailable, "", figures{Asked: 1, Total: 1, Commit: 1}, "The only seat is in use", "Der einzige Platz ist belegt"},
		{unavailable, "", figures{Asked: 1, Total: 20, Commit: 20, Borrowed: 2}, "All 20 seats are in use (2 borrowed)", "Alle 20 Plätze sind belegt (2 ausgeliehen)"},
		{
			unavailable, "", figures{Asked: 1, Total: 2, Commit: 2, Unfit: 9}, "All 2 seats are in use. The product's other licenses don't cover this checkout",
			"Alle 2 Plätze sind belegt. Die anderen Lizenzen des Produkts decken diese Belegung nicht ab",
		},
		{
			unavailable, "", figures{Units: true, Asked: 5, Total: 14, Commit: 14, Free: 4, FreeCommit: 4},
			"5 units were asked for, and the license has 14, with 10 in use", "5 Einheiten wurden angefragt, und die Lizenz hat 14, davon 10 belegt",
		},
		{
			unavailable, core.WhyNeverEnough, figures{Asked: 4, Total: 5, Commit: 5, Borrowed: 1, Reserved: 1},
			"4 seats were asked for, and the license has 5 (1 borrowed, 1 reserved for others), so waiting would not help",
			"4 Plätze wurden angefragt, und die Lizenz hat 5 (1 ausgeliehen, 1 für andere reserviert). Warten hilft daher nicht",
		},
		{
			unavailable, core.WhySeatsReserved, figures{Asked: 4, Total: 5, Commit: 5, Free: 5, FreeCommit: 5, Reserved: 2},
			"4 seats were asked for, and the license has 5, with 0 in use (2 reserved for others)",
			"4 Plätze wurden angefragt, und die Lizenz hat 5, davon 0 belegt (2 für andere reserviert)",
		},
		{
			unavailable, core.WhyQueueFull, figures{Asked: 1, Total: 5, Commit: 5}, "no seat is free, and the license's queue is full (seats in use: 5 of 5)",
			"kein Platz ist frei, und die Warteschlange der Lizenz ist voll (belegte Plätze: 5 von 5)",
		},
		{
			unavailable, core.WhyNoneToBorrow, figures{Asked: 1, Total: 20, Commit: 5, Free: 15}, "All 5 committed seats are in use, and only committed seats can be borrowed",
			"Alle 5 festen Plätze sind belegt, und nur feste Plätze lassen sich ausleihen",
		},
		{
			core.OverageCapReached, "", figures{Asked: 1, Total: 20, Commit: 1, Free: 9}, "The only committed seat is in use, and more overage would exceed this month's cap",
			"Der einzige feste Platz ist belegt, und weitere Mehrnutzung würde die Obergrenze dieses Monats überschreiten",
		},
		{
			core.OverageDeclined, "", figures{Asked: 3, Total: 20, Commit: 5, Free: 17, FreeCommit: 2},
			"3 seats were asked for, the license has 5 committed with 3 in use, and your company's overage rules decline overage",
			"3 Plätze wurden angefragt, die Lizenz hat 5 fest, davon 3 belegt, und die Regeln Ihres Unternehmens lehnen Mehrnutzung ab",
		},
	} {
		m := OfLease(&license.LeaseResult{Code: c.code, Detail: string(c.why), Shortage: &c.figures}, "", onePool).Message()
		require.Equal(t, []string{c.english, c.german}, []string{m.Error(), m.In(core.German)})
	}
}

// TestWordsThatReleasedProgramsMatch: programs of release 1.1.0 know neither "cause" nor "key_id", and search the detail.
// Without these words its run waits in vain, its Terraform provider loses a key, and its SAP and Salesforce give no advice.
func TestWordsThatReleasedProgramsMatch(t *testing.T) {
	type members struct {
		Code, Subcode, Cause, Detail string
		KeyID                        string `json:"key_id"`
	}
	check := func(p *Problem, want members) {
		t.Helper()
		var got members
		require.NoError(t, json.Unmarshal(Append(nil, URLs{}, p, nil, ""), &got))
		require.Contains(t, got.Detail, want.Detail)
		got.Detail = want.Detail
		require.Equal(t, want, got) // with a subcode, that release's libraries would no longer report the code
	}
	for _, figures := range []*license.Shortage{
		nil, {Asked: 6, Total: 5, Commit: 5}, {Asked: 5, Total: 5, Commit: 5, Borrowed: 1}, {Asked: 4, Total: 5, Commit: 3}, {Asked: 1, Total: 5, Commit: 5},
	} {
		for _, several := range []bool{false, true} {
			refusal := license.LeaseResult{Code: core.OverageMaxExceeded, Detail: core.WhyNeverEnough.Text(), Shortage: figures}
			check(OfLease(&refusal, "", func(core.Why) bool { return several }),
				members{Code: "overage_max_exceeded", Cause: "never_enough", Detail: "waiting would not help"})
		}
	}
	check(OfDecision(core.AlreadyExists, core.LayerNone, core.WhyLicenseOverlaps.Text(), ""),
		members{Code: "already_exists", Cause: "license_overlaps", Detail: "add-on"})
	check(OfDecision(core.AlreadyExists, core.LayerNone, core.WhyKeyExists.Text("key-1"), ""),
		members{Code: "already_exists", KeyID: "key-1", Detail: "key-1"})
}

func TestRefusalAmongSeveralPoolsHasNoNumbers(t *testing.T) {
	for detail, code := range map[string]core.Code{
		"": core.LicenseUnavailable, core.WhyNeverEnough.Text(): core.OverageMaxExceeded, core.WhySeatsLinger.Text(60): core.LicenseUnavailable,
		core.WhySeatsReserved.Text(): core.LicenseUnavailable, core.WhyNotNamed.Text(2): core.SeatNotAllowed,
		core.WhyBorrowTooLong.Text(3): core.BorrowNotAllowed, core.WhyVersionNotCovered.Text("<2"): core.VersionNotAllowed,
	} {
		p := OfLease(&license.LeaseResult{Code: code, Detail: detail, Shortage: &license.Shortage{LicenseID: "lic-1", Asked: 8, Total: 2, Commit: 2}}, "", func(core.Why) bool { return true })
		m := p.Message()
		require.NotRegexp(t, `\d`, m.Error()+m.In(core.German))
		require.NotEqual(t, m.Error(), m.In(core.German))
		require.Equal(t, detail == core.WhyNeverEnough.Text(), p.Cause != "")
		require.EqualValues(t, "lic-1", p.SeatsOf)
	}
}

package directory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// story plays with the license of provisioned: 2025, renewing, 5 seats at 5000 a month. It begins on 15 June.
type story struct {
	*state
	t    *testing.T
	l    *License
	paid Paid
}

func (y *story) on(text string) {
	y.advance(dayMillisOf(text) + 1000)
	y.endLicenses(&EndLicenses{Limit: 10})
	y.sync()
}

func (y *story) sync() { y.licenseSynced(&LicenseSynced{ID: y.l.ID, Revision: y.l.Revision}) }

func (y *story) amend(fields license.AmendFields, change func(*AmendLicense)) {
	y.advance(y.meta.ClockMillis + 1000)
	c := &AmendLicense{VendorID: y.l.VendorID, ID: y.l.ID, Fields: fields, Terms: y.l.Terms, Paid: y.paid}
	change(c)
	require.Empty(y.t, outcome(y.amendLicense(c)))
	y.sync()
	revision := y.l.Revision
	y.advance(y.meta.ClockMillis + 1000)
	if c.Fields&license.AmendFormer == 0 {
		require.Equal(y.t, revision, y.amendLicense(c).License.Revision, "repeating it changes nothing")
	}
}

func (y *story) price(fee, seats int64, more ...func(*AmendLicense)) {
	y.amend(license.AmendCommitFee|license.AmendCommitQty|license.AmendTotal, func(c *AmendLicense) {
		c.Terms.CommitFeeMinor, c.Terms.CommitQty, c.Terms.Total = fee*100, seats, seats+15
		for _, change := range more {
			change(c)
		}
	})
}

func fromJanuary(c *AmendLicense) { c.FromMillis = dayMillisOf("2025-01-01") }

func (y *story) accept(change func(*AmendLicense)) { y.amend(license.AmendFormer, change) }

func (y *story) end(last string) {
	y.amend(license.AmendEnd, func(c *AmendLicense) { c.Terms.EndMillis = dayMillisOf(last) + millisPerDay })
}

func (y *story) open() {
	y.l.Terms.EndMillis, y.l.Terms.AutoRenew, y.l.TermMonths, y.licenses.ending = 0, false, 0, nil
}

func (y *story) revoke(c SetLicenseStatus) {
	c.VendorID, c.ID, c.Status, c.Paid = y.l.VendorID, y.l.ID, core.LicenseRevoked, y.paid
	require.Empty(y.t, outcome(y.setStatusAsVendor(&c)))
}

// replace goes on with a new license for the rest of 2025.
func (y *story) replace(start string, fee int64, more ...func(*license.Contract)) {
	r := y.generated(func(c *GenerateLicense) {
		c.Terms.StartMillis, c.Terms.CommitFeeMinor = dayMillisOf(start), fee*100
		for _, change := range more {
			change(&c.Terms)
		}
	})
	require.Empty(y.t, outcome(r))
	y.l = y.licenses.byID[r.License.ID]
	y.sync()
}

func (y *story) leave() {
	require.Empty(y.t, outcome(y.blockVendor(&BlockVendor{TenantID: "mercedes", VendorID: "vector-de", Blocked: true, EndLicenses: true})))
}

// prices shows the last price of each day on which it changes.
func (y *story) prices() string {
	var days []Price
	for _, p := range y.l.Prices {
		days = withPrice(days, midnightOf(p.FromMillis), p)
	}
	var all []string
	for _, p := range days {
		all = append(all, fmt.Sprintf("%s %d/%d", strings.TrimPrefix(day(p.FromMillis), "2025-"), p.CommitFeeMinor/100, p.CommitQty))
	}
	return strings.Join(all, ", ")
}

func tell(t *testing.T, play func(*story)) *story {
	s, l := provisioned()
	y := &story{state: s, t: t, l: l}
	play(y)
	return y
}

func TestNoDayCostsMoreThanWasAgreed(t *testing.T) {
	prepaid := func(y *story) { y.l.Terms.Cycle, y.paid.InAdvance = core.BillingYearly, true }
	asked := func(c *AmendLicense) { c.Asked, c.AskedQty = true, 20 }
	nextYear := func(c *license.Contract) { c.EndMillis = dayMillisOf("2027-01-01") }
	for name, c := range map[string]struct {
		play func(*story)
		want string
	}{
		"a slip put right at once":  {func(y *story) { y.price(500, 5); y.price(5000, 5) }, "01-01 5000/5"},
		"and on the next day":       {func(y *story) { y.price(500, 5); y.on("2025-06-16"); y.price(5000, 5) }, "01-01 5000/5, 06-15 500/5, 07-01 5000/5"},
		"a slip and a raise":        {func(y *story) { y.price(500, 5); y.price(6000, 5) }, "01-01 5000/5, 07-01 6000/5"},
		"seats asked for":           {func(y *story) { y.price(20000, 20, asked) }, "01-01 5000/5, 06-15 20000/20"},
		"some of them":              {func(y *story) { y.price(10000, 10, asked) }, "01-01 5000/5, 06-15 10000/10"},
		"at a higher price":         {func(y *story) { y.price(90000, 20, asked) }, "01-01 5000/5, 06-15 20000/20, 07-01 90000/20"},
		"paid months":               {func(y *story) { prepaid(y); y.price(9000, 5) }, "01-01 5000/5, 2026-01-01 9000/5"},
		"paid, by the books alone":  {func(y *story) { y.paid.BilledMillis = dayMillisOf("2025-10-01"); y.price(9000, 5) }, "01-01 5000/5, 10-01 9000/5"},
		"paid elsewhere":            {func(y *story) { y.l.Terms.BilledMillis = dayMillisOf("2025-09-10"); y.price(9000, 5) }, "01-01 5000/5, 09-10 9000/5"},
		"paid, and accepted":        {func(y *story) { prepaid(y); y.price(9000, 5); y.accept(func(*AmendLicense) {}) }, "01-01 5000/5, 06-15 9000/5"},
		"an offer that is dropped":  {func(y *story) { prepaid(y); y.price(20000, 20); y.on("2025-06-17"); y.price(5000, 5) }, "01-01 5000/5, 06-15 5000/20, 06-17 5000/5"},
		"fewer seats":               {func(y *story) { y.price(5000, 0) }, "01-01 5000/5, 07-01 5000/0"},
		"fewer seats in proportion": {func(y *story) { y.price(2000, 2) }, "01-01 5000/5, 06-15 2000/2"},
		"corrected downwards":       {func(y *story) { y.price(500, 5, fromJanuary) }, "01-01 500/5"},
		"corrected upwards":         {func(y *story) { y.price(9000, 5, fromJanuary) }, "01-01 5000/5, 07-01 9000/5"},
		"and accepted so":           {func(y *story) { y.price(9000, 5, fromJanuary); y.accept(fromJanuary) }, "01-01 9000/5"},
		"or only from today":        {func(y *story) { y.price(9000, 5, fromJanuary); y.accept(func(*AmendLicense) {}) }, "01-01 5000/5, 06-15 9000/5"},
		"corrected when it is over": {func(y *story) {
			y.revoke(SetLicenseStatus{})
			y.amend(license.AmendCommitFee, func(c *AmendLicense) { c.Terms.CommitFeeMinor = 500_00; fromJanuary(c) })
		}, "01-01 500/5"},
		"replaced by a dearer one": {func(y *story) { y.revoke(SetLicenseStatus{}); y.replace("2025-06-15", 50000) }, "06-15 5000/5, 07-01 50000/5"},
		"by a cheaper one":         {func(y *story) { y.revoke(SetLicenseStatus{}); y.replace("2025-06-15", 500) }, "06-15 500/5"},
		"by an add-on": {func(y *story) {
			y.revoke(SetLicenseStatus{})
			y.replace("2025-06-15", 50000, func(c *license.Contract) { c.AddOn = true })
		}, "06-15 5000/5, 07-01 50000/5"},
		"in two steps": {func(y *story) {
			prepaid(y)
			y.revoke(SetLicenseStatus{})
			y.paid = Paid{}
			y.replace("2025-06-15", 5000)
			y.price(50000, 5)
		}, "06-15 5000/5, 2026-01-01 50000/5"},
		"after an earlier end": {func(y *story) { prepaid(y); y.end("2025-06-15"); y.replace("2025-06-16", 50000) }, "06-16 5000/5, 2026-01-01 50000/5"},
		"after the agreed end": {func(y *story) {
			prepaid(y)
			y.price(5000, 6)
			y.replace("2026-01-01", 50000, nextYear)
		}, "2026-01-01 50000/5"},
		"a successor that is brought forward": {func(y *story) {
			prepaid(y)
			old := *y
			y.replace("2026-01-01", 50000, nextYear)
			old.revoke(SetLicenseStatus{})
			y.amend(license.AmendStart, func(c *AmendLicense) { c.Terms.StartMillis = dayMillisOf("2025-06-16") })
		}, "06-16 5000/5, 2026-01-01 50000/5"},
		"replaced together with its successor": {func(y *story) {
			prepaid(y)
			y.revoke(SetLicenseStatus{})
			y.replace("2026-01-01", 50000, nextYear)
			y.revoke(SetLicenseStatus{})
			y.replace("2025-06-15", 50000, nextYear)
		}, "06-15 5000/5, 2026-01-01 50000/5"},
		"annulled, day by day": {func(y *story) {
			y.price(3000, 5)
			y.on("2025-07-10")
			y.revoke(SetLicenseStatus{Annul: true})
			y.replace("2025-01-01", 4000)
		}, "01-01 4000/5, 06-15 3000/5, 08-01 4000/5"},
		"a raise ends with the access": {func(y *story) { y.price(9000, 5); y.leave() }, "01-01 5000/5"},
		"also one that counts":         {func(y *story) { y.price(9000, 5); y.on("2025-07-02"); y.leave() }, "01-01 5000/5, 07-01 9000/5, 07-03 5000/5"},
		"unless it was accepted":       {func(y *story) { y.price(9000, 5); y.accept(func(*AmendLicense) {}); y.leave() }, "01-01 5000/5, 06-15 9000/5"},
		"or renewed with":              {func(y *story) { y.price(9000, 5); y.on("2026-01-02"); y.leave() }, "01-01 5000/5, 07-01 9000/5"},
		"but not overnight": {
			func(y *story) { y.on("2025-12-31"); y.price(9000, 5); y.on("2026-01-02"); y.leave() }, "01-01 5000/5, 2026-01-01 9000/5, 2026-01-03 5000/5",
		},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, c.want, tell(t, c.play).prices()) })
	}
}

// TestOrderOfASwapMakesNoDifference generates a dearer add-on before the revocation of the license beside it.
func TestOrderOfASwapMakesNoDifference(t *testing.T) {
	addOn := func(c *license.Contract) { c.AddOn = true }
	const held = "06-15 5000/5, 07-01 50000/5"
	for first, want := range map[int64]string{50_000: held, 60_000: held, 40_000: held, 1000: "06-15 1000/5, 07-01 50000/5"} {
		require.Equal(t, want, tell(t, func(y *story) {
			base := *y
			y.replace("2025-06-15", first, addOn)
			if first != 50_000 {
				y.price(50_000, 5)
			}
			base.revoke(SetLicenseStatus{})
		}).prices(), first)
	}
	require.Equal(t, held, tell(t, func(y *story) {
		y.revoke(SetLicenseStatus{})
		y.replace("2025-06-15", 50_000, addOn)
	}).prices())
}

func TestAddOnReplacesItsLike(t *testing.T) {
	seats := func(n int64) func(*license.Contract) {
		return func(c *license.Contract) { c.AddOn, c.CommitQty, c.Total, c.Cycle = true, n, n+15, core.BillingYearly }
	}
	for name, c := range map[string]struct {
		start      string
		fee, seats int64
		want       string
	}{
		"the large one again":  {"2025-06-15", 4000, 50, "06-15 4000/50"},
		"the small one again":  {"2025-06-15", 300, 2, "06-15 300/2"},
		"the large one dearer": {"2025-06-15", 4100, 50, "06-15 4000/50, 2026-01-01 4100/50"},
		"a later sale":         {"2025-09-01", 9000, 100, "09-01 9000/100"},
	} {
		t.Run(name, func(t *testing.T) {
			y := tell(t, func(y *story) {
				y.paid.InAdvance = true
				y.replace("2025-01-01", 4000, seats(50))
				large := *y
				y.replace("2025-01-01", 300, seats(2))
				large.revoke(SetLicenseStatus{})
				y.revoke(SetLicenseStatus{})
				y.replace(c.start, c.fee, seats(c.seats))
			})
			require.Equal(t, c.want, y.prices())
		})
	}
}

func TestSeatsGoWhenTheRaiseCounts(t *testing.T) {
	y := tell(t, func(y *story) { y.price(5000, 0); y.on("2025-06-30") })
	require.EqualValues(t, 5, y.l.Terms.Granted().CommitQty)
	revision := y.l.Revision
	y.on("2025-07-01")
	require.Equal(t, []any{int64(0), revision + 1, dayMillisOf("2026-01-01")}, []any{y.l.Terms.Granted().CommitQty, y.l.Revision, y.l.dueMillis()})
}

func TestTenantOwesTheTermThatItAgreedTo(t *testing.T) {
	remove := func(y *story, asked, final string, seen ...string) {
		y.on(asked)
		life := y.changeTenant(&ChangeTenant{ID: "mercedes", Status: core.TenantDeleting, GraceMillis: dayMillisOf(final) - dayMillisOf(asked)}).Life
		y.tenantSettled(&TenantSettled{ID: "mercedes", Revision: life.Revision})
		y.on(append(seen, final)[0])
		require.Empty(y.t, outcome(y.beginRemoval(&BeginRemoval{ID: "mercedes"})))
	}
	cycle := func(y *story) {
		y.amend(license.AmendCycle, func(c *AmendLicense) { c.Terms.Cycle = core.BillingYearly })
	}
	renew := func(y *story) { y.amend(license.AmendAutoRenew, func(c *AmendLicense) { c.Terms.AutoRenew = true }) }
	for name, c := range map[string]struct {
		play func(*story)
		want string // the first day that is not owed
	}{
		"the term":              {func(y *story) { y.leave() }, "2026-01-01"},
		"a renewed one":         {func(y *story) { y.on("2026-02-10"); y.leave() }, "2027-01-01"},
		"without an end":        {func(y *story) { y.open(); y.leave() }, "2025-07-01"},
		"and a longer cycle":    {func(y *story) { y.open(); cycle(y); y.leave() }, "2025-07-01"},
		"extended just before":  {func(y *story) { y.end("2030-12-31"); y.leave() }, "2026-01-01"},
		"within the extension":  {func(y *story) { y.end("2030-12-31"); y.on("2026-02-10"); y.leave() }, "2026-03-01"},
		"shortened":             {func(y *story) { y.end("2025-08-31"); y.leave() }, "2025-09-01"},
		"made to renew early":   {func(y *story) { y.end("2025-06-15"); y.on("2025-06-16"); y.leave() }, "2026-06-16"},
		"made to renew":         {func(y *story) { y.l.Terms.AutoRenew = false; renew(y); y.on("2026-01-02"); y.leave() }, "2026-02-01"},
		"deleted":               {func(y *story) { remove(y, "2025-06-20", "2025-07-20") }, "2026-01-01"},
		"deleted in an outage":  {func(y *story) { y.end("2025-12-15"); remove(y, "2025-10-20", "2025-11-19", "2025-12-20") }, "2025-12-16"},
		"revoked by the vendor": {func(y *story) { y.revoke(SetLicenseStatus{}); y.leave() }, "-"},
		"revoked afterwards":    {func(y *story) { y.leave(); y.revoke(SetLicenseStatus{}) }, "2026-01-01"},
		"waived in part":        {func(y *story) { y.leave(); y.revoke(SetLicenseStatus{WaiveMillis: dayMillisOf("2025-09-01")}) }, "2025-09-01"},
		"not lengthened so":     {func(y *story) { y.leave(); y.revoke(SetLicenseStatus{WaiveMillis: dayMillisOf("2029-09-01")}) }, "2026-01-01"},
		"annulled":              {func(y *story) { y.leave(); y.revoke(SetLicenseStatus{Annul: true}) }, "-"},
		"never provisioned":     {func(y *story) { y.l.Synced = 0; y.licenses.ending = nil; y.leave() }, "-"},
		"not begun": {func(y *story) {
			y.replace("2026-01-01", 5000, func(c *license.Contract) { c.EndMillis = dayMillisOf("2036-01-01") })
			y.leave()
		}, "-"},
		"replaced by a longer one": {func(y *story) {
			y.revoke(SetLicenseStatus{})
			y.replace("2025-06-15", 5000, func(c *license.Contract) { c.EndMillis = dayMillisOf("2036-01-01") })
			y.leave()
		}, "2026-01-01"},
	} {
		t.Run(name, func(t *testing.T) {
			y := tell(t, c.play)
			require.Equal(t, []any{core.LicenseRevoked, c.want}, []any{y.l.Status, day(y.l.Deal.OwedMillis)})
		})
	}
}

func TestMovedEndRenewsByTheAgreedTerm(t *testing.T) {
	for last, want := range map[string]string{"2027-01-31": "2028-01-31", "2027-01-20": "2028-01-20"} {
		y := tell(t, func(y *story) { y.on("2026-03-01"); y.end(last); y.on("2027-02-01") })
		require.Equal(t, want, day(y.l.Terms.EndMillis-1))
	}
}

func TestLicenseKnowsWhenItsVendorWasAccepted(t *testing.T) {
	s := visited(t)
	l := s.offer(t, "mercedes")
	s.stamp += 40 * millisPerDay
	s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "mercedes", VendorID: stranger}, &LinkResult{})
	require.Equal(t, s.stamp, l.Deal.AcceptedMillis)
}

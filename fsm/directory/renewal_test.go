package directory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// contractOf returns a delivered license from its first and last day, and words such as "renews".
func contractOf(text string) *License {
	words := strings.Fields(text)
	l := &License{ID: core.LicenseID(words[0]), Status: core.LicenseProvisioned, Revision: 1, Synced: 1}
	l.Terms.StartMillis, l.Terms.Cycle = dayMillisOf(words[0]), core.BillingYearly
	if words[1] != "on" {
		l.Terms.EndMillis = dayMillisOf(words[1]) + millisPerDay
	}
	l.SetLengthFrom(l.Terms.StartMillis, fsm.LatestFormat)
	for _, word := range words[2:] {
		switch word {
		case "renews":
			l.Terms.AutoRenew = true
		case "add-on":
			l.Terms.AddOn, l.Terms.AutoRenew = true, true
		case "again":
			l.Deal.RenewedMillis = l.Terms.StartMillis
		case "waits":
			l.Status, l.Revision, l.Synced = core.LicenseGenerated, 0, 0
		default:
			l.Status = core.LicenseStatus(word)
		}
	}
	return l
}

// sequel says until when a license renews, or why not.
func sequel(l *License) string {
	if !l.Renews() {
		return string(l.Outlook.Lapse)
	}
	return day(l.NextEnd() - 1)
}

func TestWhetherALicenseRenews(t *testing.T) {
	const year, addOn = "2025-01-01 2025-12-31", "2025-03-15 2025-12-31 add-on"
	for name, c := range map[string]struct{ licenses, want string }{ // of the first
		"alone":                         {year + " renews", "2026-12-31"},
		"before a successor":            {year + " renews; 2026-01-01 2026-12-31", "successor"},
		"up to a successor":             {year + " renews; 2026-04-01 2026-12-31", "2026-03-31"},
		"before a distant one":          {year + " renews; 2028-01-01 2028-12-31", "2026-12-31"},
		"before one that waits":         {year + " renews; 2026-01-01 2026-12-31 waits", "2026-12-31"},
		"waiting with its successor":    {year + " renews waits; 2026-01-01 2026-12-31 waits", "successor"},
		"before a revoked one":          {year + " renews; 2026-01-01 2026-12-31 revoked", "2026-12-31"},
		"before an add-on":              {year + " renews; 2026-01-01 2026-12-31 add-on", "2026-12-31"},
		"from a leap day":               {"2028-02-29 2029-02-28 renews", "2030-02-28"},
		"from the 31st":                 {"2028-01-31 2028-02-29 renews", "2028-03-31"},
		"from the 28th to a month end":  {"2027-01-28 2027-02-28 renews", "2027-04-01"},
		"an add-on with its license":    {addOn + "; " + year + " renews", "2026-12-31"},
		"and again":                     {addOn + " again; " + year + " renews", "2026-12-31"},
		"with a suspended one":          {addOn + "; " + year + " renews suspended", "2026-12-31"},
		"with the successor":            {addOn + "; " + year + " renews; 2026-01-01 2027-12-31", "2027-12-31"},
		"with a renewal that bridges":   {addOn + "; " + year + " renews; 2026-04-01 2026-12-31", "2026-03-31"},
		"alone, an add-on":              {addOn, "no_license"},
		"after its license":             {addOn + "; " + year, "no_license"},
		"after a revoked one":           {addOn + "; " + year + " renews revoked", "no_license"},
		"in a gap":                      {addOn + "; " + year + "; 2026-01-02 2026-12-31", "no_license"},
		"beside a successor that waits": {addOn + "; " + year + "; 2026-01-01 2026-12-31 waits", "no_license"},
		"up to the last day sold":       {"2025-03-01 2025-08-31 add-on; " + year, "2025-12-31"},
		"past it, if that renews":       {"2025-03-01 2025-08-31 add-on; " + year + " renews", "2026-02-28"},
		"or is followed":                {"2025-03-01 2025-08-31 add-on; " + year + "; 2026-01-01 2026-01-31", "2026-01-31"},
		"beside one without an end":     {"2025-03-01 2025-08-31 add-on; 2025-01-01 on", "2026-02-28"},
		"month by month":                {"2025-12-01 2025-12-31 add-on again; " + year + " renews", "2026-01-31"},
		"with a monthly license":        {"2025-12-01 2025-12-31 add-on again; 2025-12-01 2025-12-31 renews; 2026-01-20 2026-12-31", "2026-01-19"},
		"sold for the last month":       {"2025-12-01 2025-12-31 add-on; " + year + " renews", "2026-12-31"},
	} {
		var p Product
		for text := range strings.SplitSeq(c.licenses, ";") {
			p = append(p, contractOf(text))
		}
		p[0].Outlook = p.Outlooks(false)[0]
		require.Equal(t, c.want, sequel(p[0]), name)
		if renews := p[0].Renews(); renews && p[0].Synced > 0 {
			require.Equal(t, core.LapseLeaving, p.Outlooks(true)[0].Lapse, name)
		}
	}
}

// sold generates a variant of the sample and, unless it is to wait, delivers it.
func (s *state) sold(text string) *License {
	terms := contractOf(text)
	r := s.generated(func(c *GenerateLicense) {
		c.Terms.StartMillis, c.Terms.EndMillis, c.Terms.AutoRenew, c.Terms.AddOn = terms.Terms.StartMillis, terms.Terms.EndMillis, terms.Terms.AutoRenew, terms.Terms.AddOn
		c.AutoProvision = terms.Synced > 0
		c.Decision = &Decision{Revision: s.licenses.beside(s.licenses.byID[firstLicense]).revision(s.out.Format()), Deal: Deal{OwnPrice: true}}
	})
	s.review(r)
	return s.synced(s.licenses.byID[r.License.ID])
}

func (s *state) synced(l *License) *License {
	s.review(s.licenseSynced(&LicenseSynced{ID: l.ID, Revision: l.Revision}))
	return l
}

// reach lets time pass until the morning of a day.
func (s *state) reach(text string) {
	s.advance(dayMillisOf(text) + 1000)
	s.review(s.endLicenses(&EndLicenses{Limit: MaxEndings}))
}

func standing(l *License) string { return fmt.Sprint(l.Status, " until ", day(l.Terms.EndMillis-1)) }

func TestSuccessorLeavesTheFlagAlone(t *testing.T) {
	s, l := provisioned()
	next := s.sold("2026-01-01 2026-12-31")
	require.True(t, l.Terms.AutoRenew)
	require.Equal(t, Outlook{Lapse: core.LapseSuccessor, MaxMillis: next.Terms.StartMillis, Other: next.ID}, l.Outlook)
	require.True(t, l.lags(), "its group has to learn that")
	require.Empty(t, s.licenses.unannounced)

	s.changeLicense(s.synced(l), func() { l.Deal.AnnouncedMillis = l.Terms.EndMillis })
	r := s.setLicenseStatus(&SetLicenseStatus{VendorID: l.VendorID, ID: next.ID, Status: core.LicenseRevoked, Annul: true})
	s.review(r)
	require.Equal(t, []core.LicenseID{l.ID}, r.Revised)
	require.Equal(t, []*License{l}, s.licenses.unannounced, "the tenant doesn't expect the renewal any more")
	s.reach("2026-01-01")
	require.Equal(t, "provisioned until 2026-12-31", standing(l))
}

func TestLateSuccessorEndsTheBridge(t *testing.T) {
	for _, unfit := range []bool{true, false} {
		s, l := provisioned()
		next := s.sold("2026-01-01 2026-12-31 renews waits")
		s.changeLicense(next, func() { next.Unfit = unfit })
		s.reach("2026-01-11")
		require.Equal(t, "provisioned until 2026-12-31", standing(l))
		require.Equal(t, core.OK, s.provisionLicense(&ProvisionLicense{VendorID: l.VendorID, ID: next.ID, CRMAccount: next.Account()}).Code)
		require.Equal(t, "provisioned until 2026-12-31", standing(l), "the group may still refuse it")
		s.synced(next)
		s.reach("2026-01-11")
		require.Equal(t, "expired until 2026-01-10", standing(l))
		require.Equal(t, "2026-01-11", day(next.Deal.AcceptedMillis), "no day is charged twice")
		require.Nil(t, s.licenses.beside(l).Holder(next, &next.Terms, fsm.LatestFormat), "it can be amended")
		s.reach("2027-01-01")
		require.Equal(t, "provisioned until 2027-12-31", standing(next))
	}
}

func TestLicenseThatDidNotFitCostsFromItsDelivery(t *testing.T) {
	s, l := provisioned()
	next := s.sold("2026-01-01 2026-12-31 waits")
	provision := &ProvisionLicense{VendorID: l.VendorID, ID: next.ID, CRMAccount: next.Account()}
	s.provisionLicense(provision)
	s.licenseFailed(&LicenseFailed{ID: next.ID, Revision: next.Revision, Code: core.PlanLimitExceeded})
	s.reach("2026-01-11")
	require.Equal(t, core.OK, s.provisionLicense(provision).Code)
	s.reach("2026-01-14")
	require.Equal(t, "2026-01-14", day(s.synced(next).Deal.AcceptedMillis))
	require.Equal(t, "provisioned until 2026-01-13", standing(l))
}

func TestSuccessorThatHasEndedWhileItWaitedEndsNothing(t *testing.T) {
	s, l := provisioned()
	next := s.sold("2026-01-01 2026-03-31 waits")
	s.changeLicense(next, func() { next.Unfit, next.Refused = true, 1 })
	s.reach("2026-03-31")
	s.tryUnfit(l.TenantID)
	s.reach("2026-04-01")
	s.synced(next)
	s.reach("2026-04-01")
	require.Equal(t, "provisioned until 2026-12-31, expired until 2026-03-31, 2027-12-31", standing(l)+", "+standing(next)+", "+sequel(l))
}

func TestSuccessorThatIsDeliveredInTimeKeepsItsDistance(t *testing.T) {
	s, l := provisioned()
	next := s.sold("2026-07-01 2026-12-31 waits")
	s.reach("2026-03-01")
	s.provisionLicense(&ProvisionLicense{VendorID: l.VendorID, ID: next.ID, CRMAccount: next.Account()})
	earlier := s.synced(next).Terms
	require.Equal(t, "provisioned until 2026-06-30", standing(l))
	earlier.StartMillis = dayMillisOf("2026-05-01")
	require.Same(t, l, s.licenses.beside(l).Holder(next, &earlier, fsm.LatestFormat))
}

func TestAddOnMustMatchOnlyTheLicensesBesideIt(t *testing.T) {
	s, l := provisioned()
	next := s.sold("2026-01-01 2026-12-31")
	next.Terms.Currency = "USD"
	terms := next.Terms
	terms.AddOn = true
	require.Nil(t, s.licenses.beside(l).Mismatch(nil, &terms, midYear))
	terms.StartMillis -= millisPerDay
	require.NotNil(t, s.licenses.beside(l).Mismatch(nil, &terms, midYear))
}

func TestNothingRenewsForALeaver(t *testing.T) {
	s, l := provisioned()
	addOn, ended := s.sold("2025-07-01 2025-12-31 add-on"), s.sold("2025-07-01 2025-12-20 add-on")
	s.changeLicense(ended, func() { ended.Terms.AutoRenew = false })
	coming := s.sold("2026-01-02 2026-03-31 add-on")
	s.reach("2025-12-15")
	s.review(s.changeTenant(&ChangeTenant{ID: l.TenantID, Status: core.TenantDeleting, GraceMillis: 30 * millisPerDay}))
	require.Equal(t, "leaving leaving", sequel(l)+" "+sequel(addOn))
	require.Len(t, s.unprovisioned(&List{}).Licenses, 3, "or its leases would outlast the term")
	s.reach("2026-01-05")
	require.Equal(t, "expired until 2025-12-31, expired until 2025-12-31", standing(l)+", "+standing(addOn))

	require.Equal(t, []bool{false, true}, []bool{addOn.Deal.Forgone, coming.Deal.Forgone})
	s.review(s.changeTenant(&ChangeTenant{ID: l.TenantID, Cancel: true}))
	require.False(t, coming.Deal.Forgone)
	s.reach("2026-01-05")
	require.Equal(t, "provisioned until 2026-12-31, provisioned until 2026-12-31", standing(l)+", "+standing(addOn))
	require.Equal(t, "expired until 2025-12-20", standing(ended))
}

func TestTermsThatAreLongPastEndInOrder(t *testing.T) {
	s, l := provisioned()
	addOn, weekly := s.sold("2025-07-01 2025-12-31 add-on"), s.sold("2025-07-01 2025-07-07 add-on")
	s.sold("2028-04-01 2028-06-30")
	s.reach("2029-01-01")
	require.Equal(t, "expired until 2028-03-31", standing(l))
	require.Equal(t, "expired until 2028-06-30", standing(addOn))
	require.Equal(t, "expired until 2028-06-30", standing(weekly))
	require.Empty(t, weekly.Deal.Cycles)
}

type fifthFormat struct{ discard }

func (fifthFormat) Format() fsm.Format { return 5 }

func TestLicensesOfFormat5RenewByTheFacts(t *testing.T) {
	s, l := provisioned()
	s.review(nil)
	s.writeTo(fifthFormat{})
	addOn, leap := s.sold("2025-07-01 2025-12-31 add-on"), s.sold("2028-02-29 2029-02-28 renews")
	require.False(t, l.Terms.AutoRenew, "its successor has turned that off")
	require.Equal(t, "2026-06-30 2030-03-01", sequel(addOn)+" "+sequel(leap))

	s.writeTo(discard{})
	s.beginOutlooks()
	require.False(t, l.Terms.AutoRenew)
	require.Equal(t, "no_license 2030-02-28", sequel(addOn)+" "+sequel(leap))
	require.True(t, addOn.lags())
}

func TestRenewalBeginsACycle(t *testing.T) {
	for name, c := range map[string]struct {
		contract string
		fromDay  bool
		renewals []string
		want     string // the cycles, and the end of the last
	}{
		"off the first day":  {"2027-07-15 2028-01-31", true, []string{"2028-02-01"}, "2028-02-01/1 2029-02-01"},
		"and on it again":    {"2027-07-15 2028-01-31", true, []string{"2028-02-01", "2029-02-01", "2031-02-01"}, "2028-02-01/1 2031-02-01/1 2032-02-01"},
		"in a short month":   {"2027-08-31 2028-02-28", true, []string{"2028-02-29"}, "2028-02-29/31 2029-02-28"},
		"by calendar months": {"2027-04-16 2028-04-15", false, []string{"2028-04-16", "2029-04-16"}, "2028-04-16/1 2029-04-16/1 2030-04-01"},
	} {
		l, got := contractOf(c.contract), ""
		l.Terms.CycleFromDay = c.fromDay
		for _, at := range c.renewals {
			l.BeginCycle(dayMillisOf(at))
		}
		for _, cycle := range l.Deal.Cycles {
			got += fmt.Sprintf("%s/%d ", day(cycle.FromMillis), cycle.MonthDay)
		}
		require.Equal(t, c.want, got+day(l.CycleEnd(dayMillisOf(c.renewals[len(c.renewals)-1]))), name)
	}
}

func TestAddOnKeepsItsLengthBesideALicenseThatHasRenewedEarly(t *testing.T) {
	l, addOn := contractOf("2027-06-01 2027-08-31 renews"), contractOf("2027-08-01 2027-08-31 add-on")
	l.Deal.RenewedMillis, l.Terms.EndMillis = dayMillisOf("2027-07-17"), dayMillisOf("2027-10-17")
	addOn.Outlook = Product{addOn, l}.Outlooks(false)[0]
	require.Equal(t, "2027-09-30", sequel(addOn))
}

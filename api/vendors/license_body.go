package vendors

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Parts shared by the bodies for generating and amending licenses. Omitted members are nil.
type (
	bodyPricing struct {
		CommitFee  *json.RawMessage `json:"commit_fee_monthly"`
		OverageFee *json.RawMessage `json:"overage_per_use"`
		Currency   *string          `json:"currency"`
	}
	bodyEntitlement struct {
		Total      *int64              `json:"total_licenses"`
		CommitQty  *int64              `json:"commit_qty"`
		MaxOverage *int64              `json:"max_overage"`
		Pricing    bodyPricing         `json:"pricing"`
		SeatTerms  bodySeatTerms       `json:"seat_terms"`
		Metering   *wire.ShownMetering `json:"metering"`
		Weights    *[]wire.ShownWeight `json:"weights"`
		Attributes *map[string]string  `json:"attributes"`
	}
	bodyContract struct {
		Start       *string         `json:"start_date"`
		End         json.RawMessage `json:"end_date"` // null: none
		AutoRenew   *bool           `json:"auto_renew"`
		Renewal     *core.Renewal   `json:"renewal"` // as replies have it; it is an answer, and changes nothing
		Cycle       *string         `json:"billing_cycle"`
		CycleStart  *string         `json:"cycle_start"`
		BilledUntil json.RawMessage `json:"billed_until"` // null: none
	}
)

// newLicense is the body of POST /api/v1/licenses/generate.
type newLicense struct {
	OpportunityID string `json:"crm_opportunity_id"`
	Customer      struct {
		CRMAccount   string `json:"crm_account_id"`
		Name         string `json:"name"`
		TenantID     string `json:"tenant_id"`
		NewTenant    bool   `json:"new_tenant"`
		ContactEmail string `json:"contact_email"`
	} `json:"customer"`
	Product struct {
		ID      string `json:"id"`
		Name    string `json:"name"`
		Version string `json:"version"`
	} `json:"product"`
	Entitlement   bodyEntitlement `json:"entitlement"`
	Contract      bodyContract    `json:"contract"`
	AutoProvision *bool           `json:"auto_provision"`
	AddOn         bool            `json:"add_on"`
}

// check returns the request, and the errors in its fields. Checks that need the directory are
// not made here.
func (n *newLicense) check() (g directory.GenerateLicense, contact license.Notice, w problem.Fields) {
	w.Check(core.ValidateForeignID(n.OpportunityID) != nil, "crm_opportunity_id", core.ErrForeignID.Error())
	w.Check(core.ValidateCRMAccount(n.Customer.CRMAccount) != nil, "customer/crm_account_id", core.ErrCRMAccount.Error())
	checkName(&w, n.Customer.Name, "customer/name", true)
	tenant := core.TenantID(strings.ToLower(n.Customer.TenantID))
	w.Check(tenant != "" && tenant.Validate() != nil, "customer/tenant_id", core.ErrTenantID.Error())
	contact.Email = w.Contact(n.Customer.ContactEmail, "customer/contact_email")
	w.Check(core.ValidateID(n.Product.ID) != nil, "product/id", core.ErrID.Error())
	checkName(&w, n.Product.Name, "product/name", false)
	checkName(&w, n.Product.Version, "product/version", false)
	g = directory.GenerateLicense{
		OpportunityID: n.OpportunityID, ProductID: core.ProductID(n.Product.ID), ProductName: n.Product.Name,
		CRMAccount: n.Customer.CRMAccount, Company: n.Customer.Name, TenantID: tenant,
		AutoProvision: n.AutoProvision == nil || *n.AutoProvision,
	}
	if g.ProductName == "" {
		g.ProductName = n.Product.ID
	}
	t := &g.Terms
	t.Constraint, t.AddOn = n.Product.Version, n.AddOn
	t.Total = readSeats(&w, n.Entitlement.Total, "total_licenses")
	t.CommitQty = readSeats(&w, n.Entitlement.CommitQty, "commit_qty")
	t.MaxOverage = readSeats(&w, n.Entitlement.MaxOverage, "max_overage")
	pricing := &n.Entitlement.Pricing
	if pricing.Currency == nil {
		w.Check(true, "entitlement/pricing/currency", "is missing")
	} else {
		t.Currency = core.Currency(*pricing.Currency)
		_, err := t.Currency.Decimals()
		w.Check(err != nil, "entitlement/pricing/currency", core.ErrCurrency.Error())
	}
	t.CommitFeeMinor = w.Money(pricing.CommitFee, t.Currency, "entitlement/pricing/commit_fee_monthly")
	t.OverageFeeMinor = w.Money(pricing.OverageFee, t.Currency, "entitlement/pricing/overage_per_use")
	w.Check(n.Contract.Start == nil, "contract/start_date", "is missing")
	w.Check(n.Contract.End == nil, "contract/end_date", "is missing")
	t.StartMillis, _ = w.Day(n.Contract.Start, "contract/start_date")
	t.EndMillis, _ = readEnd(&w, n.Contract.End)
	t.AutoRenew = n.Contract.AutoRenew != nil && *n.Contract.AutoRenew
	t.Cycle = readCycle(&w, n.Contract.Cycle)
	t.CycleFromDay = readCycleStart(&w, n.Contract.CycleStart)
	t.BilledMillis = readBilled(&w, n.Contract.BilledUntil)
	t.Seats, _ = readSeatTerms(&w, &n.Entitlement, g.ProductID)
	return g, contact, w
}

// complete adds to a checked request whose it is, which terms it declines to inherit, and its hash.
func (n *newLicense) complete(c *edge.Call, g *directory.GenerateLicense, contact license.Notice) {
	_, stated := readSeatTerms(new(problem.Fields), &n.Entitlement, g.ProductID)
	g.Without = stated & g.Terms.Seats.Defaults()
	if n.Customer.NewTenant && g.TenantID == "" {
		g.TenantID = core.Placeholder(c.Vendor, g.CRMAccount)
	}
	g.VendorID = c.Vendor
	g.RequestHash = hashGeneration(g, contact)
}

// hashGeneration hashes a decoded request, so that equivalent requests have the same hash. It
// may be compared with hashes made long ago, so the text of a request must never change: a new member is
// added to it only if it is set.
func hashGeneration(g *directory.GenerateLicense, contact license.Notice) [32]byte {
	t := &g.Terms
	text := fmt.Appendf(nil, "1 %q %q %q %q %q %q %q %q %d %d %d %d %d %q %d %d %t %q %t",
		g.VendorID, g.OpportunityID, g.ProductID, g.ProductName, g.CRMAccount, g.Company, g.TenantID,
		t.Constraint, t.Total, t.CommitQty, t.MaxOverage, t.CommitFeeMinor, t.OverageFeeMinor, t.Currency,
		t.StartMillis, t.EndMillis, t.AutoRenew, string(t.Cycle)+" "+contact.Email, g.AutoProvision)
	s := t.Seats
	s.Weights, s.Attributes = "", ""
	graces := license.SeatTerms{ExpiryGrace: s.ExpiryGrace, RevocationGrace: s.RevocationGrace}
	if s != graces {
		text = fmt.Appendf(text, " %d %d %d %d %d %d %d %d", s.Share, s.LingerSeconds, s.BorrowDays, s.NamedUsers, s.NamedChangeDays,
			s.Metering.Unit, s.Metering.FreeMinutes, s.Metering.IncludedUses)
	}
	if t.AddOn || graces != (license.SeatTerms{}) {
		text = fmt.Appendf(text, " %t %d %d", t.AddOn, s.ExpiryGrace, s.RevocationGrace)
	}
	if t.BilledMillis != 0 || t.CycleFromDay {
		text = fmt.Appendf(text, " billed %d %t", t.BilledMillis, t.CycleFromDay)
	}
	if s != t.Seats {
		text = fmt.Appendf(text, " weights %q %q", t.Seats.Weights, t.Seats.Attributes)
	}
	if without := g.Without & (license.AmendWeights | license.AmendAttributes); without != 0 { // releases have hashed other defaults like omissions
		text = fmt.Appendf(text, " without %d", without)
	}
	return sha256.Sum256(text)
}

// changedLicense is the body of PATCH /api/v1/licenses/{id}.
type changedLicense struct {
	Product struct {
		Version *string `json:"version"`
	} `json:"product"`
	Entitlement bodyEntitlement `json:"entitlement"`
	Contract    bodyContract    `json:"contract"`
	AddOn       *bool           `json:"add_on"` // only as it is
	CorrectFrom *string         `json:"correct_from"`
	Effective   *string         `json:"effective_date"`
}

// check returns the amendment, and the errors in its fields.
func (n *changedLicense) check(of *directory.License) (a directory.AmendLicense, w problem.Fields) {
	t, currency := &a.Terms, of.Terms.Currency
	t.Seats, a.Fields = readSeatTerms(&w, &n.Entitlement, of.ProductID)
	if v := n.Product.Version; v != nil {
		checkName(&w, *v, "product/version", false)
		t.Constraint, a.Fields = *v, a.Fields|license.AmendConstraint
	}
	for _, seats := range []struct {
		sent  *int64
		name  string
		into  *int64
		field license.AmendFields
	}{
		{n.Entitlement.Total, "total_licenses", &t.Total, license.AmendTotal},
		{n.Entitlement.CommitQty, "commit_qty", &t.CommitQty, license.AmendCommitQty},
		{n.Entitlement.MaxOverage, "max_overage", &t.MaxOverage, license.AmendMaxOverage},
	} {
		if seats.sent != nil {
			*seats.into, a.Fields = readSeats(&w, seats.sent, seats.name), a.Fields|seats.field
		}
	}
	pricing := &n.Entitlement.Pricing
	w.Check(pricing.Currency != nil && *pricing.Currency != string(currency), "entitlement/pricing/currency", "can't change: it is %s", string(currency))
	if pricing.CommitFee != nil {
		t.CommitFeeMinor, a.Fields = w.Money(pricing.CommitFee, currency, "entitlement/pricing/commit_fee_monthly"), a.Fields|license.AmendCommitFee
	}
	if pricing.OverageFee != nil {
		t.OverageFeeMinor, a.Fields = w.Money(pricing.OverageFee, currency, "entitlement/pricing/overage_per_use"), a.Fields|license.AmendOverageFee
	}
	if first, ok := w.Day(n.Contract.Start, "contract/start_date"); ok {
		t.StartMillis, a.Fields = first, a.Fields|license.AmendStart
	}
	if end, ok := readEnd(&w, n.Contract.End); ok {
		t.EndMillis, a.Fields = end, a.Fields|license.AmendEnd
	}
	if n.Contract.AutoRenew != nil {
		t.AutoRenew, a.Fields = *n.Contract.AutoRenew, a.Fields|license.AmendAutoRenew
	}
	if n.Contract.Cycle != nil {
		t.Cycle, a.Fields = readCycle(&w, n.Contract.Cycle), a.Fields|license.AmendCycle
	}
	if n.Contract.BilledUntil != nil {
		t.BilledMillis, a.Fields = readBilled(&w, n.Contract.BilledUntil), a.Fields|license.AmendBilled
	}
	if from, ok := w.Day(n.CorrectFrom, "correct_from"); ok {
		a.FromMillis = max(1, from) // 0 is none
		const corrigible = license.AmendCommitFee | license.AmendOverageFee | license.AmendCommitQty | license.AmendEnd
		w.Check(a.Fields&corrigible == 0, "correct_from", "needs a price, commit_qty or end_date to correct")
	}
	if from, ok := w.Day(n.Effective, "effective_date"); ok {
		a.EffectiveMillis = max(1, from)
		w.Check(a.FromMillis != 0 && a.FromMillis != a.EffectiveMillis, "effective_date", "must be the same day as correct_from")
	}
	return a, w
}

// checkName checks a name chosen by people.
func checkName(w *problem.Fields, value, member string, required bool) {
	if value != "" || required {
		w.Text(member, value, core.MaxNameLength)
	}
}

func readSeats(w *problem.Fields, sent *int64, name string) int64 {
	if sent == nil {
		w.Check(true, "entitlement/"+name, "is missing")
		return 0
	}
	w.Check(*sent < 0 || *sent > core.MaxSeats, "entitlement/"+name, "must be 0 to %d", core.MaxSeats)
	return *sent
}

// endless is the day that SAP and others write where a contract has no end.
const endless = "9999-12-31"

// readEnd parses a contract's last day and returns the first millisecond after it; 0: it has no end.
// It returns false if there is none in the body.
func readEnd(w *problem.Fields, sent json.RawMessage) (int64, bool) {
	var day *string
	switch {
	case sent == nil:
		return 0, false
	case json.Unmarshal(sent, &day) != nil:
		w.Check(true, "contract/end_date", "must be a string, or null for a contract without an end")
		return 0, false
	case day == nil || strings.HasPrefix(*day, endless):
		return 0, true
	}
	last, ok := w.Day(day, "contract/end_date")
	return last + wire.MillisPerDay, ok
}

func readCycle(w *problem.Fields, sent *string) core.BillingCycle {
	if sent == nil {
		return core.BillingMonthly
	}
	cycle := core.BillingCycle(*sent)
	w.Check(!cycle.Valid(), "contract/billing_cycle", "must be monthly, quarterly or yearly")
	return cycle
}

// readCycleStart reports whether cycles are counted from the contract's first day.
func readCycleStart(w *problem.Fields, sent *string) bool {
	w.Check(sent != nil && *sent != wire.CycleFromMonth && *sent != wire.CycleFromDay, "contract/cycle_start", "must be month or start_date")
	return sent != nil && *sent == wire.CycleFromDay
}

// readBilled parses billed_until and returns the first millisecond after it; 0: there is none.
func readBilled(w *problem.Fields, sent json.RawMessage) int64 {
	var day *string
	if sent != nil && json.Unmarshal(sent, &day) != nil {
		day = new("") // which is no day
	}
	last, ok := w.Day(day, "contract/billed_until")
	if !ok {
		return 0
	}
	return last + wire.MillisPerDay
}

func showLicense(c *edge.Call, l *directory.License) wire.ShownLicense {
	now := c.Shard.Now().UnixMilli()
	offer := wire.ShowOffer(l, now)
	shown := wire.ShownLicense{
		LicenseID: l.ID, OpportunityID: l.OpportunityID, Status: l.Status, AddOn: offer.AddOn,
		Customer: wire.ShownLicensee{CRMAccount: l.Account(), Name: l.Company, TenantID: l.TenantID, TenantURL: c.URLs.TenantURL(l.TenantID)},
		Product:  offer.Product, Entitlement: offer.Entitlement, Contract: offer.Contract,
		PackageURL: packageURL(c, l.ID),
		CreatedAt:  wire.TimeText(l.CreatedMillis), ProvisionedAt: wire.TimeText(l.ProvisionedMillis),
		SuspendedAt: wire.TimeText(l.SuspendedMillis), RevokedAt: wire.TimeText(l.RevokedMillis),
		OwedUntil: wire.LastDayText(l.Deal.OwedMillis), Annulled: l.Deal.Annulled, Inherited: deal.Inherited(l),
	}
	if deal.Waits(l, now) {
		shown.InForce = wire.ShowInForce(l, now)
	}
	if l.IsOffer() {
		shown.OfferUntil = wire.LastDayText(l.Deal.OfferMillis)
	}
	for _, item := range l.Deal.Items {
		if item.RefusedMillis != 0 {
			shown.Refusals = append(shown.Refusals, wire.ShownRefusal{Kind: item.Kind, At: wire.TimeText(item.RefusedMillis)})
		}
	}
	return shown
}

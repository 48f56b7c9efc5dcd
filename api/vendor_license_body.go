package api

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// millisPerDay is the length of a UTC day.
const millisPerDay = 24 * 60 * 60 * 1000

// Parts shared by the bodies for generating and amending licenses. Omitted members are nil.
type (
	bodyPricing struct {
		CommitFee  *json.RawMessage `json:"commit_fee_monthly"`
		OverageFee *json.RawMessage `json:"overage_per_use"`
		Currency   *string          `json:"currency"`
	}
	bodyEntitlement struct {
		Total      *int64         `json:"total_licenses"`
		CommitQty  *int64         `json:"commit_qty"`
		MaxOverage *int64         `json:"max_overage"`
		Pricing    bodyPricing    `json:"pricing"`
		SeatTerms  bodySeatTerms  `json:"seat_terms"`
		Metering   *shownMetering `json:"metering"`
	}
	bodyContract struct {
		Start     *string         `json:"start_date"`
		End       json.RawMessage `json:"end_date"` // null: none
		AutoRenew *bool           `json:"auto_renew"`
		Cycle     *string         `json:"billing_cycle"`
	}
)

// newLicense is the body of POST /api/v1/licenses/generate.
type newLicense struct {
	OpportunityID string `json:"crm_opportunity_id"`
	Customer      struct {
		CRMAccount   string `json:"crm_account_id"`
		Name         string `json:"name"`
		TenantID     string `json:"tenant_id"`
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
}

// check returns the request, and the errors in its fields. Checks that need the directory are
// not made here.
func (n *newLicense) check() (g directory.GenerateLicense, contact license.Notice, w fieldErrors) {
	w.check(core.ValidateForeignID(n.OpportunityID) != nil, "crm_opportunity_id", core.ErrForeignID.Error())
	w.check(core.ValidateCRMAccount(n.Customer.CRMAccount) != nil, "customer/crm_account_id", core.ErrCRMAccount.Error())
	w.name(n.Customer.Name, "customer/name", true)
	tenant := core.TenantID(strings.ToLower(n.Customer.TenantID))
	w.check(tenant != "" && tenant.Validate() != nil, "customer/tenant_id", core.ErrTenantID.Error())
	contact.Email = w.contact(n.Customer.ContactEmail, "customer/contact_email")
	w.check(core.ValidateID(n.Product.ID) != nil, "product/id", core.ErrID.Error())
	w.name(n.Product.Name, "product/name", false)
	w.name(n.Product.Version, "product/version", false)
	g = directory.GenerateLicense{
		OpportunityID: n.OpportunityID, ProductID: core.ProductID(n.Product.ID), ProductName: n.Product.Name,
		CRMAccount: n.Customer.CRMAccount, Company: n.Customer.Name, TenantID: tenant,
		AutoProvision: n.AutoProvision == nil || *n.AutoProvision,
	}
	if g.ProductName == "" {
		g.ProductName = n.Product.ID
	}
	t := &g.Terms
	t.Constraint = n.Product.Version
	t.Total = w.seats(n.Entitlement.Total, "total_licenses")
	t.CommitQty = w.seats(n.Entitlement.CommitQty, "commit_qty")
	t.MaxOverage = w.seats(n.Entitlement.MaxOverage, "max_overage")
	pricing := &n.Entitlement.Pricing
	if pricing.Currency == nil {
		w.check(true, "entitlement/pricing/currency", "is missing")
	} else {
		t.Currency = core.Currency(*pricing.Currency)
		_, err := t.Currency.Decimals()
		w.check(err != nil, "entitlement/pricing/currency", core.ErrCurrency.Error())
	}
	t.CommitFeeMinor = w.money(pricing.CommitFee, t.Currency, "entitlement/pricing/commit_fee_monthly")
	t.OverageFeeMinor = w.money(pricing.OverageFee, t.Currency, "entitlement/pricing/overage_per_use")
	w.check(n.Contract.Start == nil, "contract/start_date", "is missing")
	w.check(n.Contract.End == nil, "contract/end_date", "is missing")
	t.StartMillis, _ = w.day(n.Contract.Start, "contract/start_date")
	t.EndMillis, _ = w.end(n.Contract.End)
	t.AutoRenew = n.Contract.AutoRenew != nil && *n.Contract.AutoRenew
	t.Cycle = w.cycle(n.Contract.Cycle)
	t.Seats, _ = w.seatTerms(&n.Entitlement)
	return g, contact, w
}

// hashGeneration hashes a decoded request, so that equivalent requests have the same hash. It
// may be compared with hashes made long ago, so its format must never change.
func hashGeneration(g *directory.GenerateLicense, contact license.Notice) [32]byte {
	t := &g.Terms
	text := fmt.Appendf(nil, "1 %q %q %q %q %q %q %q %q %d %d %d %d %d %q %d %d %t %q %t",
		g.VendorID, g.OpportunityID, g.ProductID, g.ProductName, g.CRMAccount, g.Company, g.TenantID,
		t.Constraint, t.Total, t.CommitQty, t.MaxOverage, t.CommitFeeMinor, t.OverageFeeMinor, t.Currency,
		t.StartMillis, t.EndMillis, t.AutoRenew, string(t.Cycle)+" "+contact.Email, g.AutoProvision)
	if s := &t.Seats; *s != (license.SeatTerms{}) {
		text = fmt.Appendf(text, " %d %d %d %d %d %d %d %d", s.Share, s.LingerSeconds, s.BorrowDays, s.NamedUsers, s.NamedChangeDays,
			s.Metering.Unit, s.Metering.FreeMinutes, s.Metering.IncludedUses)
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
}

// check returns the amendment, and the errors in its fields.
func (n *changedLicense) check(currency core.Currency) (a directory.AmendLicense, w fieldErrors) {
	t := &a.Terms
	t.Seats, a.Fields = w.seatTerms(&n.Entitlement)
	if v := n.Product.Version; v != nil {
		w.name(*v, "product/version", false)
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
			*seats.into, a.Fields = w.seats(seats.sent, seats.name), a.Fields|seats.field
		}
	}
	pricing := &n.Entitlement.Pricing
	w.check(pricing.Currency != nil && *pricing.Currency != string(currency), "entitlement/pricing/currency", "can't change: it is "+string(currency))
	if pricing.CommitFee != nil {
		t.CommitFeeMinor, a.Fields = w.money(pricing.CommitFee, currency, "entitlement/pricing/commit_fee_monthly"), a.Fields|license.AmendCommitFee
	}
	if pricing.OverageFee != nil {
		t.OverageFeeMinor, a.Fields = w.money(pricing.OverageFee, currency, "entitlement/pricing/overage_per_use"), a.Fields|license.AmendOverageFee
	}
	if first, ok := w.day(n.Contract.Start, "contract/start_date"); ok {
		t.StartMillis, a.Fields = first, a.Fields|license.AmendStart
	}
	if end, ok := w.end(n.Contract.End); ok {
		t.EndMillis, a.Fields = end, a.Fields|license.AmendEnd
	}
	if n.Contract.AutoRenew != nil {
		t.AutoRenew, a.Fields = *n.Contract.AutoRenew, a.Fields|license.AmendAutoRenew
	}
	if n.Contract.Cycle != nil {
		t.Cycle, a.Fields = w.cycle(n.Contract.Cycle), a.Fields|license.AmendCycle
	}
	return a, w
}

// shownLicense is a license in replies to its vendor.
type shownLicense struct {
	LicenseID     core.LicenseID     `json:"license_id"`
	OpportunityID string             `json:"crm_opportunity_id"`
	Status        core.LicenseStatus `json:"status"`
	Customer      shownLicensee      `json:"customer"`
	Product       licensedProduct    `json:"product"`
	Entitlement   shownEntitlement   `json:"entitlement"`
	Contract      shownContract      `json:"contract"`
	Pool          *shownPool         `json:"pool,omitempty"`
	ThisMonth     *shownMonth        `json:"this_month,omitempty"`
	PackageURL    string             `json:"package_url"`
	CreatedAt     *string            `json:"created_at"`
	ProvisionedAt *string            `json:"provisioned_at"`
	SuspendedAt   *string            `json:"suspended_at"`
	RevokedAt     *string            `json:"revoked_at"`
}

type shownLicensee struct {
	CRMAccount string        `json:"crm_account_id"`
	Name       string        `json:"name"`
	TenantID   core.TenantID `json:"tenant_id"`
	TenantURL  string        `json:"tenant_url"`
}

type licensedProduct struct {
	ID      core.ProductID `json:"id"`
	Name    string         `json:"name"`
	Version *string        `json:"version"`
}

type shownEntitlement struct {
	Total      int64        `json:"total_licenses"`
	CommitQty  int64        `json:"commit_qty"`
	MaxOverage int64        `json:"max_overage"`
	Pricing    shownPricing `json:"pricing"`
	shownTerms
}

type shownPricing struct {
	CommitFee  json.Number    `json:"commit_fee_monthly"`
	OverageFee json.Number    `json:"overage_per_use"`
	Currency   core.Currency  `json:"currency"`
	Former     *formerPricing `json:"former,omitempty"`
}

// formerPricing counts until its last day, and what was raised counts after that.
type formerPricing struct {
	CommitFee  json.Number `json:"commit_fee_monthly"`
	OverageFee json.Number `json:"overage_per_use"`
	Until      *string     `json:"until"`
}

func showPricing(t *license.Terms, f *license.FormerFees, nowMillis int64) *shownPricing {
	money := func(minor int64) json.Number {
		return json.Number(core.Money{Minor: minor, Currency: t.Currency}.String())
	}
	shown := &shownPricing{CommitFee: money(t.CommitFeeMinor), OverageFee: money(t.OverageFeeMinor), Currency: t.Currency}
	if max(nowMillis, t.StartMillis) < f.UntilMillis {
		shown.Former = &formerPricing{money(f.CommitFeeMinor), money(f.OverageFeeMinor), dateText(f.UntilMillis - 1)}
	}
	return shown
}

type shownContract struct {
	Start     *string           `json:"start_date"`
	End       *string           `json:"end_date"`
	AutoRenew bool              `json:"auto_renew"`
	Cycle     core.BillingCycle `json:"billing_cycle"`
}

// shownPool is a license's current use, according to the tenant's group.
type shownPool struct {
	InUse        int64 `json:"in_use"`
	CommitInUse  int64 `json:"commit_in_use"`
	OverageInUse int64 `json:"overage_in_use"`
	Available    int64 `json:"available"`
	Waiting      int64 `json:"waiting,omitempty"`
	Held         int64 `json:"held,omitempty"`
	Reserved     int64 `json:"reserved,omitempty"`
	Borrowed     int64 `json:"borrowed,omitempty"`
}

// shownMonth is the overage charged so far in the current month (UTC), less what was taken
// back.
type shownMonth struct {
	OverageUses int64       `json:"overage_checkouts"`
	OverageCost json.Number `json:"overage_cost"`
}

func (c *call) showLicense(l *directory.License) shownLicense {
	t := &l.Terms
	pricing := showPricing(&t.Terms, &t.Former, c.server.shard.Now().UnixMilli())
	shown := shownLicense{
		LicenseID: l.ID, OpportunityID: l.OpportunityID, Status: l.Status,
		Customer:    shownLicensee{l.Account(), l.Company, l.TenantID, c.server.TenantURL(l.TenantID)},
		Product:     licensedProduct{ID: l.ProductID, Name: l.ProductName},
		Entitlement: shownEntitlement{t.Total, t.CommitQty, t.MaxOverage, *pricing, showSeatTerms(&t.Seats)},
		Contract:    shownContract{dateText(t.StartMillis), nil, t.AutoRenew, t.Cycle},
		PackageURL:  c.packageURL(l.ID),
		CreatedAt:   timeText(l.CreatedMillis), ProvisionedAt: timeText(l.ProvisionedMillis),
		SuspendedAt: timeText(l.SuspendedMillis), RevokedAt: timeText(l.RevokedMillis),
	}
	if t.Constraint != "" {
		shown.Product.Version = &t.Constraint
	}
	if t.EndMillis != 0 {
		shown.Contract.End = dateText(t.EndMillis - 1) // the last day
	}
	return shown
}

// name checks a name chosen by people.
func (w *fieldErrors) name(value, member string, required bool) {
	if value != "" || required {
		w.text(member, value, core.MaxNameLength)
	}
}

// contact checks an optional e-mail address.
func (w *fieldErrors) contact(text, member string) string {
	if text == "" {
		return ""
	}
	email, err := notify.NormalizeEmail(text)
	w.check(err != nil, member, core.ErrEmail.Error())
	return email
}

// validMessage reports whether a text may be the message of a notification.
func validMessage(text string) bool {
	for _, r := range text {
		if r < ' ' && r != '\n' && r != '\t' || r == 0x7f {
			return false
		}
	}
	return utf8.RuneCountInString(text) <= core.MaxNoticeMessage
}

func (w *fieldErrors) seats(sent *int64, name string) int64 {
	if sent == nil {
		w.check(true, "entitlement/"+name, "is missing")
		return 0
	}
	w.check(*sent < 0 || *sent > core.MaxSeats, "entitlement/"+name, "must be 0 to "+strconv.Itoa(core.MaxSeats))
	return *sent
}

// money parses an amount from its JSON text. It reports no error for an unknown currency,
// which has already been reported.
func (w *fieldErrors) money(sent *json.RawMessage, currency core.Currency, member string) int64 {
	if sent == nil {
		w.check(true, member, "is missing")
		return 0
	}
	if _, err := currency.Decimals(); err != nil {
		return 0
	}
	m, err := core.ParseMoney(string(*sent), currency)
	if err != nil {
		w.check(true, member, err.Error())
	}
	return m.Minor
}

// day parses a date and returns its first millisecond, or false if there is none. Programs that
// have no dates write midnight; its zone doesn't matter, since a day is meant.
func (w *fieldErrors) day(sent *string, member string) (int64, bool) {
	if sent == nil {
		return 0, false
	}
	date, midnight, _ := strings.Cut(strings.TrimSpace(*sent), "T")
	at, err := time.Parse(time.DateOnly, date)
	if err != nil || !midnightOnly.MatchString(midnight) || at.Year() < license.MinYear || at.Year() > license.MaxYear {
		w.check(true, member, "must be a day as 2025-12-31, of the years 1970 to 9999")
		return 0, false
	}
	return at.UnixMilli(), true
}

// midnightOnly matches what may follow a date and its T.
var midnightOnly = regexp.MustCompile(`^(00:00(:00(\.0+)?)?(Z|[+-]\d\d:?\d\d)?)?$`)

// endless is the day that SAP and others write where a contract has no end.
const endless = "9999-12-31"

// end parses a contract's last day and returns the first millisecond after it; 0: it has no end.
// It returns false if there is none in the body.
func (w *fieldErrors) end(sent json.RawMessage) (int64, bool) {
	var day *string
	switch {
	case sent == nil:
		return 0, false
	case json.Unmarshal(sent, &day) != nil:
		w.check(true, "contract/end_date", "must be a string, or null for a contract without an end")
		return 0, false
	case day == nil || strings.HasPrefix(*day, endless):
		return 0, true
	}
	last, ok := w.day(day, "contract/end_date")
	return last + millisPerDay, ok
}

func (w *fieldErrors) cycle(sent *string) core.BillingCycle {
	if sent == nil {
		return core.BillingMonthly
	}
	cycle := core.BillingCycle(*sent)
	w.check(!cycle.Valid(), "contract/billing_cycle", "must be monthly, quarterly or yearly")
	return cycle
}

package wire

import (
	"encoding/json"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ShownLicense is a license in replies to its vendor.
type ShownLicense struct {
	LicenseID     core.LicenseID     `json:"license_id"`
	OpportunityID string             `json:"crm_opportunity_id"`
	Status        core.LicenseStatus `json:"status"`
	AddOn         bool               `json:"add_on,omitempty"`
	Customer      ShownLicensee      `json:"customer"`
	Product       LicensedProduct    `json:"product"`
	Entitlement   shownEntitlement   `json:"entitlement"`
	Contract      ShownContract      `json:"contract"`
	Pool          *ShownPool         `json:"pool,omitempty"`
	ThisMonth     *ShownMonth        `json:"this_month,omitempty"`
	PackageURL    string             `json:"package_url"`
	CreatedAt     *string            `json:"created_at"`
	ProvisionedAt *string            `json:"provisioned_at"`
	SuspendedAt   *string            `json:"suspended_at"`
	RevokedAt     *string            `json:"revoked_at"`
	OwedUntil     *string            `json:"owed_until,omitempty"`
	Annulled      bool               `json:"annulled,omitempty"`
	InForce       *ShownInForce      `json:"in_force,omitempty"`
	Inherited     []string           `json:"inherited,omitempty"`
	OfferUntil    *string            `json:"offer_until,omitempty"`
	Refusals      []ShownRefusal     `json:"refusals,omitempty"`
	Quote         *core.Quote        `json:"quote,omitempty"`
}

// ShownInForce is what still applies while a change waits.
type ShownInForce struct {
	Until       *string          `json:"until"`
	Product     LicensedProduct  `json:"product"`
	Entitlement shownEntitlement `json:"entitlement"`
}

// ShowInForce shows what applies at a time at which a change waits.
func ShowInForce(l *directory.License, now int64) *ShownInForce {
	kept := *l
	kept.Terms = l.InForce(now)
	shown := ShowOffer(&kept, now)
	return &ShownInForce{LastDayText(l.Terms.Former.UntilMillis), shown.Product, shown.Entitlement}
}

// ShownRefusal is an item that the customer has refused.
type ShownRefusal struct {
	Kind core.ItemKind `json:"kind"`
	At   *string       `json:"refused_at"`
}

// ShownLicensee is the customer of a license.
type ShownLicensee struct {
	CRMAccount string        `json:"crm_account_id"`
	Name       string        `json:"name"`
	TenantID   core.TenantID `json:"tenant_id"`
	TenantURL  string        `json:"tenant_url"`
}

// LicensedProduct is the product of a license.
type LicensedProduct struct {
	ID      core.ProductID `json:"id"`
	Name    string         `json:"name"`
	Version *string        `json:"version"`
}

type shownEntitlement struct {
	Total      int64        `json:"total_licenses"`
	CommitQty  int64        `json:"commit_qty"`
	MaxOverage int64        `json:"max_overage"`
	Pricing    ShownPricing `json:"pricing"`
	ShownTerms
}

// ShownPricing is what a license costs.
type ShownPricing struct {
	CommitFee  json.Number    `json:"commit_fee_monthly"`
	OverageFee json.Number    `json:"overage_per_use"`
	Currency   core.Currency  `json:"currency"`
	Former     *formerPricing `json:"former,omitempty"`
}

// formerPricing counts until its last day, and what was raised counts after that.
type formerPricing struct {
	CommitFee   json.Number `json:"commit_fee_monthly"`
	OverageFee  json.Number `json:"overage_per_use"`
	Until       *string     `json:"until"`
	CommitQty   *int64      `json:"commit_qty,omitempty"`
	NextQty     *int64      `json:"next_commit_qty,omitempty"`
	CorrectFrom *string     `json:"correct_from,omitempty"`
}

// ShowPricing shows a license's prices as they are at a time.
func ShowPricing(t *license.Terms, f *license.FormerFees, nowMillis int64) *ShownPricing {
	money := func(minor int64) json.Number {
		return json.Number(core.Money{Minor: minor, Currency: t.Currency}.String())
	}
	shown := &ShownPricing{CommitFee: money(t.CommitFeeMinor), OverageFee: money(t.OverageFeeMinor), Currency: t.Currency}
	if max(nowMillis, t.StartMillis) < f.UntilMillis {
		shown.Former = &formerPricing{CommitFee: money(f.CommitFeeMinor), OverageFee: money(f.OverageFeeMinor), Until: LastDayText(f.UntilMillis)}
	}
	return shown
}

// With adds what a change that waits has besides the fees.
func (p *ShownPricing) With(r license.Raise) *ShownPricing {
	if p.Former != nil && r.FormerQty != r.NextQty {
		p.Former.CommitQty, p.Former.NextQty = &r.FormerQty, &r.NextQty
	}
	if p.Former != nil && r.FromMillis != 0 {
		p.Former.CorrectFrom = DateText(r.FromMillis)
	}
	return p
}

// LastDayText returns the day that ends at a midnight, or nil for 0.
func LastDayText(endMillis int64) *string {
	if endMillis == 0 {
		return nil
	}
	return DateText(endMillis - 1)
}

// The values of contract.cycle_start.
const (
	CycleFromMonth = "month"
	CycleFromDay   = "start_date"
)

// ShownContract is how long a license lasts, and how it is billed.
type ShownContract struct {
	Start       *string           `json:"start_date"`
	End         *string           `json:"end_date"`
	AutoRenew   bool              `json:"auto_renew"`
	Renewal     *core.Renewal     `json:"renewal,omitempty"`
	Cycle       core.BillingCycle `json:"billing_cycle"`
	CycleStart  string            `json:"cycle_start,omitempty"`
	BilledUntil *string           `json:"billed_until,omitempty"`
}

// ShownPool is a license's current use, according to the tenant's group.
type ShownPool struct {
	InUse        int64 `json:"in_use"`
	CommitInUse  int64 `json:"commit_in_use"`
	OverageInUse int64 `json:"overage_in_use"`
	Available    int64 `json:"available"`
	Waiting      int64 `json:"waiting,omitempty"`
	Held         int64 `json:"held,omitempty"`
	Reserved     int64 `json:"reserved,omitempty"`
	Borrowed     int64 `json:"borrowed,omitempty"`
}

// ShownMonth is the overage charged so far in the current month (UTC), less what was taken
// back.
type ShownMonth struct {
	OverageUses int64       `json:"overage_checkouts"`
	OverageCost json.Number `json:"overage_cost"`
}

// ShownOffer is a license that waits for the tenant to accept its vendor.
type ShownOffer struct {
	LicenseID   core.LicenseID   `json:"license_id"`
	Product     LicensedProduct  `json:"product"`
	Entitlement shownEntitlement `json:"entitlement"`
	Contract    ShownContract    `json:"contract"`
	AddOn       bool             `json:"add_on,omitempty"`
}

// ShowOffer shows a license's terms as they are at a time, in Unix milliseconds.
func ShowOffer(l *directory.License, now int64) ShownOffer {
	t := &l.Terms
	shown := ShownOffer{
		l.ID, LicensedProduct{ID: l.ProductID, Name: l.ProductName},
		shownEntitlement{t.Total, t.CommitQty, t.MaxOverage, *ShowPricing(&t.Terms, &t.Former, now).With(t.Raise), ShowSeatTerms(&t.Seats)},
		ShownContract{DateText(t.StartMillis), LastDayText(t.EndMillis), t.AutoRenew, deal.Renewal(l), t.Cycle, "", LastDayText(t.BilledMillis)}, t.AddOn,
	}
	if t.Constraint != "" {
		shown.Product.Version = &t.Constraint
	}
	if t.CycleFromDay {
		shown.Contract.CycleStart = CycleFromDay
	}
	return shown
}

// ShowPool shows how many of a license's seats are in use.
func ShowPool(s *license.LicenseState) ShownPool {
	pool := core.Pool{Commit: s.CommitInUse, Overage: s.OverageInUse}
	return ShownPool{pool.InUse(), pool.Commit, pool.Overage, s.Available(), s.Waiting, s.Held, s.Reserved, s.Borrowed}
}

// ShownTerms are a license's seat terms, metering, weights and attributes in replies. Each is nil if it is the default.
type ShownTerms struct {
	SeatTerms  *ShownSeatTerms `json:"seat_terms,omitempty"`
	Metering   *ShownMetering  `json:"metering,omitempty"`
	Weights    []ShownWeight   `json:"weights,omitempty"`
	Attributes json.RawMessage `json:"attributes,omitempty"`
}

// ShownWeight is an item of entitlement.weights, in bodies too.
type ShownWeight struct {
	ProductID core.ProductID `json:"product_id"`
	Units     *int64         `json:"units"`
	Version   string         `json:"version,omitempty"`
}

// ShownSeatTerms is what a vendor allows with a license's seats.
type ShownSeatTerms struct {
	Share           string `json:"share"`
	LingerSeconds   int32  `json:"linger_seconds"`
	BorrowDays      int32  `json:"max_borrow_days"`
	NamedUsers      int32  `json:"named_users"`
	NamedChangeDays int32  `json:"named_user_change_days"`
	ExpiryGrace     *int32 `json:"expiry_grace_seconds,omitempty"`
	RevocationGrace *int32 `json:"revocation_grace_seconds,omitempty"`
}

// ShownMetering is entitlement.metering, in bodies too.
type ShownMetering struct {
	By           string `json:"by"`
	Period       string `json:"period,omitempty"`
	FreeMinutes  int64  `json:"free_minutes"`
	IncludedUses int64  `json:"included_uses"`
}

// ShowSeatTerms shows seat terms and metering, and leaves out what is not set.
func ShowSeatTerms(s *license.SeatTerms) (shown ShownTerms) {
	if *s != (license.SeatTerms{Metering: s.Metering, Weights: s.Weights, Attributes: s.Attributes}) {
		shown.SeatTerms = &ShownSeatTerms{
			core.ShareNames[s.Share], s.LingerSeconds, s.BorrowDays, s.NamedUsers, s.NamedChangeDays, showGrace(s.ExpiryGrace), showGrace(s.RevocationGrace),
		}
	}
	if m := s.Metering; m != (license.Metering{}) {
		by, period := m.Unit.Metering()
		shown.Metering = &ShownMetering{by, period, int64(m.FreeMinutes), int64(m.IncludedUses)}
	}
	for _, w := range s.Weights.List() {
		shown.Weights = append(shown.Weights, ShownWeight{w.ProductID, &w.Units, w.Versions})
	}
	if s.Attributes != "" {
		shown.Attributes = json.RawMessage(s.Attributes)
	}
	return shown
}

// showGrace returns a grace's seconds, or nil unless the vendor has set it.
func showGrace(g license.Grace) *int32 {
	if g == 0 {
		return nil
	}
	return new(max(0, int32(g)))
}

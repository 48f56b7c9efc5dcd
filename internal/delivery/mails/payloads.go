package mails

import (
	"encoding/json"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Token is the JSON payload of mail.welcome, mail.invite and mail.reset.
type Token struct {
	TenantID  core.TenantID `json:"tenant_id,omitempty"`
	VendorID  core.VendorID `json:"vendor_id,omitempty"` // for vendors' users
	TenantURL string        `json:"tenant_url"`          // or the vendors' host
	Company   string        `json:"company,omitempty"`
	UserID    core.UserID   `json:"user_id"`
	Email     string        `json:"email"`
	Name      string        `json:"name"`
	Role      core.Role     `json:"role"`
	InvitedBy string        `json:"invited_by,omitempty"`
	Token     string        `json:"token"`
	ExpiresAt Time          `json:"expires_at"`
}

// Account is the JSON payload of mail.account.
type Account struct {
	TenantID  core.TenantID `json:"tenant_id,omitempty"`
	VendorID  core.VendorID `json:"vendor_id,omitempty"` // for vendors' users
	TenantURL string        `json:"tenant_url"`          // or the vendors' host
	UserID    core.UserID   `json:"user_id"`
	Email     string        `json:"email"`
	Name      string        `json:"name"`
	Event     string        `json:"event"`
	Address   string        `json:"address,omitempty"` // of the client that caused it
	At        Time          `json:"at"`
	Passkeys  []string      `json:"passkeys,omitempty"` // names of those that it is about
}

// SignUpInvitation is the JSON payload of mail.sign_up_invitation.
type SignUpInvitation struct {
	BaseURL    string        `json:"base_url"`
	Customer   core.TenantID `json:"customer_tenant_id"`
	Company    string        `json:"company"`
	Email      string        `json:"email"`
	Name       string        `json:"name,omitempty"`
	VendorName string        `json:"vendor_name"`
	Language   string        `json:"language,omitempty"`
	Count      int64         `json:"count"`
	Plan       core.Plan     `json:"plan,omitempty"`
	// Without a token, the licenses wait for a sign-up as Customer.
	Token     string          `json:"token,omitempty"`
	ExpiresAt Time            `json:"expires_at,omitempty"`
	Offers    json.RawMessage `json:"offers,omitempty"` // a list of Offer, of the first licenses

	NoSignUps bool `json:"no_sign_ups,omitempty"` // never stored: the node that sends the mail adds it
}

// Offer has the whole terms of a license. Days are YYYY-MM-DD.
type Offer struct {
	Product      string            `json:"product_name"`
	Versions     string            `json:"version"`
	AddOn        bool              `json:"add_on"`
	Units        bool              `json:"units"` // the seats are units of a pool with weights
	CommitQty    int64             `json:"commit_qty"`
	OverageQty   int64             `json:"overage_qty"`
	Currency     core.Currency     `json:"currency"`
	CommitFee    json.Number       `json:"commit_fee_monthly"`
	UseFee       json.Number       `json:"overage_per_use"`
	TermFee      json.Number       `json:"term_fee"` // the commit fees up to LastDay
	FirstDay     string            `json:"start_date"`
	LastDay      string            `json:"end_date"` // empty: it has no end
	Renews       bool              `json:"auto_renew"`
	Cycle        core.BillingCycle `json:"billing_cycle"`
	BilledUntil  string            `json:"billed_until"`
	Meter        core.OverageUnit  `json:"meter"`
	FreeMinutes  int32             `json:"free_minutes"`
	IncludedUses int32             `json:"included_uses"`
	Share        core.Share        `json:"share"`
	Linger       int32             `json:"linger_seconds"`
	BorrowDays   int32             `json:"max_borrow_days"`
	NamedUsers   int32             `json:"named_users"`
	NamedDays    int32             `json:"named_user_change_days"`
	Weights      string            `json:"weights"` // such as "mesher 10, solver 25 <=2027"
	Attributes   string            `json:"attributes"`
}

// VendorLink is the JSON payload of mail.vendor_linked and mail.vendor_asks.
type VendorLink struct {
	TenantID   core.TenantID `json:"tenant_id"`
	TenantURL  string        `json:"tenant_url"`
	UserID     core.UserID   `json:"user_id"`
	Email      string        `json:"email"`
	Name       string        `json:"name"`
	VendorID   core.VendorID `json:"vendor_id"`
	VendorName string        `json:"vendor_name"`
	Domain     string        `json:"domain,omitempty"`
}

// Provisioned is the JSON payload of mail.provisioned. The recipient is a user, or a
// license's contact, who may not be one.
type Provisioned struct {
	TenantID   core.TenantID        `json:"tenant_id"`
	TenantURL  string               `json:"tenant_url"`
	UserID     core.UserID          `json:"user_id,omitempty"`
	Email      string               `json:"email"`
	Name       string               `json:"name,omitempty"`
	Message    string               `json:"message,omitempty"`   // written by the vendor
	VendorID   core.VendorID        `json:"vendor_id,omitempty"` // if the same for all licenses
	VendorName string               `json:"vendor_name,omitempty"`
	Licenses   []ProvisionedLicense `json:"licenses"` // the first ones
	Count      int                  `json:"count"`    // of all licenses
}

// ProvisionedLicense is a line of Provisioned. A contact is not told the fees.
type ProvisionedLicense struct {
	ID         core.LicenseID  `json:"license_id"`
	Product    string          `json:"product_name"`
	Seats      int64           `json:"total_licenses"`
	CommitQty  int64           `json:"commit_qty"`
	MaxOverage int64           `json:"max_overage"`
	Currency   core.Currency   `json:"currency,omitempty"`
	CommitFee  json.Number     `json:"commit_fee_monthly,omitempty"`
	UseFee     json.Number     `json:"overage_per_use,omitempty"`
	Quote      json.RawMessage `json:"quote,omitempty"` // a core.Quote
	Units      bool            `json:"units,omitempty"` // its seats are units of a pool with weights
	From       string          `json:"from,omitempty"`  // its first day, if that is yet to come
}

// Quoted is the JSON payload of mail.change: a vendor has changed a license, or offers one.
type Quoted struct {
	TenantURL  string          `json:"tenant_url"`
	UserID     core.UserID     `json:"user_id"`
	Email      string          `json:"email"`
	Name       string          `json:"name"`
	VendorName string          `json:"vendor_name"`
	LicenseID  core.LicenseID  `json:"license_id"`
	Product    string          `json:"product_name"`
	Offer      bool            `json:"offer,omitempty"`
	Ended      bool            `json:"ended,omitempty"`  // it has ended the license, or lowered the fees of one that is over
	Renews     bool            `json:"renews,omitempty"` // it is about to renew automatically
	Quote      json.RawMessage `json:"quote"`            // a core.Quote
}

// Restored is the JSON payload of mail.restored.
type Restored struct {
	TenantID  core.TenantID `json:"tenant_id"`
	TenantURL string        `json:"tenant_url"`
	UserID    core.UserID   `json:"user_id"`
	Email     string        `json:"email"`
	Name      string        `json:"name"`
	VendorID  core.VendorID `json:"vendor_id,omitempty"` // whose account it is
	AsOf      Time          `json:"as_of"`               // the lost period begins
	At        Time          `json:"at"`                  // and ends
}

// PriceRaise is the JSON payload of mail.price_raise.
type PriceRaise struct {
	TenantID        core.TenantID  `json:"tenant_id"`
	TenantURL       string         `json:"tenant_url"`
	UserID          core.UserID    `json:"user_id"`
	Email           string         `json:"email"`
	Name            string         `json:"name"`
	VendorID        core.VendorID  `json:"vendor_id"`
	VendorName      string         `json:"vendor_name"`
	LicenseID       core.LicenseID `json:"license_id"`
	Product         string         `json:"product_name"`
	Currency        core.Currency  `json:"currency"`
	CommitFee       json.Number    `json:"commit_fee_monthly"`
	CommitFeeBefore json.Number    `json:"commit_fee_before"`
	UseFee          json.Number    `json:"overage_per_use"`
	UseFeeBefore    json.Number    `json:"overage_before"`
	From            string         `json:"from"` // the first day on which it counts
	CommitQty       int64          `json:"commit_qty,omitempty"`
	CommitQtyBefore int64          `json:"commit_qty_before,omitempty"` // 0: no seats are taken away
	CorrectFrom     string         `json:"correct_from,omitempty"`      // a past day from which the fee counts if it is accepted
}

// EndMoved is the JSON payload of mail.end_moved. A day is empty for a contract without an end.
type EndMoved struct {
	TenantURL     string         `json:"tenant_url"`
	UserID        core.UserID    `json:"user_id"`
	Email         string         `json:"email"`
	Name          string         `json:"name"`
	VendorName    string         `json:"vendor_name"`
	LicenseID     core.LicenseID `json:"license_id"`
	Product       string         `json:"product_name"`
	LastDay       string         `json:"end_date"`
	LastDayBefore string         `json:"end_date_before"`
	Renews        bool           `json:"auto_renew"`
}

// PlanFee is the JSON payload of mail.plan_fee.
type PlanFee struct {
	TenantURL string        `json:"tenant_url"`
	UserID    core.UserID   `json:"user_id"`
	Email     string        `json:"email"`
	Name      string        `json:"name"`
	Currency  core.Currency `json:"currency"`
	Fee       json.Number   `json:"price_monthly"`
	From      string        `json:"from"` // the first day on which it counts

	NoSignUps bool `json:"no_sign_ups,omitempty"` // never stored: the node that sends the mail adds it
}

// Warning is the payload of the event overage.warning, and part of the mail's.
type Warning struct {
	TenantID  core.TenantID  `json:"tenant_id"`
	LicenseID core.LicenseID `json:"license_id"`
	VendorID  core.VendorID  `json:"vendor_id"`
	ProductID core.ProductID `json:"product_id"`
	Product   string         `json:"product_name"`
	KeyID     core.KeyID     `json:"key_id,omitempty"` // if it is a key's cap
	Period    string         `json:"period"`
	Meter     Meter          `json:"meter"`
	Percent   int64          `json:"percent"`
	Used      json.Number    `json:"used"`
	Limit     json.Number    `json:"limit"`
	Currency  core.Currency  `json:"currency,omitempty"` // if Meter is cost
	Units     bool           `json:"units,omitempty"`    // Used and Limit are units of a pool with weights
}

// Overage is the JSON payload of mail.overage_warning.
type Overage struct {
	Warning
	Spent
	TenantURL string      `json:"tenant_url"`
	UserID    core.UserID `json:"user_id"`
	Email     string      `json:"email"`
	Name      string      `json:"name"`
}

// Spent is what a product's overage has cost this month. The machine leaves it empty, and the outbox fills it in.
type Spent struct {
	Amount json.Number   `json:"spent,omitempty"`
	In     core.Currency `json:"spent_in,omitempty"`
}

// Budget is the JSON payload of mail.budget.
type Budget struct {
	TenantID  core.TenantID   `json:"tenant_id"`
	TenantURL string          `json:"tenant_url"`
	UserID    core.UserID     `json:"user_id"`
	Email     string          `json:"email"`
	Name      string          `json:"name"`
	Budgets   []ReachedBudget `json:"budgets"` // the first ones
	Count     int             `json:"count"`   // of all that have reached a mark
}

// ReachedBudget is a line of Budget.
type ReachedBudget struct {
	Axis     core.CostAxis `json:"by"`
	Name     string        `json:"name"`
	Percent  int64         `json:"percent"`
	Spent    json.Number   `json:"spent"`
	Amount   json.Number   `json:"amount"`
	Currency core.Currency `json:"currency"`
}

// SeatRequest is the JSON payload of mail.seat_request and mail.seat_answer.
type SeatRequest struct {
	TenantURL  string         `json:"tenant_url"`
	UserID     core.UserID    `json:"user_id"`
	Email      string         `json:"email"`
	Name       string         `json:"name"`
	Party      string         `json:"party"` // the customer or the vendor
	LicenseID  core.LicenseID `json:"license_id"`
	Product    string         `json:"product_name"`
	Status     string         `json:"status"`
	BeforeQty  int64          `json:"commit_qty_before"`
	CommitQty  int64          `json:"commit_qty"`
	GrantedQty int64          `json:"granted_commit_qty,omitempty"`
	AskedBy    string         `json:"asked_by"`
	Message    string         `json:"message,omitempty"`
	Currency   core.Currency  `json:"currency,omitempty"`
	CommitFee  json.Number    `json:"commit_fee_monthly,omitempty"`
	From       string         `json:"from,omitempty"`       // the day from which a raised fee counts
	SeatsFrom  string         `json:"seats_from,omitempty"` // likewise for seats that wait
	Units      bool           `json:"units,omitempty"`      // the seats are units of a pool with weights
}

// SeatFree is the JSON payload of mail.seat_free.
type SeatFree struct {
	TenantURL string         `json:"tenant_url"`
	UserID    core.UserID    `json:"user_id"`
	Email     string         `json:"email"`
	Name      string         `json:"name"`
	LicenseID core.LicenseID `json:"license_id"`
	Product   string         `json:"product_name"`
	Overage   bool           `json:"overage"` // no committed seat is free
}

// Alert is the payload of events about an alert, and part of the mail's.
type Alert struct {
	TenantID    core.TenantID    `json:"tenant_id"`
	TenantURL   string           `json:"tenant_url"`
	ID          string           `json:"alert_id"`
	Rule        core.AlertRule   `json:"rule"`
	Status      core.AlertStatus `json:"status"`
	Count       int64            `json:"count"`
	At          Time             `json:"occurred_at"`
	KeyID       core.KeyID       `json:"api_key_id,omitempty"`
	AppName     string           `json:"app_name,omitempty"`
	LicenseID   core.LicenseID   `json:"license_id,omitempty"`
	ProductID   core.ProductID   `json:"product_id,omitempty"`
	Product     string           `json:"product_name,omitempty"`
	User        string           `json:"user,omitempty"`
	Hostname    string           `json:"hostname,omitempty"`
	Address     string           `json:"ip_address,omitempty"`
	Fingerprint string           `json:"fingerprint,omitempty"`
	New         []string         `json:"new,omitempty"` // members above that the key never had before
	Value       int64            `json:"value,omitempty"`
	Usual       int64            `json:"usual,omitempty"`
	Asker       string           `json:"asked_by,omitempty"`
	LeaseID     string           `json:"lease_id,omitempty"`
	// Fleet says that the key is for machines whose names change, such as pods and CI runners.
	Fleet bool `json:"changing_hostnames,omitempty"`
	// MoreHeldBack says that the hour's limit is reached: further alerts like this one send no messages.
	MoreHeldBack bool `json:"more_held_back,omitempty"`
}

// TestRule is the rule of the Alert with which Slack and PagerDuty are tested.
const TestRule core.AlertRule = "test"

// AlertMail is the JSON payload of mail.alert.
type AlertMail struct {
	Alert
	UserID core.UserID `json:"user_id"`
	Email  string      `json:"email"`
	Name   string      `json:"name"`
}

// Weekly is the JSON payload of mail.weekly. The machine passes Today on as it gets it, without decoding it.
type Weekly[T any] struct {
	TenantURL string      `json:"tenant_url"`
	UserID    core.UserID `json:"user_id"`
	Email     string      `json:"email"`
	Name      string      `json:"name"`
	Today     T           `json:"today"`

	NoSignUps bool `json:"no_sign_ups,omitempty"` // never stored: the node that sends the mail adds it
}

// OperatorsWeek is the JSON payload of mail.operators_week, likewise.
type OperatorsWeek[T any] struct {
	Email string `json:"email"`
	Week  T      `json:"week"`
}

// BillingChanged is the JSON payload of mail.billing_changed.
type BillingChanged struct {
	VendorID  core.VendorID `json:"vendor_id"`
	TenantURL string        `json:"tenant_url"` // the vendors' host
	UserID    core.UserID   `json:"user_id,omitempty"`
	Email     string        `json:"email"` // may be empty if the vendor is the operators' own
	Name      string        `json:"name,omitempty"`
	Actor     string        `json:"actor"`
	Address   string        `json:"address,omitempty"` // of the client that caused it
	At        Time          `json:"at"`
	Changes   []Change      `json:"changes"`
}

// ServiceChanges is the JSON payload of mail.service_changes.
type ServiceChanges struct {
	TenantURL string      `json:"tenant_url"`
	UserID    core.UserID `json:"user_id"`
	Email     string      `json:"email"`
	Name      string      `json:"name"`
	Count     int         `json:"count"`
	Changes   []Change    `json:"changes"` // the first ones
}

// Change is a line of BillingChanged or ServiceChanges.
type Change struct {
	Setting string `json:"setting"` // its member in the API
	Before  string `json:"before"`
	After   string `json:"after"`
	// Only in ServiceChanges. Erasures find people by the names of these members.
	Of    string `json:"email,omitempty"` // the user or service account whose setting it is
	Actor string `json:"actor,omitempty"`
}

// Invoice is the JSON payload of mail.invoice. All else is read from the invoice when the mail is sent.
type Invoice struct {
	TenantURL string `json:"tenant_url"` // the vendors' host
	Email     string `json:"email"`
	InvoiceID string `json:"invoice_id"`
}

// Meter is what a warning is about.
type Meter string

// The meters.
const (
	MeterSeats Meter = "seats" // overage seats in use at once
	MeterUses  Meter = "uses"  // overage uses charged in the month
	MeterCost  Meter = "cost"  // overage charged in the month
)

package core

import (
	"encoding/json"
	"time"
)

// Severity says how soon something needs somebody.
type Severity string

// The severities, the most pressing first.
const (
	SeverityUrgent  Severity = "urgent"  // people can't work now
	SeverityWarning Severity = "warning" // they won't, or it costs money, if nobody acts
	SeverityInfo    Severity = "info"
)

// TodayKind says what a TodayItem is about, and so which of its fields are set.
type TodayKind string

// What needs a customer's people.
const (
	TodaySeatsShort    TodayKind = "seats_short"    // People found no seat today, or are Waiting
	TodaySeatsFull     TodayKind = "seats_full"     // no seat is free, and nobody has missed one today
	TodayOverageDenied TodayKind = "overage_denied" // Count checkouts were refused today by the tenant's own rule
	TodayKeyLimited    TodayKind = "key_limited"    // a rate limit has refused Count checkouts
	TodayLimitNear     TodayKind = "limit_near"     // the tenant's limit of a Size is Percent used
	TodayCapNear       TodayKind = "cap_near"       // a monthly cap on overage is Percent used
	TodayBudgetNear    TodayKind = "budget_near"    // the month's Budget is Percent spent
	TodaySeatsWanted   TodayKind = "seats_wanted"   // Count users ask for seats that others hold
	TodayVendorWaits   TodayKind = "vendor_waits"   // a vendor waits to be accepted
	TodayPriceRaised   TodayKind = "price_raised"   // Count licenses have a change scheduled for Date, the first perhaps to Seats for Amount
	TodayTakenOver     TodayKind = "taken_over"     // on Date the license's pool takes a product over from the pool with that Name
	TodayRefusable     TodayKind = "refusable"      // Count licenses have an item with a price, the first of which can be refused up to Date
	TodaySeatsGranted  TodayKind = "seats_granted"  // the vendor has answered a request for Wanted committed seats with Seats
	TodaySeatsDeclined TodayKind = "seats_declined" // the vendor has declined a request for Wanted committed seats
	TodayDetailsWanted TodayKind = "details_wanted" // a seller holds invoices for want of addresses, and the tenant has entered none
	TodayAlertsOpen    TodayKind = "alerts_open"    // Count alerts are open, and one of them is no item of its own
	TodayAlertsLost    TodayKind = "alerts_lost"    // the Service behind an endpoint doesn't take alerts, for a Reason

	TodayCheckoutsRefused TodayKind = "checkouts_refused" // Count checkouts got a Code, for a Cause, and no other item says so
	TodayExpires          TodayKind = "expires"           // Count of What, the first by Name, expire on Date, which is in Days
	TodayExpired          TodayKind = "expired"           // they have expired, on Date

	TodayOverageWhileWaiting TodayKind = "overage_while_waiting" // declining overage for checkouts that wait would have saved Amount this month
	TodayOverageWhileKept    TodayKind = "overage_while_kept"    // so would declining it while committed seats are kept

	TodayLeavers         TodayKind = "leavers"          // so many People have left, and still hold or have made something
	TodayGroupsUnstated  TodayKind = "groups_unstated"  // the provider did not state the groups of so many People at their latest log-in
	TodayGroupsUndecided TodayKind = "groups_undecided" // rules exclude or limit groups of the provider, but not people of whom it has said nothing
	TodayOwnerKept       TodayKind = "owner_kept"       // the provider has failed to deactivate or delete the last owner
)

// What needs a vendor's people.
const (
	TodaySeatsRequested TodayKind = "seats_requested" // a customer asks for Wanted committed seats in place of Seats
	TodayNotSignedUp    TodayKind = "not_signed_up"   // Count licenses wait for their customer to sign up
	TodayNotAccepted    TodayKind = "not_accepted"    // Count licenses wait for their customer to accept the vendor
	TodayRefused        TodayKind = "refused"         // on Date the customer has refused an item of the kind What of Count licenses, or has "ended" them
	TodayDraftsOpen     TodayKind = "drafts_open"     // the invoices of the month that begins on Date wait as drafts
	TodayInvoicesFailed TodayKind = "invoices_failed" // Count invoices could not be delivered

	TodayChangeScheduled TodayKind = "change_scheduled" // as TodayPriceRaised
	TodayInvoicingPaused TodayKind = "invoicing_paused" // since a restore, until the next number is confirmed
	TodayInvoicingSetup  TodayKind = "invoicing_setup"  // the vendor has not said who issues its invoices, or lacks details for them
	TodayDraftsHeld      TodayKind = "drafts_held"      // Count drafts lack details, the oldest of the month that begins on Date
	TodayInvoicesVoid    TodayKind = "invoices_void"    // Count void invoices are not replaced, the oldest of the month that begins on Date
	TodayEarlierMonths   TodayKind = "earlier_months"   // Count months before the vendor's own wait as drafts, the oldest of which begins on Date
	TodayCreditsHeld     TodayKind = "credits_held"     // Count credit notes wait as drafts, since their invoices have a credit by hand
	TodayInvoicesOverdue TodayKind = "invoices_overdue" // Count invoices in one Currency are overdue, with Amount to pay
)

// What needs both.
const (
	// TodayDemandLost: on Days of the last LostDemandDays up to People a day found no seat, and the
	// license is still Seats short of that demand.
	TodayDemandLost TodayKind = "demand_lost"
	// TodayContractEnds: Count contracts end on Date, which is in Days, and no other follows them.
	TodayContractEnds TodayKind = "contract_ends"
	// TodayContractRenews is the same for contracts that renew by themselves. Customers are told only of announced renewals.
	TodayContractRenews TodayKind = "contract_renews"
	// TodayLicenseUnusable: Count licenses with so many Seats are sold, and give none, for a Cause.
	TodayLicenseUnusable TodayKind = "license_unusable"
	// TodayOfferWaits: Count licenses are offers, which begin on Date unless the customer accepts or refuses them.
	TodayOfferWaits TodayKind = "offer_waits"
	// TodayRestored: the cluster was restored at Since, and has lost what came after AsOf.
	TodayRestored TodayKind = "restored"
)

// Why a license is unusable.
const (
	CausePlan              = "plan"               // it does not fit the tenant's plan, which takes Limit seats from so many Vendors; Seats are needed
	CausePlanGrowth        = "plan_growth"        // only in mails: the license works, but more seats do not fit the plan
	CauseSuspended         = "suspended"          // by its vendor
	CauseNotDelivered      = "not_delivered"      // its vendor has generated it, and not provisioned it
	CauseCustomerSuspended = "customer_suspended" // by the operator
	CauseRevoked           = "revoked"            // lately, and nothing has replaced it
	CauseExpired           = "expired"            // likewise
)

// CauseSmaller says of a contract that ends that its successor has fewer seats or products.
const CauseSmaller = "smaller"

// What can expire.
const (
	ExpiryKey            = "key"
	ExpiryServiceAccount = "service_account"
	ExpiryClientCA       = "client_ca"
	ExpiryCRL            = "revocation_list"
	ExpiryAllotment      = "allotment" // of the air-gapped site with that Name
)

// SiteFingerprintPrefix begins the fingerprint with which an air-gapped site borrows its allotments.
const SiteFingerprintPrefix = "agent:"

// A run of refusals is at least RefusalsInARun alike. It is urgent for RefusalsFresh after the latest, and
// forgotten after RefusalsKept.
const (
	RefusalsInARun = 3
	RefusalsFresh  = 15 * time.Minute
	RefusalsKept   = 24 * time.Hour
)

// What is worth an item.
const (
	LostDemandDays   = 7  // back, including today
	ContractEndsDays = 30 // ahead
	ExpiresDays      = 30 // before something expires
	ExpiredDays      = 7  // and after
	AnswerDays       = 7  // after a vendor has answered a request
	RefusedDays      = 14 // after a customer has refused an item
	RestoredDays     = 14 // after a restore
	NearlyUsed       = 80 // percent of a cap or budget
	MaxTodayOfAKind  = 20 // items; more are only counted
)

// TodayItem is something that needs a customer's or a vendor's people. It has facts and no words,
// and is the same in the API and in the weekly mail. An item about several licenses names the first.
type TodayItem struct {
	Kind     TodayKind `json:"kind"`
	Severity Severity  `json:"severity"`
	Since    time.Time `json:"since,omitzero"`
	AsOf     time.Time `json:"as_of,omitzero"`

	LicenseID  LicenseID `json:"license_id,omitempty"`
	Product    string    `json:"product_name,omitempty"`
	VendorID   VendorID  `json:"vendor_id,omitempty"`
	Vendor     string    `json:"vendor_name,omitempty"`
	Domain     string    `json:"vendor_domain,omitempty"` // that the vendor has proved
	CRMAccount string    `json:"crm_account_id,omitempty"`
	Customer   string    `json:"customer_name,omitempty"`
	KeyID      KeyID     `json:"key_id,omitempty"`
	AppName    string    `json:"app_name,omitempty"`
	Budget     string    `json:"budget_name,omitempty"` // the person, key, project or department
	Size       string    `json:"size,omitempty"`        // one of SizeNames
	Group      string    `json:"group_name,omitempty"`
	Policy     string    `json:"policy,omitempty"` // of a rate limit, as in the RateLimit-Policy header

	Code    Code   `json:"code,omitempty"`
	Subcode Code   `json:"subcode,omitempty"`
	Cause   string `json:"cause,omitempty"` // a Why, or why a license is unusable
	What    string `json:"what,omitempty"`  // expires
	Name    string `json:"name,omitempty"`
	Units   bool   `json:"units,omitempty"` // Seats and Wanted are units of a pool with weights

	EndpointID EndpointID `json:"endpoint_id,omitempty"`
	Service    string     `json:"service,omitempty"` // Slack or PagerDuty
	Reason     string     `json:"reason,omitempty"`

	Count   int64  `json:"count,omitempty"`
	Seats   int64  `json:"seats,omitempty"`
	Wanted  int64  `json:"wanted,omitempty"` // committed seats, by the license's request
	Vendors int64  `json:"vendors,omitempty"`
	Full    bool   `json:"full,omitempty"` // no seat is free now
	People  int64  `json:"people,omitempty"`
	Waiting int64  `json:"waiting,omitempty"`
	Days    int64  `json:"days,omitempty"`
	Date    string `json:"date,omitempty"` // YYYY-MM-DD

	Percent  int64       `json:"percent,omitempty"`
	Used     json.Number `json:"used,omitempty"`
	Limit    json.Number `json:"limit,omitempty"`
	Amount   json.Number `json:"amount,omitempty"`
	Currency Currency    `json:"currency,omitempty"` // of Amount, Used and Limit; empty: they are counts
}

// Today is what needs an account's people, the most pressing first.
type Today struct {
	Items   []TodayItem `json:"items"`
	Omitted int64       `json:"omitted"`
}

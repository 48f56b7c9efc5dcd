package core

import "encoding/json"

// ItemKind is a kind of thing that a customer can refuse. Values are stored.
type ItemKind string

// The kinds of items.
const (
	ItemLicense ItemKind = "license" // or an add-on
	ItemEnd     ItemKind = "end"     // an amendment that ends later
	ItemSeats   ItemKind = "seats"   // another that changes the number of seats
	ItemPrice   ItemKind = "price"   // any other
	ItemRenewal ItemKind = "renewal"
)

// RefusalDays is for how many days after its mail or its first day, whichever is later, an item can be refused.
const RefusalDays = 30

// ImportedOpportunity begins the opportunity ID of a license that was imported from a license file.
const ImportedOpportunity = "import-"

// Quote is what a change of contract comes to. It is the same in the API and in mails; openapi.yaml explains its
// members. Amounts are commit fees, and nil where there is no sum.
type Quote struct {
	Currency        Currency     `json:"currency"`
	Waits           bool         `json:"waits"`
	From            string       `json:"from"` // YYYY-MM-DD
	Monthly         json.Number  `json:"commit_fee_monthly"`
	ThisMonth       *json.Number `json:"this_month"`
	ThisMonthBefore *json.Number `json:"this_month_before"`
	Total           *json.Number `json:"total"`
	TotalBefore     *json.Number `json:"total_before"`
	// PastDays is what is invoiced for the days before today. Both are nil unless the change alters that.
	PastDays       *json.Number `json:"past_days,omitempty"`
	PastDaysBefore *json.Number `json:"past_days_before,omitempty"`
	// VendorBills is the part of the difference that changes what the vendor has billed by other means. No invoice has it.
	VendorBills *json.Number `json:"vendor_bills,omitempty"`
	// TotalIfAccepted is Total if the customer accepts the scheduled change today.
	TotalIfAccepted *json.Number `json:"total_if_accepted,omitempty"`
	// EarlySeats means that the scheduled change adds committed seats, and that the customer can accept it early.
	EarlySeats     bool         `json:"early_seats,omitempty"`
	Terms          []QuotedTerm `json:"terms"`
	RefusableUntil string       `json:"refusable_until,omitempty"`
	Replaces       *Replaced    `json:"replaces,omitempty"`
	Ending         []Ending     `json:"ending,omitempty"`
	Successors     []Successor  `json:"successors,omitempty"`
	// Renewal says why the license doesn't renew although auto_renew is on; nil: that term tells.
	Renewal *Renewal `json:"renewal,omitempty"`
}

// Successor is a license that stays although the one before it is canceled.
type Successor struct {
	LicenseID LicenseID    `json:"license_id"`
	FirstDay  string       `json:"start_date"`
	Total     *json.Number `json:"total"`
}

// Lapse is why a license doesn't renew. Values are stored.
type Lapse string

// The reasons.
const (
	LapseOff       Lapse = "off"        // nobody has asked for it
	LapseSuccessor Lapse = "successor"  // another license begins on the next day
	LapseNoLicense Lapse = "no_license" // it is an add-on, and would be alone
	LapseLeaving   Lapse = "leaving"    // the customer is deleting its account
)

// Renewal is what follows a license's last day, as the API shows it.
type Renewal struct {
	Renews    bool      `json:"renews"`
	LastDay   string    `json:"end_date,omitempty"`
	Reason    Lapse     `json:"reason,omitempty"`
	LicenseID LicenseID `json:"license_id,omitempty"` // the one that stops or shortens it
}

// Replaced has the terms of a scheduled change that a later one overwrites, as they were scheduled.
type Replaced struct {
	From  string       `json:"from"`
	Terms []QuotedTerm `json:"terms"`
}

// Ending is another license of the product that won't renew after a change.
type Ending struct {
	LicenseID LicenseID `json:"license_id"`
	AddOn     bool      `json:"add_on"`
	LastDay   string    `json:"end_date"`
}

// QuotedTerm is one term of a license as text; empty: none.
type QuotedTerm struct {
	Term   string  `json:"term"`
	Value  string  `json:"value"`
	Before *string `json:"before,omitempty"` // nil: it stays as it is
	Waits  bool    `json:"waits,omitempty"`
}

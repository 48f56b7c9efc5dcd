package core

import "encoding/json"

// ItemKind is a kind of thing that a customer can refuse. Values are stored.
type ItemKind string

// The kinds of items.
const (
	ItemLicense ItemKind = "license" // or an add-on
	ItemSeats   ItemKind = "seats"
	ItemPrice   ItemKind = "price" // a first one
	ItemEnd     ItemKind = "end"   // a later one
	ItemRenewal ItemKind = "renewal"
)

// RefusalDays is for how many days after its mail or its first day, whichever is later, an item can be refused.
const RefusalDays = 30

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
	// VendorBills is the part of the difference that changes what the vendor has billed by other means. No invoice has it.
	VendorBills *json.Number `json:"vendor_bills,omitempty"`
	// TotalIfAccepted is Total if the customer accepts today what waits.
	TotalIfAccepted *json.Number `json:"total_if_accepted,omitempty"`
	Terms           []QuotedTerm `json:"terms"`
	RefusableUntil  string       `json:"refusable_until,omitempty"`
}

// QuotedTerm is one term of a license as text; empty: none.
type QuotedTerm struct {
	Term   string  `json:"term"`
	Value  string  `json:"value"`
	Before *string `json:"before,omitempty"` // nil: it stays as it is
	Waits  bool    `json:"waits,omitempty"`
}

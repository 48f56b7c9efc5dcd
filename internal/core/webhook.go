package core

import (
	"slices"
	"strconv"
	"strings"
)

// EndpointID identifies a webhook endpoint globally: "wh-" and a UUID.
type EndpointID string

// EventKind is the kind of an event, sent as the type of a webhook.
type EventKind string

// The events that an account's endpoints can subscribe to.
const (
	EventLicenseProvisioned EventKind = "license.provisioned"
	EventLicenseAmended     EventKind = "license.amended"
	EventLicenseSuspended   EventKind = "license.suspended"
	EventLicenseResumed     EventKind = "license.resumed"
	EventLicenseRevoked     EventKind = "license.revoked"
	EventUserCreated        EventKind = "user.created"
	EventUserRemoved        EventKind = "user.removed"
	EventOverageWarning     EventKind = "overage.warning"
	EventAlertRaised        EventKind = "alert.raised"
	EventAlertAcknowledged  EventKind = "alert.acknowledged"
	EventAlertResolved      EventKind = "alert.resolved"
	EventAuditHead          EventKind = "audit.head"     // once a day
	EventTest               EventKind = "webhook.test"   // on request, to one endpoint
	EventInvoiceIssued      EventKind = "invoice.issued" // vendor accounts only
	EventInvoiceVoided      EventKind = "invoice.voided"
	EventLicenseExpired     EventKind = "license.expired" // vendor accounts only, like the rest
	EventLicenseRenewed     EventKind = "license.renewed"
	EventLicenseRefused     EventKind = "license.refused" // the tenant has refused an item or a renewal
	EventCustomerLinked     EventKind = "customer.linked"
	EventCustomerBlocked    EventKind = "customer.blocked" // the tenant has blocked the vendor
)

// EventKinds lists every kind.
var EventKinds = []EventKind{
	EventLicenseProvisioned, EventLicenseAmended, EventLicenseSuspended, EventLicenseResumed, EventLicenseRevoked,
	EventUserCreated, EventUserRemoved, EventOverageWarning, EventInvoiceIssued, EventInvoiceVoided,
	EventLicenseExpired, EventLicenseRenewed, EventLicenseRefused, EventCustomerLinked, EventCustomerBlocked,
	EventAlertRaised, EventAlertAcknowledged, EventAlertResolved, EventAuditHead, EventTest,
}

// OfAlert reports whether the event is about an alert.
func (k EventKind) OfAlert() bool {
	return k == EventAlertRaised || k == EventAlertAcknowledged || k == EventAlertResolved
}

// Valid reports whether k is one of the kinds.
func (k EventKind) Valid() bool { return slices.Contains(EventKinds, k) }

// DisabledReason says why an endpoint is disabled; empty if it is not.
type DisabledReason string

// The reasons for which an endpoint is disabled.
const (
	DisabledByUser   DisabledReason = "by_user"
	DisabledGone     DisabledReason = "gone"     // the receiver answered 410
	DisabledOverflow DisabledReason = "overflow" // MaxPendingDeliveries was reached
)

// DeliveryState is the state of a delivery.
type DeliveryState string

// The states of a delivery.
const (
	DeliveryPending   DeliveryState = "pending"
	DeliveryDelivered DeliveryState = "delivered"
	DeliveryFailed    DeliveryState = "failed" // permanently, unless someone replays it
)

// Valid reports whether s is one of the states.
func (s DeliveryState) Valid() bool {
	return s == DeliveryPending || s == DeliveryDelivered || s == DeliveryFailed
}

// FormatDeliveryID returns the id of a delivery, as used in webhook-id and in lists: the
// endpoint and the delivery's number there, which reveals nothing about other accounts.
func FormatDeliveryID(endpoint EndpointID, number uint64) string {
	return string(endpoint) + "-" + strconv.FormatUint(number, 10)
}

// ParseDeliveryID is the reverse of FormatDeliveryID.
func ParseDeliveryID(id string) (endpoint EndpointID, number uint64, ok bool) {
	before, after, _ := strings.CutLast(id, "-")
	number, err := strconv.ParseUint(after, 10, 64)
	endpoint = EndpointID(before)
	return endpoint, number, err == nil && endpoint != "" && number > 0 && FormatDeliveryID(endpoint, number) == id
}

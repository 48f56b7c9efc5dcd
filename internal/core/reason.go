package core

import (
	"fmt"
	"strconv"
	"strings"
)

// Reason says why a state machine refuses something, where the Code leaves that open. Package
// api has the words for it, so that rewording them changes nothing that replicas store.
//
// Its text form is the Detail of results: the field and a colon if there is one, the Why, and
// the arguments as quoted ASCII strings:
//
//	caps: too_many "100"
type Reason struct {
	Field string // path of the member that is wrong, without spaces; empty: none in particular
	Why   Why
	Args  []string // the values that the words need
}

// String returns the text form.
func (r Reason) String() string {
	var b strings.Builder
	if r.Field != "" {
		b.WriteString(r.Field + ": ")
	}
	b.WriteString(string(r.Why))
	for _, arg := range r.Args {
		b.WriteString(" " + strconv.QuoteToASCII(arg))
	}
	return b.String()
}

// ParseReason is the inverse of String. It returns false for any other text, such as a sentence.
func ParseReason(text string) (Reason, bool) {
	var r Reason
	head, _, _ := strings.Cut(text, ` "`)
	args := text[len(head):]
	field, why, found := strings.Cut(head, ": ")
	if !found {
		field, why = "", head
	}
	if found == (field == "") || strings.Contains(field, " ") || !snakeCase(why) {
		return r, false
	}
	r.Field, r.Why = field, Why(why)
	for args != "" {
		quoted, err := strconv.QuotedPrefix(args[1:])
		if err != nil || !strings.HasPrefix(args, ` "`) {
			return Reason{}, false
		}
		arg, err := strconv.Unquote(quoted)
		if err != nil {
			return Reason{}, false
		}
		r.Args, args = append(r.Args, arg), args[1+len(quoted):]
	}
	return r, true
}

func snakeCase(s string) bool {
	return s != "" && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz_") == ""
}

// In returns the text form of a Reason that concerns a field.
func (w Why) In(field string, args ...any) string {
	r := Reason{Field: field, Why: w}
	for _, arg := range args {
		r.Args = append(r.Args, fmt.Sprint(arg))
	}
	return r.String()
}

// Text returns the text form of a Reason that concerns no field in particular.
func (w Why) Text(args ...any) string { return w.In("", args...) }

// Why is the fact that a Reason states. Replicas store it, so a Why never changes; a new fact is
// a new Why, and its words are in api/problem/words.go.
type Why string

// What is wrong with the value of a field.
const (
	WhyMissing          Why = "missing"
	WhyUnknown          Why = "unknown"
	WhyNotOneOf         Why = "not_one_of"   // the values that it may have
	WhyOutOfRange       Why = "out_of_range" // the least and the most
	WhyNegative         Why = "negative"
	WhyTooLong          Why = "too_long"
	WhyTooMany          Why = "too_many" // how many there may be
	WhyNotAnID          Why = "not_an_id"
	WhyNotATenantID     Why = "not_a_tenant_id"
	WhyNotAVendorID     Why = "not_a_vendor_id"
	WhyNotAForeignID    Why = "not_a_foreign_id"
	WhyNotAPrefix       Why = "not_a_license_prefix"
	WhyNotAVersion      Why = "not_a_version"
	WhyNotAVersionRange Why = "not_a_version_range"
	WhyNotACurrency     Why = "not_a_currency"
	WhyNotANetwork      Why = "not_a_network" // the text sent
	WhyNotADay          Why = "not_a_day"     // the first and the last year
	WhyNotACursor       Why = "not_a_cursor"
	WhyNotAFileHash     Why = "not_a_file_hash"
	WhyNeedsField       Why = "needs_field"     // the other field
	WhyGroupElsewhere   Why = "group_elsewhere" // the group, and the tenant's region
	WhyContradictory    Why = "contradictory"
)

// What is not there. The code is mostly not_found.
const (
	WhyVendorMissing       Why = "vendor_missing"
	WhyNoNode              Why = "no_node"             // its id
	WhyNoGroup             Why = "no_group"            // its id
	WhyNoRegion            Why = "no_region"           // its name
	WhyRegionWithoutNode   Why = "region_without_node" // the region
	WhyNodesAway           Why = "nodes_away"          // how many replicas a new group would have, and the nodes
	WhyCustomerMissing     Why = "customer_missing"
	WhyLinkMissing         Why = "link_missing"
	WhyLicenseMissing      Why = "license_missing"
	WhyPriceChanged        Why = "price_changed"
	WhyLicenseChanged      Why = "license_changed"
	WhyRequestMissing      Why = "request_missing"
	WhyRequestOver         Why = "request_over"
	WhyVendorAway          Why = "vendor_away"
	WhySeatsUnchanged      Why = "seats_unchanged"
	WhyRecordsGone         Why = "records_gone"
	WhyProductMissing      Why = "product_missing"
	WhyKeyMissing          Why = "key_missing"
	WhyUserMissing         Why = "user_missing"
	WhyEndpointMissing     Why = "endpoint_missing"
	WhyClientCAMissing     Why = "client_ca_missing"
	WhyDeliveryMissing     Why = "delivery_missing"
	WhyInvoiceMissing      Why = "invoice_missing"
	WhyOverageMissing      Why = "overage_missing"
	WhySSONotInPlan        Why = "sso_not_in_plan" // the plan that has it
	WhyRecordMissing       Why = "record_missing"  // the name of the DNS record
	WhySSOMissing          Why = "sso_missing"
	WhyRegistrationMissing Why = "registration_missing"
	WhyNothingUnderWay     Why = "nothing_under_way"
	WhyFingerprintMissing  Why = "fingerprint_missing"
	WhyAlertMissing        Why = "alert_missing"
	WhyUnsigned            Why = "unsigned"
	WhyAlertsOnly          Why = "alerts_only"
	WhyEventSuperseded     Why = "event_superseded"
	WhyTokenMissing        Why = "token_missing"
	WhyInvitationMissing   Why = "invitation_missing"
	WhyPasskeyMissing      Why = "passkey_missing"
)

// What is taken.
const (
	WhyIDTaken            Why = "id_taken"
	WhyIDSignedUp         Why = "id_signed_up"
	WhyHashTaken          Why = "hash_taken"
	WhyEmailTaken         Why = "email_taken"
	WhyPrefixTaken        Why = "license_prefix_taken"
	WhyHostTaken          Why = "host_taken"
	WhyCRMAccountTaken    Why = "crm_account_taken" // the tenant that it belongs to
	WhyProductExists      Why = "product_exists"
	WhyKeyExists          Why = "key_exists" // its id
	WhySecondFactorExists Why = "second_factor_exists"
	WhyClusterExists      Why = "cluster_exists"      // its id
	WhyRegionsHaveGroups  Why = "regions_have_groups" // the two
	WhyRegionNameTaken    Why = "region_name_taken"   // the name, and the region that had it
	WhyPlacementChanged   Why = "placement_changed"
	WhyMajorityNeedsNode  Why = "majority_needs_node" // the node, and the groups
	WhyTenantMoves        Why = "tenant_moves"        // the group that it moves to
	WhyIntentReused       Why = "intent_reused"
	WhyOpportunityUsed    Why = "opportunity_used"
	WhyTokenExists        Why = "token_exists"
	WhyPasskeyExists      Why = "passkey_exists"
)

// What is full or too busy.
const (
	WhyUsersFull           Why = "users_full"
	WhyKeysFull            Why = "keys_full"
	WhyTokensFull          Why = "tokens_full"
	WhyProductsFull        Why = "products_full"
	WhyEndpointsFull       Why = "endpoints_full"
	WhyClientCAsFull       Why = "client_cas_full" // how many there may be
	WhyDeliveriesWait      Why = "deliveries_wait"
	WhyNoticesWait         Why = "notices_wait"
	WhyRequestedTooOften   Why = "requested_too_often" // how often a day it may be
	WhyLicensesWait        Why = "licenses_wait"       // how many may wait
	WhyRegistrationsWait   Why = "registrations_wait"
	WhyActionsWait         Why = "actions_wait"
	WhyTooManyTries        Why = "too_many_tries"
	WhyTooManyLogins       Why = "too_many_logins"
	WhyInvitedLately       Why = "invited_lately"
	WhyPlanChanging        Why = "plan_changing"
	WhyAmendmentUnderWay   Why = "amendment_under_way"
	WhyAmendedTooOften     Why = "amended_too_often"
	WhyAdjustedTooOften    Why = "adjusted_too_often"
	WhyRegionWithoutGroup  Why = "region_without_group"  // the region
	WhyPlanVendorsExceeded Why = "plan_vendors_exceeded" // plan, tenant, how many it allows, and how many there would be
	WhyLicensesEnd         Why = "licenses_end"
	WhyPlanSeatsExceeded   Why = "plan_seats_exceeded" // likewise
	WhyPlanHasNoRoom       Why = "plan_has_no_room"    // the seats that a vendor's licenses need, and those of the plan
	WhyPlanTooSmall        Why = "plan_too_small"
	WhyPasskeysFull        Why = "passkeys_full"
)

// Licenses and checkouts.
const (
	WhySeatsDontFit      Why = "seats_dont_fit"
	WhyLicenseOverlaps   Why = "license_overlaps"
	WhyLicenseIs         Why = "license_is"    // its status
	WhyLicenseOver       Why = "license_over"  // its status
	WhyNotThePools       Why = "not_the_pools" // a license whose term differs
	WhyLicenseFollows    Why = "license_follows"
	WhyOtherCustomer     Why = "other_customer"
	WhyCustomerNotLinked Why = "customer_not_linked"
	WhyEndsBeforeStart   Why = "ends_before_start"
	WhyHasBegun          Why = "has_begun"
	WhyEndPassed         Why = "end_passed"
	WhyNotPast           Why = "not_past"
	WhyNotEnded          Why = "not_ended"
	WhyEndless           Why = "endless"
	WhySeveralVendors    Why = "several_vendors"
	WhyVersionNotCovered Why = "version_not_covered" // the versions that are
	WhyClientUnknown     Why = "client_unknown"      // the lowest version of the client library
	WhyClientTooOld      Why = "client_too_old"      // likewise
	WhyLaterTryRefused   Why = "later_try_refused"
)

// The queue, borrowing and seat rules.
const (
	WhyProductChanged   Why = "product_changed"
	WhyNotRefusable     Why = "not_refusable"
	WhyNotEarly         Why = "not_early"         // the day of the change
	WhyTrialHasNoRoom   Why = "trial_has_no_room" // as WhyPlanHasNoRoom
	WhyHasUsers         Why = "has_users"
	WhyAfterEnd         Why = "after_end"
	WhyTrialOutlasts    Why = "trial_outlasts"
	WhyTrialOverlaps    Why = "trial_overlaps"
	WhyMeteringFixed    Why = "metering_fixed"
	WhyWeightsFixed     Why = "weights_fixed" // the product
	WhyHeavier          Why = "heavier"       // the product, and the license that has it lighter
	WhySharingFixed     Why = "sharing_fixed"
	WhySpelled          Why = "spelled"   // the product
	WhyNoWeight         Why = "no_weight" // the product
	WhyOverhang         Why = "overhang"  // the product
	WhySeatsKept        Why = "seats_kept"
	WhySeatsReserved    Why = "seats_reserved"
	WhySeatsLinger      Why = "seats_linger" // for how many seconds
	WhyNeverEnough      Why = "never_enough"
	WhyQueueFull        Why = "queue_full"
	WhyTicketRemoved    Why = "ticket_removed"
	WhyExcluded         Why = "excluded" // the rule's trait and name
	WhyNotOnLicense     Why = "not_on_license"
	WhyNotIncluded      Why = "not_included"
	WhyOverLimit        Why = "over_limit"   // the seats, and whose limit it is
	WhyNotNamed         Why = "not_named"    // how many named users there may be
	WhyNamedLately      Why = "named_lately" // the user, and when the name can go
	WhyNoNamedUsers     Why = "no_named_users"
	WhyNoBorrowing      Why = "no_borrowing"
	WhyBorrowTooLong    Why = "borrow_too_long" // the most days
	WhyBorrowFloor      Why = "borrow_floor"    // how many seats can be borrowed
	WhyNoneToBorrow     Why = "none_to_borrow"
	WhyReservationLacks Why = "reservation_lacks"
	WhyTooManyPatterns  Why = "too_many_patterns" // how many there may be
	WhyNotBorrowed      Why = "not_borrowed"
	WhyBorrowedFewer    Why = "borrowed_fewer"
	WhyOtherFingerprint Why = "other_fingerprint"
	WhyOverageWhileKept Why = "overage_while_kept"
	WhyGivenBack        Why = "given_back"
	WhyReplacementWaits Why = "replacement_waits"
	WhyNotContinued     Why = "not_continued"
	WhyRecounting       Why = "recounting"
	WhyReclaimed        Why = "reclaimed"
	WhyCommitmentShrunk Why = "commitment_shrunk"
	WhyGroupMissing     Why = "group_missing" // its name
	WhyErasesNobody     Why = "erases_nobody"
	WhyErasesOwner      Why = "erases_owner"
	WhyErasureLifts     Why = "erasure_lifts"     // a product whose rules restrict the person
	WhyGroupInUse       Why = "group_in_use"      // a product whose rules name it
	WhyReservesTooMany  Why = "reserves_too_many" // how many seats are reserved, and how many are committed
)

// Tenants and vendors.
const (
	WhyTenantUnverified    Why = "tenant_unverified"
	WhyLicenseSuspended    Why = "license_suspended"
	WhyLicenseRevoked      Why = "license_revoked"
	WhyLicenseBegins       Why = "license_begins"
	WhyLicenseEnded        Why = "license_ended"
	WhyTenantSuspended     Why = "tenant_suspended"
	WhyTenantDeleting      Why = "tenant_deleting"
	WhyTenantDeleted       Why = "tenant_deleted"
	WhyDeletionFinal       Why = "deletion_final"
	WhyNotDeleting         Why = "not_deleting"
	WhyNotDueYet           Why = "not_due_yet"
	WhyLeasesLive          Why = "leases_live"
	WhyOverageNotKept      Why = "overage_not_kept"
	WhyLaterChange         Why = "later_change"
	WhyVendorIs            Why = "vendor_is" // its status
	WhyVendorBlocked       Why = "vendor_blocked"
	WhyVendorsOnly         Why = "vendors_only"
	WhyHostChanged         Why = "host_changed"
	WhyURLMissing          Why = "url_missing"
	WhyRegistrationInvalid Why = "registration_invalid"
	WhyRegistrationExpired Why = "registration_expired"
	WhyRegistrationToken   Why = "registration_token"
	WhyGroupsDisordered    Why = "groups_disordered"
)

// Keys, users and how they log in.
const (
	WhyKeyEnded         Why = "key_ended"
	WhySecretRotated    Why = "secret_rotated" // the key's id, when it was rotated, and when the secret ended
	WhyMoreThanOwnKey   Why = "more_than_own_key"
	WhyLessThanOtherKey Why = "less_than_other_key"
	WhyLastOwner        Why = "last_owner"
	WhyServiceMissing   Why = "service_missing"
	WhyServiceExists    Why = "service_exists"
	WhyServiceExpired   Why = "service_expired"
	WhyScopeBeyondRole  Why = "scope_beyond_role" // the scope, the role
	WhyServicesFull     Why = "services_full"     // the limit
	WhyLastToken        Why = "last_token"
	WhyUserDisabled     Why = "user_disabled"
	WhyUsersOnly        Why = "users_only"
	WhyOwnSecondFactor  Why = "own_second_factor"
	WhyNothingToConfirm Why = "nothing_to_confirm"
	WhyBadPassword      Why = "bad_password"
	WhyOtherCode        Why = "other_code"
	WhyOtherPassword    Why = "other_password"
	WhyEasyPassword     Why = "easy_password"
	WhyProofMissing     Why = "proof_missing"
	WhySessionMissing   Why = "session_missing"
	WhyPasskeyUnknown   Why = "passkey_unknown"
	WhyPasskeyWrong     Why = "passkey_wrong"
	WhyPasskeyCopied    Why = "passkey_copied"
	WhyOnlySSO          Why = "only_sso"
	WhyTokenInvalid     Why = "token_invalid"
	WhySecretNeeded     Why = "secret_needed"
	WhySSOChanged       Why = "sso_changed"
	WhyLoginTooLate     Why = "login_too_late"
	WhyLoginRepeated    Why = "login_repeated"
	WhyNotAskedAgain    Why = "not_asked_again"
	WhySubjectMissing   Why = "subject_missing"
	WhyOtherSubject     Why = "other_subject"
	WhyDomainNotAllowed Why = "email_domain_not_allowed"
	WhyNotInvited       Why = "not_invited"
	WhyUserRemoved      Why = "user_removed"
	WhyNameShared       Why = "name_shared"
	WhyPersonLeft       Why = "person_left"
	WhyMaybeExcluded    Why = "maybe_excluded" // the group
	WhyLoginName        Why = "login_name"     // that name, and its user's address
	WhyOwnLeave         Why = "own_leave"
	WhyNameTaken        Why = "name_taken" // the name
	WhyChangedMeanwhile Why = "changed_meanwhile"
	WhyOwnerProvided    Why = "owner_provided"
	WhyProvidedInUse    Why = "provided_in_use"    // its name
	WhyInTooManyGroups  Why = "in_too_many_groups" // the user and the limit
	WhyOwnerByPassword  Why = "owner_by_password"
	WhyOwnerTrusts      Why = "owner_trusts"
	WhyEndpointDisabled Why = "endpoint_disabled"
)

// Client certificates.
const (
	WhyCertUnreadable Why = "cert_unreadable" // what is wrong with it
	WhyCertExpired    Why = "cert_expired"    // the certificate's name, and when it expired
	WhyCertNotYet     Why = "cert_not_yet"    // the certificate's name, and from when it is valid
	WhyCertPurpose    Why = "cert_purpose"
	WhyCertOtherCA    Why = "cert_other_ca" // the issuer
	WhyCertInvalid    Why = "cert_invalid"  // what is wrong with its chain
	WhyCertRevoked    Why = "cert_revoked"
	WhyCertCARevoked  Why = "cert_ca_revoked"
	WhyCertOtherSAN   Why = "cert_other_san"
	WhyOlderCRL       Why = "older_crl" // when the newer one was issued
)

// Overage and invoices.
const (
	WhyMoreThanLeft    Why = "more_than_left"
	WhyCapSubject      Why = "cap_subject"
	WhyCapRepeated     Why = "cap_repeated"
	WhyLicenseCurrency Why = "license_currency" // the license's
	WhyNotOfItsMonth   Why = "not_of_its_month"
	WhyNotOfItsLines   Why = "not_of_its_lines"
	WhyInvoiceCustomer Why = "invoice_customer"
	WhyEarlierNotVoid  Why = "earlier_not_void"
	WhyCreditNote      Why = "credit_note"
	WhyDoesNotCancel   Why = "does_not_cancel"
	WhyMonthsInvalid   Why = "months_invalid"
	WhyAlreadyBilled   Why = "already_billed" // the license

	WhyNotANumberPrefix Why = "not_a_number_prefix"
	WhySeriesBegun      Why = "series_begun" // its first number
	WhyDraftMissing     Why = "draft_missing"
	WhyDraftChanged     Why = "draft_changed"
	WhyNotDismissible   Why = "not_dismissible"

	WhyBilledEarlier   Why = "billed_earlier" // the invoice
	WhyInvoiceChanged  Why = "invoice_changed"
	WhyNotCreditable   Why = "not_creditable"
	WhyCreditTooLarge  Why = "credit_too_large" // what is left, and its currency
	WhyNotPayable      Why = "not_payable"
	WhyInvoicingPaused Why = "invoicing_paused"
	WhyNumberGiven     Why = "number_given"   // the next one
	WhyNumberNeeded    Why = "number_needed"  // the next one in the backup
	WhyMonthsUnknown   Why = "months_unknown" // the last month that the backup has invoiced
)

// WordedError is an error whose text has arguments, and can be translated.
type WordedError interface {
	error
	// Words returns the text with a %s for each argument.
	Words() (key string, args []any)
}

package license

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestKeptRules: each part of the rules is kept by its own bit, and alone.
func TestKeptRules(t *testing.T) {
	old := Rules{
		DenyOverage: true, Caps: []Cap{{KeyID: "k"}}, AcceptDomains: []string{"example.com"}, DefaultVendors: []DefaultVendor{{"p", "v"}},
		Fingerprints: core.FingerprintsEnforce, Alerts: AlertRules{NoMail: true},
	}
	for part, want := range map[RuleParts]Rules{
		0: {}, 1: {DenyOverage: true}, 2: {Caps: old.Caps}, 4: {AcceptDomains: old.AcceptDomains}, 8: {DefaultVendors: old.DefaultVendors},
		16: {Fingerprints: old.Fingerprints}, 32: {Alerts: old.Alerts}, 63: old,
	} {
		require.Equal(t, want, (&SetRules{Keep: part}).Over(&old), "part %d", part)
	}
}

// TestBitsOfCommandsStay checks the numbers that logs and other releases have.
func TestBitsOfCommandsStay(t *testing.T) {
	for bit, field := range []AmendFields{
		AmendConstraint, AmendTotal, AmendCommitQty, AmendMaxOverage, AmendCommitFee, AmendOverageFee, AmendStart, AmendEnd, AmendAutoRenew,
		AmendCycle, AmendFormer, AmendShare, AmendLinger, AmendBorrow, AmendNamedUsers, AmendNamedChange, AmendMetering,
	} {
		require.Equal(t, AmendFields(1)<<bit, field)
	}
	require.Equal(t, []Restricted{1, 2, 4, 8, 16}, []Restricted{RestrictHostnames, RestrictNetworks, RestrictCertificate, RestrictMinute, RestrictHour})
	require.Equal(t, []Changed{1, 2}, []Changed{ChangedURL, ChangedToken})
	require.Equal(t, []Changed{1, 2, 4, 8, 16}, []Changed{ChangedName, ChangedConstraint, ChangedMinLibVersion, ChangedArchived, ChangedRelease})
	require.Equal(t, []News{1, 2, 4}, []News{NewAddress, NewHostname, NewFingerprint})
	require.Equal(t, []uint8{1, 2, 3, 4}, []uint8{TriedDelivered, TriedRetry, TriedFailed, TriedDisabled})
}

func TestNamesInReplies(t *testing.T) {
	for policy, name := range map[RatePolicy]string{RateNone: "", RateKeyMinute: "key-minute", RateTenantMinute: "tenant-minute", RateKeyHour: "key-hour"} {
		require.Equal(t, name, policy.Name())
	}
	require.Equal(t, "session-0102030405060708", SessionID([32]byte{1, 2, 3, 4, 5, 6, 7, 8, 9}))
	require.Equal(t, "passkey-ba7816bf8f01cfea", PasskeyID([]byte("abc")), "the beginning of its SHA-256")
	require.Equal(t, "INV-0001", new(InvoiceSettings).Numbering().Next())
	settings := InvoiceSettings{Series: []NumberSeries{{Prefix: "RE-", First: 9998, Issued: 2}, {Prefix: "A-"}}}
	require.Equal(t, "RE-10000", settings.Numbering().Next())
}

func TestAvailableSeats(t *testing.T) {
	s := LicenseState{License: License{Terms: Terms{Total: 100}}, CommitInUse: 1, OverageInUse: 2, Held: 4, Reserved: 8, Waiting: 16, Borrowed: 32}
	require.EqualValues(t, 85, s.Available())
	s.License.Total = 14
	require.Zero(t, s.Available())
	require.False(t, new(Lease).Borrowed())
	require.False(t, (&Lease{Extra: &LeaseExtra{Project: "p"}}).Borrowed())
	require.True(t, (&Lease{Extra: &LeaseExtra{Borrowed: true}}).Borrowed())
}

// TestRefusalsGiveTheirReason: callers read both from any result.
func TestRefusalsGiveTheirReason(t *testing.T) {
	for _, result := range []interface{ Refusal() (core.Code, string) }{
		&Ack{}, &AdjustResult{}, &AlertResult{}, &AuditProof{}, &BudgetResult{}, &ClientCAs{}, &ContactResult{}, &EndedTenant{}, &EndpointResult{},
		&FingerprintResult{}, &InvoiceResult{}, &InvoiceTerms{}, &KeyFacts{}, &KeyResult{}, &LeasePage{}, &LeaseResult{}, &LicensePage{}, &NamedUsers{},
		&ProductResult{}, &SSOResult{}, &SeatRequestResult{}, &TermsResult{}, &TestedEndpoint{}, &TicketPage{}, &UsePage{}, &UserResult{}, &WatchResult{},
	} {
		fields := reflect.ValueOf(result).Elem()
		fields.FieldByName("Code").SetString(string(core.NotFound))
		fields.FieldByName("Detail").SetString("why")
		code, reason := result.Refusal()
		require.Equal(t, []any{core.NotFound, "why"}, []any{code, reason}, "%T", result)
	}
}

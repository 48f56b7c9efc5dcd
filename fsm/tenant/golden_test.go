package tenant_test

import (
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// sample is a command or query with every field set, so that any change to its encoding shows.
type sample struct {
	name     string // of the constant
	op       fsm.Op
	ofTenant bool
	body     interface {
		msgp.Marshaler
		msgp.Unmarshaler
	}
}

func sampleCaller() license.Caller {
	return license.Caller{KeyHash: keyHash("k1"), Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "go/1.2.3", CertName: "cn"}
}

func sampleLicense() license.License {
	return license.License{
		ID: "lic-vector-acme-2025-001", VendorID: "vector", ProductID: "cad", ProductName: "CAD", Constraint: ">=8.0.0", Total: 20, CommitQty: 5,
		MaxOverage: 15, CommitFeeMinor: 500_000, OverageFeeMinor: 50_000, Currency: "EUR", StartMillis: epochStart, EndMillis: epochStart + hour, Status: core.LicenseProvisioned,
	}
}

func sampleRestrictions() license.Restrictions {
	return license.Restrictions{
		Hostnames: []string{"ws-1.acme.com"}, Networks: []string{"10.0.0.0/8", "2001:db8::/32"}, CertRequired: true, CertName: "ws-1",
		CheckoutsPerMinute: 100, RequestsPerHour: 1000,
	}
}

// samples has one row per command of the machine. Append only.
func samples() []sample {
	return append([]sample{
		{"OpLead", license.OpLead.Op, false, &license.Lead{Node: "n1"}},
		{"OpExpire", license.OpExpire.Op, false, &license.Expire{Limit: 1024}},
		{"OpTenant", license.OpTenant.Op, true, &license.PutTenant{
			Epoch: 1, URL: "https://acme.localhost", CheckoutsPerMinute: 6000, Plan: core.PlanEnterprise, DataKey: []byte("wrapped"),
		}},
		{"OpLicenses", license.OpLicenses.Op, true, &license.PutLicenses{Licenses: []license.License{sampleLicense()}}},
		{"OpKey", license.OpKey.Op, true, &license.PutKey{By: platform, Key: license.Key{
			ID: "key-1", Hash: keyHash("k1"), AppName: "app", AppType: "desktop", Scopes: core.ScopeCheckout | core.ScopeReturn,
			CreatedMillis: epochStart, ExpiresMillis: epochStart + hour, RevokedMillis: 0, Metadata: []byte(`{"a":1}`),
			Restrictions: sampleRestrictions(), RotatedMillis: epochStart, Earlier: []license.Secret{{Hash: keyHash("k0"), UntilMillis: epochStart, RotatedMillis: epochStart}}, Origin: keyHash("k0"),
		}}},
		{"OpRevokeKey", license.OpRevokeKey.Op, true, &license.RevokeKey{By: platform, ID: "key-1", ReleaseLeases: true}},
		{"OpCheckout", license.OpCheckout.Op, true, &license.Checkout{
			Caller: sampleCaller(), Intent: intentOf("a"), IntentByClient: true, BodyHash: 0x0102030405060708, VendorID: "vector", ProductID: "cad",
			User: "alice", Count: 2, AppVersion: "8.1.0", TTLMillis: 300_000, AllowOverage: true, Metadata: []byte(`{"b":2}`),
			Request: intentOf("request"), Try: 2,
		}},
		{"OpHeartbeat", license.OpHeartbeat.Op, true, &license.Heartbeat{Caller: sampleCaller(), LeaseID: 7}},
		{"OpReturn", license.OpReturn.Op, true, &license.Return{Caller: sampleCaller(), LeaseID: 7, Crashed: true}},
		{"OpAskBack", license.OpAskBack.Op, true, &license.AskBack{By: platform, LeaseID: 7}},
		{"OpRelease", license.OpRelease.Op, true, &license.Release{Actor: "admin@acme", LeaseID: 7}},
		{"OpRules", license.OpRules.Op, true, &license.SetRules{By: license.By{Platform: true, Session: sum("s"), Address: "10.0.0.1"}, Rules: license.Rules{
			DenyOverage: true, Caps: []license.Cap{{LicenseID: "lic-1", MaxUses: 3, MaxMinor: -1}, {KeyID: "key-1", MaxUses: -1, MaxMinor: 500, Currency: "EUR"}},
		}}},
		{"OpRestrictKey", license.OpRestrictKey.Op, true, &license.RestrictKey{
			By: platform, ID: "key-1", Set: license.RestrictHostnames | license.RestrictHour, Restrictions: sampleRestrictions(),
		}},
		{"OpRotateKey", license.OpRotateKey.Op, true, &license.RotateKey{By: platform, ID: "key-1", Hash: keyHash("k2"), OverlapMillis: 86_400_000}},
		{"OpLimitTenant", license.OpLimitTenant.Op, true, &license.LimitTenant{By: platform, CheckoutsPerMinute: 6000}},
		{"OpPutSignUp", license.OpPutSignUp.Op, true, &license.PutSignUp{
			TokenHash: keyHash("token"), Country: "DE", TaxID: "DE123456789", Email: "admin@mercedes.com", Name: "License Administrator", ExpiresMillis: epochStart + hour,
		}},
		{"OpTrySignUp", license.OpTrySignUp.Op, true, &license.TrySignUp{TokenHash: tokenHash("token")}},
		{"OpOwnSignUp", license.OpOwnSignUp.Op, true, &license.OwnSignUp{UserID: "user-9", Token: "t", ExpiresMillis: epochStart + hour, Company: "Acme"}},
	}, slices.Concat(userSamples(), lifeSamples(), budgetSamples(), webhookSamples(), vendorSamples(), provisionSamples(), invoiceSamples(), ssoSamples(), reviewSamples(), clientCASamples(), seatSamples(), moveSamples(), retentionSamples(), privacySamples())...)
}

// querySamples has one row per query. Append only.
func querySamples() []sample {
	access := license.Access{Caller: sampleCaller(), ByKey: true, NowMillis: epochStart, Uncounted: true}
	return append([]sample{
		{"QueryLicenses", license.QueryLicenses.Op, true, &license.ListLicenses{Access: access, ID: "lic-1", Cursor: "lic-0", Limit: 50}},
		{"QueryLeases", license.QueryLeases.Op, true, &license.ListLeases{Access: access, LicenseID: "lic-1", User: "alice", Cursor: "7", Limit: 50}},
		{"QueryAuditRuns", license.QueryAuditRuns.Op, true, &license.ListAuditRuns{FromMillis: epochStart, ToMillis: epochStart + hour}},
		{"QueryKeys", license.QueryKeys.Op, true, &license.ListKeys{Cursor: "key-0", Limit: 50}},
		{"QueryRuns", license.QueryRuns.Op, true, &license.ListRuns{LicenseID: "lic-1", Month: november}},
		{"QueryUsage", license.QueryUsage.Op, true, &license.ListUsage{Month: "2026-11", Cursor: "lic-0", Limit: 50}},
		{"QueryOverage", license.QueryOverage.Op, true, &license.ListOverage{Month: "2026-11", Cursor: "7", Limit: 50}},
		{"QueryAudit", license.QueryAudit.Op, true, &license.ListAudit{FromMillis: 1, ToMillis: 2, User: "alice", KeyID: "key-1", Result: "success", Newest: true, Cursor: "7", Limit: 50}},
		{"QueryVerify", license.QueryVerify.Op, true, &license.VerifyAudit{}},
		{"QueryTerms", license.QueryTerms.Op, true, &license.GetTerms{}},
		{"QueryUse", license.QueryUse.Op, true, &license.SumUse{VendorID: "vector", UsedOnly: true, Limit: 10}},
		{"QueryLogLengths", license.QueryLogLengths.Op, false, &license.ListLogLengths{Cursor: "7", Limit: 50}},
		{"QueryLimited", license.QueryLimited.Op, true, &license.ListLimited{NowMillis: epochStart}},
		{"QueryStored", license.QueryStored.Op, true, &license.GetStored{From: []byte("A")}},
		{"QueryPage", license.QueryPage.Op, false, &license.GetPage{Attempt: license.Attempt{TenantID: "acme", Epoch: 2}, Number: 1}},
	}, slices.Concat(userQuerySamples(), webhookQuerySamples(), vendorQuerySamples(), provisionQuerySamples(), billingQuerySamples(), budgetQuerySamples(), ssoQuerySamples(), reviewQuerySamples(), clientCAQuerySamples(), seatQuerySamples(), privacyQuerySamples())...)
}

// tokenHash returns the hash for a token of this name.
func tokenHash(token string) []byte {
	hash := keyHash(token)
	return hash[:]
}

// rewriting reports whether golden files are to be rewritten. The flag is datadriven's.
func rewriting() bool { return flag.Lookup("rewrite").Value.String() == "true" }

// golden has a line for each command and query: its name and its encoding in hex.
const golden = "testdata/golden.txt"

// TestGoldenEncodings checks that the encoding of every command and query is unchanged, since
// each release must be able to read the previous one's log. If it fails, add a payload
// version; don't change the line.
func TestGoldenEncodings(t *testing.T) {
	all := append(samples(), querySamples()...)
	encoded := func(s *sample) []byte {
		if s.ofTenant {
			return encodeIn(fsm.FirstFormat, s.op, "acme", 1, s.body)
		}
		return encodeIn(fsm.FirstFormat, s.op, "", 0, s.body)
	}
	if rewriting() {
		var lines []string
		for i := range all {
			lines = append(lines, fmt.Sprintf("%s %x\n", all[i].name, encoded(&all[i])))
		}
		slices.Sort(lines)
		require.NoError(t, os.WriteFile(golden, []byte(strings.Join(lines, "")), 0o644))
	}
	text, err := os.ReadFile(golden)
	require.NoError(t, err)
	kept := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, bytes, _ := strings.Cut(strings.TrimSpace(line), " ")
		kept[name] = bytes
	}
	require.Len(t, kept, len(all), "a new command or query needs its line: run with -rewrite")
	for i := range all {
		s := &all[i]
		t.Run(s.name, func(t *testing.T) {
			want, err := hex.DecodeString(kept[s.name])
			require.NoError(t, err)
			require.Equal(t, want, encoded(s))

			h, _, payload, err := fsm.SplitHeader(want)
			require.NoError(t, err)
			require.Equal(t, s.op, h.Op)
			decode(t, payload, s.body)
			again, err := fsm.Append(nil, s.body, fsm.FirstFormat)
			require.NoError(t, err)
			require.Equal(t, payload, again)
		})
	}
}

// TestOperationNumbers checks, by reading the definitions themselves, that every command and
// query has a unique number other than 0, and a sample above.
func TestOperationNumbers(t *testing.T) {
	rows := map[string]fsm.Op{}
	for _, s := range append(samples(), querySamples()...) {
		rows[s.name] = s.op
	}
	rows["QueryHash"], rows["QueryOutboxState"] = license.QueryHash.Op, license.QueryOutboxState.Op // have no payload
	rows["QueryRetention"], rows["QueryPrivacy"] = license.QueryRetention.Op, license.QueryPrivacy.Op
	found := map[string]map[string]string{"Op": {}, "Query": {}}
	define := regexp.MustCompile(`(?m)^(?:\t|var )((Op|Query)\w+) += (?:Command|Query)\[.*\]\{Op: (\d+)(?:, Since: \d+)?\}`)
	files, err := filepath.Glob("../license/*.go")
	require.NoError(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range define.FindAllStringSubmatch(string(text), -1) {
			name, numbers, number := m[1], found[m[2]], m[3]
			require.NotEqual(t, "0", number, name)
			require.Empty(t, numbers[number], "%s and %s share number %s", name, numbers[number], number)
			numbers[number] = name
			require.Contains(t, rows, name, "%s has no row in the samples", name)
			require.Equal(t, number, fmt.Sprint(rows[name]), name)
		}
	}
	require.Len(t, found["Op"], len(samples()))
	require.Len(t, found["Query"], len(querySamples())+4)
}

// TestEveryCommandApplies checks that the machine knows every command, and refuses malformed
// ones with an error that names the entry and the command.
func TestEveryCommandApplies(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}))
	for _, s := range samples() {
		if s.ofTenant {
			r.apply(encode(s.op, "acme", 1, s.body))
		} else {
			r.apply(encode(s.op, "", 0, s.body))
		}
	}
	for _, s := range samples() {
		tenant := core.TenantID("acme")
		if !s.ofTenant {
			tenant = ""
		}
		whole := encode(s.op, tenant, 1, s.body)
		for name, bad := range map[string][]byte{
			"trailing byte": append(encode(s.op, tenant, 1, s.body), 0xc0),
			"cut":           whole[:len(whole)-1],
			"no payload":    encode(s.op, tenant, 1, nil),
			"other version": append([]byte{byte(s.op), byte(fsm.LatestFormat + 1)}, whole[2:]...),
			"more fields":   moreFields(t, s, tenant),
		} {
			if name == "more fields" && grows(t, s) {
				continue // its decoder skips them; the format in the header says if they matter
			}
			m := openMachine(t, vfs.NewMem(), "data", smallStore())
			_, err := m.Apply(1, epochStart, [][]byte{encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}), bad}, true)
			require.Error(t, err, "%s: %s", s.name, name)
			require.ErrorContains(t, err, "entry 1", "%s: %s", s.name, name)
			_ = m.Close()
		}
	}
}

// TestTenantElsewhereIsNoEmptyTenant checks that every answer says so if the tenant is not in this
// group, or not as the caller knows it: an empty list would be taken for the truth.
func TestTenantElsewhereIsNoEmptyTenant(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(encode(license.OpTenant.Op, "acme", 2, &license.PutTenant{Epoch: 2}))
	for _, s := range querySamples() {
		if !s.ofTenant {
			continue
		}
		for tenant, epoch := range map[core.TenantID]uint32{"acme": 1, "bmw": 1} {
			reply, err := r.m.Query(encode(s.op, tenant, epoch, s.body))
			require.NoError(t, err, s.name)
			_, rest, err := msgp.ReadArrayHeaderBytes(reply)
			require.NoError(t, err, s.name)
			code, _, err := msgp.ReadStringBytes(rest)
			require.NoError(t, err, s.name)
			if code != string(core.InvalidField) { // some samples are refused before that
				require.Equal(t, string(core.StalePlacement), code, "%s of %s", s.name, tenant)
			}
		}
	}
}

// grows reports whether the payload has fields that the first format lacks.
func grows(t *testing.T, s sample) bool {
	t.Helper()
	first, err := fsm.Append(nil, s.body, fsm.FirstFormat)
	require.NoError(t, err)
	latest, err := fsm.Append(nil, s.body, fsm.LatestFormat)
	require.NoError(t, err)
	return len(first) != len(latest)
}

// moreFields adds a field to the payload's outer tuple.
func moreFields(t *testing.T, s sample, tenant core.TenantID) []byte {
	t.Helper()
	b := encode(s.op, tenant, 1, nil)
	at := len(b)
	b, err := s.body.MarshalMsg(b)
	require.NoError(t, err)
	require.Equal(t, byte(0x90), b[at]&0xf0, "a short array")
	b[at]++
	return append(b, 0xc0)
}

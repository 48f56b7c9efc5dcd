package tenant_test

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// reviewSamples has one row per command about the review of audit logs. Append only.
func reviewSamples() []sample {
	return []sample{
		{"OpReview", license.OpReview.Op, false, &license.Review{Logs: []license.ReviewedLog{{
			TenantID: "acme", After: 0, Through: 1, ThroughMillis: epochStart,
			Fingerprints: []license.SeenFingerprint{{Fingerprint: "fp", Binary: binaryHash("a"), KeyID: "key-1", ProductID: "cad", Hostname: "ws-1", AtMillis: epochStart, Refused: true}},
			Habits:       []license.Habit{{KeyID: "key-1", FirstMillis: epochStart, Hour: 5, Count: 6, Usual: 7}}, Facts: []string{"fact"}, Alerts: []license.Alert{sampleAlert()},
		}}, Salt: [16]byte{1}, More: true}},
		{"OpHandleAlert", license.OpHandleAlert.Op, true, &license.HandleAlert{By: platform, ID: 1, Status: core.AlertAcknowledged}},
		{"OpDecideFingerprint", license.OpDecideFingerprint.Op, true, &license.DecideFingerprint{By: platform, ID: 1, Status: core.StatusBlocked, SetName: true, Name: "Lab"}},
		{"OpMailWeek", license.OpMailWeek.Op, true, &license.MailWeek{Monday: 20_003, DueMillis: epochStart, Today: []byte(`{"items":[]}`)}},
		{"OpSendHeads", license.OpSendHeads.Op, false, &license.AuditHeads{Day: 20_000, Heads: []license.AuditHead{{TenantID: "acme", Records: 1, Head: [32]byte{1}, Signed: "a.b.c"}}, More: true}},
		{"OpReplaceDataKey", license.OpReplaceDataKey.Op, true, &license.ReplaceDataKey{DataKey: []byte("wrapped")}},
		{"OpDataKeys", license.OpDataKeys.Op, false, &license.PutDataKeys{Keys: []license.NewDataKey{{Number: 1, Old: []byte("old"), New: []byte("new")}}}},
		{"OpSkipIDs", license.OpSkipIDs.Op, false, &license.SkipIDs{}},
		{"OpTellRestore", license.OpTellRestore.Op, false, &license.TellRestore{}},
		{"OpMailExpiring", license.OpMailExpiring.Op, true, &license.MailExpiring{NowMillis: epochStart, Today: []byte(`{"items":[]}`)}},
	}
}

// reviewQuerySamples has one row per query about the review of audit logs. Append only.
func reviewQuerySamples() []sample {
	return []sample{
		{"QueryUnreviewed", license.QueryUnreviewed.Op, false, &license.ListUnreviewed{Tenants: 10, Records: 100, Only: "acme", Ends: true, NowMillis: epochStart}},
		{"QueryAlerts", license.QueryAlerts.Op, true, &license.ListAlerts{Status: core.AlertOpen, Rule: core.AlertOffHours, Cursor: "7", Limit: 50}},
		{"QueryFingerprints", license.QueryFingerprints.Op, true, &license.ListFingerprints{Status: core.StatusWaiting, KeyID: "key-1", ProductID: "cad", Cursor: "7", Limit: 50}},
		{"QueryDataKeys", license.QueryDataKeys.Op, false, &license.ListDataKeys{From: 1, Limit: 10}},
		{"QueryConcerns", license.QueryConcerns.Op, true, &license.ListConcerns{VendorID: "vector", NowMillis: epochStart}},
		{"QueryExpiring", license.QueryExpiring.Op, true, &license.ListExpiring{NowMillis: epochStart}},
		{"QueryDueWeeks", license.QueryDueWeeks.Op, false, &license.ListDueWeeks{NowMillis: epochStart, From: 1}},
		{"QueryLastDay", license.QueryLastDay.Op, true, &license.SumLastDay{NowMillis: epochStart}},
		{"QueryDueHeads", license.QueryDueHeads.Op, false, &license.ListDueHeads{Day: 20_000}},
	}
}

func sampleAlert() license.Alert {
	return license.Alert{
		Rule: core.AlertNewSource, Subject: "key-1", KeyID: "key-1", LicenseID: "lic-1", ProductID: "cad", User: "alice", Hostname: "ws-1", Address: "10.0.0.1",
		Fingerprint: "fp", News: license.NewAddress, Value: 1, Usual: 2, Count: 3, FirstMillis: epochStart, LastMillis: epochStart, QuietMillis: epochStart + hour,
	}
}

// binaryHash is a program's hash as in X-App-Binary.
func binaryHash(text string) string { return fmt.Sprintf("sha256:%x", sum(text)) }

// reviewCommand builds the body of a command line about fingerprints:
//
//	allow|block fingerprint=1 [name=N]     by=SESSION says who asks
//	catalog version=V files=(a,b)          the vendor's release of the product cad
//	acknowledge|resolve alert=1            by=SESSION says who asks
func (s *session) reviewCommand(name string, a arguments) (op fsm.Op, body msgp.Marshaler, known bool) {
	if name == "catalog" {
		release := license.ProductRelease{Version: a.text("version", "")}
		for _, file := range a.list("files") {
			release.Files = append(release.Files, binaryHash(file))
		}
		return license.OpSetMinClientVersion.Op, &license.MinClientVersion{
			VendorID: "vector", ProductID: "cad", AtMillis: s.r.now, Releases: []license.ProductRelease{release},
		}, true
	}
	if status := map[string]core.AlertStatus{"acknowledge": core.AlertAcknowledged, "resolve": core.AlertResolved}[name]; status != "" {
		return license.OpHandleAlert.Op, &license.HandleAlert{By: a.by(), ID: core.AlertID(a.number("alert", 0)), Status: status}, true
	}
	status := map[string]core.FingerprintStatus{"allow": core.StatusAllowed, "block": core.StatusBlocked}[name]
	return license.OpDecideFingerprint.Op, &license.DecideFingerprint{
		By: a.by(), ID: core.FingerprintID(a.number("fingerprint", 0)), Status: status, SetName: a.has("name"), Name: a.text("name", ""),
	}, status != ""
}

// review does what the group's leader does until nothing is new, and shows what was found.
func (s *session) review(a arguments) string {
	var out strings.Builder
	for range 1000 {
		var found license.Review
		ask(s.r.t, s.r.m, "", license.QueryUnreviewed.Op, &license.ListUnreviewed{
			Tenants: a.number("tenants", 10), Records: a.number("records", 100), NowMillis: s.r.now, Ends: a.has("ends"),
		}, &found)
		if len(found.Logs) == 0 {
			require.False(s.r.t, found.More)
			return out.String() + "reviewed\n"
		}
		for i := range found.Logs {
			showReviewed(&out, &found.Logs[i])
		}
		command := encode(license.OpReview.Op, "", 0, &found)
		require.Equal(s.r.t, core.OK, decodeAck(s.r.t, s.r.apply(command)[0]).Code)
		before := hashOf(s.r.t, s.r.m).Hash
		s.r.apply(command)
		require.Equal(s.r.t, before, hashOf(s.r.t, s.r.m).Hash, "the same review again, by another leader, changes nothing")
	}
	s.r.t.Fatal("the review never ends")
	return ""
}

// heads sends the heads that are due, as the group's leader does.
func (s *session) heads(arguments) string {
	var due license.AuditHeads
	ask(s.r.t, s.r.m, "", license.QueryDueHeads.Op, &license.ListDueHeads{Day: s.r.now / (24 * hour)}, &due)
	for i := range due.Heads {
		due.Heads[i].Signed = "signed"
	}
	command := encode(license.OpSendHeads.Op, "", 0, &due)
	s.r.apply(command)
	before := hashOf(s.r.t, s.r.m).Hash
	s.r.apply(command)
	require.Equal(s.r.t, before, hashOf(s.r.t, s.r.m).Hash, "another leader sends nothing again")
	return fmt.Sprintf("%d sent\n", len(due.Heads))
}

// burst checks out so many times, and lets the leases end.
func (s *session) burst(a arguments) string {
	count := a.number("count", 1)
	for range count {
		c := s.checkout(a)
		c.Count = 1
		require.Equal(s.r.t, core.OK, decodeLease(s.r.t, s.r.apply(encode(license.OpCheckout.Op, s.tenant, s.epoch, c))[0]).Code)
	}
	return fmt.Sprintf("%d granted\n", count)
}

func showReviewed(out *strings.Builder, l *license.ReviewedLog) {
	for _, f := range l.Fingerprints {
		fmt.Fprintf(out, "%s: %s by %s for %s on %s", l.TenantID, orDash(f.Fingerprint), f.KeyID, f.ProductID, f.Hostname)
		if f.Refused {
			fmt.Fprint(out, " (refused)")
		}
		fmt.Fprintln(out)
	}
}

func showFingerprint(out *strings.Builder, shown *license.FingerprintState) {
	f := &shown.Fingerprint
	fmt.Fprintf(out, "%s %s %s", f.ID, orDash(f.Text), f.Status)
	if f.Name != "" {
		fmt.Fprintf(out, " %q", f.Name)
	}
	if f.DecidedBy != "" {
		fmt.Fprintf(out, " by %s", f.DecidedBy)
	}
	if shown.Release != "" {
		fmt.Fprintf(out, " release %s", shown.Release)
	}
	fmt.Fprintf(out, " on %s", f.Hostname)
	for _, u := range f.Uses {
		fmt.Fprintf(out, ", %s/%s %s–%s", u.KeyID, u.ProductID, clock(u.FirstMillis), clock(u.SeenMillis))
	}
	fmt.Fprintln(out)
}

// showDecided shows the result of a decision about a fingerprint.
func (s *session) showDecided(out *strings.Builder, result []byte) {
	var r license.FingerprintResult
	if decode(s.r.t, result, &r); r.Code != core.OK {
		fmt.Fprintf(out, "%s %s\n", r.Code, r.Detail)
		return
	}
	showFingerprint(out, &r.Fingerprint)
}

func showAlert(out *strings.Builder, a *license.Alert) {
	fmt.Fprintf(out, "%s %s %q %s, %d × %s–%s", a.ID, a.Rule, a.Subject, a.Status, a.Count, clock(a.FirstMillis), clock(a.LastMillis))
	for _, of := range [][2]string{
		{"key", string(a.KeyID)}, {"license", string(a.LicenseID)}, {"user", a.User}, {"host", a.Hostname}, {"address", a.Address}, {"new", strings.Join(a.News.Members(), "+")}, {"by", a.HandledBy},
	} {
		if of[1] != "" {
			fmt.Fprintf(out, " %s=%s", of[0], of[1])
		}
	}
	if a.Value != 0 {
		fmt.Fprintf(out, " value=%d usual=%d", a.Value, a.Usual)
	}
	if a.QuietMillis != 0 {
		fmt.Fprintf(out, " quiet until %s", clock(a.QuietMillis))
	}
	fmt.Fprintln(out)
}

// showHandled shows the result of a command about an alert.
func (s *session) showHandled(out *strings.Builder, result []byte) {
	var r license.AlertResult
	if decode(s.r.t, result, &r); r.Code != core.OK {
		fmt.Fprintf(out, "%s %s\n", r.Code, r.Detail)
		return
	}
	showAlert(out, &r.Alert)
}

func (s *session) alerts(a arguments) string {
	var out strings.Builder
	q := license.ListAlerts{Status: core.AlertStatus(a.text("status", "")), Rule: core.AlertRule(a.text("rule", "")), Limit: 2}
	for range 1000 {
		var page license.AlertPage
		askAt(s.r.t, s.r.m, s.tenant, s.epoch, license.QueryAlerts.Op, &q, &page)
		require.Equal(s.r.t, core.OK, page.Code)
		for i := range page.Items {
			showAlert(&out, &page.Items[i])
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			break
		}
	}
	if out.Len() == 0 {
		return "none\n"
	}
	return out.String()
}

func (s *session) fingerprints(a arguments) string {
	var out strings.Builder
	q := license.ListFingerprints{Status: core.FingerprintStatus(a.text("status", "")), KeyID: core.KeyID(a.text("key", "")), ProductID: core.ProductID(a.text("product", "")), Limit: 2}
	for range 1000 {
		var page license.FingerprintPage
		askAt(s.r.t, s.r.m, s.tenant, s.epoch, license.QueryFingerprints.Op, &q, &page)
		require.Equal(s.r.t, core.OK, page.Code)
		for i := range page.Items {
			showFingerprint(&out, &page.Items[i])
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			break
		}
	}
	if out.Len() == 0 {
		return "none\n"
	}
	return out.String()
}

// alertRules reads off=(rule,…) zone=Z business=(from,to) from Monday to Friday, and quiet=(from,to), in
// minutes of the day.
func (a arguments) alertRules() license.AlertRules {
	r := license.AlertRules{TimeZone: a.text("zone", "")}
	for _, rule := range a.list("off") {
		r.Off = append(r.Off, core.AlertRule(rule))
	}
	if hours := a.list("business"); len(hours) == 2 {
		r.BusinessDays, r.BusinessFrom, r.BusinessTo = 0b0111110, a.parse(hours[0]), a.parse(hours[1])
	}
	if hours := a.list("quiet"); len(hours) == 2 {
		r.QuietFrom, r.QuietTo = a.parse(hours[0]), a.parse(hours[1])
	}
	return r
}

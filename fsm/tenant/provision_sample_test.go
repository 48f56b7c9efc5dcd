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

func noticeKey(n uint64) []byte {
	key := serial(n)
	return key[:]
}

// provisionSamples has one row per command of provisioning. Append only.
func provisionSamples() []sample {
	l := sampleLicense()
	l.ID, l.Revision, l.AutoRenew = "lic-vector-acme-2025-007", 3, true
	notice := license.Notice{Email: "licenses@mercedes.com", Message: "Ready!"}
	return []sample{
		{"OpProvision", license.OpProvision.Op, true, &license.Provision{License: l, VendorName: "Vector", NoticeKey: serial(7), Notice: notice}},
		{"OpLinkVendor", license.OpLinkVendor.Op, true, &license.LinkVendor{VendorID: "vector", Name: "Vector"}},
		{"OpPutNotice", license.OpPutNotice.Op, true, &license.PutNotice{Key: serial(8), VendorID: "vector", Notice: notice, ExpiresMillis: epochStart + hour}},
		{"OpTellQuote", license.OpTellQuote.Op, true, &license.TellQuote{LicenseID: "lic-1", ProductName: "CANoe", VendorName: "Vector", Quote: `{"waits":true}`}},
		{"OpDropNotice", license.OpDropNotice.Op, true, &license.DropNotice{Key: noticeKey(9)}},
	}
}

// provisionQuerySamples has one row per query of provisioning. Append only.
func provisionQuerySamples() []sample {
	return []sample{{"QueryNotice", license.QueryNotice.Op, true, &license.FindNotice{Key: noticeKey(7)}}}
}

// provisionCommand builds the body of a line about provisioning.
func (s *session) provisionCommand(name string, a arguments) (fsm.Op, msgp.Marshaler, bool) {
	key := serial(uint64(a.number("notice", 0)))
	notice := license.Notice{Email: a.text("email", ""), Message: a.text("message", "")}
	switch name {
	case "provision":
		l := s.license(a)
		l.Revision, l.AutoRenew = uint64(a.number("revision", 1)), a.has("renew")
		return license.OpProvision.Op, &license.Provision{License: l, VendorName: "Vector GmbH", NoticeKey: key, Notice: notice, TenantDomain: "mercedes.com"}, true
	case "amend", "status":
		l := s.license(a)
		if name == "status" {
			l = s.licenseNow(l.ID)
			l.Status = core.LicenseStatus(a.text("to", ""))
		}
		l.Revision = uint64(s.steps)
		return license.OpProvision.Op, &license.Provision{License: l}, true
	case "link":
		return license.OpLinkVendor.Op, &license.LinkVendor{VendorID: core.VendorID(a.text("vendor", "vector")), Name: a.text("name", "Vector GmbH")}, true
	case "put-notice":
		return license.OpPutNotice.Op, &license.PutNotice{Key: key, Notice: notice, ExpiresMillis: s.r.now + a.duration("life", hour)}, true
	case "drop-notice":
		return license.OpDropNotice.Op, &license.DropNotice{Key: key[:]}, true
	}
	return 0, nil, false
}

func (s *session) licenseNow(id core.LicenseID) license.License {
	var page license.LicensePage
	askAt(s.r.t, s.r.m, s.tenant, s.epoch, license.QueryLicenses.Op, &license.ListLicenses{ID: id}, &page)
	require.Len(s.r.t, page.Items, 1)
	return page.Items[0].License
}

// mails shows the outgoing mails with all they say.
func (s *session) mails(arguments) string {
	var out strings.Builder
	for _, o := range outbox(s.r.t, s.r.m) {
		if strings.HasPrefix(o.Kind, "mail.") {
			fmt.Fprintf(&out, "%s %s\n", o.Kind, o.Payload)
		}
	}
	return orDash(out.String())
}

// notice shows a notice that is kept.
func (s *session) notice(a arguments) string {
	var r license.NoticeResult
	askAt(s.r.t, s.r.m, s.tenant, s.epoch, license.QueryNotice.Op, &license.FindNotice{Key: noticeKey(uint64(a.number("notice", 0)))}, &r)
	return fmt.Sprintf("%s %s %q\n", orDash(string(r.Code)), orDash(r.Notice.Email), r.Notice.Message)
}

// contracts shows what the directory has a say in.
func (s *session) contracts(arguments) string {
	var out strings.Builder
	for _, l := range s.allLicenses() {
		end := "open"
		if l.License.EndMillis != 0 {
			end = clock(l.License.EndMillis)
		}
		fmt.Fprintf(&out, "%s %s revision %d, until %s, renews %t, %d a use\n", l.License.ID, l.License.Status, l.License.Revision, end, l.License.AutoRenew, l.License.OverageFeeMinor)
	}
	return out.String()
}

// provisioned is a revision of a license: usually the next, or the latest or an earlier one again.
func (g *generator) provisioned(tenant core.TenantID) step {
	l := g.license(g.pick(4))
	of := string(tenant) + string(l.ID)
	g.revisions[of] = max(1, g.revisions[of]+g.pick(4)-1)
	l.Revision, l.AutoRenew = uint64(g.revisions[of]), g.chance(10)
	if g.chance(10) {
		l.Total += 100 // an invalid entitlement
	}
	if g.chance(10) {
		l.EndMillis = g.now + int64(g.pick(60))*minute
	}
	if g.chance(20) {
		l.Status = []core.LicenseStatus{core.LicenseSuspended, core.LicenseSuspended, core.LicenseRevoked}[g.pick(3)]
	}
	return g.to(license.OpProvision.Op, tenant, &license.Provision{License: l, VendorName: "Vector"})
}

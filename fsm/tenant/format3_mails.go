package tenant

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// Up to format 3 a revision came without a quote, and the machine worked out what to mail.

// mailRaise tells those who pay of a raise.
func (m *Machine) mailRaise(t *tenant, l *license.License, vendor string, p *license.PriceChange) {
	var corrected string
	if l.Raise.FromMillis != 0 {
		corrected = calendar.FormatDay(l.Raise.FromMillis)
	}
	for _, u := range t.users.Recipients((*license.User).Pays) {
		m.on(t).Mail(mails.KindPriceRaise, &mails.PriceRaise{
			TenantID: t.name, TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name,
			VendorID: l.VendorID, VendorName: vendor, LicenseID: l.ID, Product: l.ProductName, Currency: p.Currency,
			CommitFee: txn.Amount(p.CommitFeeMinor, p.Currency), CommitFeeBefore: txn.Amount(p.Former.CommitFeeMinor, p.Currency),
			UseFee: txn.Amount(p.OverageFeeMinor, p.Currency), UseFeeBefore: txn.Amount(p.Former.OverageFeeMinor, p.Currency),
			From: calendar.FormatDay(p.Former.UntilMillis), CommitQty: l.Raise.NextQty, CommitQtyBefore: l.Raise.FormerQty, CorrectFrom: corrected,
		}, 0)
	}
}

// mailMovedEnd tells those who pay that the vendor has moved a contract's end, or turned its renewal on.
func (m *Machine) mailMovedEnd(t *tenant, before, l *license.License, vendor string) {
	const skewMillis = 60_000 // between the directory's clock and this one
	renewed := before.AutoRenew && before.EndMillis <= m.state.Now+skewMillis
	if m.store.Format() < 3 || (l.EndMillis == before.EndMillis || renewed) && (before.AutoRenew || !l.AutoRenew) {
		return
	}
	lastDay := func(end int64) string {
		if end == 0 {
			return ""
		}
		return calendar.FormatDay(end - 1)
	}
	for _, u := range t.users.Recipients((*license.User).Pays) {
		m.on(t).Mail(mails.KindEndMoved, &mails.EndMoved{
			TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name, VendorName: cmp.Or(vendor, string(l.VendorID)), LicenseID: l.ID,
			Product: l.ProductName, LastDay: lastDay(l.EndMillis), LastDayBefore: lastDay(before.EndMillis), Renews: l.AutoRenew,
		}, 0)
	}
}

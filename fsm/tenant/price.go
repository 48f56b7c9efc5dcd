package tenant

import (
	"encoding/json"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// firstPrice returns the fees of a new license, or nil in the first format.
func (m *Machine) firstPrice(l *license.License) *license.PriceChange {
	if m.store.Format() == fsm.FirstFormat {
		return nil
	}
	return &license.PriceChange{Currency: l.Currency, CommitFeeMinor: l.CommitFeeMinor, OverageFeeMinor: l.OverageFeeMinor}
}

// priceChange returns what an amendment has made of the fees of a license, or nil.
func (m *Machine) priceChange(before, now *license.License) *license.PriceChange {
	clock := m.state.Now
	same := before.CommitFeeMinor == now.CommitFeeMinor && before.OverageFeeMinor == now.OverageFeeMinor && (before.Raise == now.Raise || now.Raise == license.Raise{})
	if same && (before.Former == now.Former || before.Former.UntilMillis <= clock) || m.store.Format() == fsm.FirstFormat {
		return nil
	}
	was := before.Former.At(clock, before.Terms)
	return &license.PriceChange{
		Currency: now.Currency, CommitFeeMinor: now.CommitFeeMinor, OverageFeeMinor: now.OverageFeeMinor,
		Former: license.FormerFees{
			UntilMillis:    max(now.Former.UntilMillis, now.StartMillis, clock/calendar.Day*calendar.Day),
			CommitFeeMinor: was.CommitFeeMinor, OverageFeeMinor: was.OverageFeeMinor,
		},
	}
}

// mailChange sends a letter to those who pay, if it has a quote.
func mailChange(m *Machine, t *tenant, letter mails.Quoted) {
	if !json.Valid(letter.Quote) {
		return
	}
	for _, u := range t.users.Recipients((*license.User).Pays) {
		letter.TenantURL, letter.UserID, letter.Email, letter.Name = t.url, u.ID, u.Email, u.Name
		m.on(t).Mail(mails.KindChange, &letter, 0)
	}
}

func tellQuote(m *Machine, t *tenant, p *license.TellQuote) (*license.Ack, error) {
	mailChange(m, t, mails.Quoted{
		VendorName: p.VendorName, LicenseID: p.LicenseID, Product: p.ProductName, Quote: json.RawMessage(p.Quote),
		Offer: !p.Ended && !p.Renews, Ended: p.Ended, Renews: p.Renews,
	})
	return m.acked(core.OK, ""), nil
}

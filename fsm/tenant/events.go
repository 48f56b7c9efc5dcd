package tenant

import (
	"encoding/json"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// licenseData is the payload of events about a license.
type licenseData struct {
	TenantID      core.TenantID      `json:"tenant_id"`
	LicenseID     core.LicenseID     `json:"license_id"`
	VendorID      core.VendorID      `json:"vendor_id"`
	ProductID     core.ProductID     `json:"product_id"`
	ProductName   string             `json:"product_name"`
	Version       string             `json:"version"`
	Status        core.LicenseStatus `json:"status"`
	TotalLicenses int64              `json:"total_licenses"`
	CommitQty     int64              `json:"commit_qty"`
	MaxOverage    int64              `json:"max_overage"`
	StartDate     string             `json:"start_date"`
	EndDate       *string            `json:"end_date"` // inclusive; null: open-ended
}

// announcedLicenses limits how many licenses one mail lists.
const announcedLicenses = 20

// licenseEvent records a vendor's change to a license in the audit log and notifies the
// account's endpoints. price may be nil.
func (m *Machine) licenseEvent(t *tenant, kind core.EventKind, l *license.License, price *license.PriceChange) {
	m.entry = license.Audit{Action: string(kind), Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Actor: string(l.VendorID), Price: price}
	m.recordAudit(t)
	if !t.endpoints.Any() {
		return
	}
	data := licenseData{
		TenantID: t.name, LicenseID: l.ID, VendorID: l.VendorID, ProductID: l.ProductID, ProductName: l.ProductName, Version: l.Constraint,
		Status: l.Status, TotalLicenses: l.Total, CommitQty: l.CommitQty, MaxOverage: l.MaxOverage, StartDate: calendar.FormatDay(l.StartMillis),
	}
	if l.EndMillis != 0 {
		last := calendar.FormatDay(l.EndMillis - 1)
		data.EndDate = &last
	}
	m.on(t).Emit(kind, &data, 0)
}

// statusEvent reports a change of a license's status, if it has changed.
func (m *Machine) statusEvent(t *tenant, before core.LicenseStatus, l *license.License) {
	switch {
	case before == l.Status:
	case l.Status == core.LicenseSuspended:
		m.licenseEvent(t, core.EventLicenseSuspended, l, nil)
	case l.Status == core.LicenseProvisioned:
		m.licenseEvent(t, core.EventLicenseResumed, l, nil)
	case l.Status == core.LicenseRevoked:
		m.licenseEvent(t, core.EventLicenseRevoked, l, nil)
	}
}

// announceProvisioned announces the licenses created by one command: with one event per
// license to the endpoints, and a single mail to owners and administrators. vendor may be
// empty. So may the notice to the first license's contact, which is part of that mail if the contact gets it.
func (m *Machine) announceProvisioned(t *tenant, licenses []*license.License, vendor string, notice license.Notice, quote string) error {
	for _, l := range licenses {
		m.licenseEvent(t, core.EventLicenseProvisioned, l, m.firstPrice(l))
	}
	letter := mails.Provisioned{TenantID: t.name, TenantURL: t.url, VendorID: licenses[0].VendorID, VendorName: vendor, Count: len(licenses)}
	for _, u := range t.users.Recipients((*license.User).Leads) {
		if letter.Licenses == nil {
			m.listLicenses(t, &letter, licenses)
			for i := range letter.Licenses {
				if p := m.firstPrice(licenses[i]); p != nil { // the license's contact may not see prices
					letter.Licenses[i].Currency = p.Currency
					letter.Licenses[i].CommitFee, letter.Licenses[i].UseFee = txn.Amount(p.CommitFeeMinor, p.Currency), txn.Amount(p.OverageFeeMinor, p.Currency)
				}
			}
			if json.Valid([]byte(quote)) {
				letter.Licenses[0].Quote = json.RawMessage(quote)
			}
		}
		letter.UserID, letter.Email, letter.Name, letter.Message = u.ID, u.Email, u.Name, ""
		if m.store.Format() >= 3 && core.EqualFold(u.Email, notice.Email) {
			letter.Message, notice = notice.Message, license.Notice{}
		}
		if err := m.mailProvisioned(t, &letter); err != nil {
			return err
		}
	}
	return m.mailNotice(t, licenses[0], vendor, notice)
}

// listLicenses fills in the first licenses of a mail.
func (m *Machine) listLicenses(t *tenant, p *mails.Provisioned, licenses []*license.License) {
	for i, l := range licenses {
		if l.VendorID != p.VendorID {
			p.VendorID = ""
		}
		if i >= announcedLicenses {
			continue
		}
		line := mails.ProvisionedLicense{ID: l.ID, Product: l.ProductName, Seats: l.Total, CommitQty: l.CommitQty, MaxOverage: l.MaxOverage}
		if m.store.Format() >= 4 {
			line.Units = l.Seats.Weights != "" || l.AddOn && t.Licenses[l.ID].Line().HasWeights()
			line.From = calendar.FormatDay(l.StartMillis)
		}
		if l.StartMillis <= m.state.Now {
			line.From = ""
		}
		p.Licenses = append(p.Licenses, line)
	}
}

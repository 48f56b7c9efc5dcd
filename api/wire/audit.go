package wire

import (
	"encoding/hex"
	"uuid"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

// ShownAudit is a record of the audit log in replies.
type ShownAudit struct {
	Sequence     uint64         `json:"sequence"`
	At           *string        `json:"timestamp"`
	TenantID     core.TenantID  `json:"tenant_id,omitempty"`
	VendorID     core.VendorID  `json:"vendor_id,omitempty"` // for vendors
	Action       string         `json:"action"`
	Result       string         `json:"result"`
	KeyID        core.KeyID     `json:"api_key_id"`
	LicenseID    core.LicenseID `json:"license_id"`
	ProductID    core.ProductID `json:"product"`
	LeaseID      *string        `json:"lease_id"`
	User         string         `json:"user"`
	Hostname     string         `json:"hostname"`
	Address      string         `json:"ip_address"`
	Fingerprint  string         `json:"fingerprint"`
	LibVersion   string         `json:"lib_version"`
	Count        int64          `json:"count"`
	OverageCount int64          `json:"overage_count"`
	Version      string         `json:"version,omitempty"`
	Units        int64          `json:"units,omitempty"`
	Actor        string         `json:"actor"`
	Pricing      *ShownPricing  `json:"pricing,omitempty"` // changed by the vendor
}

// ShowAudit returns the view of an account's audit records.
func ShowAudit(tenant core.TenantID) func(*license.Audit) ShownAudit {
	return func(a *license.Audit) ShownAudit {
		view := ShownAudit{
			Sequence: a.Sequence, At: TimeText(a.AtMillis), TenantID: tenant, Action: a.Action, Result: a.Result, KeyID: a.KeyID,
			LicenseID: a.LicenseID, ProductID: a.ProductID, User: a.User, Hostname: a.Hostname, Address: a.Address,
			Fingerprint: a.Fingerprint, LibVersion: a.LibVersion, Count: a.Count, OverageCount: a.OverageCount, Actor: a.Actor,
			Version: a.Version, Units: a.Units,
		}
		if p := a.Price; p != nil {
			view.Pricing = ShowPricing(&license.Terms{CommitFeeMinor: p.CommitFeeMinor, OverageFeeMinor: p.OverageFeeMinor, Currency: p.Currency}, &p.Former, 0)
		}
		if a.LeaseID != 0 {
			id := a.LeaseID.String()
			view.LeaseID = &id
		}
		if vendor, ok := tenant.Vendor(); ok {
			view.TenantID, view.VendorID = "", vendor
		}
		return view
	}
}

// AuditProof is the result of verifying the hash chain.
type AuditProof struct {
	Valid   bool   `json:"valid"`
	Records int64  `json:"records"`
	Head    string `json:"head"`
	Detail  string `json:"detail,omitempty"`
	Lost    bool   `json:"lost_in_restore,omitempty"`
}

// ShowProof shows the outcome of verifying an audit log.
func ShowProof(p *license.AuditProof) AuditProof {
	return AuditProof{p.Valid, p.Records, hex.EncodeToString(p.Head[:]), p.Detail, p.Lost}
}

// RefusedRequest is what an account is told about one of its requests.
type RefusedRequest struct {
	ID      uuid.UUID `json:"request_id"`
	At      *string   `json:"at"`
	Route   string    `json:"route"`
	Status  int       `json:"status"`
	Code    core.Code `json:"code"`
	Address string    `json:"ip_address"`
}

// ShowRefused shows a request that a node remembers.
func ShowRefused(r *monitor.Request) RefusedRequest {
	return RefusedRequest{r.ID, TimeText(r.At.UnixMilli()), r.Route, r.Status, r.Code, r.Address}
}

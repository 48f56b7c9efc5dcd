package vendors

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// typePackage is the media type of a license package: a compact JWS (RFC 7515).
const typePackage = "application/jose"

// packageClaims are the claims of a license package. They only state what was agreed; the
// current use, and whether the license is still in force, must be queried from the platform.
type packageClaims struct {
	ID          core.LicenseID       `json:"jti"`
	Issuer      string               `json:"iss"` // the vendors' host
	Subject     core.TenantID        `json:"sub"`
	Audience    string               `json:"aud"` // the tenant's URL
	IssuedAt    int64                `json:"iat"`
	NotBefore   int64                `json:"nbf"`           // start of the contract
	Expires     int64                `json:"exp,omitempty"` // end, unless open or renewed
	VendorID    core.VendorID        `json:"vendor_id"`
	Opportunity string               `json:"crm_opportunity_id"`
	CRMAccount  string               `json:"crm_account_id"`
	Status      core.LicenseStatus   `json:"status"`
	AddOn       bool                 `json:"add_on,omitempty"`
	Product     wire.LicensedProduct `json:"product"`
	Entitlement packageEntitlement   `json:"entitlement"`
	Contract    wire.ShownContract   `json:"contract"`
}

// packageEntitlement omits the price, since packages are passed on to others.
type packageEntitlement struct {
	Total      int64                `json:"total_licenses"`
	CommitQty  int64                `json:"commit_qty"`
	MaxOverage int64                `json:"max_overage"`
	SeatTerms  *wire.ShownSeatTerms `json:"seat_terms,omitempty"`
	Weights    []wire.ShownWeight   `json:"weights,omitempty"`
	Attributes json.RawMessage      `json:"attributes,omitempty"`
}

// servePackage handles GET /packages/{id} on the vendors' host: it returns the license, signed
// with the cluster's key, which /.well-known/jwks.json publishes.
func (s *Service) servePackage(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	l, ok := ownLicense(c, core.LicenseID(c.PathID), o)
	if !ok {
		return
	}
	signer := s.cfg.Signers.Current()
	switch {
	case signer == nil:
		c.Refuse(edge.ErrNotReady)
		return
	case l.Status == core.LicenseRevoked, l.Status == core.LicenseExpired:
		c.Refuse(&problem.Problem{Code: core.LicenseNotActive, Detail: "the license is %s", Args: []any{string(l.Status)}})
		return
	}
	claims, err := json.Marshal(claims(c, l))
	if err != nil {
		c.Fail(err)
		return
	}
	c.Out = signer.Sign(c.Out[:0], signer.PackageHeader, claims)
	h := &c.HTTP.Response.Header
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Disposition", `attachment; filename="`+string(l.ID)+`.jws"`)
	c.Reply(fasthttp.StatusOK)
	h.SetContentType(typePackage)
}

func claims(c *edge.Call, l *directory.License) packageClaims {
	shown := showLicense(c, l)
	terms := &shown.Entitlement
	claims := packageClaims{
		ID: l.ID, Issuer: c.URLs.VendorsURL(), Subject: l.TenantID, Audience: shown.Customer.TenantURL,
		IssuedAt: c.Shard.Now().Unix(), NotBefore: l.Terms.StartMillis / 1000,
		VendorID: l.VendorID, Opportunity: l.OpportunityID, CRMAccount: l.Account(), Status: l.Status, AddOn: shown.AddOn, Product: shown.Product,
		Entitlement: packageEntitlement{l.Terms.Total, l.Terms.CommitQty, l.Terms.MaxOverage, terms.SeatTerms, terms.Weights, terms.Attributes},
		Contract:    shown.Contract,
	}
	if claims.Contract.Renewal = nil; !l.Renews() {
		claims.Expires = l.Terms.EndMillis / 1000
	}
	return claims
}

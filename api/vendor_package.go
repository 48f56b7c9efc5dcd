package api

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// typePackage is the media type of a license package: a compact JWS (RFC 7515).
const typePackage = "application/jose"

// packageClaims are the claims of a license package. They only state what was agreed; the
// current use, and whether the license is still in force, must be queried from the platform.
type packageClaims struct {
	ID          core.LicenseID     `json:"jti"`
	Issuer      string             `json:"iss"` // the vendors' host
	Subject     core.TenantID      `json:"sub"`
	Audience    string             `json:"aud"` // the tenant's URL
	IssuedAt    int64              `json:"iat"`
	NotBefore   int64              `json:"nbf"`           // start of the contract
	Expires     int64              `json:"exp,omitempty"` // end, unless open or renewed
	VendorID    core.VendorID      `json:"vendor_id"`
	Opportunity string             `json:"crm_opportunity_id"`
	CRMAccount  string             `json:"crm_account_id"`
	Status      core.LicenseStatus `json:"status"`
	Product     licensedProduct    `json:"product"`
	Entitlement packageEntitlement `json:"entitlement"`
	Contract    shownContract      `json:"contract"`
}

// packageEntitlement omits the price, since packages are passed on to others.
type packageEntitlement struct {
	Total      int64           `json:"total_licenses"`
	CommitQty  int64           `json:"commit_qty"`
	MaxOverage int64           `json:"max_overage"`
	SeatTerms  *shownSeatTerms `json:"seat_terms,omitempty"`
}

// servePackage handles GET /packages/{id} on the vendors' host: it returns the license, signed
// with the cluster's key, which /.well-known/jwks.json publishes.
func (c *call) servePackage() {
	o, ok := c.options()
	if !ok {
		return
	}
	l, ok := c.ownLicense(core.LicenseID(c.pathID), o)
	if !ok {
		return
	}
	s := c.server.signer()
	switch {
	case s == nil:
		c.refuse(problemNotReady)
		return
	case l.Status == core.LicenseRevoked, l.Status == core.LicenseExpired:
		c.refuse(&problem{code: core.LicenseNotActive, detail: "the license is " + string(l.Status)})
		return
	}
	claims, err := json.Marshal(c.claims(l))
	if err != nil {
		c.fail(err)
		return
	}
	c.out = s.sign(c.out[:0], s.packageHeader, claims)
	h := &c.ctx.Response.Header
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Disposition", `attachment; filename="`+string(l.ID)+`.jws"`)
	c.reply(fasthttp.StatusOK)
	h.SetContentType(typePackage)
}

func (c *call) claims(l *directory.License) packageClaims {
	shown := c.showLicense(l)
	claims := packageClaims{
		ID: l.ID, Issuer: c.server.VendorsURL(), Subject: l.TenantID, Audience: shown.Customer.TenantURL,
		IssuedAt: c.server.shard.Now().Unix(), NotBefore: l.Terms.StartMillis / 1000,
		VendorID: l.VendorID, Opportunity: l.OpportunityID, CRMAccount: l.Account(), Status: l.Status, Product: shown.Product,
		Entitlement: packageEntitlement{l.Terms.Total, l.Terms.CommitQty, l.Terms.MaxOverage, shown.Entitlement.SeatTerms}, Contract: shown.Contract,
	}
	if !l.Terms.AutoRenew {
		claims.Expires = l.Terms.EndMillis / 1000
	}
	return claims
}

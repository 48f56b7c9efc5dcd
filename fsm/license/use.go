package license

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// QueryUse covers its tenant or, if it names none, all tenants of the group.
var QueryUse = Query[SumUse, UsePage]{Op: 126, Since: 2}

// SumUse asks for the use of products, now and in the current month. It covers the licenses that are
// in force, or were used in the month.
//
//msgp:tuple SumUse
type SumUse struct {
	Access   Access        // a key needs ScopeMetrics
	VendorID core.VendorID // empty: all
	UsedOnly bool          // leaves out licenses that nobody has asked for in the month
	Limit    int64
}

// ProductUse is the sum over a tenant's licenses for one product of a vendor.
//
//msgp:vartuple ProductUse
type ProductUse struct {
	TenantID  core.TenantID
	VendorID  core.VendorID
	ProductID core.ProductID

	Total        int64 // seats of the license in force
	CommitQty    int64
	CommitInUse  int64
	OverageInUse int64
	Waiting      int64 // tickets

	// These only grow within a month.
	CommitCheckouts  int64
	OverageCheckouts int64
	NoSeat           int64 // refusals, see Code.NoSeat
	OtherRefusals    int64

	OverageUses  int64 // as in LicenseState
	OverageCosts []Cost

	EndMillis int64 `since:"4"` // see core.LicensedUntil; with weights, of the product that ends first; 0: no license is in force
}

// Asked returns the number of checkouts in the month, granted, refused or waiting.
func (u *ProductUse) Asked() int64 {
	return u.CommitCheckouts + u.OverageCheckouts + u.NoSeat + u.OtherRefusals + u.Waiting
}

// Cost is an amount of money.
//
//msgp:tuple Cost
type Cost struct {
	Currency core.Currency
	Minor    int64
}

// UsePage has the products that were asked for most, these first.
//
//msgp:tuple UsePage
type UsePage struct {
	Code    core.Code
	Layer   core.Layer
	Detail  string
	Rate    Rate // the limit that refused the query
	Items   []ProductUse
	Omitted int64 // products beyond the limit
}

// Refusal implements fsm.Result.
func (p *UsePage) Refusal() (core.Code, string) { return p.Code, p.Detail }

// Keep orders the items, and omits those beyond the limit.
func (p *UsePage) Keep(limit int) {
	slices.SortFunc(p.Items, func(a, b ProductUse) int {
		return cmp.Or(cmp.Compare(b.Asked(), a.Asked()),
			cmp.Compare(a.TenantID, b.TenantID), cmp.Compare(a.VendorID, b.VendorID), cmp.Compare(a.ProductID, b.ProductID))
	})
	if over := len(p.Items) - limit; over > 0 {
		p.Items, p.Omitted = p.Items[:limit], p.Omitted+int64(over)
	}
}

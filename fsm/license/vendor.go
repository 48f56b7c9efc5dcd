package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands of vendors' accounts; numbers 50–59 are reserved for them. Append only.
var (
	OpVendorSettings = Command[VendorSettings, Ack]{Op: 50}
	OpPutProduct     = Command[PutProduct, ProductResult]{Op: 51}
	OpTouchKey       = Command[TouchKey, Ack]{Op: 52}
)

// The queries of vendors' accounts, in addition to QueryKey (50).
var (
	QueryInvoiceHook = Query[GetInvoiceHook, InvoiceHookResult]{Op: 51}
	QueryProducts    = Query[ListProducts, ProductPage]{Op: 52}
)

// Changed is a set of fields that a command changes.
type Changed uint8

// The fields of an InvoiceHook.
const (
	ChangedURL   Changed = 1 << 0
	ChangedToken Changed = 1 << 1
)

// The fields of a Product.
const (
	ChangedName          Changed = 1 << 0
	ChangedConstraint    Changed = 1 << 1
	ChangedMinLibVersion Changed = 1 << 2
	ChangedArchived      Changed = 1 << 3
	ChangedRelease       Changed = 1 << 4 // adds a release, or replaces the one of its version
)

// InvoiceHook is where a vendor's invoices are sent, by POST to URL with Token as the bearer
// token.
//
//msgp:tuple InvoiceHook
type InvoiceHook struct {
	URL   string // empty: not sent
	Token string
}

// VendorSettings authorizes a change to a vendor's settings, and applies those that are kept
// in the account; the others are in the directory. Changing the URL without sending a token
// clears the token, which was meant for the old URL.
//
//msgp:tuple VendorSettings
type VendorSettings struct {
	By      By
	Set     Changed
	Invoice InvoiceHook
}

// ProductRelease is a release of a product, by which its genuine programs are known.
//
//msgp:tuple ProductRelease
type ProductRelease struct {
	Version string
	Files   []string // hashes of the programs' files, as in X-App-Binary
}

// Product is a product in a vendor's catalog. Times are Unix milliseconds.
//
//msgp:vartuple Product
type Product struct {
	ID            core.ProductID
	Name          string
	Constraint    string // semver range for licenses without one of their own; empty: any version
	MinLibVersion string // of client libraries; empty: any
	Archived      bool   // no new licenses
	CreatedMillis int64
	UpdatedMillis int64
	Releases      []ProductRelease `since:"2"` // by when they were registered; left out of lists
}

// PutProduct creates a product, or changes the fields in Set of an existing one. Creating the
// same product again changes nothing.
//
//msgp:tuple PutProduct
type PutProduct struct {
	By      By
	Create  bool
	Set     Changed
	Product Product // its times are set by the machine
}

// TouchKey records the use of a key for requests that are not themselves commands.
//
//msgp:tuple TouchKey
type TouchKey struct {
	Hash    [32]byte
	Address string // of the client
}

// ProductResult holds the product after the change, or the reason for a refusal.
//
//msgp:tuple ProductResult
type ProductResult struct {
	Code    core.Code
	Detail  string
	Product Product
}

// Refusal implements fsm.Result.
func (r *ProductResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// GetInvoiceHook asks where a vendor's invoices are sent.
//
//msgp:tuple GetInvoiceHook
type GetInvoiceHook struct{ Reserved bool }

// InvoiceHookResult holds the invoice settings. It never leaves the cluster, because it
// includes the token.
//
//msgp:tuple InvoiceHookResult
type InvoiceHookResult struct {
	Code    core.Code
	Invoice InvoiceHook
}

// ListProducts lists a vendor's products in order of id, after Cursor.
//
//msgp:tuple ListProducts
type ListProducts struct {
	ID     core.ProductID // if set, only this product (not_found if missing)
	Cursor string
	Limit  int64
}

// ProductPage is a page of products.
//
//msgp:tuple ProductPage
type ProductPage struct {
	Code  core.Code
	Items []Product
	Next  string
}

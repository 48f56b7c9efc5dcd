// Package vendors is the part of the tenant machine that holds what a vendor's account has beside its
// invoices: products, customers' contacts, and the overage of customers that were removed.
package vendors

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

// Part has the handlers of this package's commands and queries.
var Part txn.Part[*Txn, View]

// View is a vendor's account as a query reads it.
type View struct {
	txn.View
	Catalog *Catalog
}

// Txn is a vendor's account while a command is applied.
type Txn struct {
	txn.Txn
	Catalog *Catalog
}

// Package invoices is the API for drafts, invoices and exports of overage. The platform invoices as a vendor does, so
// the sellers' handlers take a Request, which can come from the admin address too.
package invoices

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
)

// Routes returns the routes on tenants' hosts and on the vendors'.
func Routes() []edge.Route {
	return slices.Concat(billingRoutes(), invoiceRoutes(), vendorMonthRoutes())
}

package api

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/portal/manual"
)

// readersOf returns in whose parts of the API reference a route of the public address is. openapi.yaml can't say: a
// session is that of a customer's or of a vendor's user.
func (s *Server) readersOf(method, path string) (readers []manual.Reader) {
	for _, route := range s.Routes() {
		if route.Method != method || route.Path != path {
			continue
		}
		switch route.On {
		case edge.OnTenant:
			readers = append(readers, manual.Developers)
			if route.Action != 0 {
				readers = append(readers, manual.Administrators)
			}
		case edge.ForUsers, edge.OnTenantOpen:
			readers = append(readers, manual.Administrators)
		case edge.OnVendors, edge.ForVendorUsers, edge.OnVendorsOpen:
			readers = append(readers, manual.Vendors)
		case edge.OnApex:
			readers = append(readers, manual.Administrators, manual.Vendors)
		case edge.OnAnywhere, edge.Everywhere:
			readers = append(readers, manual.Developers, manual.Administrators, manual.Vendors)
		}
	}
	slices.Sort(readers)
	return slices.Compact(readers)
}

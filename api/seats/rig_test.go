package seats

import (
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// serviceOf returns this package's part of a whole API.
func serviceOf(s *apitest.Server) *Service { return apitest.Part[*Service](s) }

// callOf returns a call as this package's handlers get it, of a service that signs with the live node's keys.
func callOf(c *edge.Call) *call {
	return &call{Call: c, service: New(serviceOf(apitest.Live.Server).signers)}
}

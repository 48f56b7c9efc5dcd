package vendors

import "github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"

// serviceOf returns this package's part of a whole API.
func serviceOf(s *apitest.Server) *Service { return apitest.Part[*Service](s) }

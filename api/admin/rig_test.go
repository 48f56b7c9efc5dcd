package admin

import (
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func methodAndPath(row Route) (method, path string) {
	method, path, _ = strings.Cut(row.Pattern, " ")
	return method, strings.NewReplacer("{tenant}", "nobody", "{group}", "0", "{id}", "not_found", "{vendor}", "nobody", "{token}", "nobody").Replace(path)
}

// adminOf returns the admin address of a whole API.
func adminOf(s *apitest.Server) *Server { return apitest.Part[*Server](s) }

func liveAdmin() *Server { return adminOf(apitest.Live.Server) }

package api

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/admin"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

func methodAndPath(row admin.Route) (method, path string) {
	method, path, _ = strings.Cut(row.Pattern, " ")
	return method, strings.NewReplacer("{tenant}", "nobody", "{group}", "0", "{id}", "not_found", "{vendor}", "nobody", "{token}", "nobody").Replace(path)
}

// whole returns a server of the tests as it is.
func whole(s *apitest.Server) *Server { return apitest.Part[*Server](s) }

func liveAPI() *Server { return whole(apitest.Live.Server) }

// handlerOf returns the handler of a route, in an API on a script.
func handlerOf(s *edgetest.HandlerScript, name string) func(*edge.Call) {
	routes := New(Config{Domain: "example.com", Shard: s.Shard, Logger: slog.New(slog.DiscardHandler)}).Routes()
	return routes[slices.IndexFunc(routes, func(r edge.Route) bool { return r.Name == name })].Handle
}

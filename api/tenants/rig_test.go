package tenants

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// serviceOf returns this package's part of a whole API.
func serviceOf(s *apitest.Server) *Service { return apitest.Part[*Service](s) }

// serviceOn returns a service on a script, whose one group has a leader.
func serviceOn(s *edgetest.HandlerScript) *Service {
	service := New(context.Background(), Config{Shard: s.Shard, Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry()})
	service.events.group = func(core.TenantID) (cluster.GroupID, bool) { return 1, true }
	return service
}

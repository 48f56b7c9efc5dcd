package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

const (
	// maxIncidents bounds a list of incidents, and maxHurt the tenants that each names.
	maxIncidents = 100
	maxHurt      = 5
)

type incidentView struct {
	Kind     string       `json:"kind"`
	Of       []string     `json:"of"`
	From     *string      `json:"from"`
	To       *string      `json:"to"` // nil: it lasts
	Failures int64        `json:"failed_requests"`
	Tenants  int          `json:"tenants_hurt"`
	Hurt     []hurtTenant `json:"hurt_most"`
}

type hurtTenant struct {
	namedTenant
	Failures int64 `json:"failed_requests"`
}

// incidents returns those of the last period, and since when anything is known.
func (s *Server) incidents(ctx context.Context, period time.Duration) (all []monitor.Incident, known time.Time, err error) {
	now := time.Now()
	answers, err := s.askNodes(ctx, &nodeQuestion{FailuresFrom: now.Add(-period)})
	if err != nil {
		return nil, now, err
	}
	var failures []monitor.Load
	for _, a := range answers {
		failures = append(failures, a.Failures...)
	}
	_, known, spans := s.past(ctx)
	return monitor.Incidents(spans, failures, now.Add(-period), now), known, nil
}

// hurtMost names the tenants with the most failures.
func (s *Server) hurtMost(ctx context.Context, hurt *monitor.Load) []hurtTenant {
	named, ids := []hurtTenant{}, hurt.MostFailed()
	for _, id := range ids[:min(len(ids), maxHurt)] {
		named = append(named, hurtTenant{s.named(ctx, id), hurt.Failed[id]})
	}
	return named
}

// listIncidents handles GET /v1/incidents: what went wrong, when, and for whom.
func (c *Call) listIncidents() error {
	period, err := c.hours()
	if err != nil {
		return err
	}
	all, known, err := c.server.incidents(c.R.Context(), period)
	if err != nil {
		return err
	}
	items := make([]incidentView, min(len(all), maxIncidents))
	for i := range items {
		in := &all[i]
		items[i] = incidentView{
			Kind: in.Kind, Of: append([]string{}, in.Of...), From: wire.TimeText(in.From.UnixMilli()), To: endText(in.To),
			Failures: in.Hurt.Failures, Tenants: len(in.Hurt.Failed), Hurt: c.server.hurtMost(c.R.Context(), &in.Hurt),
		}
	}
	return c.Reply(http.StatusOK, struct {
		Known *string        `json:"known_since"`
		Items []incidentView `json:"items"`
	}{endText(known), items})
}

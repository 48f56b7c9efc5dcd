package admin

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"
	"uuid"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// nodeQuestion is what nodes ask each other for operators. Each field that is set asks for a part of nodeAnswer.
type nodeQuestion struct {
	LoadFrom     time.Time     `json:",omitzero"`
	Step         time.Duration `json:",omitzero"`
	FailuresFrom time.Time     `json:",omitzero"`
	Request      [16]byte      `json:",omitzero"` // a uuid.UUID would be sent as text
	Machine      bool          `json:",omitzero"`
	Service      bool          `json:",omitzero"`
}

type nodeAnswer struct {
	Load     []monitor.Load   `json:",omitzero"`
	Failures []monitor.Load   `json:",omitzero"`
	Request  *monitor.Request `json:",omitzero"`
	Machine  *machineView     `json:",omitzero"`
	Service  service          `json:",omitzero"`
}

// AnswerNode implements cluster.Answerer.
func (s *Server) AnswerNode(question []byte) ([]byte, error) {
	var q nodeQuestion
	if err := cluster.Unmarshal(question, &q); err != nil {
		return nil, err
	}
	var a nodeAnswer
	if !q.LoadFrom.IsZero() {
		a.Load = s.edge.Replies.Meter.Since(q.LoadFrom, q.Step)
	}
	if !q.FailuresFrom.IsZero() {
		a.Failures = s.edge.Replies.Meter.Failures(q.FailuresFrom)
	}
	if q.Request != uuid.Nil() {
		a.Request = cmp.Or(s.edge.Replies.Failures.Find(q.Request), s.edge.Replies.Refusals.Find(q.Request))
	}
	if q.Machine {
		a.Machine = s.machine()
	}
	if q.Service {
		a.Service = service{s.notReady(), s.unsendableMails()}
	}
	return cluster.Marshal(&a)
}

// askNodes returns the answers of the nodes that are there, by their ids.
func (s *Server) askNodes(ctx context.Context, q *nodeQuestion) (map[string]nodeAnswer, error) {
	question, err := cluster.Marshal(q)
	if err != nil {
		return nil, err
	}
	answers := map[string]nodeAnswer{}
	for node, text := range s.cfg.Node.Ask(ctx, question) {
		var a nodeAnswer
		if err := cluster.Unmarshal(text, &a); err != nil {
			return nil, err
		}
		answers[node] = a
	}
	return answers, nil
}

// hours returns how far back the request asks; a day by default.
func (c *Call) hours() (time.Duration, error) {
	const most = int(monitor.Memory / time.Hour)
	hours, err := strconv.Atoi(cmp.Or(c.R.URL.Query().Get("hours"), "24"))
	if err != nil || hours < 1 || hours > most {
		return 0, &problem.Problem{Code: core.InvalidField, Detail: "hours must be a whole number from 1 to %d", Args: []any{most}}
	}
	return time.Duration(hours) * time.Hour, nil
}

// loadView is a step in the reply to GET /v1/load.
type loadView struct {
	From      *string  `json:"from"`
	Requests  float64  `json:"requests_per_second"`
	Checkouts float64  `json:"checkouts_per_second"`
	Failures  float64  `json:"failures_per_second"`
	Median    *float64 `json:"checkout_p50_ms"`
	Slow      *float64 `json:"checkout_p99_ms"`
}

func showLoad(l *monitor.Load, length time.Duration) loadView {
	rate := func(n int64) float64 { return float64(n) / max(length.Seconds(), 1) }
	view := loadView{From: wire.TimeText(l.From.UnixMilli()), Requests: rate(l.Requests), Checkouts: rate(l.Checkouts), Failures: rate(l.Failures)}
	if median := wire.Millis(int64(l.Quantile(.5))); median > 0 {
		view.Median, view.Slow = &median, new(wire.Millis(int64(l.Quantile(.99))))
	}
	return view
}

// clusterLoad handles GET /v1/load: what all nodes have answered, over time.
func (c *Call) clusterLoad() error {
	const mostSteps = 180
	period, err := c.hours()
	if err != nil {
		return err
	}
	now, step := time.Now(), (period/mostSteps + time.Minute - 1).Truncate(time.Minute)
	from := now.Add(-period).Truncate(step).Add(step)
	answers, err := c.server.askNodes(c.R.Context(), &nodeQuestion{LoadFrom: from, Step: step})
	if err != nil {
		return err
	}
	var loads []monitor.Load
	for at := from; !at.After(now); at = at.Add(step) {
		loads = append(loads, monitor.Load{From: at})
	}
	for _, a := range answers {
		loads = append(loads, a.Load...)
	}
	var items []loadView
	for _, l := range monitor.Sum(loads, step) {
		items = append(items, showLoad(&l, min(step, now.Sub(l.From))))
	}
	return c.Reply(http.StatusOK, struct {
		Nodes []string   `json:"nodes"`
		Step  float64    `json:"step_seconds"`
		Items []loadView `json:"items"`
	}{slices.Sorted(maps.Keys(answers)), step.Seconds(), items})
}

// namedTenant is a tenant, or a vendor's account, with its company's name if that can be read.
type namedTenant struct {
	ID      core.TenantID `json:"tenant_id"`
	Company string        `json:"company"`
}

// named reads this node's own replica, so it works without a quorum.
func (s *Server) named(ctx context.Context, id core.TenantID) namedTenant {
	found, _, err := shard.ReadDirectory(ctx, s.shard, directory.QueryTenant, &directory.GetTenant{ID: id}, shard.ReadOptions{})
	if err != nil {
		return namedTenant{id, string(id)}
	}
	return namedTenant{id, cmp.Or(found.Tenant.Company, string(id))}
}

// Remembered returns a request that was answered with a problem, and the node that did; nil: none remembers it.
func (s *Server) Remembered(ctx context.Context, id string) (*monitor.Request, string, error) {
	if parsed, err := uuid.Parse(id); err == nil {
		answers, err := s.askNodes(ctx, &nodeQuestion{Request: parsed})
		if err != nil {
			return nil, "", err
		}
		for node, a := range answers {
			if a.Request != nil {
				return a.Request, node, nil
			}
		}
	}
	return nil, "", nil
}

// findRequest handles GET /v1/requests/{id}: one that any node has answered with a problem.
func (c *Call) findRequest() error {
	r, node, err := c.server.Remembered(c.R.Context(), c.R.PathValue("id"))
	if err != nil {
		return err
	}
	if r == nil {
		return &problem.Problem{Code: core.NotFound, Detail: "no node remembers a failed or refused request with this ID"}
	}
	c.noteRead(r.Tenant, "requests")
	var tenant *namedTenant
	if r.Tenant != "" {
		tenant = new(c.server.named(c.R.Context(), r.Tenant))
	}
	return c.Reply(http.StatusOK, struct {
		wire.RefusedRequest
		Node string  `json:"node"`
		Took float64 `json:"took_ms"`
		*namedTenant
	}{wire.ShowRefused(r), node, wire.Millis(int64(r.Took)), tenant})
}

// listRefusals handles GET /v1/refusals: those that this node counted.
func (c *Call) listRefusals() error {
	return c.Reply(http.StatusOK, wire.Page[edge.RefusalRow]{Items: c.server.edge.Refusals()})
}

// listTraffic handles GET /v1/traffic: what tenants have asked of this node in the last seconds.
func (c *Call) listTraffic() error {
	rows, covered := c.server.edge.Traffic()
	if c.operator.Scope() == directory.ScopeMonitor {
		for _, row := range rows {
			row.Address = ""
		}
	}
	return c.Reply(http.StatusOK, struct {
		Seconds float64            `json:"seconds"`
		Items   []*edge.TrafficRow `json:"items"`
	}{float64(covered.Milliseconds()) / 1000, rows})
}

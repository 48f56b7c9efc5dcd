package api

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// replies is what a node remembers of its public address's replies. Failures are kept apart from refusals, of
// which anybody can cause many.
type replies struct {
	meter              monitor.Meter
	failures, refusals monitor.Requests
}

// rememberProblem remembers a reply that is a problem.
func (c *call) rememberProblem(now time.Time, took time.Duration, address string) {
	s := c.server
	r := monitor.Request{
		ID: c.id.raw, At: now, Took: took, Route: s.metrics.names[c.routeIndex()],
		Status: c.ctx.Response.StatusCode(), Code: c.code, Address: address,
	}
	if tenant := cmp.Or(c.tenant, c.site.tenant); s.looksUp(tenant) {
		r.Tenant = tenant
	}
	if r.Status < http.StatusInternalServerError {
		s.replies.refusals.Add(&r)
		return
	}
	s.replies.failures.Add(&r)
	s.replies.meter.Fail(now, r.Tenant)
}

// nodeQuestion is what nodes ask each other for operators. Each field that is set asks for a part of nodeAnswer.
type nodeQuestion struct {
	LoadFrom     time.Time     `json:",omitzero"`
	Step         time.Duration `json:",omitzero"`
	FailuresFrom time.Time     `json:",omitzero"`
	Request      uuid.UUID     `json:",omitzero"`
	Machine      bool          `json:",omitzero"`
}

type nodeAnswer struct {
	Load     []monitor.Load   `json:",omitzero"`
	Failures []monitor.Load   `json:",omitzero"`
	Request  *monitor.Request `json:",omitzero"`
	Machine  *machineView     `json:",omitzero"`
}

// answerNode implements cluster.Answerer.
func (s *Server) answerNode(question []byte) ([]byte, error) {
	var q nodeQuestion
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, err
	}
	var a nodeAnswer
	if !q.LoadFrom.IsZero() {
		a.Load = s.replies.meter.Since(q.LoadFrom, q.Step)
	}
	if !q.FailuresFrom.IsZero() {
		a.Failures = s.replies.meter.Failures(q.FailuresFrom)
	}
	if q.Request != uuid.Nil {
		a.Request = cmp.Or(s.replies.failures.Find(q.Request), s.replies.refusals.Find(q.Request))
	}
	if q.Machine {
		a.Machine = s.machine()
	}
	return json.Marshal(&a)
}

// askNodes returns the answers of the nodes that are there, by their ids.
func (s *Server) askNodes(ctx context.Context, q *nodeQuestion) (map[string]nodeAnswer, error) {
	question, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	answers := map[string]nodeAnswer{}
	for node, text := range s.cfg.Node.Ask(ctx, question) {
		var a nodeAnswer
		if err := json.Unmarshal(text, &a); err != nil {
			return nil, err
		}
		answers[node] = a
	}
	return answers, nil
}

// hours returns how far back the request asks; a day by default.
func (c *adminCall) hours() (time.Duration, error) {
	const most = int(monitor.Memory / time.Hour)
	hours, err := strconv.Atoi(cmp.Or(c.r.URL.Query().Get("hours"), "24"))
	if err != nil || hours < 1 || hours > most {
		return 0, &problem{code: core.InvalidField, detail: "hours must be a whole number from 1 to " + strconv.Itoa(most)}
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
	view := loadView{From: timeText(l.From.UnixMilli()), Requests: rate(l.Requests), Checkouts: rate(l.Checkouts), Failures: rate(l.Failures)}
	if median := millis(int64(l.Quantile(.5))); median > 0 {
		view.Median, view.Slow = &median, new(millis(int64(l.Quantile(.99))))
	}
	return view
}

// clusterLoad handles GET /v1/load: what all nodes have answered, over time.
func (c *adminCall) clusterLoad() error {
	const mostSteps = 180
	period, err := c.hours()
	if err != nil {
		return err
	}
	now, step := time.Now(), (period/mostSteps + time.Minute - 1).Truncate(time.Minute)
	from := now.Add(-period).Truncate(step).Add(step)
	answers, err := c.server.askNodes(c.r.Context(), &nodeQuestion{LoadFrom: from, Step: step})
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
	return c.reply(http.StatusOK, struct {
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

// remembered returns a request that was answered with a problem, and the node that did; nil: none remembers it.
func (s *Server) remembered(ctx context.Context, id string) (*monitor.Request, string, error) {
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
func (c *adminCall) findRequest() error {
	r, node, err := c.server.remembered(c.r.Context(), c.r.PathValue("id"))
	if err != nil {
		return err
	}
	if r == nil {
		return &problem{code: core.NotFound, detail: "no node remembers a failed or refused request with this ID"}
	}
	var tenant *namedTenant
	if r.Tenant != "" {
		tenant = new(c.server.named(c.r.Context(), r.Tenant))
	}
	return c.reply(http.StatusOK, struct {
		refusedRequest
		Node string  `json:"node"`
		Took float64 `json:"took_ms"`
		*namedTenant
	}{showRefused(r), node, millis(int64(r.Took)), tenant})
}

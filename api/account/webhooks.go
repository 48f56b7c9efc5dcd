package account

import (
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"uuid"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// webhookRoutes returns the routes for an account's webhooks. The handlers work for tenants
// and vendors alike.
func (s *Service) webhookRoutes() []edge.Route {
	const view, manage = core.ActViewSettings, core.ActManageSettings
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/webhooks", Name: "webhooks", On: edge.ForUsers, Action: view, Handle: serveEndpoints},
		{Method: "POST", Path: "/api/v1/webhooks", Name: "webhook_create", On: edge.ForUsers, Action: manage, Handle: s.serveNewEndpoint},
		{Method: "GET", Path: "/api/v1/webhooks/{id}", Name: "webhook", On: edge.ForUsers, Action: view, Handle: serveEndpoint},
		{Method: "PATCH", Path: "/api/v1/webhooks/{id}", Name: "webhook_update", On: edge.ForUsers, Action: manage, Handle: s.serveUpdateEndpoint},
		{Method: "DELETE", Path: "/api/v1/webhooks/{id}", Name: "webhook_remove", On: edge.ForUsers, Action: manage, Handle: serveRemoveEndpoint},
		{Method: "POST", Path: "/api/v1/webhooks/{id}/rotate", Name: "webhook_rotate", On: edge.ForUsers, Action: manage, Handle: serveRotateEndpoint},
		{Method: "POST", Path: "/api/v1/webhooks/{id}/test", Name: "webhook_test", On: edge.ForUsers, Action: manage, Handle: serveTestEndpoint},
		{Method: "GET", Path: "/api/v1/webhooks/deliveries", Name: "deliveries", On: edge.ForUsers, Action: view, Handle: serveDeliveries},
		{Method: "POST", Path: "/api/v1/webhooks/deliveries/{id}/replay", Name: "delivery_replay", On: edge.ForUsers, Action: manage, Handle: serveReplay},
	}
}

// shownEndpoint is an endpoint in replies; Secret is only set when it is new.
type shownEndpoint struct {
	ID              core.EndpointID      `json:"id"`
	URL             string               `json:"url"`
	Kinds           []core.EventKind     `json:"events"` // empty: every kind
	Enabled         bool                 `json:"enabled"`
	Disabled        *core.DisabledReason `json:"disabled_reason"`
	Failures        int64                `json:"consecutive_failures"`
	CreatedAt       *string              `json:"created_at"`
	CreatedBy       string               `json:"created_by,omitempty"`
	Keeper          string               `json:"keeper,omitempty"`
	SecretCreatedAt *string              `json:"secret_created_at"`
	Format          string               `json:"format"`
	Secret          *string              `json:"secret,omitempty"`
}

func showEndpoint(e *license.Endpoint) shownEndpoint {
	s := shownEndpoint{
		ID: e.ID, URL: e.URL, Kinds: e.Kinds, Enabled: e.Disabled == "", Failures: e.Failures,
		CreatedBy: e.CreatedBy, Keeper: cmp.Or(e.Keeper, e.CreatedBy),
		CreatedAt: wire.TimeText(e.CreatedMillis), SecretCreatedAt: wire.TimeText(e.SecretMillis), Format: cmp.Or(string(e.Format), formatStandard),
	}
	if e.Disabled != "" {
		s.Disabled = &e.Disabled
	}
	if s.Kinds == nil {
		s.Kinds = []core.EventKind{}
	}
	return s
}

// shownDelivery is a delivery in replies.
type shownDelivery struct {
	ID         string             `json:"id"` // sent as webhook-id
	EndpointID core.EndpointID    `json:"endpoint_id"`
	Event      string             `json:"event"`
	State      core.DeliveryState `json:"state"`
	Attempts   int64              `json:"attempts"`
	StatusCode *int64             `json:"status_code"` // of the last response
	Error      *string            `json:"error"`
	OccurredAt *string            `json:"occurred_at"`
	TriedAt    *string            `json:"last_attempt_at"`
	NextAt     *string            `json:"next_attempt_at"` // while pending
	Data       json.RawMessage    `json:"data"`
}

func showDelivery(o *license.Outgoing) shownDelivery {
	s := shownDelivery{
		ID: core.FormatDeliveryID(o.EndpointID, o.Number), EndpointID: o.EndpointID, Event: o.Kind, State: o.State, Attempts: o.Attempts,
		OccurredAt: wire.TimeText(o.AtMillis), TriedAt: wire.TimeText(o.TriedMillis), NextAt: wire.TimeText(o.NextMillis), Data: o.Payload,
	}
	if o.Status != 0 {
		s.StatusCode = &o.Status
	}
	if o.Error != "" {
		s.Error = &o.Error
	}
	return s
}

// serveEndpoints handles GET /api/v1/webhooks. There are no pages, since an account has only a
// few.
func serveEndpoints(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if list, ok := edge.Read(c, license.QueryEndpoints, &license.ListEndpoints{}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, "", showEndpoint))
	}
}

// serveEndpoint handles GET /api/v1/webhooks/{id}.
func serveEndpoint(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	query := &license.ListEndpoints{ID: core.EndpointID(c.PathID)}
	if list, ok := edge.Read(c, license.QueryEndpoints, query, o); ok {
		c.Send(fasthttp.StatusOK, showEndpoint(&list.Items[0]))
	}
}

// endpointBody holds the members that a caller may set.
type endpointBody struct {
	URL     *string           `json:"url"`
	Kinds   *[]core.EventKind `json:"events"`
	Enabled *bool             `json:"enabled"`
}

// check validates the members.
func (b *endpointBody) check(c *edge.Call, network notify.WebhookConfig, w *problem.Fields) {
	if b.URL != nil {
		if err := notify.CheckURL(*b.URL, network.AllowHTTP); err != nil {
			w.Check(true, "url", detailOfURL(err))
		} else {
			w.Reachable(c.Context(), network, "url", *b.URL)
		}
	}
	if b.Kinds == nil {
		return
	}
	w.Check(len(*b.Kinds) > len(core.EventKinds), "events", "names more kinds than there are")
	for i, kind := range *b.Kinds {
		w.Check(!kind.Valid(), "events/"+strconv.Itoa(i), "%s", noEventKind())
	}
}

// noEventKind returns the error for an unknown kind, with a list of the valid ones.
func noEventKind() error {
	kinds := make([]string, len(core.EventKinds))
	for i, kind := range core.EventKinds {
		kinds[i] = string(kind)
	}
	return problem.Errorf("is no kind of event: must be one of %s", strings.Join(kinds, ", "))
}

// detailOfURL returns what is wrong with a URL, without the prefix of package notify.
func detailOfURL(err error) string {
	if inner := errors.Unwrap(err); inner != nil {
		return "can't be used: " + err.Error()[len(inner.Error())+2:]
	}
	return "can't be used"
}

// formatStandard is the name in replies of the format that has none.
const formatStandard = "standard"

// newEndpointBody is the body of POST /api/v1/webhooks.
type newEndpointBody struct {
	endpointBody
	Format     *string `json:"format"`
	RoutingKey *string `json:"routing_key"` // of PagerDuty's integration
}

// pagerDutyURL is where PagerDuty takes events, except those of accounts in its EU region.
const pagerDutyURL = "https://events.pagerduty.com/v2/enqueue"

// check validates the members, and returns the format.
func (b *newEndpointBody) check(c *edge.Call, network notify.WebhookConfig, w *problem.Fields) (format core.EndpointFormat) {
	if b.Format != nil && *b.Format != formatStandard {
		format = core.EndpointFormat(*b.Format)
		w.Check(format == "" || !format.Valid(), "format", "must be standard, slack or pagerduty")
		w.Check(c.Vendor != "", "format", "alerts are for tenants")
		w.Check(b.Kinds != nil && len(*b.Kinds) > 0, "events", "can't be chosen: this format is for alerts")
	}
	if pager := format == core.FormatPagerDuty; pager {
		if b.URL == nil {
			url := pagerDutyURL
			b.URL = &url
		}
		w.Check(b.RoutingKey == nil || !isRoutingKey(*b.RoutingKey), "routing_key", "must be the integration's key, 32 letters and digits")
	} else {
		w.Check(b.RoutingKey != nil, "routing_key", "is for PagerDuty")
	}
	w.Check(b.URL == nil, "url", "is missing")
	w.Check(b.Enabled != nil && !*b.Enabled, "enabled", "a new endpoint is enabled")
	b.endpointBody.check(c, network, w)
	return format
}

func isRoutingKey(text string) bool {
	return len(text) == 32 && !strings.ContainsFunc(text, func(r rune) bool {
		return (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	})
}

// serveNewEndpoint handles POST /api/v1/webhooks. The secret is shown only once.
func (s *Service) serveNewEndpoint(c *edge.Call) {
	var in newEndpointBody
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	format := in.check(c, s.cfg.Webhooks, &w)
	if !c.Valid(w) {
		return
	}
	id := uuid.NewV7()
	put := &license.PutEndpoint{By: c.By(), ID: core.EndpointID("wh-" + id.String()), URL: *in.URL, Secret: notify.NewSecret().Reveal(), Format: format}
	if in.RoutingKey != nil {
		put.Secret = *in.RoutingKey
	}
	if in.Kinds != nil {
		put.Kinds = *in.Kinds
	}
	if result, ok := edge.Do(c, license.OpPutEndpoint, put); ok {
		shown := showEndpoint(&result.Endpoint)
		if shown.Secret = new(string); format == core.FormatStandard {
			shown.Secret = &put.Secret
		}
		c.Send(fasthttp.StatusCreated, shown)
	}
}

// serveUpdateEndpoint handles PATCH /api/v1/webhooks/{id}.
func (s *Service) serveUpdateEndpoint(c *edge.Call) {
	var in endpointBody
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	in.check(c, s.cfg.Webhooks, &w)
	if !c.Valid(w) {
		return
	}
	update := &license.UpdateEndpoint{By: c.By(), ID: core.EndpointID(c.PathID)}
	if in.URL != nil {
		update.URL = *in.URL
	}
	if in.Kinds != nil {
		update.SetKinds, update.Kinds = true, *in.Kinds
	}
	if in.Enabled != nil {
		update.Enable, update.Disable = *in.Enabled, !*in.Enabled
	}
	if result, ok := edge.Do(c, license.OpUpdateEndpoint, update); ok {
		c.Send(fasthttp.StatusOK, showEndpoint(&result.Endpoint))
	}
}

// serveRemoveEndpoint handles DELETE /api/v1/webhooks/{id}.
func serveRemoveEndpoint(c *edge.Call) {
	if _, ok := edge.Do(c, license.OpRemoveEndpoint, &license.RemoveEndpoint{By: c.By(), ID: core.EndpointID(c.PathID)}); ok {
		c.Done()
	}
}

// serveRotateEndpoint handles POST /api/v1/webhooks/{id}/rotate.
func serveRotateEndpoint(c *edge.Call) {
	rotate := &license.RotateEndpoint{
		By: c.By(), ID: core.EndpointID(c.PathID), Secret: notify.NewSecret().Reveal(),
		OverlapMillis: core.WebhookSecretOverlap.Milliseconds(),
	}
	if result, ok := edge.Do(c, license.OpRotateEndpoint, rotate); ok {
		shown := showEndpoint(&result.Endpoint)
		shown.Secret = &rotate.Secret
		c.Send(fasthttp.StatusOK, shown)
	}
}

// serveTestEndpoint handles POST /api/v1/webhooks/{id}/test.
func serveTestEndpoint(c *edge.Call) {
	if result, ok := edge.Do(c, license.OpTestEndpoint, &license.TestEndpoint{By: c.By(), ID: core.EndpointID(c.PathID)}); ok {
		c.Send(fasthttp.StatusAccepted, showDelivery(&result.Delivery))
	}
}

// serveDeliveries handles GET /api/v1/webhooks/deliveries, newest first.
func serveDeliveries(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	args := c.HTTP.QueryArgs()
	query := &license.ListDeliveries{
		EndpointID: core.EndpointID(args.Peek("endpoint_id")), Cursor: o.Cursor, Limit: o.Limit,
		State: core.DeliveryState(args.Peek("state")), Kind: core.EventKind(args.Peek("event")),
	}
	var invalid []body.FieldError
	if args.Has("state") && !query.State.Valid() {
		invalid = append(invalid, body.FieldError{Parameter: "state", Detail: "must be pending, delivered or failed"})
	}
	if args.Has("event") && !query.Kind.Valid() {
		invalid = append(invalid, body.FieldError{Parameter: "event", Detail: "%s", Args: []any{noEventKind()}})
	}
	if len(invalid) > 0 {
		c.Refuse(&problem.Problem{Code: core.InvalidField, Detail: "the query has invalid parameters", Invalid: invalid})
		return
	}
	sendDeliveries(c, query, o)
}

// sendDeliveries replies with a page of deliveries. Its cursor is a number of the group's outbox, which counts the
// messages of other accounts too. So it is masked.
func sendDeliveries(c *edge.Call, query *license.ListDeliveries, o edge.ListOptions) {
	mask, err := c.Shard.Mask("outbox", c.Tenant)
	if err != nil {
		c.Fail(err)
		return
	}
	if number, err := strconv.ParseUint(query.Cursor, 10, 64); err == nil && number != 0 {
		plain, masked := mask.Reveal(number)
		if !masked {
			c.RefuseQuery("cursor", problem.Words[core.WhyNotACursor])
			return
		}
		query.Cursor = strconv.FormatUint(plain, 10)
	}
	page, ok := edge.Read(c, license.QueryDeliveries, query, o)
	if !ok {
		return
	}
	if page.Next != "" {
		page.Next = strconv.FormatUint(mask.Hide(page.Items[len(page.Items)-1].Sequence), 10)
	}
	c.Send(fasthttp.StatusOK, wire.NewPage(page.Items, page.Next, showDelivery))
}

// serveReplay handles POST /api/v1/webhooks/deliveries/{id}/replay.
func serveReplay(c *edge.Call) {
	endpoint, number, ok := core.ParseDeliveryID(string(c.PathID))
	if !ok {
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "no such delivery"})
		return
	}
	find := func() (o *license.Outgoing, ok bool) {
		query := &license.ListDeliveries{EndpointID: endpoint, Number: number, Limit: 1}
		page, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryDeliveries, query, shard.ReadOptions{Linearizable: true})
		if err != nil && !shard.IsRefusal(err) {
			c.Fail(err)
			return nil, false
		}
		if len(page.Items) == 0 {
			c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "no such delivery, or it is no longer kept"})
			return nil, false
		}
		return &page.Items[0], true
	}
	kept, ok := find()
	if !ok {
		return
	}
	if _, ok = edge.Do(c, license.OpReplay, &license.Replay{By: c.By(), EndpointID: endpoint, Sequence: kept.Sequence}); !ok {
		return
	}
	if kept, ok = find(); ok {
		c.Send(fasthttp.StatusAccepted, showDelivery(kept))
	}
}

package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/google/uuid"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// webhookRoutes returns the routes for an account's webhooks. The handlers work for tenants
// and vendors alike.
func webhookRoutes() []route {
	const view, manage = core.ActViewSettings, core.ActManageSettings
	return []route{
		{method: "GET", path: "/api/v1/webhooks", name: "webhooks", on: forUsers, action: view, handle: (*call).serveEndpoints},
		{method: "POST", path: "/api/v1/webhooks", name: "webhook_create", on: forUsers, action: manage, handle: (*call).serveNewEndpoint},
		{method: "GET", path: "/api/v1/webhooks/{id}", name: "webhook", on: forUsers, action: view, handle: (*call).serveEndpoint},
		{method: "PATCH", path: "/api/v1/webhooks/{id}", name: "webhook_update", on: forUsers, action: manage, handle: (*call).serveUpdateEndpoint},
		{method: "DELETE", path: "/api/v1/webhooks/{id}", name: "webhook_remove", on: forUsers, action: manage, handle: (*call).serveRemoveEndpoint},
		{method: "POST", path: "/api/v1/webhooks/{id}/rotate", name: "webhook_rotate", on: forUsers, action: manage, handle: (*call).serveRotateEndpoint},
		{method: "POST", path: "/api/v1/webhooks/{id}/test", name: "webhook_test", on: forUsers, action: manage, handle: (*call).serveTestEndpoint},
		{method: "GET", path: "/api/v1/webhooks/deliveries", name: "deliveries", on: forUsers, action: view, handle: (*call).serveDeliveries},
		{method: "POST", path: "/api/v1/webhooks/deliveries/{id}/replay", name: "delivery_replay", on: forUsers, action: manage, handle: (*call).serveReplay},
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
	SecretCreatedAt *string              `json:"secret_created_at"`
	Format          string               `json:"format"`
	Secret          *string              `json:"secret,omitempty"`
}

func showEndpoint(e *license.Endpoint) shownEndpoint {
	s := shownEndpoint{
		ID: e.ID, URL: e.URL, Kinds: e.Kinds, Enabled: e.Disabled == "", Failures: e.Failures,
		CreatedAt: timeText(e.CreatedMillis), SecretCreatedAt: timeText(e.SecretMillis), Format: cmp.Or(string(e.Format), formatStandard),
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
		OccurredAt: timeText(o.AtMillis), TriedAt: timeText(o.TriedMillis), NextAt: timeText(o.NextMillis), Data: o.Payload,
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
func (c *call) serveEndpoints() {
	o, ok := c.options()
	if !ok {
		return
	}
	if list, ok := read(c, license.QueryEndpoints, &license.ListEndpoints{}, o); ok {
		c.send(fasthttp.StatusOK, newPage(list.Items, "", showEndpoint))
	}
}

// serveEndpoint handles GET /api/v1/webhooks/{id}.
func (c *call) serveEndpoint() {
	o, ok := c.options()
	if !ok {
		return
	}
	query := &license.ListEndpoints{ID: core.EndpointID(c.pathID)}
	if list, ok := read(c, license.QueryEndpoints, query, o); ok {
		c.send(fasthttp.StatusOK, showEndpoint(&list.Items[0]))
	}
}

// endpointBody holds the members that a caller may set.
type endpointBody struct {
	URL     *string           `json:"url"`
	Kinds   *[]core.EventKind `json:"events"`
	Enabled *bool             `json:"enabled"`
}

// check validates the members.
func (b *endpointBody) check(c *call, w *fieldErrors) {
	if b.URL != nil {
		if err := notify.CheckURL(*b.URL, c.server.cfg.Webhooks.AllowHTTP); err != nil {
			w.check(true, "url", detailOfURL(err))
		} else {
			c.checkHost(w, "url", *b.URL)
		}
	}
	if b.Kinds == nil {
		return
	}
	w.check(len(*b.Kinds) > len(core.EventKinds), "events", "names more kinds than there are")
	for i, kind := range *b.Kinds {
		w.check(!kind.Valid(), "events/"+strconv.Itoa(i), noEventKind())
	}
}

// noEventKind returns the error for an unknown kind, with a list of the valid ones.
func noEventKind() string {
	kinds := make([]string, len(core.EventKinds))
	for i, kind := range core.EventKinds {
		kinds[i] = string(kind)
	}
	return "is no kind of event: must be one of " + strings.Join(kinds, ", ")
}

// checkHost refuses a webhook URL that deliveries could not reach.
func (c *call) checkHost(w *fieldErrors, member, url string) {
	err := c.server.cfg.Webhooks.CheckHost(c.context(), url)
	switch {
	case err == nil:
	case errors.Unwrap(err) == nil: // a name that resolves to a private address
		w.check(true, member, "can't be used: its host has a private address")
	default:
		w.check(true, member, "can't be used: its host is "+err.Error())
	}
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
func (b *newEndpointBody) check(c *call, w *fieldErrors) (format core.EndpointFormat) {
	if b.Format != nil && *b.Format != formatStandard {
		format = core.EndpointFormat(*b.Format)
		w.check(format == "" || !format.Valid(), "format", "must be standard, slack or pagerduty")
		w.check(c.vendor != "", "format", "alerts are for tenants")
		w.check(b.Kinds != nil && len(*b.Kinds) > 0, "events", "can't be chosen: this format is for alerts")
	}
	if pager := format == core.FormatPagerDuty; pager {
		if b.URL == nil {
			url := pagerDutyURL
			b.URL = &url
		}
		w.check(b.RoutingKey == nil || !isRoutingKey(*b.RoutingKey), "routing_key", "must be the integration's key, 32 letters and digits")
	} else {
		w.check(b.RoutingKey != nil, "routing_key", "is for PagerDuty")
	}
	w.check(b.URL == nil, "url", "is missing")
	w.check(b.Enabled != nil && !*b.Enabled, "enabled", "a new endpoint is enabled")
	b.endpointBody.check(c, w)
	return format
}

func isRoutingKey(text string) bool {
	return len(text) == 32 && !strings.ContainsFunc(text, func(r rune) bool {
		return (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	})
}

// serveNewEndpoint handles POST /api/v1/webhooks. The secret is shown only once.
func (c *call) serveNewEndpoint() {
	var in newEndpointBody
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	format := in.check(c, &w)
	if !c.valid(w) {
		return
	}
	id, err := uuid.NewV7()
	if err != nil {
		c.fail(fmt.Errorf("make an endpoint id: %w", err))
		return
	}
	put := &license.PutEndpoint{By: c.by(), ID: core.EndpointID("wh-" + id.String()), URL: *in.URL, Secret: notify.NewSecret().Reveal(), Format: format}
	if in.RoutingKey != nil {
		put.Secret = *in.RoutingKey
	}
	if in.Kinds != nil {
		put.Kinds = *in.Kinds
	}
	if result, ok := do(c, license.OpPutEndpoint, put); ok {
		shown := showEndpoint(&result.Endpoint)
		if shown.Secret = new(string); format == core.FormatStandard {
			shown.Secret = &put.Secret
		}
		c.send(fasthttp.StatusCreated, shown)
	}
}

// serveUpdateEndpoint handles PATCH /api/v1/webhooks/{id}.
func (c *call) serveUpdateEndpoint() {
	var in endpointBody
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	in.check(c, &w)
	if !c.valid(w) {
		return
	}
	update := &license.UpdateEndpoint{By: c.by(), ID: core.EndpointID(c.pathID)}
	if in.URL != nil {
		update.URL = *in.URL
	}
	if in.Kinds != nil {
		update.SetKinds, update.Kinds = true, *in.Kinds
	}
	if in.Enabled != nil {
		update.Enable, update.Disable = *in.Enabled, !*in.Enabled
	}
	if result, ok := do(c, license.OpUpdateEndpoint, update); ok {
		c.send(fasthttp.StatusOK, showEndpoint(&result.Endpoint))
	}
}

// serveRemoveEndpoint handles DELETE /api/v1/webhooks/{id}.
func (c *call) serveRemoveEndpoint() {
	if _, ok := do(c, license.OpRemoveEndpoint, &license.RemoveEndpoint{By: c.by(), ID: core.EndpointID(c.pathID)}); ok {
		c.done()
	}
}

// serveRotateEndpoint handles POST /api/v1/webhooks/{id}/rotate.
func (c *call) serveRotateEndpoint() {
	rotate := &license.RotateEndpoint{
		By: c.by(), ID: core.EndpointID(c.pathID), Secret: notify.NewSecret().Reveal(),
		OverlapMillis: core.WebhookSecretOverlap.Milliseconds(),
	}
	if result, ok := do(c, license.OpRotateEndpoint, rotate); ok {
		shown := showEndpoint(&result.Endpoint)
		shown.Secret = &rotate.Secret
		c.send(fasthttp.StatusOK, shown)
	}
}

// serveTestEndpoint handles POST /api/v1/webhooks/{id}/test.
func (c *call) serveTestEndpoint() {
	if result, ok := do(c, license.OpTestEndpoint, &license.TestEndpoint{By: c.by(), ID: core.EndpointID(c.pathID)}); ok {
		c.send(fasthttp.StatusAccepted, showDelivery(&result.Delivery))
	}
}

// serveDeliveries handles GET /api/v1/webhooks/deliveries, newest first.
func (c *call) serveDeliveries() {
	o, ok := c.options()
	if !ok {
		return
	}
	args := c.ctx.QueryArgs()
	query := &license.ListDeliveries{
		EndpointID: core.EndpointID(args.Peek("endpoint_id")), Cursor: o.cursor, Limit: o.limit,
		State: core.DeliveryState(args.Peek("state")), Kind: core.EventKind(args.Peek("event")),
	}
	var invalid []body.FieldError
	if args.Has("state") && !query.State.Valid() {
		invalid = append(invalid, body.FieldError{Parameter: "state", Detail: "must be pending, delivered or failed"})
	}
	if args.Has("event") && !query.Kind.Valid() {
		invalid = append(invalid, body.FieldError{Parameter: "event", Detail: noEventKind()})
	}
	if len(invalid) > 0 {
		c.refuse(&problem{code: core.InvalidField, detail: "the query has invalid parameters", invalid: invalid})
		return
	}
	if page, ok := read(c, license.QueryDeliveries, query, o); ok {
		c.send(fasthttp.StatusOK, newPage(page.Items, page.Next, showDelivery))
	}
}

// serveReplay handles POST /api/v1/webhooks/deliveries/{id}/replay.
func (c *call) serveReplay() {
	endpoint, number, ok := core.ParseDeliveryID(string(c.pathID))
	if !ok {
		c.refuse(&problem{code: core.NotFound, detail: "no such delivery"})
		return
	}
	find := func() (o *license.Outgoing, ok bool) {
		query := &license.ListDeliveries{EndpointID: endpoint, Number: number, Limit: 1}
		page, _, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QueryDeliveries, query, shard.ReadOptions{Linearizable: true})
		if err != nil && !shard.IsRefusal(err) {
			c.fail(err)
			return nil, false
		}
		if len(page.Items) == 0 {
			c.refuse(&problem{code: core.NotFound, detail: "no such delivery, or it is no longer kept"})
			return nil, false
		}
		return &page.Items[0], true
	}
	kept, ok := find()
	if !ok {
		return
	}
	if _, ok = do(c, license.OpReplay, &license.Replay{By: c.by(), EndpointID: endpoint, Sequence: kept.Sequence}); !ok {
		return
	}
	if kept, ok = find(); ok {
		c.send(fasthttp.StatusAccepted, showDelivery(kept))
	}
}

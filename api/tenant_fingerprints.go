package api

import (
	"strconv"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// fingerprintRoutes returns the routes for the application fingerprints of a tenant.
func fingerprintRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/fingerprints", name: "fingerprints", on: forUsers, action: core.ActViewFingerprints, handle: (*call).serveFingerprints},
		{method: "POST", path: "/api/v1/fingerprints/{id}/allow", name: "fingerprint_allow", on: forUsers, action: core.ActManageFingerprints, handle: (*call).serveAllowFingerprint},
		{method: "POST", path: "/api/v1/fingerprints/{id}/block", name: "fingerprint_block", on: forUsers, action: core.ActManageFingerprints, handle: (*call).serveBlockFingerprint},
	}
}

// shownFingerprint is a fingerprint in replies.
type shownFingerprint struct {
	ID          string                 `json:"id"`
	Fingerprint *string                `json:"fingerprint"` // null: checkouts without one
	Name        string                 `json:"name"`
	Status      core.FingerprintStatus `json:"status"`
	Genuine     bool                   `json:"genuine"`
	Release     *string                `json:"release"`
	Binary      *string                `json:"binary"`
	Hostname    string                 `json:"hostname"`
	Uses        []shownFingerprintUse  `json:"uses"`
	FirstSeenAt *string                `json:"first_seen_at"`
	LastSeenAt  *string                `json:"last_seen_at"`
	DecidedBy   *string                `json:"decided_by"`
	DecidedAt   *string                `json:"decided_at"`
}

type shownFingerprintUse struct {
	KeyID       core.KeyID     `json:"api_key_id"`
	ProductID   core.ProductID `json:"product_id"`
	FirstSeenAt *string        `json:"first_seen_at"`
	LastSeenAt  *string        `json:"last_seen_at"`
}

// orNull returns nil for an empty text.
func orNull(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func showFingerprint(s *license.FingerprintState) shownFingerprint {
	f := &s.Fingerprint
	shown := shownFingerprint{
		ID: f.ID.String(), Fingerprint: orNull(f.Text), Name: f.Name, Status: f.Status, Genuine: s.Release != "", Release: orNull(s.Release),
		Binary: orNull(f.Binary), Hostname: f.Hostname, FirstSeenAt: timeText(f.FirstMillis), LastSeenAt: timeText(f.SeenMillis),
		DecidedBy: orNull(f.DecidedBy), DecidedAt: timeText(f.DecidedMillis),
	}
	for _, u := range f.Uses {
		shown.Uses = append(shown.Uses, shownFingerprintUse{u.KeyID, u.ProductID, timeText(u.FirstMillis), timeText(u.SeenMillis)})
	}
	return shown
}

// serveFingerprints handles GET /api/v1/fingerprints.
func (c *call) serveFingerprints() {
	o, ok := c.options()
	if !ok {
		return
	}
	args := c.ctx.QueryArgs()
	query := &license.ListFingerprints{
		Status: core.FingerprintStatus(args.Peek("status")), KeyID: core.KeyID(args.Peek("key_id")),
		ProductID: core.ProductID(args.Peek("product_id")), Cursor: o.cursor, Limit: o.limit,
	}
	if query.Status != "" && !query.Status.Valid() {
		c.refuseParameters([]body.FieldError{{Parameter: "status", Detail: "must be allowed, blocked or waiting"}})
		return
	}
	if page, ok := read(c, license.QueryFingerprints, query, o); ok {
		c.send(fasthttp.StatusOK, newPage(page.Items, page.Next, showFingerprint))
	}
}

// serveAllowFingerprint handles POST /api/v1/fingerprints/{id}/allow.
func (c *call) serveAllowFingerprint() { c.decideFingerprint(core.StatusAllowed) }

// serveBlockFingerprint handles POST /api/v1/fingerprints/{id}/block.
func (c *call) serveBlockFingerprint() { c.decideFingerprint(core.StatusBlocked) }

func (c *call) decideFingerprint(status core.FingerprintStatus) {
	var in struct {
		Name *string `json:"name"`
	}
	if !c.decodeOptional(&in) {
		return
	}
	id, known := core.ParseFingerprintID(string(c.pathID))
	if !known {
		c.refuse(&problem{code: core.NotFound, detail: words[core.WhyFingerprintMissing]})
		return
	}
	command := &license.DecideFingerprint{By: c.by(), ID: id, Status: status, SetName: in.Name != nil}
	if in.Name != nil {
		command.Name = *in.Name
	}
	var w fieldErrors
	w.check(utf8.RuneCountInString(command.Name) > core.MaxAppNameLength, "name", "must be at most "+strconv.Itoa(core.MaxAppNameLength)+" characters")
	w.check(!printable([]byte(command.Name)), "name", "must be text without control characters")
	if !c.valid(w) {
		return
	}
	if result, ok := do(c, license.OpDecideFingerprint, command); ok {
		c.send(fasthttp.StatusOK, showFingerprint(&result.Fingerprint))
	}
}

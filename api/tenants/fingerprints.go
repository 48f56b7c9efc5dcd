package tenants

import (
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// fingerprintRoutes returns the routes for the application fingerprints of a tenant.
func fingerprintRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/fingerprints", Name: "fingerprints", On: edge.ForUsers, Action: core.ActViewFingerprints, Handle: serveFingerprints},
		{Method: "POST", Path: "/api/v1/fingerprints/{id}/allow", Name: "fingerprint_allow", On: edge.ForUsers, Action: core.ActManageFingerprints, Handle: serveAllowFingerprint},
		{Method: "POST", Path: "/api/v1/fingerprints/{id}/block", Name: "fingerprint_block", On: edge.ForUsers, Action: core.ActManageFingerprints, Handle: serveBlockFingerprint},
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
		Binary: orNull(f.Binary), Hostname: f.Hostname, FirstSeenAt: wire.TimeText(f.FirstMillis), LastSeenAt: wire.TimeText(f.SeenMillis),
		DecidedBy: orNull(f.DecidedBy), DecidedAt: wire.TimeText(f.DecidedMillis),
	}
	for _, u := range f.Uses {
		shown.Uses = append(shown.Uses, shownFingerprintUse{u.KeyID, u.ProductID, wire.TimeText(u.FirstMillis), wire.TimeText(u.SeenMillis)})
	}
	return shown
}

// serveFingerprints handles GET /api/v1/fingerprints.
func serveFingerprints(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	args := c.HTTP.QueryArgs()
	query := &license.ListFingerprints{
		Status: core.FingerprintStatus(args.Peek("status")), KeyID: core.KeyID(args.Peek("key_id")),
		ProductID: core.ProductID(args.Peek("product_id")), Cursor: o.Cursor, Limit: o.Limit,
	}
	if query.Status != "" && !query.Status.Valid() {
		c.RefuseParameters([]body.FieldError{{Parameter: "status", Detail: "must be allowed, blocked or waiting"}})
		return
	}
	if page, ok := edge.Read(c, license.QueryFingerprints, query, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(page.Items, page.Next, showFingerprint))
	}
}

// serveAllowFingerprint handles POST /api/v1/fingerprints/{id}/allow.
func serveAllowFingerprint(c *edge.Call) { decideFingerprint(c, core.StatusAllowed) }

// serveBlockFingerprint handles POST /api/v1/fingerprints/{id}/block.
func serveBlockFingerprint(c *edge.Call) { decideFingerprint(c, core.StatusBlocked) }

func decideFingerprint(c *edge.Call, status core.FingerprintStatus) {
	var in struct {
		Name *string `json:"name"`
	}
	if !c.DecodeOptional(&in) {
		return
	}
	id, known := core.ParseFingerprintID(string(c.PathID))
	if !known {
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: problem.Words[core.WhyFingerprintMissing]})
		return
	}
	command := &license.DecideFingerprint{By: c.By(), ID: id, Status: status, SetName: in.Name != nil}
	if in.Name != nil {
		command.Name = *in.Name
	}
	var w problem.Fields
	w.Check(utf8.RuneCountInString(command.Name) > core.MaxAppNameLength, "name", "must be at most %d characters", core.MaxAppNameLength)
	w.Check(!edge.Printable([]byte(command.Name)), "name", "must be text without control characters")
	if !c.Valid(w) {
		return
	}
	if result, ok := edge.Do(c, license.OpDecideFingerprint, command); ok {
		c.Send(fasthttp.StatusOK, showFingerprint(&result.Fingerprint))
	}
}

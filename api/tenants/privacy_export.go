package tenants

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// How much an export reads at a time: items of a list, and audit records that it looks through.
const (
	exportPage    = 1000
	exportStretch = 50_000
)

// personExport writes what a tenant has about a person as JSON lines. It must not refer to the request, which has already been released.
type personExport struct {
	ctx    context.Context
	shard  *shard.Shard
	reader *shard.Reader
	tenant core.TenantID
	who    *license.Person
	out    *bufio.Writer
	err    error // the first; nothing is read after it
}

// serveExportPerson handles GET /api/v1/privacy/export.
func serveExportPerson(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	texts := func(name string) (all []string) {
		for _, text := range c.HTTP.QueryArgs().PeekMulti(name) {
			all = append(all, string(text))
		}
		return all
	}
	var w problem.Fields
	asked := checkPerson(&w, texts("name"), texts("hostname"))
	for i := range w {
		list, _, _ := strings.Cut(strings.TrimPrefix(w[i].Pointer, "/"), "/")
		w[i].Pointer, w[i].Parameter = "", strings.TrimSuffix(list, "s")
	}
	if len(w) > 0 {
		c.RefuseParameters(w)
		return
	}
	found, ok := edge.Read(c, license.QueryPerson, &asked, o)
	if !ok {
		return
	}
	for i := 0; i < len(found.Recorded) && !c.HTTP.IsHead(); i++ { // each in a record of its own, where an erasure finds it
		if _, ok := edge.Do(c, license.OpLogAction, &license.ExternalAction{By: c.By(), Action: "person.export", Subject: found.Recorded[i]}); !ok {
			return
		}
	}
	h := &c.HTTP.Response.Header
	h.SetContentType(wire.TypeLines + "; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="personal-data.jsonl"`)
	h.Set("Cache-Control", "no-store")
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	c.HTTP.SetStatusCode(fasthttp.StatusOK)
	if !c.HTTP.IsHead() {
		c.StreamBody((&personExport{ctx: c.Context(), shard: c.Shard, reader: c.Shard.NewReader(o.Read), tenant: c.Tenant, who: &found.Person}).run)
	}
}

type members = map[string]any

func (x *personExport) run(out *bufio.Writer) {
	x.out = out
	x.add("person", members{"tenant_id": x.tenant, "names": x.who.Names, "hostnames": append([]string{}, x.who.Hostnames...)})
	for _, part := range []func(){x.account, x.seats, x.settings, x.costs, x.notices, x.audit} {
		part()
	}
	if x.err != nil {
		x.add("error", members{"code": problem.CodeOf(x.err)})
	} else {
		x.add("end", members{})
	}
}

func (x *personExport) add(kind string, data any) {
	line, err := wire.AppendJSON(append(wire.AppendMember(nil, `{"kind":`, kind), `,"data":`...), data)
	if err == nil {
		_, err = x.out.Write(append(line, "}\n"...))
	}
	x.err = errors.Join(x.err, err)
}

// exportPages hands take each page of a list; it returns the next cursor, which is set in the query.
func exportPages[P, R any, PM fsm.Message[P], RM fsm.Message[R]](x *personExport, q license.Query[P, R], query PM, cursor *string, take func(RM) string) {
	for more := true; more && x.err == nil; more = *cursor != "" {
		var page RM
		if page, x.err = shard.FromAccount[P, R, PM, RM](x.ctx, x.reader, x.tenant, q, query); x.err != nil {
			return
		}
		if *cursor = take(page); *cursor != "" && x.err == nil {
			if x.out.Buffered() == 0 { // JSON allows it, proxies stay patient, and a client that is gone is noticed
				_ = x.out.WriteByte(' ')
			}
			x.err = x.out.Flush()
		}
	}
}

// exportThose adds the items of which show returns anything.
func exportThose[T any](x *personExport, kind string, items []T, show func(*T) any) {
	for i := range items {
		if shown := show(&items[i]); shown != nil {
			x.add(kind, shown)
		}
	}
}

func when(theirs bool, shown any) any {
	if theirs {
		return shown
	}
	return nil
}

func (x *personExport) mentions(text string) bool { return x.who.Redact(text, "") != text }

// names is mentions for a text whose fields may name other people.
func (x *personExport) names(text string) bool { return x.who.RedactWhole(text, "") != text }

func showStoredSession(s *license.Session) any {
	return members{
		"address": s.Address, "browser": s.Browser, "sso": s.SSO, "passkey": s.Passkey, "created_at": wire.TimeText(s.IssuedMillis),
		"last_seen_at": wire.TimeText(s.SeenMillis), "confirmed_at": wire.TimeText(s.ConfirmedMillis), "expires_at": wire.TimeText(s.ExpiresMillis),
	}
}

// showProfile returns what SCIM has said about a user, or nil.
func showProfile(u *license.ProvidedUser) any {
	p := &u.Profile
	shown := members{"user_name": p.UserName, "external_id": p.ExternalID, "active": u.User.Status != core.UserDisabled}
	if len(p.Attributes) > 0 {
		shown["attributes"] = json.RawMessage(p.Attributes)
	}
	return when(u.User.Provisioned, shown)
}

// account adds the person's user with its sessions, its identity, groups and profile at the provider, and the keys that name them.
func (x *personExport) account() {
	var theirs []license.User
	users := &license.ListUsers{Limit: exportPage}
	exportPages(x, license.QueryUsers, users, &users.Cursor, func(p *license.UserPage) string {
		theirs = append(theirs, slices.DeleteFunc(p.Items, func(u license.User) bool { return !x.who.Named(u.Email) })...)
		return p.Next
	})
	for i := range theirs {
		x.add("user", wire.ShowUser(&theirs[i]))
		exportPages(x, license.QueryUserGroups, &license.GetUserGroups{ID: theirs[i].ID}, new(string), func(g *license.UserGroups) string {
			x.add("provider_groups", members{"provisioned": append([]string{}, g.Provided...), "claimed": append([]string{}, g.Claimed...)})
			if g.Subject != "" {
				x.add("sso_identity", members{"issuer": g.Issuer, "sub": g.Subject})
			}
			exportThose(x, "session", g.Sessions, showStoredSession)
			return ""
		})
		exportPages(x, license.QueryProvidedUsers, &license.FindProvided{ID: string(theirs[i].ID), Count: 1}, new(string), func(p *license.ProvidedUsers) string {
			exportThose(x, "provider_profile", p.Items, showProfile)
			return ""
		})
	}
	keys := &license.ListKeys{Limit: exportPage}
	exportPages(x, license.QueryKeys, keys, &keys.Cursor, func(p *license.KeyPage) string {
		exportThose(x, "key", p.Items, func(k *license.KeyState) any {
			r := &k.Key.Restrictions
			theirs := x.mentions(k.Key.AppName) || string(x.who.RedactJSON(k.Key.Metadata, "")) != string(k.Key.Metadata) ||
				x.names(r.CertName) || x.names(r.CertSAN) || slices.ContainsFunc(r.Hostnames, x.who.Owns)
			for _, maker := range []*string{&k.Key.CreatedBy, &k.Key.Keeper} {
				if !x.who.Named(*maker) {
					*maker = ""
				}
			}
			return when(theirs, wire.KeysAt(x.shard.Now().UnixMilli())(k))
		})
		return p.Next
	})
}

// seats adds what the person holds and has made.
func (x *personExport) seats() {
	leases := &license.ListLeases{Limit: exportPage, Onlooker: license.Onlooker{Role: core.RoleAdmin}}
	exportPages(x, license.QueryLeases, leases, &leases.Cursor, func(p *license.LeasePage) string {
		exportThose(x, "lease", p.Items, func(l *license.Lease) any {
			return when(x.who.At(l.IssuedMillis).Is(l.User, l.Hostname, ""), json.RawMessage(wire.AppendLease(nil, l)))
		})
		return p.Next
	})
	belongings := &license.ListBelongings{Names: x.who.Names, NowMillis: x.shard.Now().UnixMilli()}
	exportPages(x, license.QueryBelongings, belongings, new(string), func(p *license.Belongings) string {
		exportThose(x, "belonging", p.Items, func(b *license.Belonging) any {
			if b.Kind == license.BelongsInvitation {
				b.Name = "" // somebody else's address
			}
			return members{"kind": b.Kind, "id": b.ID, "name": b.Name}
		})
		if belongings.Skip += int64(len(p.Items)); p.More {
			return "more"
		}
		return ""
	})
}

// settings adds the seat rules and budgets that name the person, and their requests for seats.
func (x *personExport) settings() {
	rules := &license.ListByName{Limit: exportPage}
	exportPages(x, license.QuerySeatRules, rules, &rules.Cursor, func(p *license.SeatRulesPage) string {
		exportThose(x, "seat_rules", p.Items, func(r *license.SeatRules) any {
			theirs := slices.DeleteFunc(r.Rules, func(one license.SeatRule) bool {
				return (one.By != license.TraitUser || !x.who.Named(one.Name)) && (one.By != license.TraitHost || !x.who.Owns(one.Name))
			})
			return when(len(theirs) > 0, showSeatRules(&license.SeatRules{ProductID: r.ProductID, Rules: theirs, BorrowLowWater: r.BorrowLowWater, IdleMillis: r.IdleMillis}))
		})
		return p.Next
	})
	exportPages(x, license.QueryBudgets, &license.ListBudgets{}, new(string), func(p *license.Budgets) string {
		exportThose(x, "budget", p.Items, func(named *license.NamedBudget) any {
			b := &named.Budget
			return when(b.Axis == core.CostByPerson && x.who.Named(b.Name), members{"name": b.Name, "currency": b.Currency, "amount": costNumber(b.Minor, b.Currency)})
		})
		return ""
	})
	exportPages(x, license.QuerySeatRequests, &license.ListSeatRequests{}, new(string), func(p *license.SeatRequests) string {
		exportThose(x, "seat_request", p.Items, func(r *license.SeatRequest) any {
			return when(x.who.Did(r.AskedBy), members{"license_id": r.LicenseID, "commit_qty": r.CommitQty, "note": r.Note, "asked_at": wire.TimeText(r.AskedMillis)})
		})
		return ""
	})
}

// costs adds the overage that was charged for the person, by month and project.
func (x *personExport) costs() {
	if x.err != nil {
		return
	}
	t, err := x.reader.Tenant(x.ctx, x.tenant)
	last := billing.DayAt(x.shard.Now().UnixMilli()).Month()
	for month := billing.DayAt(t.CreatedMillis).Month(); month <= last && err == nil; month++ {
		var all []billing.Caused
		all, _, err = invoicing.ReadCaused(x.ctx, x.shard, x.tenant, month, x.reader.Options)
		rows, _, overflow := billing.Breakdown(core.CostByProject, slices.DeleteFunc(all, func(c billing.Caused) bool { return !x.who.Named(c.Person) }), len(all))
		exportThose(x, "cost", rows, func(r *billing.BreakdownRow) any {
			return members{"period": month.String(), "project": r.Name, "currency": r.Currency, "overage_cost": costNumber(r.Minor, r.Currency)}
		})
		err = errors.Join(err, overflow)
	}
	x.err = errors.Join(x.err, err)
}

// notices adds alerts about the person, fingerprints of their machines, and which webhooks were told of them.
func (x *personExport) notices() {
	alerts := &license.ListAlerts{Limit: exportPage}
	exportPages(x, license.QueryAlerts, alerts, &alerts.Cursor, func(p *license.AlertPage) string {
		exportThose(x, "alert", p.Items, func(a *license.Alert) any {
			theirs := x.who.At(a.LastMillis).Is(a.User, a.Hostname, "")
			if !theirs {
				a.User, a.Hostname, a.Address, a.Fingerprint = "", "", "", ""
			}
			for _, actor := range []*string{&a.Asker, &a.HandledBy} {
				if x.who.Did(*actor) {
					theirs = true
				} else if strings.Contains(*actor, "@") {
					*actor = ""
				}
			}
			return when(theirs, showAlert(a))
		})
		return p.Next
	})
	deliveries := &license.ListDeliveries{Limit: exportPage}
	exportPages(x, license.QueryDeliveries, deliveries, &deliveries.Cursor, func(p *license.DeliveryPage) string {
		exportThose(x, "webhook_delivery", p.Items, func(o *license.Outgoing) any {
			return when(x.names(string(o.Payload)), members{"webhook_id": o.EndpointID, "event": o.Kind, "occurred_at": wire.TimeText(o.AtMillis), "state": o.State})
		})
		return p.Next
	})
}

// audit adds the person's audit records, without what they say about others, and then the fingerprints of the machines in them.
func (x *personExport) audit() {
	seen, show := *x.who, wire.ShowAudit(x.tenant)
	records := &license.ListAudit{About: x.who, Limit: exportPage, MostScanned: exportStretch}
	exportPages(x, license.QueryAudit, records, &records.Cursor, func(p *license.AuditPage) string {
		exportThose(x, "audit", p.Items, func(a *license.Audit) any {
			then := x.who.At(a.AtMillis)
			seen.Names = then.Names
			seen.See(a)
			subject, actor := then.In(a)
			if !subject {
				a.User, a.Hostname, a.Fingerprint = "", "", ""
			}
			if !actor && strings.Contains(a.Actor, "@") {
				a.Actor, a.Address = "", ""
			}
			return show(a)
		})
		return p.Next
	})
	fingerprints := &license.ListFingerprints{Limit: exportPage}
	exportPages(x, license.QueryFingerprints, fingerprints, &fingerprints.Cursor, func(p *license.FingerprintPage) string {
		exportThose(x, "fingerprint", p.Items, func(f *license.FingerprintState) any {
			f.Fingerprint.DecidedBy = ""
			return when(seen.Is("", f.Fingerprint.Hostname, ""), showFingerprint(f))
		})
		return p.Next
	})
}

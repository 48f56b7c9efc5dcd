package account

import (
	"encoding/json"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// passkeyRoutes returns the routes for passkeys: for log-ins, and those of a user's own account. What
// browsers get and send is as in Web Authentication Level 3, 5.1.8–5.1.10.
func passkeyRoutes() []edge.Route {
	const own = core.ActOwnAccount
	return []edge.Route{
		{Method: "POST", Path: "/api/v1/login/passkey/options", Name: "passkey_ask", On: edge.OnTenantOpen, Handle: serveAskPasskey},
		{Method: "POST", Path: "/api/v1/login/passkey", Name: "passkey_login", On: edge.OnTenantOpen, Handle: servePasskeyLogin},
		{Method: "GET", Path: "/api/v1/me/passkeys", Name: "passkeys", On: edge.ForUsers, Action: own, Handle: servePasskeys},
		{Method: "POST", Path: "/api/v1/me/passkeys/options", Name: "passkey_offer", On: edge.ForUsers, Action: own, Handle: serveOfferPasskey},
		{Method: "POST", Path: "/api/v1/me/passkeys", Name: "passkey_add", On: edge.ForUsers, Action: own, Handle: serveAddPasskey},
		{Method: "DELETE", Path: "/api/v1/me/passkeys/{id}", Name: "passkey_remove", On: edge.ForUsers, Action: own, Handle: serveRemovePasskey},
	}
}

// browserAt returns where the browser is that has sent the request.
func browserAt(c *edge.Call) accounts.Place {
	host := strings.ToLower(string(c.HTTP.Host()))
	name, _ := edge.HostName([]byte(host))
	return accounts.Place{Host: string(name), Origin: c.URLs.Scheme + "://" + host}
}

// shownPasskey is one of a user's passkeys.
type shownPasskey struct {
	ID        string  `json:"id"`
	Name      string  `json:"name"`
	Host      string  `json:"host"`
	Synced    bool    `json:"synced"`
	CreatedAt *string `json:"created_at"`
	LastUsed  *string `json:"last_used_at"`
}

func showPasskey(k *license.Passkey) shownPasskey {
	return shownPasskey{license.PasskeyID(k.Credential), k.Name, k.Host, k.Synced, wire.TimeText(k.AddedMillis), wire.TimeText(k.UsedMillis)}
}

// serveAskPasskey handles POST /api/v1/login/passkey/options.
func serveAskPasskey(c *edge.Call) {
	options, err := accounts.AskPasskey(c.Shard, browserAt(c))
	if err != nil {
		c.Fail(err)
		return
	}
	c.Send(fasthttp.StatusOK, options)
}

// servePasskeyLogin handles POST /api/v1/login/passkey.
func servePasskeyLogin(c *edge.Call) {
	var in struct {
		VendorID *string          `json:"vendor_id"`
		Passkey  *json.RawMessage `json:"passkey"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	c.Whose(&w, in.VendorID)
	w.Check(in.Passkey == nil, "passkey", "is missing")
	if !c.Valid(w) {
		return
	}
	opened, written, err := accounts.LogInByPasskey(c.Context(), c.Shard, c.Tenant, browserAt(c), *in.Passkey, c.Address(), c.Browser())
	if !c.Changed(written, err) {
		return
	}
	c.Opened(&opened)
	c.Remember(&opened.User)
	c.Send(fasthttp.StatusOK, shownLogin{Token: opened.Token, ExpiresAt: wire.TimeText(opened.Session.ExpiresMillis), User: wire.ShowUser(&opened.User)})
}

// servePasskeys handles GET /api/v1/me/passkeys.
func servePasskeys(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if list, ok := edge.Read(c, license.QueryPasskeys, &license.ListPasskeys{Session: c.Session, NowMillis: c.Shard.Now().UnixMilli()}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, "", showPasskey))
	}
}

// serveOfferPasskey handles POST /api/v1/me/passkeys/options.
func serveOfferPasskey(c *edge.Call) {
	options, err := accounts.OfferPasskey(c.Context(), c.Shard, c.Tenant, c.By(), c.User, browserAt(c))
	if c.Changed(shard.Written{}, err) {
		c.Send(fasthttp.StatusOK, options)
	}
}

// serveAddPasskey handles POST /api/v1/me/passkeys.
func serveAddPasskey(c *edge.Call) {
	var in struct {
		Name    *string          `json:"name"`
		Passkey *json.RawMessage `json:"passkey"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Name == nil || core.ValidatePersonName(*in.Name) != nil, "name", core.ErrPersonName.Error())
	w.Check(in.Passkey == nil, "passkey", "is missing")
	if !c.Valid(w) {
		return
	}
	id, written, err := accounts.AddPasskey(c.Context(), c.Shard, c.Tenant, c.By(), &c.User.User, browserAt(c), *in.Name, *in.Passkey)
	if !c.Changed(written, err) {
		return
	}
	ask := &license.ListPasskeys{Session: c.Session, NowMillis: c.Shard.Now().UnixMilli()}
	list, ok := edge.Read(c, license.QueryPasskeys, ask, edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}})
	if !ok {
		return
	}
	for i := range list.Items {
		if added := showPasskey(&list.Items[i]); added.ID == id {
			c.Send(fasthttp.StatusCreated, added)
			return
		}
	}
	c.Refuse(&problem.Problem{Code: core.NotFound, Detail: problem.Words[core.WhyPasskeyMissing]}) // removed meanwhile
}

// serveRemovePasskey handles DELETE /api/v1/me/passkeys/{id}.
func serveRemovePasskey(c *edge.Call) {
	if _, ok := edge.Do(c, license.OpRemovePasskey, &license.RemovePasskey{By: c.By(), ID: string(c.PathID)}); ok {
		c.Done()
	}
}

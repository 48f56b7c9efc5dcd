package api

import (
	"encoding/json"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// passkeyRoutes returns the routes for passkeys: for log-ins, and those of a user's own account. What
// browsers get and send is as in Web Authentication Level 3, 5.1.8–5.1.10.
func passkeyRoutes() []route {
	const own = core.ActOwnAccount
	return []route{
		{method: "POST", path: "/api/v1/login/passkey/options", name: "passkey_ask", on: onTenantOpen, handle: (*call).serveAskPasskey},
		{method: "POST", path: "/api/v1/login/passkey", name: "passkey_login", on: onTenantOpen, handle: (*call).servePasskeyLogin},
		{method: "GET", path: "/api/v1/me/passkeys", name: "passkeys", on: forUsers, action: own, handle: (*call).servePasskeys},
		{method: "POST", path: "/api/v1/me/passkeys/options", name: "passkey_offer", on: forUsers, action: own, handle: (*call).serveOfferPasskey},
		{method: "POST", path: "/api/v1/me/passkeys", name: "passkey_add", on: forUsers, action: own, handle: (*call).serveAddPasskey},
		{method: "DELETE", path: "/api/v1/me/passkeys/{id}", name: "passkey_remove", on: forUsers, action: own, handle: (*call).serveRemovePasskey},
	}
}

// browserAt returns where the browser is that has sent the request.
func (c *call) browserAt() accounts.Place {
	host := strings.ToLower(string(c.ctx.Host()))
	name, _ := hostName([]byte(host))
	return accounts.Place{Host: string(name), Origin: c.server.cfg.Scheme + "://" + host}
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
	return shownPasskey{license.PasskeyID(k.Credential), k.Name, k.Host, k.Synced, timeText(k.AddedMillis), timeText(k.UsedMillis)}
}

// serveAskPasskey handles POST /api/v1/login/passkey/options.
func (c *call) serveAskPasskey() {
	options, err := accounts.AskPasskey(c.server.shard, c.browserAt())
	if err != nil {
		c.fail(err)
		return
	}
	c.send(fasthttp.StatusOK, options)
}

// servePasskeyLogin handles POST /api/v1/login/passkey.
func (c *call) servePasskeyLogin() {
	var in struct {
		VendorID *string          `json:"vendor_id"`
		Passkey  *json.RawMessage `json:"passkey"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	c.whose(&w, in.VendorID)
	w.check(in.Passkey == nil, "passkey", "is missing")
	if !c.valid(w) {
		return
	}
	opened, written, err := accounts.LogInByPasskey(c.context(), c.server.shard, c.tenant, c.browserAt(), *in.Passkey, c.address(), c.browser())
	if !c.changed(written, err) {
		return
	}
	c.opened(&opened)
	c.remember(&opened.User)
	c.send(fasthttp.StatusOK, shownLogin{Token: opened.Token, ExpiresAt: timeText(opened.Session.ExpiresMillis), User: showUser(&opened.User)})
}

// servePasskeys handles GET /api/v1/me/passkeys.
func (c *call) servePasskeys() {
	o, ok := c.options()
	if !ok {
		return
	}
	if list, ok := read(c, license.QueryPasskeys, &license.ListPasskeys{Session: c.session, NowMillis: c.server.shard.Now().UnixMilli()}, o); ok {
		c.send(fasthttp.StatusOK, newPage(list.Items, "", showPasskey))
	}
}

// serveOfferPasskey handles POST /api/v1/me/passkeys/options.
func (c *call) serveOfferPasskey() {
	options, err := accounts.OfferPasskey(c.context(), c.server.shard, c.tenant, c.by(), c.user, c.browserAt())
	if c.changed(shard.Written{}, err) {
		c.send(fasthttp.StatusOK, options)
	}
}

// serveAddPasskey handles POST /api/v1/me/passkeys.
func (c *call) serveAddPasskey() {
	var in struct {
		Name    *string          `json:"name"`
		Passkey *json.RawMessage `json:"passkey"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.Name == nil || core.ValidatePersonName(*in.Name) != nil, "name", core.ErrPersonName.Error())
	w.check(in.Passkey == nil, "passkey", "is missing")
	if !c.valid(w) {
		return
	}
	id, written, err := accounts.AddPasskey(c.context(), c.server.shard, c.tenant, c.by(), &c.user.User, c.browserAt(), *in.Name, *in.Passkey)
	if !c.changed(written, err) {
		return
	}
	ask := &license.ListPasskeys{Session: c.session, NowMillis: c.server.shard.Now().UnixMilli()}
	list, ok := read(c, license.QueryPasskeys, ask, listOptions{read: shard.ReadOptions{Linearizable: true}})
	if !ok {
		return
	}
	for i := range list.Items {
		if added := showPasskey(&list.Items[i]); added.ID == id {
			c.send(fasthttp.StatusCreated, added)
			return
		}
	}
	c.refuse(&problem{code: core.NotFound, detail: words[core.WhyPasskeyMissing]}) // removed meanwhile
}

// serveRemovePasskey handles DELETE /api/v1/me/passkeys/{id}.
func (c *call) serveRemovePasskey() {
	if _, ok := do(c, license.OpRemovePasskey, &license.RemovePasskey{By: c.by(), ID: string(c.pathID)}); ok {
		c.done()
	}
}

package tenants

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A tenant's settings: its rules on overage, vendors, application fingerprints and alerts.

// shownTenantSettings are a tenant's settings in replies.
type shownTenantSettings struct {
	Overage      shownRules            `json:"overage"`
	Vendors      shownVendorRules      `json:"vendors"`
	Fingerprints shownFingerprintRules `json:"fingerprints"`
	Alerts       shownAlertRules       `json:"alerts"`
}

type shownFingerprintRules struct {
	Mode core.FingerprintMode `json:"mode"`
}

// shownVendorRules are a tenant's rules on vendors: whom it accepts unseen, and whose licenses
// checkouts get that name no vendor.
type shownVendorRules struct {
	AcceptDomains []string                         `json:"accept_domains"`
	Defaults      map[core.ProductID]core.VendorID `json:"defaults"` // by product
}

type shownRules struct {
	Deny        bool       `json:"deny"`
	DenyWaiting bool       `json:"deny_waiting"`
	DenyKept    bool       `json:"deny_while_kept"`
	Caps        []shownCap `json:"caps"`
}

// shownCap is a monthly cap for a license or a key.
type shownCap struct {
	LicenseID core.LicenseID `json:"license_id,omitempty"`
	KeyID     core.KeyID     `json:"key_id,omitempty"`
	MaxUses   *int64         `json:"max_uses"` // null: unlimited
	MaxCost   *json.Number   `json:"max_cost"` // null: unlimited
	Currency  core.Currency  `json:"currency,omitempty"`
}

func showCap(c *license.Cap) shownCap {
	shown := shownCap{LicenseID: c.LicenseID, KeyID: c.KeyID}
	if c.MaxUses >= 0 {
		shown.MaxUses = &c.MaxUses
	}
	if c.MaxMinor >= 0 {
		cost := json.Number(core.Money{Minor: c.MaxMinor, Currency: c.Currency}.String())
		shown.MaxCost, shown.Currency = &cost, c.Currency
	}
	return shown
}

// tenantSettingsChange is the body of PATCH /api/v1/settings on a tenant's host.
type tenantSettingsChange struct {
	Overage overageChange `json:"overage"`
	Vendors *struct {
		AcceptDomains *[]string                         `json:"accept_domains"`
		Defaults      *map[core.ProductID]core.VendorID `json:"defaults"`
	} `json:"vendors"`
	Fingerprints *struct {
		Mode *core.FingerprintMode `json:"mode"`
	} `json:"fingerprints"`
	Alerts *alertRulesChange `json:"alerts"`
}

type overageChange struct {
	Deny        *bool     `json:"deny"`
	DenyWaiting *bool     `json:"deny_waiting"`
	DenyKept    *bool     `json:"deny_while_kept"`
	Caps        *[]capSet `json:"caps"`
}

func (in *overageChange) apply(c *edge.Call, w *problem.Fields, r *license.Rules) {
	r.DenyOverage = *cmp.Or(in.Deny, &r.DenyOverage)
	r.DenyWaiting = *cmp.Or(in.DenyWaiting, &r.DenyWaiting)
	r.DenyKept = *cmp.Or(in.DenyKept, &r.DenyKept)
	if in.Caps != nil {
		r.Caps = newCaps(c, w, *in.Caps)
	}
}

type capSet struct {
	LicenseID string          `json:"license_id"`
	KeyID     string          `json:"key_id"`
	MaxUses   *int64          `json:"max_uses"`
	MaxCost   json.RawMessage `json:"max_cost"`
	Currency  string          `json:"currency"`
}

// rulesNow reads the tenant's rules.
func rulesNow(c *edge.Call, o edge.ListOptions) (license.Rules, bool) {
	r, ok := edge.Read(c, license.QueryRules, &license.GetRules{}, o)
	return r.Rules, ok
}

func sendTenantSettings(c *edge.Call, r *license.Rules) {
	shown := shownTenantSettings{
		shownRules{Deny: r.DenyOverage, DenyWaiting: r.DenyWaiting, DenyKept: r.DenyKept, Caps: []shownCap{}},
		shownVendorRules{append([]string{}, r.AcceptDomains...), make(map[core.ProductID]core.VendorID, len(r.DefaultVendors))},
		shownFingerprintRules{cmp.Or(r.Fingerprints, core.FingerprintsLearn)}, showAlertRules(&r.Alerts),
	}
	for _, d := range r.DefaultVendors {
		shown.Vendors.Defaults[d.ProductID] = d.VendorID
	}
	for i := range r.Caps {
		shown.Overage.Caps = append(shown.Overage.Caps, showCap(&r.Caps[i]))
	}
	c.Send(fasthttp.StatusOK, shown)
}

// serveTenantSettings handles GET /api/v1/settings on a tenant's host.
func serveTenantSettings(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if rules, ok := rulesNow(c, o); ok {
		sendTenantSettings(c, &rules)
	}
}

// omitted returns the parts of the rules that the change says nothing about.
func (in *tenantSettingsChange) omitted() (parts license.RuleParts) {
	for part, omitted := range map[license.RuleParts]bool{
		license.RuleDenyOverage:    in.Overage.Deny == nil,
		license.RuleDenyWaiting:    in.Overage.DenyWaiting == nil,
		license.RuleDenyKept:       in.Overage.DenyKept == nil,
		license.RuleCaps:           in.Overage.Caps == nil,
		license.RuleAcceptDomains:  in.Vendors == nil || in.Vendors.AcceptDomains == nil,
		license.RuleDefaultVendors: in.Vendors == nil || in.Vendors.Defaults == nil,
		license.RuleFingerprints:   in.Fingerprints == nil || in.Fingerprints.Mode == nil,
		license.RuleAlerts:         in.Alerts == nil,
	} {
		if omitted {
			parts |= part
		}
	}
	return parts
}

// serveChangeTenantSettings handles PATCH /api/v1/settings on a tenant's host. Omitted members
// remain unchanged; caps are replaced as a whole.
func serveChangeTenantSettings(c *edge.Call) {
	var in tenantSettingsChange
	if !c.Decode(&in) {
		return
	}
	now := edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}}
	rules, ok := rulesNow(c, now)
	if !ok {
		return
	}
	var w problem.Fields
	in.Overage.apply(c, &w, &rules)
	if in.Vendors != nil && in.Vendors.AcceptDomains != nil {
		rules.AcceptDomains = acceptedDomains(&w, *in.Vendors.AcceptDomains)
	}
	if in.Vendors != nil && in.Vendors.Defaults != nil {
		rules.DefaultVendors = defaultVendors(&w, *in.Vendors.Defaults)
	}
	if in.Fingerprints != nil && in.Fingerprints.Mode != nil {
		rules.Fingerprints = *in.Fingerprints.Mode
		w.Check(!rules.Fingerprints.Valid(), "fingerprints/mode", "must be learn, alert or enforce")
		if rules.Fingerprints == core.FingerprintsLearn {
			rules.Fingerprints = "" // the default, which clusters of every format know
		}
	}
	if in.Alerts != nil {
		in.Alerts.apply(&w, &rules.Alerts)
	}
	if !c.Valid(w) {
		return
	}
	if in.Fingerprints != nil && rules.Fingerprints != "" { // what was used so far has been allowed
		if err := c.Shard.ReviewNow(c.Context(), c.Tenant); err != nil {
			c.Fail(err)
			return
		}
	}
	set := &license.SetRules{By: c.By(), Rules: rules, Keep: in.omitted()}
	ack, written, err := shard.Do(c.Context(), c.Shard, c.Tenant, license.OpRules, set)
	if shard.RefusedWith(err, core.InvalidField) {
		c.Refuse(problem.OfDecision(ack.Code, core.LayerNone, ack.Detail, "/overage"))
		return
	}
	if err == nil && in.Vendors != nil && in.Vendors.AcceptDomains != nil {
		err = platform.AcceptByRules(c.Context(), c.Shard, c.Tenant, &rules)
	}
	if c.Changed(written, err) {
		sendTenantSettings(c, &rules)
	}
}

// acceptedDomains validates the domains whose vendors are accepted unseen.
func acceptedDomains(w *problem.Fields, sent []string) []string {
	w.Check(len(sent) > core.MaxVendorRules, "vendors/accept_domains", "has at most %d", core.MaxVendorRules)
	var domains []string
	for i, text := range sent[:min(len(sent), core.MaxVendorRules)] {
		domain, err := platform.NormalizeDomain(strings.TrimSpace(text))
		if err != nil {
			w.Check(true, "vendors/accept_domains/"+strconv.Itoa(i), err.Error())
		} else if !slices.Contains(domains, domain) {
			domains = append(domains, domain)
		}
	}
	return domains
}

// defaultVendors validates the vendors named for products, ordered by product.
func defaultVendors(w *problem.Fields, sent map[core.ProductID]core.VendorID) []license.DefaultVendor {
	w.Check(len(sent) > core.MaxVendorRules, "vendors/defaults", "has at most %d", core.MaxVendorRules)
	var defaults []license.DefaultVendor
	for _, product := range slices.Sorted(maps.Keys(sent)) {
		w.Check(core.ValidateID(string(product)) != nil || core.ValidateID(string(sent[product])) != nil, "vendors/defaults", "must map product ids to vendor ids")
		defaults = append(defaults, license.DefaultVendor{ProductID: product, VendorID: sent[product]})
	}
	return defaults
}

// newCaps validates the submitted caps. Amounts for a license are in its currency; for a key
// the currency must be given.
func newCaps(c *edge.Call, w *problem.Fields, sent []capSet) []license.Cap {
	if len(sent) > core.MaxCaps {
		w.Check(true, "overage/caps", "has at most %d", core.MaxCaps)
		return nil
	}
	caps := make([]license.Cap, 0, len(sent))
	for i := range sent {
		set, at := &sent[i], "overage/caps/"+strconv.Itoa(i)
		limit := license.Cap{
			LicenseID: core.LicenseID(set.LicenseID), KeyID: core.KeyID(set.KeyID), MaxUses: -1, MaxMinor: -1,
		}
		w.Check((set.LicenseID == "") == (set.KeyID == ""), at, "must name either a license_id or a key_id")
		priced := set.MaxCost != nil && string(set.MaxCost) != "null"
		w.Check(set.MaxUses == nil && !priced, at, "must have max_uses, max_cost or both")
		if set.MaxUses != nil {
			limit.MaxUses = *set.MaxUses
			w.Check(limit.MaxUses < 0, at+"/max_uses", "must not be negative")
		}
		if limit.Currency = core.Currency(set.Currency); limit.Currency == "" && limit.LicenseID != "" {
			limit.Currency = currencyOf(c, limit.LicenseID)
		}
		if priced && (limit.Currency != "" || limit.LicenseID == "") {
			money, err := core.ParseMoney(string(set.MaxCost), limit.Currency)
			if _, unknown := limit.Currency.Decimals(); unknown != nil {
				w.Check(true, at+"/currency", unknown.Error())
			} else if err != nil {
				w.Check(true, at+"/max_cost", err.Error())
			}
			limit.MaxMinor = money.Minor
		}
		caps = append(caps, limit)
	}
	return caps
}

// currencyOf returns a license's currency, or "" if there is no such license; the state
// machine then refuses the cap.
func currencyOf(c *edge.Call, id core.LicenseID) core.Currency {
	page, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryLicenses, &license.ListLicenses{ID: id, Limit: 1}, shard.ReadOptions{})
	if err != nil || len(page.Items) == 0 {
		return ""
	}
	return page.Items[0].License.Currency
}

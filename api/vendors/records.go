package vendors

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// recordRoutes returns the routes for individual overage records.
func recordRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/billing/overage/records", Name: "overage_records", On: edge.OnVendors, Action: core.ActViewCosts, Handle: serveOverageRecords},
		{Method: "POST", Path: "/api/v1/billing/overage/records/{id}/adjust", Name: "overage_adjust", On: edge.OnVendors, Action: core.ActManageBilling, Handle: serveAdjust},
	}
}

// shownRecord is an overage record in replies to the vendor.
type shownRecord struct {
	ID        string         `json:"record_id"`
	LicenseID core.LicenseID `json:"license_id"`
	LeaseID   string         `json:"lease_id"`
	Uses      int64          `json:"uses"` // negative: a credit
	KeptUses  int64          `json:"kept_uses,omitempty"`
	UnitPrice json.Number    `json:"unit_price"`
	Amount    json.Number    `json:"amount"`
	Currency  core.Currency  `json:"currency"`
	At        *string        `json:"charged_at"`
	Adjusts   *string        `json:"adjusts"`              // the record that this one corrects
	ProductID core.ProductID `json:"product_id,omitempty"` // that ran by its weight
	Version   string         `json:"version,omitempty"`
}

// recordID returns a record's id: its month and its number.
func recordID(month uint32, sequence uint64) string {
	return billing.Month(month).String() + "-" + strconv.FormatUint(sequence, 10)
}

// parseRecordID is the reverse of recordID.
func parseRecordID(id string) (month uint32, sequence uint64, ok bool) {
	monthText, number, _ := strings.CutLast(id, "-")
	m, err := billing.ParseMonth(monthText)
	sequence, err2 := strconv.ParseUint(number, 10, 64)
	return uint32(m), sequence, err == nil && err2 == nil && recordID(uint32(m), sequence) == id
}

// recordNumbers turns a tenant's numbers of records and leases into those that its vendors see. The
// tenant's own count the use of all vendors' products, so they are masked, except in records from before format 3.
type recordNumbers struct{ records, leases secrets.Mask }

// numbersOf returns the numbers of a tenant's records, or sends an error.
func numbersOf(c *edge.Call, tenant core.TenantID) (n recordNumbers, ok bool) {
	var err error
	if n.records, err = c.Shard.Mask("overage", tenant); err == nil {
		n.leases, err = c.Shard.Mask("lease", tenant)
	}
	if err != nil {
		c.Fail(err)
	}
	return n, err == nil
}

func shownNumber(mask secrets.Mask, n uint64, masked bool) uint64 {
	if masked {
		return mask.Hide(n)
	}
	return n
}

// sequence returns the tenant's number for one that a vendor names; 0: it was never given out. A plain number
// counts only for a record that is shown by it, or else the vendor could find out the others by trying.
func (n recordNumbers) sequence(c *edge.Call, l *directory.License, month billing.Month, number uint64, opt shard.ReadOptions) (uint64, error) {
	if plain, masked := n.records.Reveal(number); masked {
		return plain, nil
	}
	list := &license.ListOverage{Month: month.String(), Cursor: strconv.FormatUint(max(number, 1)-1, 10), Limit: 1}
	page, _, err := shard.Read(c.Context(), c.Shard, l.TenantID, license.QueryOverage, list, opt)
	if err != nil && !shard.IsRefusal(err) && !errors.Is(err, shard.ErrTenantNotFound) {
		return 0, err
	}
	if slices.ContainsFunc(page.Items, func(o license.Overage) bool { return o.Sequence == number && o.LicenseID == l.ID && !o.Masked }) {
		return number, nil
	}
	return 0, nil
}

func (n recordNumbers) show(o *license.Overage) shownRecord {
	money := func(minor int64) json.Number {
		return json.Number(core.Money{Minor: minor, Currency: o.Currency}.String())
	}
	shown := shownRecord{
		ID: recordID(uint32(billing.DayAt(o.AtMillis).Month()), shownNumber(n.records, o.Sequence, o.Masked)), LicenseID: o.LicenseID,
		LeaseID: core.LeaseID(shownNumber(n.leases, uint64(o.LeaseID), o.ChargeMasked)).String(), Uses: o.Uses, KeptUses: o.Kept,
		UnitPrice: money(o.PriceMinor), Amount: money(o.Cost()), Currency: o.Currency, At: wire.TimeText(o.AtMillis),
	}
	if o.Adjusts != 0 {
		adjusts := recordID(o.AdjustsMonth, shownNumber(n.records, o.Adjusts, o.ChargeMasked))
		shown.Adjusts = &adjusts
	}
	return shown
}

// serveOverageRecords handles GET /api/v1/billing/overage/records: the overage charges of one
// license in a month, oldest first.
func serveOverageRecords(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	month, ok := c.Period()
	if !ok {
		return
	}
	id := core.LicenseID(c.HTTP.QueryArgs().Peek("license_id"))
	if id == "" {
		c.RefuseQuery("license_id", "is missing")
		return
	}
	l, ok := ownLicense(c, id, o)
	if !ok {
		return
	}
	numbers, ok := numbersOf(c, l.TenantID)
	if !ok {
		return
	}
	list := &license.ListOverage{LicenseID: id, Month: month.String(), Limit: o.Limit}
	if o.Cursor != "" {
		number, malformed := strconv.ParseUint(o.Cursor, 10, 64)
		after, err := numbers.sequence(c, l, month, number, o.Read)
		switch {
		case err != nil:
			c.Fail(err)
			return
		case malformed != nil || after == 0 && number != 0:
			c.RefuseQuery("cursor", problem.Words[core.WhyNotACursor])
			return
		}
		list.Cursor = strconv.FormatUint(after, 10)
	}
	page, fresh, err := shard.Read(c.Context(), c.Shard, l.TenantID, license.QueryOverage, list, o.Read)
	if !c.Answered(&fresh, err) {
		return
	}
	if page.Next != "" {
		last := &page.Items[len(page.Items)-1]
		page.Next = strconv.FormatUint(shownNumber(numbers.records, last.Sequence, last.Masked), 10)
	}
	causes, err := causesOf(c, l.TenantID, page.Items, o.Read)
	if err != nil {
		c.Fail(err)
		return
	}
	c.Send(fasthttp.StatusOK, wire.NewPage(page.Items, page.Next, func(o *license.Overage) shownRecord {
		shown, cause := numbers.show(o), causes[o.Cause]
		shown.ProductID, shown.Version = cause.ProductID, cause.Version // its user and project are not the vendor's to see
		return shown
	}))
}

// causesOf returns the causes of some records by their numbers.
func causesOf(c *edge.Call, tenant core.TenantID, records []license.Overage, opt shard.ReadOptions) (map[uint64]license.Cause, error) {
	causes := map[uint64]license.Cause{}
	for i := range records {
		if o := &records[i]; o.Cause != 0 && o.ChargeMasked { // earlier charges are older than weights
			causes[o.Cause] = license.Cause{}
		}
	}
	for numbers := range slices.Chunk(slices.Collect(maps.Keys(causes)), license.MaxCausesAsked) {
		found, _, err := shard.Read(c.Context(), c.Shard, tenant, license.QueryCauses, &license.GetCauses{Causes: numbers}, opt)
		if err != nil {
			return nil, err
		}
		for i, cause := range found.Causes {
			causes[numbers[i]] = cause
		}
	}
	return causes, nil
}

// serveAdjust handles POST /api/v1/billing/overage/records/{id}/adjust.
func serveAdjust(c *edge.Call) {
	var in struct {
		LicenseID string `json:"license_id"`
		Uses      int64  `json:"uses"`
		Reason    string `json:"reason"`
	}
	if !c.Decode(&in) {
		return
	}
	intent, byClient, ok := c.Intent()
	if !ok {
		return
	}
	if byClient { // separate for each key and user
		intent = edge.IntentOf(fmt.Appendf(nil, "%s\x00%s", c.Asker(), c.HTTP.Request.Header.Peek(wire.HeaderIdempotency)))
	}
	month, number, known := parseRecordID(string(c.PathID))
	var w problem.Fields
	w.Check(core.ValidateID(in.LicenseID) != nil, "license_id", core.ErrID.Error())
	w.Check(in.Uses < 1, "uses", "must be how many uses are taken back, 1 or more")
	w.Check(in.Reason == "" || utf8.RuneCountInString(in.Reason) > core.MaxAdjustmentReason, "reason", "has 1 to 200 characters: the customer reads it")
	if !c.Valid(w) {
		return
	}
	l, ok := ownLicense(c, core.LicenseID(in.LicenseID), edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}})
	if !ok {
		return
	}
	if !known {
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "there is no such record: GET /api/v1/billing/overage/records lists them"})
		return
	}
	numbers, ok := numbersOf(c, l.TenantID)
	if !ok {
		return
	}
	sequence, err := numbers.sequence(c, l, billing.Month(month), number, shard.ReadOptions{Linearizable: true})
	if err != nil {
		c.Fail(err)
		return
	}
	adjust := &license.Adjust{ID: intent, VendorID: c.Vendor, LicenseID: l.ID, Month: month, Sequence: sequence, Uses: in.Uses, Reason: in.Reason}
	action := license.ExternalAction{Action: "overage.adjust", LicenseID: l.ID, ProductID: l.ProductID, Subject: string(c.PathID)}
	r, ok := edge.Audited(c, action, func() (*license.AdjustResult, shard.Written, error) {
		return shard.Do(c.Context(), c.Shard, l.TenantID, license.OpAdjust, adjust)
	})
	if !ok {
		return
	}
	if r.Replayed {
		c.HTTP.Response.Header.Set(wire.HeaderReplayed, "true")
	}
	c.Send(fasthttp.StatusCreated, numbers.show(&r.Record))
}

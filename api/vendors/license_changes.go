package vendors

import (
	"cmp"
	"math"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// readAmendment reads the amendment in a request, and the license that it is for. If it returns false, the refusal has been sent.
func readAmendment(c *edge.Call) (a directory.AmendLicense, before *directory.License, ok bool) {
	if before, ok = ownLicense(c, core.LicenseID(c.PathID), edge.ListOptions{}); !ok {
		return a, nil, false
	}
	var n changedLicense
	if !c.Decode(&n) {
		return a, nil, false
	}
	a, w := n.check(before)
	w.Check(n.AddOn != nil && *n.AddOn != before.Terms.AddOn, "add_on", "can't change: it is %s", strconv.FormatBool(before.Terms.AddOn))
	if sent := n.Contract.CycleStart; sent != nil && readCycleStart(&w, sent) != before.Terms.CycleFromDay {
		w.Check(true, "contract/cycle_start", "can't change: it is %s", cmp.Or(showLicense(c, before).Contract.CycleStart, wire.CycleFromMonth))
	}
	a.VendorID, a.ID = c.Vendor, before.ID
	return a, before, c.Valid(w)
}

// serveAmend handles PATCH /api/v1/licenses/{id}. What applies at once is in force when the reply is sent.
func serveAmend(c *edge.Call) {
	a, before, ok := readAmendment(c)
	if !ok {
		return
	}
	action := license.ExternalAction{Action: "license.amend", LicenseID: a.ID, ProductID: before.ProductID, Subject: before.Account()}
	r, ok := edge.Audited(c, action, func() (platform.Changed, shard.Written, error) { return platform.AmendLicense(c.Context(), c.Shard, a) })
	if ok && a.FromMillis != 0 && a.Fields&license.AmendOverageFee != 0 {
		if err := platform.RepriceOverage(c.Context(), c.Shard, &r.License, a.FromMillis, math.MaxInt64, a.Terms.OverageFeeMinor); err != nil {
			c.Fail(err)
			return
		}
	}
	if ok {
		sendChanged(c, &r)
	}
}

func sendChanged(c *edge.Call, r *platform.Changed) {
	shown := showLicense(c, &r.License)
	shown.Quote = r.Quote
	c.Send(fasthttp.StatusOK, shown)
}

// serveQuoteChange handles POST /api/v1/licenses/{id}/quote. It changes nothing.
func serveQuoteChange(c *edge.Call) {
	var q *core.Quote
	var err error
	if args := c.HTTP.QueryArgs(); args.Has("instead") {
		end, ok := readEnding(c, "license."+string(args.Peek("instead")))
		if !ok {
			return
		}
		q, err = platform.QuoteEnd(c.Context(), c.Shard, end)
	} else {
		a, _, ok := readAmendment(c)
		if !ok {
			return
		}
		q, err = platform.QuoteAmendment(c.Context(), c.Shard, a)
	}
	if c.Changed(shard.Written{}, err) {
		c.Send(fasthttp.StatusOK, q)
	}
}

// readEnding reads a request to revoke, annul or waive the license in the path. If it returns false, the refusal has been sent.
func readEnding(c *edge.Call, action string) (end directory.SetLicenseStatus, ok bool) {
	end = directory.SetLicenseStatus{VendorID: c.Vendor, ID: core.LicenseID(c.PathID), Status: core.LicenseRevoked, Annul: action == "license.annul"}
	switch action {
	case "license.revoke", "license.annul":
		return end, true
	case "license.waive":
	default:
		c.RefuseQuery("instead", "must be revoke, annul or waive")
		return end, false
	}
	var in struct {
		OwedUntil *string `json:"owed_until"`
	}
	if !c.DecodeOptional(&in) {
		return end, false
	}
	var w problem.Fields
	last, sent := w.Day(in.OwedUntil, "owed_until")
	if now := c.Shard.Now().UnixMilli(); !sent {
		last = now - now%wire.MillisPerDay
	}
	end.WaiveMillis = last + wire.MillisPerDay
	return end, c.Valid(w)
}

// serveEnding returns the handler of POST /api/v1/licenses/{id}/revoke, annul or waive.
func serveEnding(action string) func(*edge.Call) {
	return func(c *edge.Call) {
		if end, ok := readEnding(c, action); ok {
			changeStatus(c, end, action)
		}
	}
}

func serveSuspend(c *edge.Call) {
	changeStatus(c, directory.SetLicenseStatus{Status: core.LicenseSuspended}, "license.suspend")
}

func serveResume(c *edge.Call) {
	changeStatus(c, directory.SetLicenseStatus{Status: core.LicenseProvisioned}, "license.resume")
}

// changeStatus applies set to the license in the path.
func changeStatus(c *edge.Call, set directory.SetLicenseStatus, action string) {
	if core.ValidateID(string(c.PathID)) != nil { // it would go into the audit log
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "the vendor has no such license"})
		return
	}
	set.VendorID, set.ID = c.Vendor, core.LicenseID(c.PathID)
	r, ok := edge.Audited(c, license.ExternalAction{Action: action, LicenseID: set.ID}, func() (platform.Changed, shard.Written, error) {
		return platform.SetLicenseStatus(c.Context(), c.Shard, set)
	})
	if ok {
		sendChanged(c, &r)
	}
}

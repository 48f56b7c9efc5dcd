// Package demo makes the data of `dev --live-demo`: companies, their past and their traffic. It uses the cluster as
// its operator, vendors and customers would, and makes the past by running the cluster's clock through it.
package demo

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

// Past is how far back the demo's history goes.
const Past = 90 * day

const day = 24 * time.Hour

// Clock is the clock of all nodes. It runs at the normal rate, but can be behind the present.
type Clock struct {
	Offset time.Duration // of the present, from the system's clock
	behind atomic.Int64
}

// Present returns the time that the clock shows once it has caught up.
func (c *Clock) Present() time.Time { return time.Now().Add(c.Offset) }

// Now returns what the clock shows.
func (c *Clock) Now() time.Time { return c.Present().Add(-time.Duration(c.behind.Load())).Round(0) }

// Set sets the clock, but not beyond the present.
func (c *Clock) Set(to time.Time) { c.behind.Store(int64(max(0, c.Present().Sub(to)))) }

// Kept is what a later start needs. The cluster stores only the hashes of keys.
type Kept struct {
	VendorKeys map[string]string `json:"vendor_keys"` // by vendor
	SaleKeys   map[string]string `json:"sale_keys"`   // by sale.name
	Webhooks   map[string]string `json:"webhooks"`    // their ids, by account
}

// Owner is the login of an account's owner.
type Owner struct{ Email, Password string }

// Demo acts on a cluster through one of its nodes.
type Demo struct {
	Kept
	Node  *node.Node
	Clock *Clock
	Log   *slog.Logger
	// Customer and Vendor own the two accounts of the plain demo. The other owners get the same passwords.
	Customer, Vendor Owner

	client http.Client
	links  *http.Server
	hook   string // the URL that receives webhooks
	crews  []*crew
}

// CatchUp runs the clock up to the present, and has the customers work on the way.
func (d *Demo) CatchUp(ctx context.Context) error {
	month := time.Month(0)
	for at := d.Clock.Now().Truncate(time.Hour).Add(time.Hour); at.Before(d.Clock.Present()); at = at.Add(time.Hour) {
		d.Clock.Set(at)
		if now := at.Add(-time.Hour).UTC().Month(); now != month {
			if month != 0 { // a start alone pays nothing
				if err := d.payInvoices(ctx); err != nil {
					return err
				}
			}
			month = now
			if err := invoicing.InvoiceDue(ctx, d.Node.Shard); err != nil && ctx.Err() == nil { // as the cluster would within seconds
				d.Log.Warn("the demo leaves invoices to the monthly run", "error", err)
			}
		}
		// An hour is finished in any case, so that the crews know which seats they have.
		err := d.everyCrew(func(c *crew) error { return c.workHour(context.WithoutCancel(ctx), at.Local()) })
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
	}
	d.Clock.Set(d.Clock.Present())
	return d.GoHome(ctx)
}

// GoHome returns all seats and leaves all queues.
func (d *Demo) GoHome(ctx context.Context) error {
	return d.everyCrew(func(c *crew) error { return c.goHome(ctx) })
}

// everyCrew calls do for all crews at once. A refusal is no error: people are free to revoke what the demo uses.
func (d *Demo) everyCrew(do func(*crew) error) error {
	if d.crews == nil {
		for i := range sales {
			d.crews = append(d.crews, newCrew(d, i))
		}
	}
	var all errgroup.Group
	for _, c := range d.crews {
		all.Go(func() error { return d.unlessRefused(do(c)) })
	}
	return all.Wait()
}

// payInvoices records that the invoices so far are paid, the operator's too.
func (d *Demo) payInvoices(ctx context.Context) error {
	sellers := []*session{d.asOperator(ctx)}
	for _, v := range vendors {
		sellers = append(sellers, d.asVendor(ctx, v.id))
	}
	for _, s := range sellers {
		var invoices struct {
			Items []struct {
				ID     string `json:"invoice_id"`
				PaidOn string `json:"paid_on"`
			}
		}
		s.do("GET /billing/invoices", nil, &invoices)
		for _, invoice := range invoices.Items {
			if invoice.PaidOn == "" {
				s.do("PUT /billing/invoices/"+invoice.ID+"/payment", object{"paid": true}, nil)
			}
		}
		if err := d.unlessRefused(s.err); err != nil {
			return err
		}
	}
	return nil
}

// Arrive brings people to work, whatever the time of day.
func (d *Demo) Arrive(ctx context.Context) error {
	return d.everyCrew(func(c *crew) error { return c.arrive(ctx) })
}

// Work keeps people coming and going until ctx is done.
func (d *Demo) Work(ctx context.Context) {
	tick := time.NewTicker(liveStep)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		// A step is finished in any case, so that GoHome knows which seats to return.
		step, cancel := context.WithTimeout(context.WithoutCancel(ctx), liveLongest)
		if err := d.everyCrew(func(c *crew) error { return c.workLive(step) }); err != nil {
			d.Log.Warn("a request of the demo has failed", "error", err)
		}
		cancel()
	}
}

// Close stops serving the links.
func (d *Demo) Close() error {
	d.client.CloseIdleConnections()
	if d.links == nil {
		return nil
	}
	return d.links.Close()
}

package tenant_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const day = 24 * hour

// midnight is the first one after epochStart.
var midnight = epochStart/day*day + day

// poolDesk is a desk whose machine is restarted at the end, which must change nothing.
func poolDesk(t *testing.T) *desk {
	d := newDesk(t, "acme")
	t.Cleanup(func() {
		if !t.Failed() {
			d.reopen()
		}
	})
	return d
}

func addOn(l *license.License) { l.AddOn = true }

func from(start int64) func(*license.License) {
	return func(l *license.License) { l.StartMillis = start }
}

func until(end int64) func(*license.License) {
	return func(l *license.License) { l.EndMillis, l.AutoRenew = end, false }
}

func priced(fee int64) func(*license.License) {
	return func(l *license.License) { l.OverageFeeMinor = fee }
}

func metered(unit core.OverageUnit) func(*license.License) {
	return func(l *license.License) { l.Seats.Metering.Unit, l.OverageFeeMinor = unit, 10 }
}

func (d *desk) try(c *license.Checkout) license.LeaseResult {
	d.t.Helper()
	return submit(d, license.OpCheckout, c)
}

// seats checks one seat out for each of so many users, whose names begin alike.
func (d *desk) seats(name string, users int) (ids []core.LeaseID) {
	d.t.Helper()
	for i := range users {
		ids = append(ids, d.seat(fmt.Sprint(name, i), 1))
	}
	return ids
}

func (d *desk) beat(id core.LeaseID) license.LeaseResult {
	d.t.Helper()
	return submit(d, license.OpHeartbeat, &license.Heartbeat{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: id})
}

// work lets time pass while some leases are kept alive.
func (d *desk) work(millis int64, ids ...core.LeaseID) {
	d.t.Helper()
	for end := d.now + millis; d.now < end; {
		d.now = min(end, d.now+12*hour)
		d.tick()
		for _, id := range ids {
			require.Equal(d.t, core.OK, d.beat(id).Code)
		}
	}
}

func (d *desk) state(id core.LicenseID) license.LicenseState {
	d.t.Helper()
	return inquire(d, license.QueryLicenses, &license.ListLicenses{ID: id}).Items[0]
}

// charges returns the overage records of a month, or without one of all months so far.
func (d *desk) charges(months ...string) (all []license.Overage) {
	d.t.Helper()
	if len(months) == 0 {
		for at := time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC); at.UnixMilli() <= d.now; at = at.AddDate(0, 1, 0) {
			months = append(months, at.Format("2006-01"))
		}
	}
	for _, month := range months {
		for list := (&license.ListOverage{Month: month, Limit: 1000}); ; {
			page := inquire(d, license.QueryOverage, list)
			if all, list.Cursor = append(all, page.Items...), page.Next; page.Next == "" {
				break
			}
		}
	}
	return all
}

func (d *desk) cost(months ...string) (minor int64) {
	d.t.Helper()
	for _, o := range d.charges(months...) {
		minor += o.Cost()
	}
	return minor
}

// floating returns the endless license lic-<product> of the vendor vector. An overage use costs 500 euros.
func floating(product string, total, commit int64) license.License {
	return license.License{
		ID: core.LicenseID("lic-" + product), VendorID: "vector", ProductID: core.ProductID(product), ProductName: strings.ToUpper(product), Status: core.LicenseProvisioned,
		Total: total, CommitQty: commit, MaxOverage: total - commit, OverageFeeMinor: 500_00, Currency: "EUR",
	}
}

// provideAll provisions licenses, or amends them.
func (d *desk) provideAll(licenses ...license.License) {
	d.t.Helper()
	for _, l := range licenses {
		l.Revision = d.index
		carryOut(d, license.OpProvision, &license.Provision{License: l})
	}
}

// workstation is a program that calls with a key.
func workstation(key string) license.Caller {
	return license.Caller{KeyHash: keyHash(key), Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3"}
}

// wanted returns a checkout by k1 for an hour, which may take overage. Each has an intent of its own.
func (d *desk) wanted(product core.ProductID, user string, count int64) *license.Checkout {
	return &license.Checkout{
		Caller: workstation("k1"), ProductID: product, User: user, Count: count, TTLMillis: hour, AllowOverage: true, Intent: intentOf(fmt.Sprint(d.index, user)),
	}
}

// hourSeat checks out what wanted asks for, which must be there.
func (d *desk) hourSeat(product core.ProductID, user string, count int64) license.Lease {
	d.t.Helper()
	return carryOut(d, license.OpCheckout, d.wanted(product, user, count)).Lease
}

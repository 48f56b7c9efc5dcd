package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Each replica counts refused checkouts for Today as it applies them, whatever their code. Like those of
// limited.go, the counts are lost on a restart and are not part of the state.

// maxRefusalRuns bounds a tenant's runs.
const maxRefusalRuns = 64

// refusalRun counts the checkouts of a key and product that were refused alike.
type refusalRun struct {
	refusalKind
	license     *supply.License // may be nil
	user        uint32          // the hash of the latest: names must be erasable
	machine     uint32          // that of its hostname and address
	count       int64
	first, last int64 // Unix ms
}

type refusalKind struct {
	key     *keys.Key
	code    core.Code
	why     core.Why
	product core.ProductID // empty: the key is at fault
}

// hashOfNames is FNV-1a.
func hashOfNames(names ...string) uint32 {
	h := uint32(2166136261)
	for _, name := range names {
		for i := range len(name) {
			h = (h ^ uint32(name[i])) * 16777619
		}
	}
	return h
}

// noteRefusal counts a refusal, unless the counters of its license tell Today of it.
func (t *tenant) noteRefusal(k *keys.Key, c *license.Checkout, lic *supply.License, code core.Code, layer core.Layer, detail string, now int64) {
	if lic != nil && (code.NoSeat() && !seats.PoolOf(lic).ByReservation(code, detail) || code == core.OverageDeclined && t.Settings.DenyOverage) {
		return
	}
	reason, _ := core.ParseReason(detail)
	kind := refusalKind{k, code, reason.Why, c.ProductID}
	if layer != core.LayerNone {
		kind.product, lic = "", nil
	}
	at := slices.IndexFunc(t.refusalRuns, func(r *refusalRun) bool { return r.refusalKind == kind })
	if at < 0 || t.refusalRuns[at].over(now) {
		t.makeRoomForRun(now)
		at, t.refusalRuns = len(t.refusalRuns), append(t.refusalRuns, &refusalRun{refusalKind: kind, first: now})
	}
	r := t.refusalRuns[at]
	r.license, r.user, r.last, k.InRuns = lic, hashOfNames(c.User), now, true
	r.machine = hashOfNames(c.Caller.Hostname, c.Caller.Address)
	r.count++
}

func (r *refusalRun) over(now int64) bool { return now-r.last >= core.RefusalsKept.Milliseconds() }

// makeRoomForRun forgets the runs that are over and, if that is not enough, the oldest; stray refusals go first.
func (t *tenant) makeRoomForRun(now int64) {
	t.refusalRuns = slices.DeleteFunc(t.refusalRuns, func(r *refusalRun) bool { return r.over(now) })
	if len(t.refusalRuns) < maxRefusalRuns {
		return
	}
	const stray = 8 // so many of the latest may still become runs
	least := slices.MinFunc(t.refusalRuns[:maxRefusalRuns-stray], func(a, b *refusalRun) int {
		return cmp.Or(cmp.Compare(min(a.count, core.RefusalsInARun), min(b.count, core.RefusalsInARun)), cmp.Compare(a.last, b.last))
	})
	t.refusalRuns = slices.DeleteFunc(t.refusalRuns, func(r *refusalRun) bool { return r == least })
}

// endRuns forgets the runs whose latest checkout is now granted. Build agents share a user, so a grant to another
// machine counts only once the refusals have stopped: the refused one may be a pod that never returns.
func (t *tenant) endRuns(k *keys.Key, c *license.Checkout, now int64) {
	const quietMillis = 15 * 60_000
	user, machine := hashOfNames(c.User), hashOfNames(c.Caller.Hostname, c.Caller.Address)
	k.InRuns = false
	t.refusalRuns = slices.DeleteFunc(t.refusalRuns, func(r *refusalRun) bool {
		ends := r.key == k && r.user == user && (r.product == "" || r.product == c.ProductID) && (r.machine == machine || now-r.last >= quietMillis)
		k.InRuns = k.InRuns || r.key == k && !ends
		return ends
	})
}

// refusedLately returns the runs of the last day, also those that are still too short: several keys may make one.
func (t *tenant) refusedLately(now int64) (runs []license.RefusalRun) {
	for _, r := range t.refusalRuns {
		if r.over(now) || r.cured(t, now) {
			continue
		}
		run := license.RefusalRun{
			Code: r.code, Why: string(r.why), KeyID: r.key.ID, AppName: r.key.AppName, Product: string(r.product), Count: r.count, FirstMillis: r.first, LastMillis: r.last,
		}
		if l := r.license; l != nil {
			if run.LicenseID = l.ID; l.ProductID == r.product {
				run.Product = cmp.Or(l.ProductName, run.Product)
			}
		}
		runs = append(runs, run)
	}
	return runs
}

// cured reports whether the license that a run has lacked is in force now.
func (r *refusalRun) cured(t *tenant, now int64) bool {
	return r.code == core.LicenseNotActive && t.Status == core.TenantActive &&
		slices.ContainsFunc(t.Products[r.product], func(l *supply.License) bool {
			return l.InForce(now) && r.license != nil && l.VendorID == r.license.VendorID
		})
}

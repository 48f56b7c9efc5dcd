package tenant_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// chargedOnce creates a tenant with a single overage record.
func chargedOnce(r *rig, uses int64) {
	key := license.Key{ID: "key-1", Hash: keyHash("k"), Scopes: core.ScopeCheckout | core.ScopeReturn}
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{{
			ID: "lic-1", VendorID: "vector", ProductID: "cad", Total: 2 * uses, MaxOverage: 2 * uses, OverageFeeMinor: 50_000, Currency: "EUR", Status: core.LicenseProvisioned,
		}}}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: key}),
		encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: key.Hash}, ProductID: "cad", User: "u", Count: uses, TTLMillis: 60_000, AllowOverage: true, Intent: serial(1),
		}))
}

// TestAdjust checks that uses of a record are reversed once, never more than it has, and by
// records of the current month, while the original record stays unchanged.
func TestAdjust(t *testing.T) {
	r := newRig(t, fastStore())
	chargedOnce(r, 5)
	month := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
	adjust := func(id uint64, uses int64, set func(*license.Adjust)) (result license.AdjustResult) {
		p := &license.Adjust{ID: serial(id), VendorID: "vector", LicenseID: "lic-1", Month: month, Sequence: 1, Uses: uses, Reason: "by mistake"}
		if set != nil {
			set(p)
		}
		decode(t, r.apply(encode(license.OpAdjust.Op, "acme", 1, p))[0], &result)
		return result
	}
	for _, set := range []func(*license.Adjust){
		func(p *license.Adjust) { p.VendorID = "other" }, func(p *license.Adjust) { p.LicenseID = "lic-2" },
		func(p *license.Adjust) { p.Sequence = 2 }, func(p *license.Adjust) { p.Month-- },
	} {
		require.Equal(t, core.NotFound, adjust(9, 1, set).Code)
	}
	require.Equal(t, core.InvalidField, adjust(9, 0, nil).Code)
	require.Equal(t, core.InvalidField, adjust(9, 6, nil).Code)

	r.now += 40 * 24 * hour // another month
	first := adjust(1, 2, nil)
	require.Equal(t, core.OK, first.Code, first.Detail)
	require.Equal(t, int64(3), first.Left)
	require.Equal(t, license.Overage{
		Sequence: 2, LicenseID: "lic-1", LeaseID: 1, KeyID: "key-1", Uses: -2, PriceMinor: 50_000, Currency: "EUR", AtMillis: r.now, Adjusts: 1, AdjustsMonth: month, Cause: 1,
		Masked: true, ChargeMasked: true,
	}, first.Record)
	r.reopen()
	again := adjust(1, 2, nil)
	require.True(t, again.Replayed)
	require.Equal(t, first.Record, again.Record)
	require.Equal(t, core.IdempotencyKeyReused, adjust(1, 1, nil).Code)
	require.Equal(t, core.InvalidField, adjust(2, 4, nil).Code, "three are left")
	require.Equal(t, int64(0), adjust(3, 3, nil).Left)
	require.Equal(t, core.InvalidField, adjust(4, 1, nil).Code)
	next := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
	require.Equal(t, core.NotFound, adjust(5, 1, func(p *license.Adjust) { p.Month, p.Sequence = next, 2 }).Code, "an adjustment is not adjusted")

	var sums license.OverageSums
	ask(t, r.m, "acme", license.QueryOverageSums.Op, &license.SumOverage{FromMillis: epochStart - hour, ToMillis: r.now + hour}, &sums)
	require.Equal(t, []license.OverageSum{
		{LicenseID: "lic-1", Month: month, Currency: "EUR", PriceMinor: 50_000, Uses: 5, Minor: 250_000},
		{LicenseID: "lic-1", Month: next, Currency: "EUR", PriceMinor: 50_000, Uses: -5, Minor: -250_000, Adjustment: true, Of: month},
	}, sums.Items)
	var proof license.AuditProof
	ask(t, r.m, "acme", license.QueryVerify.Op, &license.VerifyAudit{}, &proof)
	require.True(t, proof.Valid)
}

// TestAdjustmentsAreBounded checks that a record is adjusted so many times only.
func TestAdjustmentsAreBounded(t *testing.T) {
	r := newRig(t, fastStore())
	chargedOnce(r, core.MaxAdjustments+1)
	month := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
	for i := range uint64(core.MaxAdjustments + 1) {
		want := ""
		if i == core.MaxAdjustments {
			want = "invalid_field: " + core.WhyAdjustedTooOften.In("uses")
		}
		require.Equal(t, want, do(r, "acme", license.OpAdjust, &license.Adjust{ID: serial(i + 1), VendorID: "vector", LicenseID: "lic-1", Month: month, Sequence: 1, Uses: 1}))
	}
}

// TestTakenBackIsNotShown checks that a license's overage of the running month is less by what was
// taken back in it, of this month and of earlier ones.
func TestTakenBackIsNotShown(t *testing.T) {
	r := newRig(t, fastStore())
	r.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1}),
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{{
			ID: "lic-1", VendorID: "vector", ProductID: "cad", Total: 90, MaxOverage: 90, OverageFeeMinor: 1000_00, Currency: "EUR", Status: core.LicenseProvisioned,
		}}}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: license.Key{ID: "key-1", Hash: keyHash("k"), Scopes: core.ScopeCheckout | core.ScopeReturn}}),
	)
	serials := uint64(0)
	charge := func(uses int64) {
		serials++
		result := decodeLease(t, r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: keyHash("k")}, ProductID: "cad", User: "u", Count: uses, TTLMillis: 60_000, AllowOverage: true, Intent: serial(serials),
		}))[0])
		require.Equal(t, core.OK, result.Code, result.Detail)
	}
	takeBack := func(month uint32, sequence uint64, uses int64) {
		serials++
		var result license.AdjustResult
		decode(t, r.apply(encode(license.OpAdjust.Op, "acme", 1, &license.Adjust{
			ID: serial(serials), VendorID: "vector", LicenseID: "lic-1", Month: month, Sequence: sequence, Uses: uses, Reason: "by mistake",
		}))[0], &result)
		require.Equal(t, core.OK, result.Code, result.Detail)
	}
	shown := func() [2]int64 {
		var page license.LicensePage
		ask(t, r.m, "acme", license.QueryLicenses.Op, &license.ListLicenses{ID: "lic-1"}, &page)
		require.Len(t, page.Items, 1, page.Detail)
		return [2]int64{page.Items[0].OverageUses, page.Items[0].OverageMinor}
	}
	month := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
	charge(13)
	takeBack(month, 1, 3)
	require.Equal(t, [2]int64{10, 10000_00}, shown())
	r.now += 31 * 24 * hour
	next := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
	require.Greater(t, next, month)
	charge(5)
	require.Equal(t, [2]int64{5, 5000_00}, shown())
	takeBack(month, 1, 4)
	takeBack(next, 3, 2)
	require.Equal(t, [2]int64{3, -1000_00}, shown())
	r.reopen()
	require.Equal(t, [2]int64{3, -1000_00}, shown())
}

// TestAdjustmentFreesCaps checks that reversed uses of the current month no longer count
// against its caps, by uses and by money, for licenses and for keys, and that adjustments to
// earlier months free nothing.
func TestAdjustmentFreesCaps(t *testing.T) {
	for name, cap := range map[string]license.Cap{
		"uses of the license":  {LicenseID: "lic-1", MaxUses: 6, MaxMinor: -1},
		"money of the license": {LicenseID: "lic-1", MaxUses: -1, MaxMinor: 300_000},
		"uses of the key":      {KeyID: "key-1", MaxUses: 6, MaxMinor: -1},
		"money of the key":     {KeyID: "key-1", MaxUses: -1, MaxMinor: 300_000, Currency: "EUR"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, fastStore())
			chargedOnce(r, 5)
			r.apply(encode(license.OpReturn.Op, "acme", 1, &license.Return{Caller: license.Caller{KeyHash: keyHash("k")}, LeaseID: 1}))
			rules := &license.SetRules{By: license.By{Platform: true}, Rules: license.Rules{Caps: []license.Cap{cap}}}
			require.Equal(t, core.OK, decodeAck(t, r.apply(encode(license.OpRules.Op, "acme", 1, rules))[0]).Code)
			serials := uint64(100)
			charge := func(uses int64) core.Code {
				serials++
				result := decodeLease(t, r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
					Caller: license.Caller{KeyHash: keyHash("k")}, ProductID: "cad", User: "u", Count: uses, TTLMillis: 60_000, AllowOverage: true, Intent: serial(serials),
				}))[0])
				if result.Code == core.OK {
					r.apply(encode(license.OpReturn.Op, "acme", 1, &license.Return{Caller: license.Caller{KeyHash: keyHash("k")}, LeaseID: result.Lease.ID}))
				}
				return result.Code
			}
			adjust := func(month uint32, sequence uint64, uses int64) {
				serials++
				var result license.AdjustResult
				decode(t, r.apply(encode(license.OpAdjust.Op, "acme", 1, &license.Adjust{
					ID: serial(serials), VendorID: "vector", LicenseID: "lic-1", Month: month, Sequence: sequence, Uses: uses, Reason: "by mistake",
				}))[0], &result)
				require.Equal(t, core.OK, result.Code, result.Detail)
			}
			month := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
			require.Equal(t, core.OverageCapReached, charge(2))
			adjust(month, 1, 3)
			r.reopen()
			require.Equal(t, core.OK, charge(4))
			require.Equal(t, core.OverageCapReached, charge(1))

			r.now += 40 * 24 * hour
			adjust(month, 1, 2)
			require.Equal(t, core.OverageCapReached, charge(7))
			require.Equal(t, core.OK, charge(6))
			require.Equal(t, core.OverageCapReached, charge(1))
		})
	}
}

// TestAdjustmentsTakeBackWhatThereIs checks, for random requests with repetitions, that
// exactly the accepted uses are reversed, once, and never more than a record has.
func TestAdjustmentsTakeBackWhatThereIs(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newRig(t, fastStore())
		r.t = rt
		defer func() { require.NoError(rt, r.m.Close()) }()
		chargedOnce(r, 5)
		month := license.PeriodOf(license.ByMonth, time.UnixMilli(r.now))
		accepted := map[[16]byte]license.AdjustResult{}
		taken := int64(0)
		for range rapid.IntRange(1, 30).Draw(rt, "adjustments") {
			p := &license.Adjust{
				ID: serial(rapid.Uint64Range(1, 8).Draw(rt, "id")), VendorID: "vector", LicenseID: "lic-1", Month: month, Sequence: 1,
				Uses: rapid.Int64Range(-1, 6).Draw(rt, "uses"), Reason: "by mistake",
			}
			r.now += rapid.Int64Range(0, 20*24*hour).Draw(rt, "later")
			var result license.AdjustResult
			decode(rt, r.apply(encode(license.OpAdjust.Op, "acme", 1, p))[0], &result)
			first, known := accepted[p.ID]
			switch {
			case known && first.Record.Uses == -p.Uses:
				require.True(rt, result.Replayed)
				require.Equal(rt, first.Record, result.Record)
			case known:
				require.Equal(rt, core.IdempotencyKeyReused, result.Code)
			case p.Uses < 1 || taken+p.Uses > 5:
				require.Equal(rt, core.InvalidField, result.Code)
				require.Equal(rt, 5-taken, result.Left)
			default:
				require.Equal(rt, core.OK, result.Code, result.Detail)
				accepted[p.ID] = result
				taken += p.Uses
			}
			if rapid.IntRange(0, 9).Draw(rt, "restart") == 0 {
				r.reopen()
			}
			var sums license.OverageSums
			ask(rt, r.m, "acme", license.QueryOverageSums.Op, &license.SumOverage{FromMillis: epochStart - hour, ToMillis: r.now + hour}, &sums)
			left, money := int64(0), int64(0)
			for _, s := range sums.Items {
				left, money = left+s.Uses, money+s.Minor
			}
			require.Equal(rt, 5-taken, left)
			require.Equal(rt, (5-taken)*50_000, money)
		}
	})
}

// TestAdjustmentIsExplained checks what the vendor is told, and what the tenant finds in its log.
func TestAdjustmentIsExplained(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 40, 0))
	d.hourSeat("cad", "alice", 40)
	d.skip()
	adjust := func(sequence uint64, uses int64) license.AdjustResult {
		return submit(d, license.OpAdjust, &license.Adjust{
			ID: serial(d.index), VendorID: "vector", LicenseID: "lic-cad", Month: november, Sequence: sequence, Uses: uses, Reason: "by mistake",
		})
	}
	require.Equal(t, license.AdjustResult{Code: core.NotFound, Detail: core.WhyOverageMissing.Text()}, adjust(2, 1))
	require.Equal(t, license.AdjustResult{Code: core.InvalidField, Detail: core.WhyMoreThanLeft.In("uses"), Left: 40}, adjust(1, 41))
	d.reopen()
	require.EqualValues(t, 38, adjust(1, 2).Left)
	d.reopen()
	d.requireLogged(license.Audit{
		Action: "overage.adjust", Result: succeeded, LicenseID: "lic-cad", ProductID: "cad", LeaseID: 1, KeyID: "k1", User: "by mistake", Count: 2, OverageCount: -2, Actor: "vector",
	})
	for range core.MaxAdjustments - 1 {
		adjust(1, 2)
	}
	require.Equal(t, license.AdjustResult{Code: core.InvalidField, Detail: core.WhyAdjustedTooOften.In("uses"), Left: 8}, adjust(1, 1))
}

// TestCreditOfIncludedUses: a month costs what its other uses would have cost alone, whenever and in whichever order some are credited.
func TestCreditOfIncludedUses(t *testing.T) {
	for name, c := range map[string]struct {
		steps string // a digit credits that record, "+" is the uses of two people, and "m" the next month
		want  int64
	}{
		"before": {"1+", 300_00}, "after": {"+1", 300_00}, "next month": {"+m1", 300_00}, "and goes on": {"+1+", 2700_00},
		"then a freed one": {"+12", 0}, "a priced one first": {"+21", 0}, "all": {"+m132", 0}, "a partly freed one": {"+13+", 1500_00},
	} {
		d, l := memoryDesk(t, "acme"), floating("cad", 50, 0)
		l.Seats.Metering.IncludedUses = 3
		d.provideAll(l)
		d.giveBack(d.hourSeat("cad", "test", 3).ID)
		for _, step := range c.steps {
			switch step {
			case 'm':
				d.now += 11 * day
			case '+':
				for _, fee := range []int64{900_00, 300_00} {
					l.OverageFeeMinor = fee
					d.provideAll(l)
					d.giveBack(d.hourSeat("cad", "ann", 2).ID)
				}
			default:
				adjust := &license.Adjust{ID: serial(uint64(step)), VendorID: "vector", LicenseID: l.ID, Month: november, Sequence: uint64(step - '0'), Uses: 2}
				if step == '1' {
					adjust.Uses = 3
				}
				first := carryOut(d, license.OpAdjust, adjust)
				d.reopen()
				require.Equal(t, license.AdjustResult{Record: first.Record, Replayed: true}, submit(d, license.OpAdjust, adjust), name)
			}
		}
		var cost int64
		for _, r := range append(d.charges("2026-11"), inquire(d, license.QueryOverage, &license.ListOverage{Month: "2026-12", Limit: 100}).Items...) {
			cost += r.Cost()
		}
		require.Equal(t, c.want, cost, name)
	}
}

// TestIncludedUseComesBack: up to format 3, an included use that is taken back is included again, and a paid one is not.
func TestIncludedUseComesBack(t *testing.T) {
	d, l := memoryDeskIn(t, 3, "acme"), floating("cad", 10, 0)
	l.Seats.Metering.IncludedUses = 2
	d.provideAll(l)
	d.hourSeat("cad", "alice", 3)
	for sequence := range uint64(2) {
		carryOut(d, license.OpAdjust, &license.Adjust{ID: serial(sequence), VendorID: "vector", LicenseID: l.ID, Month: november, Sequence: sequence + 1, Uses: 1})
	}
	d.hourSeat("cad", "bob", 3)
	var got [][2]int64
	for _, c := range d.charges("2026-11") {
		got = append(got, [2]int64{c.Uses, c.PriceMinor})
	}
	require.Equal(t, [][2]int64{{2, 0}, {1, 500_00}, {-1, 0}, {-1, 500_00}, {1, 0}, {2, 500_00}}, got)
}

// TestAdjustmentsOfEarlierMonthsAddUp in the running one, from the second format on.
func TestAdjustmentsOfEarlierMonthsAddUp(t *testing.T) {
	for format, want := range map[fsm.Format]int64{fsm.FirstFormat: 0, fsm.LatestFormat: -1500_00} {
		d := memoryDeskIn(t, format, "acme")
		d.provideAll(floating("cad", 10, 0))
		d.giveBack(d.hourSeat("cad", "alice", 5).ID)
		d.now += 11 * day
		for uses := range int64(2) {
			d.reopen()
			carryOut(d, license.OpAdjust, &license.Adjust{ID: serial(d.index), VendorID: "vector", LicenseID: "lic-cad", Month: november, Sequence: 1, Uses: uses + 1})
		}
		d.reopen()
		require.Equal(t, want, d.state("lic-cad").OverageMinor)
	}
}

// TestRecordsAreMaskedFromTheUpgradeOn: an adjustment of an earlier one names it, and its lease, as the vendor knows them.
func TestRecordsAreMaskedFromTheUpgradeOn(t *testing.T) {
	d := memoryDeskIn(t, 2, "acme")
	d.provideAll(floating("cad", 5, 0))
	d.hourSeat("cad", "ann", 1)
	d.format = 3
	d.hourSeat("cad", "bob", 1)
	for sequence := range uint64(2) {
		carryOut(d, license.OpAdjust, &license.Adjust{ID: serial(sequence), VendorID: "vector", LicenseID: "lic-cad", Month: november, Sequence: sequence + 1, Uses: 1})
	}
	var masked [][2]bool
	for _, r := range d.charges("2026-11") {
		masked = append(masked, [2]bool{r.Masked, r.ChargeMasked})
	}
	require.Equal(t, [][2]bool{{false, false}, {true, true}, {true, false}, {true, true}}, masked)
}

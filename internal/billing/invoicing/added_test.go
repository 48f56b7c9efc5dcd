package invoicing_test

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var printed = regexp.MustCompile(`(?s)<ram:Content>(.*?)<|<ram:SpecifiedTradeProduct>.*?<ram:Name>(.*?)<.*?<ram:Description>(.*?)<.*?"C62">(.*?)<` +
	`.*?"102">\d{4}(\d{4}).*?"102">\d{4}(\d{4}).*?<ram:LineTotalAmount>(.*?)<`)

// reads returns the note of an e-invoice up to its date, and of each line the words, quantity, first and last day, and amount.
func reads(t *testing.T, v license.Invoice, language string) (lines []string) {
	t.Helper()
	var xml bytes.Buffer
	require.NoError(t, (&invoicing.Invoice{Invoice: v}).Document(language).WriteXRechnung(&xml))
	for _, found := range printed.FindAllStringSubmatch(xml.String(), -1) {
		if note, _, dated := strings.Cut(found[1], "INV-"); dated {
			lines = append(lines, found[1][:len(note+"INV-0000")])
		} else {
			lines = append(lines, strings.ReplaceAll(strings.Join(found[2:], " | "), "\u00a0", " "))
		}
	}
	return lines
}

// prepaid returns a year whose first cycle is invoiced as INV-0001, for 5 seats at 1,000.00 a month.
func prepaid(t *testing.T, change func(*directory.GenerateLicense)) (*year, *directory.License) {
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	l := y.generate(t, "cad", change)
	y.runs(t, time.January, time.February)
	return y, &l
}

// commit changes the committed seats on the 15th of a month, at 1,000.00 each, and runs that month.
func (y *year) commit(t *testing.T, l *directory.License, m time.Month, seats int64) {
	y.on(m, 15)
	y.amend(t, l, license.AmendCommitQty|license.AmendMaxOverage|license.AmendCommitFee,
		license.Contract{CommitQty: seats, MaxOverage: 20 - seats, CommitFeeMinor: seats * 1000_00})
	y.runs(t, m, m)
}

func TestAddedSeats(t *testing.T) {
	t.Parallel()
	y, l := prepaid(t, yearly)
	y.enter(t, "mercedes", party("Mercedes", "EE"))
	y.commit(t, l, time.March, 12)
	require.Equal(t, []string{"INV-0002 DE S 66838.71+12699.35 INV-0001"}, y.journal(t, time.April), "the parties and tax of the first")
	added := y.numbered(t, "INV-0002")
	require.Equal(t, []string{
		"Adds to INV-0001",
		"cad: 7 added seats | Commit fee | 1 | 0315 | 0331 | 3838.71",
		"cad: 7 added seats | Commit fee for 9 months | 9 | 0401 | 1231 | 63000.00",
	}, reads(t, added, "en"))
	require.Equal(t, []string{
		"Ergänzt INV-0001",
		"cad: 7 zusätzliche Plätze | Grundgebühr | 1 | 0315 | 0331 | 3838.71",
		"cad: 7 zusätzliche Plätze | Grundgebühr für 9 Monate | 9 | 0401 | 1231 | 63000.00",
	}, reads(t, added, "de"))
	require.Len(t, added.Lines, 10)
	require.Equal(t, "cad - Commit (7 licenses added), "+ofYear(time.April).String(), added.Lines[1].Description)

	y.runs(t, time.April, time.September)
	y.commit(t, l, time.October, 13)
	second := []string{
		"Adds to INV-0001",
		"cad: 1 added seat | Commit fee | 1 | 1015 | 1031 | 548.38",
		"cad: 1 added seat | Commit fee for 2 months | 2 | 1101 | 1231 | 2000.00",
	}
	require.Equal(t, second, reads(t, y.numbered(t, "INV-0003"), "en"))
	y.voidNumber(t, "INV-0003")
	require.Equal(t, append([]string{"Cancels INV-0003"}, second[1:]...), reads(t, y.numbered(t, "INV-0004"), "en"))
	y.byHand(t, time.October)
	require.Equal(t, second, reads(t, y.numbered(t, "INV-0005"), "en"), "its replacement")

	y.on(time.November, 5)
	y.amend(t, l, license.AmendEnd, license.Contract{EndMillis: (ofYear(time.December).First() + 20).UnixMillis()})
	y.runs(t, time.November, time.November)
	require.Equal(t, []string{
		"Corrects INV-0001",
		"cad: commit fee adjustment | 13 committed seats · 0.00 EUR less 4,612.90 EUR already billed | 1 | 1221 | 1231 | 4612.90",
	}, reads(t, y.numbered(t, "INV-0006"), "en"))
}

func TestAddedSeatsInAQuarterFromItsDay(t *testing.T) {
	t.Parallel()
	y, l := prepaid(t, func(g *directory.GenerateLicense) {
		g.Terms.Cycle, g.Terms.CycleFromDay, g.Terms.StartMillis = core.BillingQuarterly, true, (ofYear(time.February).First() + 19).UnixMillis()
	})
	y.on(time.March, 20)
	y.amend(t, l, license.AmendCommitQty|license.AmendMaxOverage|license.AmendCommitFee, license.Contract{CommitQty: 12, MaxOverage: 8, CommitFeeMinor: 12_000_00})
	y.runs(t, time.March, time.March)
	require.Equal(t, []string{"Adds to INV-0001", "cad: 7 added seats | Commit fee for 2 months | 2 | 0320 | 0519 | 14000.00"}, reads(t, y.numbered(t, "INV-0002"), "en"))
}

func TestEqualMonthsAreOneLine(t *testing.T) {
	t.Parallel()
	y, _ := prepaid(t, yearly)
	v := y.numbered(t, "INV-0001")
	require.Len(t, v.Lines, 12)
	require.Equal(t, []string{"cad: commit fee | 5 committed seats · 12 months | 12 | 0101 | 1231 | 60000.00"}, reads(t, v, "en"))
	y.voidNumber(t, "INV-0001")
	require.Equal(t, []string{"Storno zu INV-0001", "cad: Grundgebühr | 5 feste Plätze · 12 Monate | 12 | 0101 | 1231 | 60000.00"}, reads(t, y.numbered(t, "INV-0002"), "de"))

	for i := range v.Lines {
		v.Lines[i].UnitPrice = 0 // as release 1.0 has stored it
	}
	lines := reads(t, v, "en")
	require.Len(t, lines, 12)
	require.Equal(t, "cad: commit fee | 5 committed seats | 1 | 0101 | 0131 | 5000.00", lines[0])
}

// TestWordsOfAddedSeats changes what is stored of an upsell.
func TestWordsOfAddedSeats(t *testing.T) {
	t.Parallel()
	y, l := prepaid(t, func(g *directory.GenerateLicense) { g.Terms.Cycle = core.BillingQuarterly })
	y.commit(t, l, time.March, 6)
	v := y.numbered(t, "INV-0002")
	require.Len(t, v.Lines, 1)
	v.Lines[0].Facts.Units = true
	require.Equal(t, "cad: 1 added unit | Commit fee | 1 | 0315 | 0331 | 548.38", reads(t, v, "en")[1])
	require.Equal(t, "cad: 1 zusätzliche Einheit | Grundgebühr | 1 | 0315 | 0331 | 548.38", reads(t, v, "de")[1])

	v.Lines = append(v.Lines, license.InvoiceLine{Description: "Discount", Amount: -1, Quantity: 1, Facts: license.LineFacts{Kind: license.LineCorrection}})
	require.True(t, (&invoicing.Invoice{Invoice: v}).Document("").AddsSeats(), "with the vendor's own line")
	v.Lines[1] = v.Lines[0]
	v.Lines[1].Facts.Added = 0
	require.Equal(t, []string{
		"Corrects INV-0001",
		"cad: 1 added unit | Commit fee | 1 | 0315 | 0331 | 548.38",
		"cad: commit fee adjustment | 6 committed units · 3,290.32 EUR less 2,741.94 EUR already billed | 1 | 0315 | 0331 | 548.38",
	}, reads(t, v, "en"))
}

func TestOwnLineHasTheDaysOfItsInvoice(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true, DraftDays: 5})
	days := billing.Range{Start: ofYear(time.February).First() + 1, End: ofYear(time.February).Last()}
	y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.StartMillis = days.Start.UnixMillis() })
	y.discount(t, 100_00)
	doc := (&invoicing.Invoice{Invoice: y.byHand(t, time.January).Issued[0]}).Document("")
	require.Equal(t, []billing.Range{days, days}, []billing.Range{doc.Lines[1].Period, doc.Served()})
}

package invoices

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// journalAmounts is what the documents and the sums of a journal both have.
type journalAmounts struct {
	Country      string        `json:"buyer_country"`
	VATID        string        `json:"buyer_vat_id"`
	Category     string        `json:"tax_category"`
	Rate         json.Number   `json:"tax_rate"`
	Currency     core.Currency `json:"currency"`
	Total        json.Number   `json:"total"`
	Tax          json.Number   `json:"tax"`
	TotalWithTax json.Number   `json:"total_with_tax"`
	National     core.Currency `json:"national_currency,omitempty"`
	NationalTax  json.Number   `json:"national_tax,omitempty"`
}

type journalEntry struct {
	IssueDate string              `json:"issue_date"`
	Number    string              `json:"number"`
	ID        string              `json:"invoice_id"`
	Kind      billing.InvoiceKind `json:"kind"`
	RefersTo  string              `json:"refers_to"`
	Start     string              `json:"period_start"`
	End       string              `json:"period_end"`
	Customer  string              `json:"customer"`
	Name      string              `json:"buyer_name"`
	Order     string              `json:"purchase_order"`
	journalAmounts
}

type journalSum struct {
	Count int64 `json:"count"`
	journalAmounts
}

// journalLoss is a period whose documents a restore has lost.
type journalLoss struct {
	Start string `json:"start_date"`
	End   string `json:"end_date"`
	First string `json:"first_number,omitempty"`
	Next  string `json:"next_number,omitempty"`
}

func showLoss(l *license.Loss) journalLoss {
	return journalLoss{billing.DayAt(l.AsOfMillis).String(), billing.DayAt(l.RestoredMillis).String(), l.First, l.Next}
}

func showAmounts(key invoicing.TaxKey, currency core.Currency, net, tax, national int64) journalAmounts {
	shown := journalAmounts{
		Country: key.Country, VATID: key.VATID, Category: license.TaxCategories[key.Category], Rate: json.Number(billing.BasisPoints(key.Rate).Percent()),
		Currency: currency, Total: wire.MoneyText(net, currency), Tax: wire.MoneyText(tax, currency), TotalWithTax: wire.MoneyText(net+tax, currency),
	}
	if key.National != "" {
		shown.National, shown.NationalTax = key.National, wire.MoneyText(national, key.National)
	}
	return shown
}

func showJournalEntry(v *invoicing.Invoice) journalEntry {
	d, doc := &v.Details, v.Document("")
	return journalEntry{
		doc.Issued.String(), doc.Number, v.ID, doc.Kind, doc.Cancels, doc.Served().Start.String(), doc.Served().End.String(), d.Buyer.ID, d.Buyer.Name, doc.PurchaseOrder,
		showAmounts(v.TaxKey(), v.Currency, v.Total, d.TaxMinor, d.National.TaxMinor),
	}
}

func showJournalSum(s *invoicing.TaxSum) journalSum {
	return journalSum{s.Count, showAmounts(s.TaxKey, s.Currency, s.Net, s.Tax, s.NationalTax)}
}

// days reads start_date and end_date.
func (c *Request) days() (days billing.Range, err error) {
	for _, p := range []struct {
		name string
		day  *billing.Day
	}{{"start_date", &days.Start}, {"end_date", &days.End}} {
		text, _ := c.Query(p.name)
		if *p.day, err = billing.ParseDay(text); err != nil {
			return days, problem.BadParameter(p.name, "must be a day such as 2025-11-30")
		}
	}
	if days.End < days.Start {
		return days, problem.BadParameter("end_date", "is before start_date")
	}
	if days.Count() > core.MaxJournalDays {
		return days, problem.BadParameter("end_date", "a journal covers at most a year")
	}
	return days, nil
}

// journal handles GET /billing/journal.
func (c *Request) journal(ctx context.Context) (any, error) {
	days, err := c.days()
	if err != nil {
		return nil, err
	}
	format, _ := c.Query("format")
	if format = cmp.Or(format, "json"); format != "json" && format != "csv" && format != "zip" {
		return nil, problem.BadParameter("format", "must be csv, json or zip")
	}
	var j invoicing.Journal
	if j, c.Fresh, err = invoicing.ReadJournal(ctx, c.Shard, c.Seller, days, c.List.Read); err != nil {
		return nil, err
	}
	name := "journal-" + days.Start.String() + "-" + days.End.String() + "." + format
	switch format {
	case "csv":
		file := &Attachment{name: name, contentType: "text/csv; charset=utf-8"}
		file.Content.Write(journalCSV(&j))
		return file, nil
	case "zip":
		return &Attachment{name: name, contentType: "application/zip", Stream: func(w io.Writer) error { return writeJournalZIP(w, &j, days.End) }}, nil
	}
	return struct {
		Items   []journalEntry `json:"items"`
		Sums    []journalSum   `json:"sums"`
		Missing []journalLoss  `json:"missing,omitempty"`
	}{allItems(j.Documents, showJournalEntry).Items, allItems(j.Sums, showJournalSum).Items, allItems(j.Missing, showLoss).Items}, nil
}

// journalCSV has a row for each document, after one without amounts for each loss. Its columns are the members of the JSON.
func journalCSV(j *invoicing.Journal) []byte {
	b := []byte("issue_date,number,invoice_id,kind,refers_to,period_start,period_end,customer,buyer_name,purchase_order," +
		"buyer_country,buyer_vat_id,tax_category,tax_rate,currency,total,tax,total_with_tax,national_currency,national_tax\n")
	entries := allItems(j.Missing, func(of *license.Loss) journalEntry {
		l := showLoss(of)
		return journalEntry{IssueDate: l.Start, Number: l.First, Kind: "missing", RefersTo: l.Next, Start: l.Start, End: l.End}
	}).Items
	entries = append(entries, allItems(j.Documents, showJournalEntry).Items...)
	for i := range entries {
		e := &entries[i]
		for _, text := range []string{e.IssueDate, e.Number, e.ID, string(e.Kind), e.RefersTo, e.Start, e.End, e.Customer, e.Name, e.Order, e.Country, e.VATID, e.Category} {
			b = append(billing.AppendCSVText(b, text), ',')
		}
		figures := []string{string(e.Rate), string(e.Currency), string(e.Total), string(e.Tax), string(e.TotalWithTax), string(e.National), string(e.NationalTax)}
		b = append(append(b, strings.Join(figures, ",")...), '\n')
	}
	return b
}

// writeJournalZIP writes the CSV file and the PDF of each document.
func writeJournalZIP(w io.Writer, j *invoicing.Journal, last billing.Day) error {
	archive, taken := zip.NewWriter(w), make(map[string]bool)
	create := func(name string, day billing.Day) (io.Writer, error) {
		return archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.UnixMilli(day.UnixMillis()).UTC()})
	}
	file, err := create("journal.csv", last)
	if err == nil {
		_, err = file.Write(journalCSV(j))
	}
	for i := 0; i < len(j.Documents) && err == nil; i++ {
		doc := j.Documents[i].Document("")
		name := doc.FileName("pdf")
		if taken[strings.ToLower(name)] { // by a number such as A/1 beside A-1
			name = j.Documents[i].ID + ".pdf"
		}
		taken[strings.ToLower(name)] = true
		if file, err = create(name, doc.Issued); err == nil {
			err = doc.WritePDF(file)
		}
	}
	if err != nil {
		return err
	}
	return archive.Close()
}

package manual

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// inNovember are the examples that send a date and take place in November 2025. The others that send one take place
// in December. test/examples checks this against its clock.
var inNovember = []string{
	"vendor-quoteLicense", "vendor-generateLicense-waiting", "admin-audit", "admin-audit-csv", "admin-downloadAuditArchive",
	"admin-costs", "admin-costBreakdown", "admin-licenseUsage", "vendor-analyticsUsage", "vendor-analyticsHeatmap",
	"vendor-vendorDemand", "vendor-vendorMonth", "vendor-exportOverage", "vendor-exportOverage-csv", "vendor-overageRecords",
}

// date matches a month or a day, with the T of a time. The number of a license, as in 2025-001, is neither.
var date = regexp.MustCompile(`\b20\d\d-(0[1-9]|1[0-2])(-[0-3]\d)?(T|\b)`)

// At returns the example as if it took place in the month of now, so that a pasted request backdates no license and
// asks for no empty month. The last day of a month stays a last day.
func (e Example) At(now time.Time) Example {
	month := time.December
	if slices.Contains(inNovember, e.Name) {
		month = time.November
	}
	now = now.UTC()
	months := (now.Year()-2025)*12 + int(now.Month()-month)
	for _, text := range []*string{&e.Target, &e.Body, &e.Reply} {
		*text = date.ReplaceAllStringFunc(*text, func(found string) string {
			day := strings.TrimSuffix(found, "T")
			return later(day, months) + found[len(day):]
		})
	}
	return e
}

// later adds months to a month or a day.
func later(text string, months int) string {
	layout := time.DateOnly[:len(text)]
	old, err := time.Parse(layout, text)
	if err != nil {
		return text
	}
	last := time.Date(old.Year(), old.Month()+time.Month(months)+1, 0, 0, 0, 0, 0, time.UTC)
	if old.AddDate(0, 0, 1).Day() == 1 || old.Day() > last.Day() {
		return last.Format(layout)
	}
	return last.AddDate(0, 0, old.Day()-last.Day()).Format(layout)
}

package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Standing is how a vendor invoices, and how far it has come.
type Standing struct {
	Settings license.InvoiceSettings
	SignUp   license.Party // what is known of it from its sign-up
	From     billing.Month // in which its account was made
	Through  billing.Month // the last one that has been run
	Ledger   license.Ledger
	// RestoredMillis is when the cluster was last restored, if the vendor existed then. It is Paused until it resumes.
	RestoredMillis int64
	AsOfMillis     int64 // when the period that was lost began
	Paused         bool
}

// seller is a vendor while its documents are made.
type seller struct {
	Standing
	s      *shard.Shard
	r      *reader
	vendor core.VendorID
	name   string
	hooked bool // a billing system takes its invoices
}

var errPaused = &shard.Refusal{Code: core.InvalidField, Detail: core.WhyInvoicingPaused.Text()}

// ReadStanding reads a vendor's standing. The operator's vendor has none until it is made.
func ReadStanding(ctx context.Context, s *shard.Shard, vendor core.VendorID, opt shard.ReadOptions) (Standing, shard.Freshness, error) {
	v := &seller{s: s, r: newReader(s, opt), vendor: vendor}
	err := v.readStanding(ctx)
	if shard.RefusedWith(err, core.NotFound) {
		err = nil
	}
	return v.Standing, v.r.Freshness(), err
}

func readSeller(ctx context.Context, s *shard.Shard, vendor core.VendorID, opt shard.ReadOptions) (*seller, error) {
	v := &seller{s: s, r: newReader(s, opt), vendor: vendor}
	if err := v.readStanding(ctx); err != nil {
		return nil, err
	}
	hook, err := shard.FromAccount(ctx, v.r.Reader, vendor.Account(), license.QueryInvoiceHook, &license.GetInvoiceHook{})
	if err != nil {
		return nil, fmt.Errorf("read where the invoices of %s go: %w", vendor, err)
	}
	v.hooked = hook.Invoice.URL != "" && hook.Invoice.Token != ""
	return v, nil
}

func (v *seller) readStanding(ctx context.Context) error {
	of, err := shard.FromDirectory(ctx, v.r.Reader, directory.QueryVendor, &directory.GetVendor{ID: v.vendor})
	if err != nil {
		return fmt.Errorf("read the vendor %s: %w", v.vendor, err)
	}
	cluster, err := shard.FromDirectory(ctx, v.r.Reader, directory.QueryCluster, nil)
	if err != nil {
		return err
	}
	terms, err := v.r.terms(ctx, v.vendor.Account(), license.GetInvoiceTerms{})
	if err != nil {
		return err
	}
	done, err := shard.FromAccount(ctx, v.r.Reader, v.vendor.Account(), license.QueryInvoiced, &license.GetInvoiced{})
	if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
		return fmt.Errorf("read what %s was invoiced for: %w", v.vendor, err)
	}
	v.name = cmp.Or(of.Vendor.Name, string(v.vendor))
	v.Standing = Standing{
		Settings: terms.Settings, SignUp: signedUp(terms.SignUp), From: billing.DayAt(of.Vendor.CreatedMillis).Month(), Through: billing.Month(done.Month), Ledger: done.Ledger,
	}
	v.SignUp.Name = v.name
	if restored := cluster.Init.RestoredMillis; of.Vendor.CreatedMillis < restored {
		v.RestoredMillis, v.AsOfMillis, v.Paused = restored, cluster.Init.AsOfMillis, done.Ledger.ResumedMillis != restored
	}
	return nil
}

// Party returns the seller as its invoices have it. What it has not entered comes from its sign-up, except a person's address for mail.
func (v *Standing) Party() license.Party {
	known := v.SignUp
	known.Email = ""
	return filledIn(v.Settings.Seller, known)
}

// Statements reports whether the vendor's own system issues its invoices.
func (v *Standing) Statements() bool { return v.Settings.Issuer == license.IssuerVendor }

// Gaps returns what all invoices of the vendor would lack.
func (v *Standing) Gaps() []billing.Gap {
	doc := billing.Document{Seller: billing.Party(v.Party()), Statement: v.Statements(), Tax: billing.DocumentTax{Category: billing.TaxCategory(v.Settings.Tax.Category)}}
	return slices.DeleteFunc(doc.Gaps(), func(g billing.Gap) bool { return g != billing.GapTax && !strings.HasPrefix(string(g), "seller_") })
}

// HeldMonths returns the months that have drafts with gaps, oldest first.
func (v *Standing) HeldMonths() (all []billing.Month) {
	for _, m := range v.Ledger.Months {
		if m.Held > 0 {
			all = append(all, billing.Month(m.Month))
		}
	}
	return all
}

// era returns what the ids of new documents have after a restore. The lost cluster, or another one from the same
// backup, may have used the usual ids for other amounts.
func (v *Standing) era() string { return eraOf(v.RestoredMillis) }

func eraOf(restoredMillis int64) string {
	if restoredMillis == 0 {
		return ""
	}
	return strconv.FormatInt(restoredMillis, 36)
}

// taxOf returns the tax on what is supplied to a buyer up to a day.
func (v *Standing) taxOf(to *buyer, day billing.Day) license.Tax {
	home := v.Settings.TaxOn(dayNumber(day))
	switch {
	case v.Statements():
		return license.Tax{}
	case to.Tax.Category != "" || home.Category == "":
		return to.Tax
	}
	seller, buyer := billing.Party(v.Party()), billing.Party(to.Party)
	if category, abroad := billing.TaxAbroad(&seller, &buyer); abroad {
		return license.Tax{Category: string(category)}
	}
	return home
}

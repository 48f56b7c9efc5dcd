package provider

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

type seatTermsModel struct {
	ID              types.String `tfsdk:"id"`
	LicenseID       types.String `tfsdk:"license_id"`
	Share           types.String `tfsdk:"share"`
	Linger          types.Int64  `tfsdk:"linger_seconds"`
	BorrowDays      types.Int64  `tfsdk:"max_borrow_days"`
	NamedUsers      types.Int64  `tfsdk:"named_users"`
	NamedChangeDays types.Int64  `tfsdk:"named_user_change_days"`
	ExpiryGrace     types.Int64  `tfsdk:"expiry_grace_seconds"`
	RevocationGrace types.Int64  `tfsdk:"revocation_grace_seconds"`
}

func secondsOf(d time.Duration) int64 { return int64(d / time.Second) }

func newSeatTerms() resource.Resource {
	return &managed[seatTermsModel]{
		name: "seat_terms", access: anyVendor,
		about: "How the seats of a license may be used, whether Terraform or a CRM has generated it. " +
			"Destroying the resource leaves the terms as they are, so that a license that is destroyed with it has its grace.",
		create: putSeatTerms, read: readSeatTerms, update: putSeatTerms,
		remove: func(context.Context, *client.Client, *seatTermsModel) error { return nil },
		attributes: map[string]schema.Attribute{
			"id":                     stable("The license's ID."),
			"license_id":             replacing(required("The license.")),
			"share":                  choice("Whose leases share their seats: `none`, `user`, `host` or `user_host`.", "none", "user", "host", "user_host"),
			"linger_seconds":         count("How long returned seats stay their user's. Default: 0.", 0, 0, secondsOf(core.MaxLinger)),
			"max_borrow_days":        count("The longest borrowing. Default: 0, none.", 0, 0, core.MaxBorrowDays),
			"named_users":            count("How many different users may use the license. It stays when Terraform changes `commit_qty`. Default: 0, any number.", 0, 0, core.MaxNamedUsers),
			"named_user_change_days": count("How long a name must stay on the list. Default: 0.", 0, 0, core.MaxNamedChangeDays),
			"expiry_grace_seconds": count("How long live leases go on after the license has expired. Default: 7 days.",
				secondsOf(core.ExpiryGrace), 0, secondsOf(core.MaxGrace)),
			"revocation_grace_seconds": count("How long live leases go on after the license was revoked. Default: 24 hours.",
				secondsOf(core.RevocationGrace), 0, secondsOf(core.MaxGrace)),
		},
	}
}

// take fills in the defaults that the server leaves out.
func (m *seatTermsModel) take(t mgmt.SeatTerms) *seatTermsModel {
	m.Share, m.Linger, m.BorrowDays = types.StringValue(cmp.Or(t.Share, "none")), types.Int64Value(t.LingerSeconds), types.Int64Value(t.MaxBorrowDays)
	m.NamedUsers, m.NamedChangeDays = types.Int64Value(t.NamedUsers), types.Int64Value(t.NamedUserChangeDays)
	m.ExpiryGrace = types.Int64PointerValue(cmp.Or(t.ExpiryGraceSeconds, new(secondsOf(core.ExpiryGrace))))
	m.RevocationGrace = types.Int64PointerValue(cmp.Or(t.RevocationGraceSeconds, new(secondsOf(core.RevocationGrace))))
	return m
}

// amendment returns the terms that differ from those of old.
func (m *seatTermsModel) amendment(old *seatTermsModel) mgmt.NewSeatTerms {
	count := func(was, now types.Int64) *int64 { return changed(was.ValueInt64(), now.ValueInt64()) }
	return mgmt.NewSeatTerms{
		Share: mgmt.Value(changed(old.Share.ValueString(), m.Share.ValueString())), LingerSeconds: count(old.Linger, m.Linger),
		MaxBorrowDays: count(old.BorrowDays, m.BorrowDays), NamedUsers: count(old.NamedUsers, m.NamedUsers),
		NamedUserChangeDays: count(old.NamedChangeDays, m.NamedChangeDays),
		ExpiryGraceSeconds:  count(old.ExpiryGrace, m.ExpiryGrace), RevocationGraceSeconds: count(old.RevocationGrace, m.RevocationGrace),
	}
}

func putSeatTerms(ctx context.Context, api *client.Client, c change[seatTermsModel]) error {
	m, id := c.plan, c.plan.LicenseID.ValueString()
	l, err := api.GetLicense(ctx, id)
	if err != nil {
		return err
	}
	terms := m.amendment(new(seatTermsModel).take(l.Entitlement.SeatTerms))
	if terms != (mgmt.NewSeatTerms{}) && c.state == nil && hasOwnTerms(l.Entitlement.SeatTerms, l.Inherited, terms) {
		return errExists("this license has other seat terms", id)
	}
	if slices.Contains(l.Inherited, "named_users") { // even the same number is stated, so that it no longer follows the seats
		terms.NamedUsers = m.NamedUsers.ValueInt64Pointer()
	}
	if terms != (mgmt.NewSeatTerms{}) {
		if _, err := api.AmendLicense(ctx, id, mgmt.LicenseChange{Entitlement: mgmt.LicenseChangeEntitlement{SeatTerms: terms}}); err != nil {
			return err
		}
	}
	m.ID = m.LicenseID
	return nil
}

// hasOwnTerms reports whether somebody has stated seat terms for a license. A share that an amendment leaves doesn't count.
func hasOwnTerms(t mgmt.SeatTerms, inherited []string, amendment mgmt.NewSeatTerms) bool {
	for name, set := range map[string]bool{
		"share": cmp.Or(t.Share, "none") != "none" && amendment.Share != "", "linger_seconds": t.LingerSeconds != 0, "max_borrow_days": t.MaxBorrowDays != 0,
		"named_users": t.NamedUsers != 0, "named_user_change_days": t.NamedUserChangeDays != 0,
		"expiry_grace_seconds": t.ExpiryGraceSeconds != nil, "revocation_grace_seconds": t.RevocationGraceSeconds != nil,
	} {
		if set && !slices.Contains(inherited, name) {
			return true
		}
	}
	return false
}

func readSeatTerms(ctx context.Context, api *client.Client, m *seatTermsModel) error {
	l, err := api.GetLicense(ctx, m.ID.ValueString())
	m.take(l.Entitlement.SeatTerms).LicenseID = m.ID
	return err
}

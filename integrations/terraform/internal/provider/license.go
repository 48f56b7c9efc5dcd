package provider

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

type licenseModel struct {
	ID             types.String `tfsdk:"id"`
	Opportunity    types.String `tfsdk:"crm_opportunity_id"`
	CRMAccount     types.String `tfsdk:"crm_account_id"`
	CustomerName   types.String `tfsdk:"customer_name"`
	TenantID       types.String `tfsdk:"tenant_id"`
	ContactEmail   types.String `tfsdk:"contact_email"`
	ProductID      types.String `tfsdk:"product_id"`
	ProductName    types.String `tfsdk:"product_name"`
	Version        types.String `tfsdk:"version"`
	AddOn          types.Bool   `tfsdk:"add_on"`
	Total          types.Int64  `tfsdk:"total_licenses"`
	Commit         types.Int64  `tfsdk:"commit_qty"`
	MaxOverage     types.Int64  `tfsdk:"max_overage"`
	Weights        types.Map    `tfsdk:"weights"`
	Attributes     types.Map    `tfsdk:"attributes"`
	CommitFee      types.Number `tfsdk:"commit_fee_monthly"`
	OverageFee     types.Number `tfsdk:"overage_per_use"`
	Currency       types.String `tfsdk:"currency"`
	StartDate      types.String `tfsdk:"start_date"`
	EndDate        types.String `tfsdk:"end_date"`
	AutoRenew      types.Bool   `tfsdk:"auto_renew"`
	BillingCycle   types.String `tfsdk:"billing_cycle"`
	AutoProvision  types.Bool   `tfsdk:"auto_provision"`
	Suspended      types.Bool   `tfsdk:"suspended"`
	Status         types.String `tfsdk:"status"`
	CurrentEndDate types.String `tfsdk:"current_end_date"`
	PackageURL     types.String `tfsdk:"package_url"`
}

func newLicense() resource.Resource {
	const fixed = " It can change only together with `crm_opportunity_id` or `product_id`."
	seats := func(about string) schema.Int64Attribute {
		return schema.Int64Attribute{Required: true, MarkdownDescription: about, Validators: []validator.Int64{int64validator.Between(0, 100_000_000)}}
	}
	productName := stable("The product's name in the license. Default: `product_id`." + fixed)
	productName.Optional, productName.Validators = true, []validator.String{tidy{}}
	return &managed[licenseModel]{
		name: "license", access: anyVendor,
		about: "A license that a vendor grants a customer. Seats, prices and dates are amended in place. " +
			"Destroying it revokes it for good: an opportunity gets one license of a product, so another needs a new `crm_opportunity_id`.",
		create: generateLicense, read: readLicense, update: updateLicense, remove: revokeLicense, validate: validateLicense, plan: planLicense,
		attributes: map[string]schema.Attribute{
			"id":                 stable("The license's ID."),
			"crm_opportunity_id": replacingUnlessSpelled(required("The opportunity or order in the vendor's CRM."), normalCRMID),
			"crm_account_id":     required("The customer's account in the vendor's CRM."+fixed, isCRMAccount),
			"customer_name":      required("The customer's name in the license." + fixed),
			"tenant_id":          required("The customer's tenant, which need not exist yet."+fixed, isID),
			"contact_email":      optional("Gets a mail when the license comes into force. It is used only when the license is created."),
			"product_id":         replacing(required("The product's ID.", isID)),
			"product_name":       productName,
			"version":            optional("The range of application versions that the license covers, such as `>=8.0.0`. Default: any."),
			"add_on":             flag("Whether the license may overlap others of the product, and adds its seats to theirs."+fixed, false),
			"total_licenses":     seats("The most seats in use at a time: from `commit_qty` to `commit_qty + max_overage`."),
			"commit_qty":         seats("The seats that the monthly fee covers."),
			"max_overage":        seats("The seats beyond those, which are paid by use."),
			"weights":            weightsAttribute(),
			"attributes":         attributesAttribute(),
			"commit_fee_monthly": schema.NumberAttribute{Required: true, MarkdownDescription: "The monthly fee. A change that makes a seat dearer can apply from a later day, with the other terms, and the tenant can refuse it."},
			"overage_per_use":    schema.NumberAttribute{Required: true, MarkdownDescription: "The price of one use of an overage seat. A raise counts as that of the monthly fee does."},
			"currency":           required("The currency of both prices, such as `EUR`."+fixed, isCurrency),
			"start_date":         required("The contract's first day (UTC), such as `2027-01-01`. It can't change once it has come."),
			"end_date":           optional("The contract's last day. Default: no end. Renewals move `current_end_date`, and are no drift."),
			"auto_renew":         flag("Whether the contract is extended at its end by its own length, up to the day before a license that follows it.", false),
			"billing_cycle":      choice("`monthly`, `quarterly` or `yearly`.", "monthly", "quarterly", "yearly"),
			"auto_provision": flag("Whether the new license comes into force, unless the settings of vendor or customer hold it back. "+
				"A change from false to true provisions it. Default: true.", true),
			"suspended":        flag("Whether new checkouts are refused. Only a license that is in force can be suspended.", false),
			"status":           computed("`generated`, `waiting_for_tenant`, `provisioned`, `suspended` or `expired`."),
			"current_end_date": computed("The contract's last day after any renewals, or null."),
			"package_url":      stable("Where the signed license package is."),
		},
	}
}

func validateLicense(m *licenseModel) error {
	all := []error{checkDay("start_date", m.StartDate), checkDay("end_date", m.EndDate)}
	if known(m.StartDate, m.EndDate) && m.EndDate.ValueString() < m.StartDate.ValueString() {
		all = append(all, errors.New("end_date is before start_date"))
	}
	total, commit := m.Total.ValueInt64(), m.Commit.ValueInt64()
	if known(m.Total, m.Commit, m.MaxOverage) && (total < commit || total > commit+m.MaxOverage.ValueInt64()) {
		all = append(all, errors.New("total_licenses must be from commit_qty to commit_qty + max_overage"))
	}
	for _, fee := range []types.Number{m.CommitFee, m.OverageFee} {
		if known(fee) && fee.ValueBigFloat().Sign() < 0 {
			all = append(all, errors.New("a price can't be negative"))
		}
	}
	if _, own := m.Weights.Elements()[m.ProductID.ValueString()]; own {
		all = append(all, errors.New("weights can't have the license's own product_id"))
	}
	return errors.Join(all...)
}

// planLicense refuses changes that the server would, before anything is revoked.
func planLicense(ctx context.Context, api *client.Client, c change[licenseModel]) error {
	m, old := c.plan, c.state
	if old == nil { // also the second half of every replacement
		if !known(m.Opportunity, m.ProductID, m.CRMAccount) {
			return nil // the creation checks again
		}
		over, err := checkOpportunity(ctx, api, m, m.CRMAccount.ValueString())
		if over {
			// Nothing is at stake, and an error would also stop `destroy`, which plans like this first.
			return warning{fmt.Errorf("creating it will fail: %w", err)}
		}
		return err
	}
	if !sameCRMID(m.Opportunity.ValueString(), old.Opportunity.ValueString()) || !m.ProductID.Equal(old.ProductID) {
		return planReplacement(ctx, api, m, old.ID.ValueString())
	}
	for _, fixed := range []struct {
		name     string
		was, now attr.Value
	}{
		{"add_on", types.BoolValue(old.AddOn.ValueBool()), m.AddOn}, // null in the state of an earlier release
		{"crm_account_id", spelled(m.CRMAccount, old.CRMAccount.ValueString(), normalCRMID), m.CRMAccount},
		{"tenant_id", old.TenantID, m.TenantID}, {"currency", old.Currency, m.Currency},
		{"customer_name", old.CustomerName, m.CustomerName}, {"product_name", old.ProductName, m.ProductName},
	} {
		if known(fixed.now) && !fixed.now.Equal(fixed.was) {
			return fmt.Errorf("%s of a license can't change from %s to %s. Keep it, or give a new crm_opportunity_id, which revokes %s and generates another",
				fixed.name, fixed.was, fixed.now, old.ID.ValueString())
		}
	}
	return nil
}

// planReplacement is the last look before the license id is revoked: Terraform destroys it before it
// asks anything more about the new one.
func planReplacement(ctx context.Context, api *client.Client, m *licenseModel, id string) error {
	if !known(m.Opportunity, m.ProductID) {
		return fmt.Errorf("crm_opportunity_id or product_id is known only after apply, so %s would be revoked for good even if both stay the same. "+
			"Apply their sources first, with -target, or refer to a product's product_id instead of its id", id)
	}
	if _, err := checkOpportunity(ctx, api, m, ""); err != nil {
		return err
	}
	return warning{fmt.Errorf("this revokes %s at once and for good, even if the new license starts later or is refused. "+
		"For a contract that follows it, add another resource instead", id)}
}

// checkOpportunity fails if the opportunity has a license of the product among those of a CRM account (empty:
// of all). over says that this license is revoked or expired. An annulled one counts too: after an amendment,
// the server would take the unchanged configuration for a corrected request, and sell it again.
func checkOpportunity(ctx context.Context, api *client.Client, m *licenseModel, account string) (over bool, err error) {
	var l mgmt.AnyLicense
	for each, err := range api.ListLicenses(ctx, mgmt.ListLicensesParams{CRMAccountID: account, ProductID: m.ProductID.ValueString()}) {
		if err != nil {
			return false, err
		}
		if sameCRMID(each.CRMOpportunityID, m.Opportunity.ValueString()) {
			if l = each; !l.Annulled { // an annulled one may have been corrected by another
				break
			}
		}
	}
	switch {
	case l.LicenseID == "":
		return false, nil
	case l.Status == statusRevoked:
		return true, fmt.Errorf("the license %s of this opportunity and product was revoked, which is for good. "+
			"Remove the resource, or give it a new crm_opportunity_id to generate another", l.LicenseID)
	}
	return l.Status == statusExpired, fmt.Errorf("%w. To replace it, give a new crm_opportunity_id", errExists("this opportunity has a license of the product", l.LicenseID))
}

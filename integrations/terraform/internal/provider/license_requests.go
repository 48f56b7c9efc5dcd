package provider

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	statusGenerated = "generated"
	statusSuspended = "suspended"
	statusRevoked   = "revoked"
	statusExpired   = "expired"

	// endless is how SAP writes that a contract has no end. The server takes it for null.
	endless = "9999-12-31"
)

// amendment returns the terms that differ from those of old.
func (m *licenseModel) amendment(old *licenseModel) mgmt.LicenseChange {
	text := func(was, now types.String) *string { return changed(was.ValueString(), now.ValueString()) }
	count := func(was, now types.Int64) *int64 { return changed(was.ValueInt64(), now.ValueInt64()) }
	amount := func(was, now types.Number) *json.Number {
		return changed(mgmt.Value(amountOf(was)), mgmt.Value(amountOf(now)))
	}
	renews := changed(old.AutoRenew.ValueBool(), m.AutoRenew.ValueBool())
	if old.end() != m.end() { // an earlier end that doesn't state it turns it off
		renews = new(m.AutoRenew.ValueBool())
	}
	return mgmt.LicenseChange{
		Product: mgmt.LicenseChangeProduct{Version: text(old.Version, m.Version)},
		Entitlement: mgmt.LicenseChangeEntitlement{
			TotalLicenses: count(old.Total, m.Total), CommitQty: count(old.Commit, m.Commit), MaxOverage: count(old.MaxOverage, m.MaxOverage),
			Weights: changedWeights(old.Weights, m.Weights), Attributes: changedAttributes(old.Attributes, m.Attributes),
			Pricing: mgmt.LicenseChangePricing{
				CommitFeeMonthly: amount(old.CommitFee, m.CommitFee), OveragePerUse: amount(old.OverageFee, m.OverageFee), Currency: text(old.Currency, m.Currency),
			},
		},
		Contract: mgmt.LicenseChangeContract{
			StartDate: text(old.StartDate, m.StartDate), EndDate: changed(old.end(), m.end()),
			AutoRenew: renews, BillingCycle: mgmt.Value(text(old.BillingCycle, m.BillingCycle)),
		},
	}
}

// changed returns now, or nil if it is as it was.
func changed[T comparable](was, now T) *T {
	if was == now {
		return nil
	}
	return &now
}

func (m *licenseModel) end() string { return cmp.Or(m.EndDate.ValueString(), endless) }

func (m *licenseModel) request() mgmt.NewLicense {
	return mgmt.NewLicense{
		CRMOpportunityID: m.Opportunity.ValueString(), AutoProvision: new(m.AutoProvision.ValueBool()), AddOn: changed(false, m.AddOn.ValueBool()),
		Product: mgmt.NewLicenseProduct{ID: m.ProductID.ValueString(), Name: new(m.ProductName.ValueString()), Version: m.Version.ValueStringPointer()},
		Customer: mgmt.NewLicenseCustomer{
			CRMAccountID: m.CRMAccount.ValueString(), Name: m.CustomerName.ValueString(),
			TenantID: new(m.TenantID.ValueString()), ContactEmail: m.ContactEmail.ValueStringPointer(),
		},
		Entitlement: mgmt.NewLicenseEntitlement{
			TotalLicenses: m.Total.ValueInt64(), CommitQty: m.Commit.ValueInt64(), MaxOverage: m.MaxOverage.ValueInt64(),
			Weights: changedWeights(types.Map{}, m.Weights), Attributes: changedAttributes(types.Map{}, m.Attributes),
			Pricing: mgmt.NewLicensePricing{
				CommitFeeMonthly: mgmt.Value(amountOf(m.CommitFee)), OveragePerUse: mgmt.Value(amountOf(m.OverageFee)), Currency: m.Currency.ValueString(),
			},
		},
		Contract: mgmt.NewLicenseContract{
			StartDate: m.StartDate.ValueString(), EndDate: new(m.end()), AutoRenew: new(m.AutoRenew.ValueBool()), BillingCycle: m.BillingCycle.ValueString(),
		},
	}
}

func generateLicense(ctx context.Context, api *client.Client, c change[licenseModel]) error {
	m := c.plan
	if _, err := checkOpportunity(ctx, api, m, m.CRMAccount.ValueString()); err != nil {
		return err
	}
	if !known(m.ProductName) {
		m.ProductName = m.ProductID
	}
	// The server answers a repetition with the same license, by opportunity and product.
	l, err := api.GenerateLicense(ctx, m.request())
	if err != nil {
		return err
	}
	m.ID, m.Status, m.PackageURL = types.StringValue(l.LicenseID), types.StringValue(l.Status), types.StringValue(l.PackageURL)
	if m.CurrentEndDate = m.EndDate; m.EndDate.ValueString() == endless {
		m.CurrentEndDate = types.StringNull()
	}
	if !m.Suspended.ValueBool() {
		return nil
	}
	suspended, err := api.SuspendLicense(ctx, l.LicenseID)
	if err != nil {
		// An error would taint the license, and a tainted one is revoked.
		return warning{fmt.Errorf("%s was generated, but not suspended; the next apply tries again: %w", l.LicenseID, err)}
	}
	m.Status = types.StringValue(suspended.Status)
	return nil
}

func readLicense(ctx context.Context, api *client.Client, m *licenseModel) error {
	l, err := api.GetLicense(ctx, m.ID.ValueString())
	if err != nil {
		return err
	}
	if l.Status == statusRevoked {
		return client.ErrGone
	}
	imported := m.AutoProvision.IsNull()
	if imported {
		m.AutoProvision = types.BoolValue(l.Status != statusGenerated)
	}
	seats, prices, contract := &l.Entitlement, &l.Entitlement.Pricing, &l.Contract
	m.Opportunity, m.CRMAccount = spelled(m.Opportunity, l.CRMOpportunityID, normalCRMID), spelled(m.CRMAccount, l.Customer.CRMAccountID, normalCRMID)
	m.AddOn = types.BoolValue(l.AddOn)
	m.CustomerName, m.TenantID = types.StringValue(l.Customer.Name), types.StringValue(l.Customer.TenantID)
	m.ProductID, m.ProductName, m.Version = types.StringValue(l.Product.ID), types.StringValue(l.Product.Name), textOrNull(mgmt.Value(l.Product.Version))
	m.Total, m.Commit, m.MaxOverage = types.Int64Value(seats.TotalLicenses), types.Int64Value(seats.CommitQty), types.Int64Value(seats.MaxOverage)
	if !m.Weights.IsNull() || imported && len(seats.Weights) > 0 {
		m.Weights = weightsOf(seats.Weights)
	}
	if !m.Attributes.IsNull() || imported && len(seats.Attributes) > 0 {
		m.Attributes = mapOf(seats.Attributes)
	}
	m.CommitFee, m.OverageFee, m.Currency = numberOf(prices.CommitFeeMonthly), numberOf(prices.OveragePerUse), types.StringValue(prices.Currency)
	m.StartDate, m.AutoRenew, m.BillingCycle = types.StringValue(mgmt.Value(contract.StartDate)), types.BoolValue(contract.AutoRenew), types.StringValue(contract.BillingCycle)
	// A day that has passed can't be made the end again, so a later end is a renewal and no drift.
	end, remoteEnd := m.EndDate.ValueString(), mgmt.Value(contract.EndDate)
	if renewed := end != "" && end < time.Now().UTC().Format(time.DateOnly) && end < remoteEnd; !renewed {
		m.EndDate = spelled(m.EndDate, remoteEnd, func(day string) string { return cmp.Or(day, endless) })
	}
	if l.Status != statusExpired || m.Suspended.IsNull() { // one that expired while suspended can't be suspended again
		m.Suspended = types.BoolValue(l.Status == statusSuspended)
	}
	m.Status, m.CurrentEndDate, m.PackageURL = types.StringValue(l.Status), textOrNull(remoteEnd), types.StringValue(l.PackageURL)
	return nil
}

func updateLicense(ctx context.Context, api *client.Client, c change[licenseModel]) error {
	m, old, id := c.plan, c.state, c.state.ID.ValueString()
	// Only what has changed is sent: the configured end of a renewed contract is in the past.
	if amendment := m.amendment(old); !reflect.ValueOf(amendment).IsZero() {
		if amendment.Entitlement.CommitQty != nil {
			var err error
			if amendment.Entitlement.SeatTerms.NamedUsers, err = statedNamedUsers(ctx, api, id); err != nil {
				return err
			}
		}
		if _, err := api.AmendLicense(ctx, id, amendment); err != nil {
			return err
		}
	}
	if m.AutoProvision.ValueBool() && !old.AutoProvision.ValueBool() && old.Status.ValueString() == statusGenerated {
		customer := mgmt.NewProvisioningCustomer{CRMAccountID: m.CRMAccount.ValueString()}
		if _, err := api.ProvisionLicense(ctx, mgmt.NewProvisioning{LicenseID: id, Customer: customer}); err != nil {
			return err
		}
	}
	var err error
	if m.Suspended.ValueBool() && !old.Suspended.ValueBool() {
		_, err = api.SuspendLicense(ctx, id)
	} else if !m.Suspended.ValueBool() && old.Status.ValueString() == statusSuspended {
		_, err = api.ResumeLicense(ctx, id)
	}
	if err != nil {
		return err
	}
	l, err := api.GetLicense(ctx, id)
	m.Status, m.CurrentEndDate = types.StringValue(l.Status), textOrNull(mgmt.Value(l.Contract.EndDate))
	return err
}

// statedNamedUsers returns a license's named_users, or nil if it has none or inherits them. Unless an amendment
// repeats the number, the server scales it with commit_qty, behind the back of cloudlicenses_seat_terms.
func statedNamedUsers(ctx context.Context, api *client.Client, id string) (*int64, error) {
	l, err := api.GetLicense(ctx, id)
	if err != nil || slices.Contains(l.Inherited, "named_users") {
		return nil, err
	}
	return changed(0, l.Entitlement.SeatTerms.NamedUsers), nil
}

func revokeLicense(ctx context.Context, api *client.Client, m *licenseModel) error {
	_, err := api.RevokeLicense(ctx, m.ID.ValueString())
	if client.Refused(err, "license_not_active") != nil { // it has expired
		return nil
	}
	return err
}

package provider

import (
	"context"
	"errors"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

type ssoModel struct {
	ID            types.String `tfsdk:"id"`
	Issuer        types.String `tfsdk:"issuer"`
	ClientID      types.String `tfsdk:"client_id"`
	Secret        types.String `tfsdk:"client_secret_wo"`
	SecretVersion types.Int64  `tfsdk:"client_secret_wo_version"`
	EmailDomains  types.Set    `tfsdk:"email_domains"`
	DefaultRole   types.String `tfsdk:"default_role"`
	Enforce       types.Bool   `tfsdk:"enforce"`
	TrustEmail    types.Bool   `tfsdk:"trust_email"`
	RedirectURI   types.String `tfsdk:"redirect_uri"`
	LoginURL      types.String `tfsdk:"login_url"`
}

func newSSO() resource.Resource {
	return &managed[ssoModel]{
		name: "sso", access: tenantUser,
		about:  "Single sign-on through a tenant's OpenID provider, on the plan `enterprise`. A tenant has one such resource.",
		create: createSSO, read: readSSO, update: putSSO, plan: planSSO,
		remove: func(ctx context.Context, api *client.Client, _ *ssoModel) error {
			return api.RemoveSSO(ctx)
		},
		attributes: map[string]schema.Attribute{
			"id":               stable("Always `default`."),
			"issuer":           required("The OpenID provider's URL, exactly as in its `/.well-known/openid-configuration`."),
			"client_id":        required("The ID of the application that is registered there."),
			"client_secret_wo": writeOnly(required("That application's secret. It is sent with every change, and is in neither plan nor state.")),
			"client_secret_wo_version": schema.Int64Attribute{
				Optional: true, MarkdownDescription: "Change it to send a new `client_secret_wo`.",
			},
			"email_domains": schema.SetAttribute{
				Required: true, ElementType: types.StringType, Validators: []validator.Set{setvalidator.SizeBetween(1, 100), setvalidator.NoNullValues()},
				MarkdownDescription: "The domains whose addresses may log in, without their subdomains.",
			},
			"default_role": optional("`viewer`, `billing` or `admin`, for people who were not invited. Default: only invited people log in.",
				stringvalidator.OneOf("viewer", "billing", "admin")),
			"enforce":      flag("Whether only owners may log in by password. If the provider logs in by password, its user must be an owner.", false),
			"trust_email":  flag("Whether addresses count that the OpenID provider does not call verified. Only an owner can set it.", false),
			"redirect_uri": stable("The URL to register at the OpenID provider: the tenant's, followed by `/api/v1/sso/callback`."),
			"login_url":    stable("Where people log in."),
		},
	}
}

// planSSO keeps the provider from locking itself out.
func planSSO(ctx context.Context, api *client.Client, c change[ssoModel]) error {
	if !c.plan.Enforce.ValueBool() || !api.LogsIn() {
		return nil
	}
	me, err := api.Me(ctx)
	if err != nil {
		return err
	}
	if me.User.Role != "owner" {
		return errors.New("enforce = true would lock the provider out: only owners could log in by password, and " + me.User.Email + " is none")
	}
	return nil
}

func createSSO(ctx context.Context, api *client.Client, c change[ssoModel]) error {
	if _, err := api.GetSSO(ctx); err == nil {
		return errExists("the tenant has single sign-on", singletonID)
	} else if !client.Gone(err) {
		return err
	}
	return putSSO(ctx, api, c)
}

func putSSO(ctx context.Context, api *client.Client, c change[ssoModel]) error {
	m := c.plan
	sso, err := api.SetSSO(ctx, mgmt.NewSSO{
		Issuer: m.Issuer.ValueString(), ClientID: m.ClientID.ValueString(), ClientSecret: new(c.config.Secret.ValueString()),
		EmailDomains: textsOf(m.EmailDomains), DefaultRole: m.DefaultRole.ValueString(),
		Enforce: new(m.Enforce.ValueBool()), TrustEmail: new(m.TrustEmail.ValueBool()),
	})
	if err == nil {
		m.ID, m.RedirectURI, m.LoginURL = types.StringValue(singletonID), types.StringValue(sso.RedirectURI), types.StringValue(sso.LoginURL)
	}
	return err
}

func readSSO(ctx context.Context, api *client.Client, m *ssoModel) error {
	sso, err := api.GetSSO(ctx)
	m.ID, m.Issuer, m.ClientID = types.StringValue(singletonID), types.StringValue(sso.Issuer), types.StringValue(sso.ClientID)
	m.EmailDomains, m.DefaultRole = spelledSet(m.EmailDomains, sso.EmailDomains, normalDomain), textOrNull(sso.DefaultRole)
	m.Enforce, m.TrustEmail = types.BoolValue(sso.Enforce), types.BoolValue(sso.TrustEmail)
	m.RedirectURI, m.LoginURL = types.StringValue(sso.RedirectURI), types.StringValue(sso.LoginURL)
	return err
}

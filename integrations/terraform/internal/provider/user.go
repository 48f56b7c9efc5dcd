package provider

import (
	"cmp"
	"context"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

type userModel struct {
	ID       types.String `tfsdk:"id"`
	Email    types.String `tfsdk:"email"`
	Name     types.String `tfsdk:"name"`
	Role     types.String `tfsdk:"role"`
	Disabled types.Bool   `tfsdk:"disabled"`
	Status   types.String `tfsdk:"status"`
}

func newUser() resource.Resource {
	return &managed[userModel]{
		name: "user", access: tenantUser | vendorUser,
		about: "A user of a tenant or a vendor, who is invited by mail and chooses a password there. " +
			"An address can be invited once in ten minutes, even if its user was destroyed in between.",
		create: inviteUser, read: readUser, update: updateUser,
		remove: func(ctx context.Context, api *client.Client, m *userModel) error {
			return api.RemoveUser(ctx, m.ID.ValueString())
		},
		attributes: map[string]schema.Attribute{
			"id":       stable("The user's ID."),
			"email":    replacingUnlessSpelled(required("The user's email address."), normalEmail),
			"name":     required("The user's name."),
			"role":     required("`owner`, `admin`, `billing` or `viewer`. Only owners manage owners.", stringvalidator.OneOf("owner", "admin", "billing", "viewer")),
			"disabled": flag("Whether the user is locked out.", false),
			"status":   computed("`invited`, `active` or `disabled`."),
		},
	}
}

// replacingUnlessSpelled is replacing, except for another spelling of the same value, such as a
// configuration has after an import.
func replacingUnlessSpelled(a schema.StringAttribute, normal func(string) string) schema.StringAttribute {
	const about = "A change replaces the resource."
	a.MarkdownDescription += " " + about
	a.PlanModifiers = append(a.PlanModifiers, stringplanmodifier.RequiresReplaceIf(
		func(_ context.Context, req planmodifier.StringRequest, resp *stringplanmodifier.RequiresReplaceIfFuncResponse) {
			resp.RequiresReplace = normal(req.PlanValue.ValueString()) != normal(req.StateValue.ValueString())
		}, about, about))
	return a
}

// findUser finds a user by ID or by email address, among those that the server finds for an address; null: among all.
func findUser(ctx context.Context, api *client.Client, name, address types.String) (mgmt.User, error) {
	email, found := normalEmail(name.ValueString()), api.ListUsers(ctx, mgmt.ListUsersParams{Q: normalEmail(address.ValueString())})
	return client.Find(found, func(u mgmt.User) bool { return u.ID == name.ValueString() || u.Email == email })
}

func inviteUser(ctx context.Context, api *client.Client, c change[userModel]) error {
	m := c.plan
	// The server would give somebody who is invited already this name and role.
	user, err := findUser(ctx, api, m.Email, m.Email)
	if err == nil {
		return errExists("this user exists", user.Email)
	} else if !client.Gone(err) {
		return err
	}
	invited, err := api.Unless(func() (_ bool, err error) {
		if user, err = findUser(ctx, api, m.Email, m.Email); client.Gone(err) {
			return false, nil
		}
		return err == nil, err
	}).InviteUser(ctx, mgmt.Invitation{Email: m.Email.ValueString(), Name: m.Name.ValueString(), Role: m.Role.ValueString()})
	if err != nil {
		return err
	}
	user = cmp.Or(invited, user)
	m.ID, m.Status = types.StringValue(user.ID), types.StringValue(user.Status)
	if m.Disabled.ValueBool() {
		return patchUser(ctx, api, m, mgmt.UserChange{Status: "disabled"})
	}
	return nil
}

func readUser(ctx context.Context, api *client.Client, m *userModel) error {
	user, err := findUser(ctx, api, m.ID, m.Email)
	if client.Gone(err) && !m.Email.IsNull() { // single sign-on or SCIM may have changed the address
		user, err = findUser(ctx, api, m.ID, types.StringNull())
	}
	m.ID, m.Email, m.Name = types.StringValue(user.ID), spelled(m.Email, user.Email, normalEmail), types.StringValue(user.Name)
	m.Role, m.Status, m.Disabled = types.StringValue(user.Role), types.StringValue(user.Status), types.BoolValue(user.Status == "disabled")
	return err
}

func updateUser(ctx context.Context, api *client.Client, c change[userModel]) error {
	body := mgmt.UserChange{Name: new(c.plan.Name.ValueString()), Role: c.plan.Role.ValueString()}
	if c.plan.Disabled.ValueBool() {
		body.Status = "disabled"
	} else if c.state.Disabled.ValueBool() {
		body.Status = "active"
	}
	return patchUser(ctx, api, c.plan, body)
}

func patchUser(ctx context.Context, api *client.Client, m *userModel, body mgmt.UserChange) error {
	user, err := api.UpdateUser(ctx, m.ID.ValueString(), body)
	m.Status = types.StringValue(user.Status)
	return err
}

package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework-validators/listvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

type seatRulesModel struct {
	ID          types.String `tfsdk:"id"`
	ProductID   types.String `tfsdk:"product_id"`
	Reserve     types.List   `tfsdk:"reserve"`
	Max         types.List   `tfsdk:"max"`
	Include     types.List   `tfsdk:"include"`
	Exclude     types.List   `tfsdk:"exclude"`
	Priority    types.List   `tfsdk:"priority"`
	LowWater    types.Int64  `tfsdk:"borrow_lowwater"`
	IdleSeconds types.Int64  `tfsdk:"idle_timeout_seconds"`
}

func newSeatRules() resource.Resource {
	number := func(about string, least, most int64) schema.Attribute {
		return schema.Int64Attribute{Required: true, MarkdownDescription: about, Validators: []validator.Int64{int64validator.Between(least, most)}}
	}
	return &managed[seatRulesModel]{
		name: "seat_rules", access: tenantUser,
		about: "All of a tenant's rules for who gets the seats of a product. Each rule names one `user`, `host`, `project`, `key_id` or `group`; " +
			"case doesn't matter. Destroying the resource lifts the rules, so that everybody may use the product.",
		create: createSeatRules, read: readSeatRules, update: putSeatRules, validate: validateSeatRules,
		remove: func(ctx context.Context, api *client.Client, m *seatRulesModel) error {
			return api.DeleteSeatRules(ctx, m.ID.ValueString())
		},
		attributes: map[string]schema.Attribute{
			"id":         stable("The product's ID."),
			"product_id": replacing(required("The product, which need not have a license yet.", isID)),
			"reserve": seatRuleList("Committed seats that are kept for those whom a rule names.", map[string]schema.Attribute{
				"seats": number("A number of seats.", 0, core.MaxSeats),
			}),
			"max": seatRuleList("The most seats that those whom a rule names may hold.", map[string]schema.Attribute{
				"seats":     number("A number of seats.", 0, core.MaxSeats),
				"per":       optional("`user`, `host` or `project`: the limit is for each of them. The rule may then name nobody, and is for everybody.", stringvalidator.OneOf("user", "host", "project")),
				"overrides": schema.BoolAttribute{Optional: true, MarkdownDescription: "Whether those it names are exempt from the other limits that have `per`."},
			}),
			"include": seatRuleList("If there are any, only those whom they name may use the product.", map[string]schema.Attribute{
				"license_id": optional("Narrows the rule to the seats of this license and its renewals.", isID),
			}),
			"exclude": seatRuleList("Those who may not use the product, even if they are included.", nil),
			"priority": seatRuleList("Places in the queue. The first rule that fits counts.", map[string]schema.Attribute{
				"level": number("From -100 to 100; higher comes first.", -core.MaxPriority, core.MaxPriority),
			}),
			"borrow_lowwater":      count("Committed seats that can't be borrowed. Default: 0.", 0, 0, core.MaxSeats),
			"idle_timeout_seconds": count("How long a lease must be idle before somebody who waits gets its seats. Default: 0.", 0, 0, secondsOf(core.MaxTTL)),
		},
	}
}

func seatRuleList(about string, own map[string]schema.Attribute) schema.ListNestedAttribute {
	attributes := map[string]schema.Attribute{
		"user":    optional("A user of checkouts. `*` stands for any text."),
		"host":    optional("A hostname of checkouts. `*` stands for any text."),
		"project": optional("A project of checkouts. `*` stands for any text."),
		"key_id":  optional("An API key."),
		"group":   optional("A group, which must exist."),
	}
	maps.Copy(attributes, own)
	return schema.ListNestedAttribute{
		Optional: true, MarkdownDescription: about, Validators: []validator.List{listvalidator.NoNullValues()},
		NestedObject: schema.NestedAttributeObject{Attributes: attributes},
	}
}

func validateSeatRules(m *seatRulesModel) (err error) {
	for kind, list := range map[string]types.List{"reserve": m.Reserve, "max": m.Max, "include": m.Include, "exclude": m.Exclude, "priority": m.Priority} {
		for i, element := range list.Elements() {
			a := element.(types.Object).Attributes()
			if !known(element) || slices.ContainsFunc(slices.Collect(maps.Values(a)), attr.Value.IsUnknown) {
				continue
			}
			r := ruleOf(element)
			names := slices.DeleteFunc([]string{r.User, r.Host, r.Project, r.KeyID, r.Group}, func(name string) bool { return name == "" })
			if len(names) > 1 || len(names) == 0 && r.Per == "" {
				err = errors.Join(err, fmt.Errorf("%s[%d] must name one user, host, project, key_id or group", kind, i))
			}
		}
	}
	return err
}

func createSeatRules(ctx context.Context, api *client.Client, c change[seatRulesModel]) error {
	r, err := api.GetSeatRules(ctx, c.plan.ProductID.ValueString())
	if err != nil {
		return err
	}
	if len(slices.Concat(r.Reserve, r.Max, r.Include, r.Exclude, r.Priority)) > 0 || r.BorrowLowwater+r.IdleTimeoutSeconds > 0 {
		return errExists("this product has seat rules", r.ProductID)
	}
	return putSeatRules(ctx, api, c)
}

func putSeatRules(ctx context.Context, api *client.Client, c change[seatRulesModel]) error {
	m := c.plan
	_, err := api.PutSeatRules(ctx, m.ProductID.ValueString(), mgmt.NewSeatRules{
		Reserve: newRules(m.Reserve), Max: newRules(m.Max), Include: newRules(m.Include), Exclude: newRules(m.Exclude), Priority: newRules(m.Priority),
		BorrowLowwater: m.LowWater.ValueInt64Pointer(), IdleTimeoutSeconds: m.IdleSeconds.ValueInt64Pointer(),
	})
	if err == nil {
		m.ID = m.ProductID
	}
	return err
}

func readSeatRules(ctx context.Context, api *client.Client, m *seatRulesModel) error {
	r, err := api.GetSeatRules(ctx, m.ID.ValueString())
	m.ProductID, m.LowWater, m.IdleSeconds = m.ID, types.Int64Value(r.BorrowLowwater), types.Int64Value(r.IdleTimeoutSeconds)
	m.Reserve, m.Max = spelledRules(ctx, m.Reserve, r.Reserve, false), spelledRules(ctx, m.Max, r.Max, true)
	m.Include, m.Exclude = spelledRules(ctx, m.Include, r.Include, false), spelledRules(ctx, m.Exclude, r.Exclude, false)
	m.Priority = spelledRules(ctx, m.Priority, r.Priority, false)
	return err
}

// ruleOf reads a rule of any kind. The attributes that its kind lacks are null.
func ruleOf(element attr.Value) mgmt.SeatRule {
	a := element.(types.Object).Attributes()
	text := func(name string) string { value, _ := a[name].(types.String); return value.ValueString() }
	number := func(name string) *int64 { value, _ := a[name].(types.Int64); return value.ValueInt64Pointer() }
	overrides, _ := a["overrides"].(types.Bool)
	return mgmt.SeatRule{
		User: text("user"), Host: text("host"), Project: text("project"), KeyID: text("key_id"), Group: text("group"),
		Per: text("per"), Seats: number("seats"), Level: number("level"), Overrides: overrides.ValueBool(), LicenseID: text("license_id"),
	}
}

func newRules(list types.List) (all []mgmt.NewSeatRule) {
	for _, element := range list.Elements() {
		r := ruleOf(element)
		all = append(all, mgmt.NewSeatRule{
			User: changed("", r.User), Host: changed("", r.Host), Project: changed("", r.Project), KeyID: changed("", r.KeyID), Group: changed("", r.Group),
			Per: r.Per, Seats: r.Seats, Level: r.Level, Overrides: changed(false, r.Overrides), LicenseID: changed("", r.LicenseID),
		})
	}
	return all
}

// normalRule returns a rule as the server stores it. In a max, "*" is a limit for each.
func normalRule(r mgmt.SeatRule, isMax bool) mgmt.SeatRule {
	r.User, r.Host, r.Project, r.Group = core.LowerName(r.User), normalHost(r.Host), core.LowerName(r.Project), core.LowerName(r.Group)
	for per, name := range map[string]*string{"user": &r.User, "host": &r.Host, "project": &r.Project} {
		if isMax && *name == "*" && r.Per == "" {
			*name, r.Per = "", per
		}
	}
	return r
}

// spelledRules returns the server's rules, and in place of each the prior one if that is only another spelling.
func spelledRules(ctx context.Context, prior types.List, remote []mgmt.SeatRule, isMax bool) types.List {
	if prior.IsNull() && len(remote) == 0 {
		return prior
	}
	kind, before := prior.ElementType(ctx).(types.ObjectType), prior.Elements()
	var all []attr.Value
	for i, r := range remote {
		if i < len(before) && reflect.DeepEqual(normalRule(ruleOf(before[i]), isMax), r) {
			all = append(all, before[i])
			continue
		}
		a := map[string]attr.Value{
			"user": textOrNull(r.User), "host": textOrNull(r.Host), "project": textOrNull(r.Project), "key_id": textOrNull(r.KeyID), "group": textOrNull(r.Group),
			"per": textOrNull(r.Per), "seats": types.Int64PointerValue(r.Seats), "level": types.Int64PointerValue(r.Level),
			"overrides": types.BoolPointerValue(changed(false, r.Overrides)), "license_id": textOrNull(r.LicenseID),
		}
		maps.DeleteFunc(a, func(name string, _ attr.Value) bool { return kind.AttrTypes[name] == nil })
		all = append(all, types.ObjectValueMust(kind.AttrTypes, a))
	}
	return types.ListValueMust(kind, all)
}

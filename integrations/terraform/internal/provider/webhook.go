package provider

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	formatStandard  = "standard"
	formatSlack     = "slack"
	formatPagerDuty = "pagerduty"

	pagerDutyURL = "https://events.pagerduty.com/v2/enqueue"
)

type webhookModel struct {
	ID                types.String `tfsdk:"id"`
	Format            types.String `tfsdk:"format"`
	URL               types.String `tfsdk:"url"`
	SecretURL         types.String `tfsdk:"url_wo"`
	URLHash           types.String `tfsdk:"url_sha256"`
	RoutingKey        types.String `tfsdk:"routing_key_wo"`
	RoutingKeyVersion types.Int64  `tfsdk:"routing_key_wo_version"`
	Events            types.Set    `tfsdk:"events"`
	Enabled           types.Bool   `tfsdk:"enabled"`
	SecretVersion     types.Int64  `tfsdk:"secret_version"`
	Secret            types.String `tfsdk:"secret"`
	SecretCreatedAt   types.String `tfsdk:"secret_created_at"`
}

func newWebhook() resource.Resource {
	const aboutVersion = "Required with `routing_key_wo`. Change it to send a new key, which replaces the resource."
	return &managed[webhookModel]{
		name: "webhook", access: tenantUser | anyVendor,
		about:  "An endpoint that gets a tenant's or a vendor's events, or a tenant's alerts in Slack or PagerDuty. An account has up to ten.",
		create: createWebhook, read: readWebhook, update: updateWebhook, validate: validateWebhook, plan: planWebhook,
		remove: func(ctx context.Context, api *client.Client, m *webhookModel) error {
			return api.RemoveWebhook(ctx, m.ID.ValueString())
		},
		attributes: map[string]schema.Attribute{
			"id":         stable("The endpoint's ID."),
			"format":     replacing(choice("`standard` (Standard Webhooks), `slack` or `pagerduty`.", formatStandard, formatSlack, formatPagerDuty)),
			"url":        optional("Where events are sent. Default for `pagerduty`: its Events API v2.", stringvalidator.ConflictsWith(sibling("url_wo"))),
			"url_wo":     writeOnly(optional("Instead of `url`, for a URL that is a secret; required for `slack`. It is in neither plan nor state.")),
			"url_sha256": stable("The URL's SHA-256, by which a change of `url_wo` is noticed, here or outside."),
			"routing_key_wo": writeOnly(optional("The key of the PagerDuty integration. It is in neither plan nor state.",
				stringvalidator.AlsoRequires(sibling("routing_key_wo_version")))),
			"routing_key_wo_version": schema.Int64Attribute{
				Optional: true, MarkdownDescription: aboutVersion, Validators: []validator.Int64{int64validator.AlsoRequires(sibling("routing_key_wo"))},
				PlanModifiers: []planmodifier.Int64{int64planmodifier.RequiresReplaceIf(
					func(_ context.Context, req planmodifier.Int64Request, resp *int64planmodifier.RequiresReplaceIfFuncResponse) {
						resp.RequiresReplace = !req.StateValue.IsNull() // it is null after an import
					}, aboutVersion, aboutVersion)},
			},
			"events":  texts("The kinds of events, such as `license.revoked`, for the format `standard`. Default: all, including future ones."),
			"enabled": flag("Whether events are sent. The server disables an endpoint that answers 410 or falls far behind, which shows as drift. Default: true.", true),
			"secret_version": count("Change it to get a new `secret`; the old one signs as well for a day. After a rotation outside, the next apply rotates again. Default: 1.",
				firstSecret, firstSecret, math.MaxInt64),
			"secret":            secret("Signs the deliveries of the format `standard`. Null after an import, until `secret_version` changes."),
			"secret_created_at": stable("When the secret was made."),
		},
	}
}

func validateWebhook(m *webhookModel) error {
	switch format := cmp.Or(m.Format.ValueString(), formatStandard); {
	case m.Format.IsUnknown():
		return nil
	case format == formatSlack && m.SecretURL.IsNull():
		return errors.New("the format slack needs url_wo: whoever has Slack's URL can post, so it is kept out of plan and state")
	case format == formatStandard && m.URL.IsNull() && m.SecretURL.IsNull():
		return errors.New("url or url_wo is required")
	case format == formatPagerDuty && m.RoutingKey.IsNull(), format != formatPagerDuty && known(m.RoutingKey):
		return errors.New("routing_key_wo is required for the format pagerduty, and is for no other")
	case format != formatStandard && (len(m.Events.Elements()) > 0 || known(m.SecretVersion)):
		return errors.New("events and secret_version are for the format standard")
	}
	return nil
}

// target returns the URL of a configuration.
func (m *webhookModel) target() string {
	if url := m.URL.ValueString() + m.SecretURL.ValueString(); url != "" || m.Format.ValueString() != formatPagerDuty {
		return url
	}
	return pagerDutyURL
}

func hashOf(url string) types.String {
	return types.StringValue(fmt.Sprintf("%x", sha256.Sum256([]byte(url))))
}

func planWebhook(_ context.Context, _ *client.Client, c change[webhookModel]) error {
	if c.state == nil {
		return nil
	}
	if c.config.URL.IsUnknown() || c.config.SecretURL.IsUnknown() || !hashOf(c.config.target()).Equal(c.state.URLHash) {
		c.plan.URLHash = types.StringUnknown()
	}
	if !c.plan.SecretVersion.Equal(c.state.SecretVersion) {
		c.plan.Secret, c.plan.SecretCreatedAt = types.StringUnknown(), types.StringUnknown()
	}
	return nil
}

func createWebhook(ctx context.Context, api *client.Client, c change[webhookModel]) error {
	m := c.plan
	hook, err := addWebhook(ctx, api, mgmt.NewWebhook{
		URL: new(c.config.target()), Format: m.Format.ValueString(), Events: textsOf(m.Events), RoutingKey: c.config.RoutingKey.ValueStringPointer(),
	})
	if err != nil {
		return err
	}
	m.ID, m.URLHash = types.StringValue(hook.ID), hashOf(hook.URL)
	m.Secret, m.SecretCreatedAt = textOrNull(hook.Secret), textOrNull(mgmt.Value(hook.SecretCreatedAt))
	if !m.Enabled.ValueBool() { // a new endpoint is always enabled
		_, err = api.UpdateWebhook(ctx, hook.ID, mgmt.WebhookChange{Enabled: new(false)})
	}
	if err == nil && hook.Format == formatStandard && hook.Secret == "" { // it was in a reply that got lost
		err = rotateWebhook(ctx, api, m)
	}
	return err
}

// addingWebhook keeps two new endpoints with one URL from being taken for each other.
var addingWebhook sync.Mutex

// addWebhook creates one endpoint even if a reply is lost. The route takes no Idempotency-Key, so
// an endpoint with this URL that was not there before counts as the one that was asked for.
func addWebhook(ctx context.Context, api *client.Client, body mgmt.NewWebhook) (hook mgmt.WebhookWithSecret, err error) {
	addingWebhook.Lock()
	defer addingWebhook.Unlock()
	before, err := mgmt.All(api.ListWebhooks(ctx))
	if err != nil {
		return hook, err
	}
	isNew := func(w mgmt.Webhook) bool {
		return w.URL == *body.URL && !slices.ContainsFunc(before, func(old mgmt.Webhook) bool { return old.ID == w.ID })
	}
	var found mgmt.Webhook
	hook, err = api.Unless(func() (_ bool, err error) {
		if found, err = client.Find(api.ListWebhooks(ctx), isNew); client.Gone(err) {
			return false, nil
		}
		return err == nil, err
	}).CreateWebhook(ctx, body)
	if found.ID != "" {
		hook = mgmt.WebhookWithSecret{ID: found.ID, URL: found.URL, Format: found.Format, SecretCreatedAt: found.SecretCreatedAt}
	}
	return hook, err
}

func readWebhook(ctx context.Context, api *client.Client, m *webhookModel) error {
	hook, err := api.GetWebhook(ctx, m.ID.ValueString())
	if err != nil {
		return err
	}
	imported := m.Format.IsNull()
	if imported {
		m.SecretVersion, m.Events = types.Int64Value(firstSecret), setOf(nil)
	}
	if known(m.URL) || imported && hook.Format != formatSlack && hook.URL != pagerDutyURL {
		m.URL = types.StringValue(hook.URL)
	}
	if known(m.Secret) && m.SecretCreatedAt.ValueString() != mgmt.Value(hook.SecretCreatedAt) {
		m.Secret, m.SecretVersion = types.StringNull(), types.Int64Value(lostSecret)
	}
	if hook.Format == formatStandard { // the others choose their events themselves
		m.Events = setOf(hook.Events)
	}
	m.Format, m.URLHash = types.StringValue(hook.Format), hashOf(hook.URL)
	m.Enabled, m.SecretCreatedAt = types.BoolValue(hook.Enabled), textOrNull(mgmt.Value(hook.SecretCreatedAt))
	return nil
}

func updateWebhook(ctx context.Context, api *client.Client, c change[webhookModel]) error {
	m := c.plan
	body := mgmt.WebhookChange{URL: new(c.config.target()), Enabled: new(m.Enabled.ValueBool())}
	if m.Format.ValueString() == formatStandard {
		body.Events = textsOf(m.Events)
	}
	if _, err := api.UpdateWebhook(ctx, m.ID.ValueString(), body); err != nil {
		return err
	}
	if m.URLHash = hashOf(c.config.target()); m.SecretVersion.Equal(c.state.SecretVersion) {
		return nil
	}
	return rotateWebhook(ctx, api, m)
}

func rotateWebhook(ctx context.Context, api *client.Client, m *webhookModel) error {
	hook, err := api.RotateWebhook(ctx, m.ID.ValueString())
	m.Secret, m.SecretCreatedAt = textOrNull(hook.Secret), textOrNull(mgmt.Value(hook.SecretCreatedAt))
	return err
}

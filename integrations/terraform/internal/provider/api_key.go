package provider

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"math"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/mapdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/mapplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	firstSecret = 1
	// lostSecret is the secret_version of a secret that was rotated outside. No configuration
	// can have it, so the next plan rotates again.
	lostSecret = 0

	defaultOverlapSeconds = 86400
)

type keyModel struct {
	ID             types.String `tfsdk:"id"`
	AppName        types.String `tfsdk:"app_name"`
	AppType        types.String `tfsdk:"app_type"`
	Scopes         types.Set    `tfsdk:"scopes"`
	ExpiresInDays  types.Int64  `tfsdk:"expires_in_days"`
	Metadata       types.Map    `tfsdk:"metadata"`
	Hostnames      types.Set    `tfsdk:"allowed_hostnames"`
	Networks       types.Set    `tfsdk:"allowed_ip_ranges"`
	RequireMTLS    types.Bool   `tfsdk:"require_mtls"`
	CertName       types.String `tfsdk:"client_cert_cn"`
	CertSAN        types.String `tfsdk:"client_cert_san"`
	PerMinute      types.Int64  `tfsdk:"checkouts_per_minute"`
	PerHour        types.Int64  `tfsdk:"requests_per_hour"`
	Changing       types.Set    `tfsdk:"changing"`
	SecretVersion  types.Int64  `tfsdk:"secret_version"`
	OverlapSeconds types.Int64  `tfsdk:"rotation_overlap_seconds"`
	ReleaseLeases  types.Bool   `tfsdk:"release_leases_on_destroy"`
	APIKey         types.String `tfsdk:"api_key"`
	CreatedAt      types.String `tfsdk:"created_at"`
	ExpiresAt      types.String `tfsdk:"expires_at"`
	RotatedAt      types.String `tfsdk:"rotated_at"`
}

func newAPIKey() resource.Resource {
	scopes := texts("What the key may do. Default: `license:checkout` and `license:return`. A change replaces the resource.", "license:checkout", "license:return")
	scopes.PlanModifiers = []planmodifier.Set{setplanmodifier.RequiresReplace()}
	return &managed[keyModel]{
		name: "api_key", access: tenantUser,
		about: "A tenant's API key, with which applications check seats out. Restrictions change in place. " +
			"Destroying the key revokes it; one that was revoked or has expired is created anew.",
		create: createKey, read: readKey, update: updateKey, remove: revokeKey, validate: validateKey, plan: planKey,
		attributes: map[string]schema.Attribute{
			"id":       stable("The key's ID, as in leases and the audit log."),
			"app_name": replacing(required("The application that uses the key.")),
			"app_type": replacing(choice("`desktop`, `ci_cd` or `cloud_service`.", "desktop", "ci_cd", "cloud_service")),
			"scopes":   scopes,
			"expires_in_days": schema.Int64Attribute{
				Optional: true, Validators: []validator.Int64{int64validator.Between(1, 3650)},
				PlanModifiers:       []planmodifier.Int64{int64planmodifier.RequiresReplace()},
				MarkdownDescription: "Days from its creation until the key expires. Default: never. A change replaces the resource.",
			},
			"metadata": schema.MapAttribute{
				Optional: true, Computed: true, ElementType: types.StringType, Default: mapdefault.StaticValue(mapOf(nil)),
				Validators: []validator.Map{mapvalidator.NoNullValues()}, PlanModifiers: []planmodifier.Map{mapplanmodifier.RequiresReplace()},
				MarkdownDescription: "Notes of your own, up to 4 KiB. A change replaces the resource.",
			},
			"allowed_hostnames":    texts("The machines on which the key works. Default: any."),
			"allowed_ip_ranges":    texts("The networks (`10.0.0.0/8`) or addresses from which the key works. Default: any."),
			"require_mtls":         flag("Whether requests need a client certificate.", false),
			"client_cert_cn":       optional("The common name that the certificate must have. Needs `require_mtls`."),
			"client_cert_san":      optional("A DNS name, email address or URI that the certificate must have. Needs `require_mtls`."),
			"checkouts_per_minute": count("The limit of checkouts, granted or not. Default: 100.", 100, 1, 1_000_000),
			"requests_per_hour":    count("The limit of checkouts and lists. Default: 1000.", 1000, 1, 1_000_000),
			"changing": schema.SetAttribute{
				Optional: true, ElementType: types.StringType,
				Validators: []validator.Set{setvalidator.NoNullValues(), setvalidator.ValueStringsAre(stringvalidator.OneOf("hostname", "ip_address"))},
				MarkdownDescription: "What differs from one checkout to the next, and so raises no alert: `hostname`, `ip_address`. " +
					"Default: `hostname` for `ci_cd` and `cloud_service`, otherwise nothing.",
			},
			"secret_version": count("Change it to give the key a new secret; its ID and leases stay. After a rotation outside, the next apply rotates again, "+
				"to get a secret that it knows. Default: 1.", firstSecret, firstSecret, math.MaxInt64),
			"rotation_overlap_seconds":  count("How long the old secret works after a rotation. Default: a day.", defaultOverlapSeconds, 0, 30*86400),
			"release_leases_on_destroy": flag("Whether destroying the key also ends its leases.", false),
			"api_key":                   secret("The secret, for `LICENSE_API_KEY`. Null after an import, until `secret_version` changes."),
			"created_at":                stable("When the key was created."),
			"expires_at":                stable("When the key expires, or null."),
			"rotated_at":                stable("When the key last got a new secret, or null."),
		},
	}
}

func validateKey(m *keyModel) error {
	if (known(m.CertName) || known(m.CertSAN)) && !m.RequireMTLS.IsUnknown() && !m.RequireMTLS.ValueBool() {
		return errors.New("client_cert_cn and client_cert_san need require_mtls = true")
	}
	return nil
}

func planKey(_ context.Context, _ *client.Client, c change[keyModel]) error {
	if c.state != nil && !c.plan.SecretVersion.Equal(c.state.SecretVersion) {
		c.plan.APIKey, c.plan.RotatedAt = types.StringUnknown(), types.StringUnknown()
	}
	return nil
}

func (m *keyModel) restrictions() mgmt.Restrictions {
	return mgmt.Restrictions{
		AllowedHostnames: textsOf(m.Hostnames), AllowedIPRanges: textsOf(m.Networks),
		RequireMTLS: new(m.RequireMTLS.ValueBool()), ClientCertCN: new(m.CertName.ValueString()), ClientCertSAN: new(m.CertSAN.ValueString()),
		CheckoutsPerMinute: new(m.PerMinute.ValueInt64()), RequestsPerHour: new(m.PerHour.ValueInt64()),
		Changing: textsOf(m.changing()),
	}
}

// changing returns what the configuration says, or else the default of the key's type.
func (m *keyModel) changing() types.Set {
	switch {
	case !m.Changing.IsNull():
		return m.Changing
	case m.AppType.ValueString() == "desktop":
		return setOf(nil)
	}
	return setOf([]string{"hostname"})
}

func (m *keyModel) request() mgmt.KeyRequest {
	metadata := map[string]json.RawMessage{}
	for name, text := range textMapOf(m.Metadata) {
		metadata[name], _ = json.Marshal(text) // a string always has an encoding
	}
	r := m.restrictions()
	return mgmt.KeyRequest{
		AppName: m.AppName.ValueString(), AppType: m.AppType.ValueString(), Scopes: textsOf(m.Scopes),
		ExpiresInDays: m.ExpiresInDays.ValueInt64Pointer(), Metadata: metadata,
		AllowedHostnames: r.AllowedHostnames, AllowedIPRanges: r.AllowedIPRanges,
		RequireMTLS: r.RequireMTLS, ClientCertCN: r.ClientCertCN, ClientCertSAN: r.ClientCertSAN,
		CheckoutsPerMinute: r.CheckoutsPerMinute, RequestsPerHour: r.RequestsPerHour, Changing: r.Changing,
	}
}

func createKey(ctx context.Context, api *client.Client, c change[keyModel]) error {
	m := c.plan
	key, err := api.GenerateKey(ctx, rand.Text(), m.request())
	if p := client.Refused(err, "already_exists"); p != nil && p.KeyID != "" {
		// The reply with the secret was lost: the key gets another, and the lost one ends at once.
		key, err = api.RotateKey(ctx, p.KeyID, mgmt.Rotation{OverlapSeconds: new(int64(0))})
		key.KeyID = p.KeyID
	}
	if key.KeyID != "" {
		m.ID, m.APIKey = types.StringValue(key.KeyID), textOrNull(key.APIKey)
		m.CreatedAt, m.ExpiresAt, m.RotatedAt = textOrNull(key.CreatedAt), types.StringPointerValue(key.ExpiresAt), textOrNull(key.RotatedAt)
	}
	return err
}

func readKey(ctx context.Context, api *client.Client, m *keyModel) error {
	key, err := client.Find(api.ListKeys(ctx, mgmt.ListKeysParams{Q: m.ID.ValueString()}), func(k mgmt.Key) bool { return k.KeyID == m.ID.ValueString() })
	if err != nil {
		return err
	}
	if key.Status != "active" {
		return client.ErrGone
	}
	if m.AppName.IsNull() { // an import
		m.SecretVersion, m.OverlapSeconds, m.ReleaseLeases = types.Int64Value(firstSecret), types.Int64Value(defaultOverlapSeconds), types.BoolValue(false)
		m.AppType, m.ExpiresInDays = types.StringValue("desktop"), daysOf(&key)
	}
	if known(m.APIKey) && m.RotatedAt.ValueString() != mgmt.Value(key.RotatedAt) {
		m.APIKey, m.SecretVersion = types.StringNull(), types.Int64Value(lostSecret)
	}
	if key.AppType != "" { // the keys that operators make have none
		m.AppType = types.StringValue(key.AppType)
	}
	m.AppName, m.Scopes, m.Metadata = types.StringValue(key.AppName), setOf(key.Scopes), metadataOf(&key)
	m.Hostnames, m.Networks = spelledSet(m.Hostnames, key.AllowedHostnames, strings.ToLower), spelledSet(m.Networks, key.AllowedIPRanges, normalNetwork)
	m.RequireMTLS, m.CertName, m.CertSAN = types.BoolValue(key.RequireMTLS), textOrNull(key.ClientCertCN), spelled(m.CertSAN, key.ClientCertSAN, normalSAN)
	if !m.changing().Equal(setOf(key.Changing)) {
		m.Changing = setOf(key.Changing)
	}
	m.PerMinute, m.PerHour = types.Int64PointerValue(key.CheckoutsPerMinute), types.Int64PointerValue(key.RequestsPerHour)
	m.CreatedAt, m.ExpiresAt, m.RotatedAt = types.StringPointerValue(key.CreatedAt), types.StringPointerValue(key.ExpiresAt), types.StringPointerValue(key.RotatedAt)
	return nil
}

func daysOf(k *mgmt.Key) types.Int64 {
	created, _ := time.Parse(time.RFC3339, mgmt.Value(k.CreatedAt))
	expires, err := time.Parse(time.RFC3339, mgmt.Value(k.ExpiresAt))
	if err != nil {
		return types.Int64Null()
	}
	return types.Int64Value(int64(math.Round(expires.Sub(created).Hours() / 24)))
}

// metadataOf shows values that are no strings, which an imported key may have, as JSON.
func metadataOf(k *mgmt.Key) types.Map {
	all := map[string]string{}
	for name, raw := range k.Metadata {
		var text string
		if json.Unmarshal(raw, &text) != nil {
			text = string(raw)
		}
		all[name] = text
	}
	return mapOf(all)
}

func updateKey(ctx context.Context, api *client.Client, c change[keyModel]) error {
	m, id := c.plan, c.state.ID.ValueString()
	if _, err := api.RestrictKey(ctx, id, m.restrictions()); err != nil {
		return err
	}
	if m.SecretVersion.Equal(c.state.SecretVersion) {
		return nil
	}
	// This comes last: a failure after it would lose the secret.
	key, err := api.RotateKey(ctx, id, mgmt.Rotation{OverlapSeconds: new(m.OverlapSeconds.ValueInt64())})
	m.APIKey, m.RotatedAt = textOrNull(key.APIKey), textOrNull(key.RotatedAt)
	return err
}

func revokeKey(ctx context.Context, api *client.Client, m *keyModel) error {
	return failure(api.RevokeKey(ctx, m.ID.ValueString(), mgmt.Revocation{ReleaseLeases: new(m.ReleaseLeases.ValueBool())}))
}

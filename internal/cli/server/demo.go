package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	demoTenant = platform.DemoTenant
	// demoUser is another person at each call, in any POSIX shell: it has the ID of a new process.
	// Checkouts of one person that get no heartbeat count as restarts, whose overage is reversed.
	demoUser = `user'$(sh -c 'echo $$')'@mercedes.com`
	// demoKeyFile keeps the demo's API keys and passwords in dev's folder. The cluster only
	// stores their hashes, and a key that is set in someone's shell should keep working after
	// a restart.
	demoKeyFile = "demo.json"

	demoAdminID    = "user-demo"
	demoAdminEmail = "admin@mercedes.com"
	demoAdminName  = "License Administrator"

	demoVendorAdminID    = "user-demo-vendor"
	demoVendorAdminEmail = "licensing@vector.com"
	demoVendorAdminName  = "Vendor Administrator"
)

// demoKey is the content of demoKeyFile.
type demoKey struct {
	APIKey        string `json:"api_key"`
	VendorAPIKey  string `json:"vendor_api_key"`
	AdminPassword string `json:"admin_password"` // the tenant's owner

	VendorAdminPassword string `json:"vendor_admin_password"` // the vendor's owner
}

// makeDemo creates the demo data, or finds it from an earlier start.
func makeDemo(ctx context.Context, door *shard.Shard, dataDir string) (*cmdutil.ReadyDemo, error) {
	path := filepath.Join(dataDir, demoKeyFile)
	var kept demoKey
	if err := files.ReadJSON(path, &kept); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w; remove the file for a new key", err)
	}
	var made platform.Provisioned
	err := node.Patiently(ctx, node.BootPatience, func() (err error) {
		made, err = platform.Demo(ctx, door, kept.APIKey, kept.VendorAPIKey)
		return err
	})
	if err != nil {
		return nil, err
	}
	if now := kept.with(&made); now != kept {
		kept = now
		if err := files.WriteJSON(path, kept, files.ModeSecret); err != nil {
			return nil, err
		}
	}
	err = node.Patiently(ctx, node.BootPatience, func() error {
		return errors.Join(
			accounts.PutOwner(ctx, door, demoTenant, demoAdminID, demoAdminEmail, demoAdminName, kept.AdminPassword),
			accounts.PutOwner(ctx, door, platform.DemoVendor.Account(), demoVendorAdminID, demoVendorAdminEmail, demoVendorAdminName, kept.VendorAdminPassword),
			platform.DemoInvoices(ctx, door),
		)
	})
	if err != nil {
		return nil, err
	}
	return &cmdutil.ReadyDemo{
		VendorID:       string(platform.DemoVendor),
		VendorAPIKey:   kept.VendorAPIKey,
		VendorEmail:    demoVendorAdminEmail,
		VendorPassword: kept.VendorAdminPassword,

		TenantID:  string(made.TenantID),
		LicenseID: string(made.LicenseIDs[0]),
		ProductID: string(platform.DemoProduct),
		APIKey:    kept.APIKey,

		AdminEmail:    demoAdminEmail,
		AdminPassword: kept.AdminPassword,
	}, nil
}

// with returns what to save: the given keys, and new passwords if there are none yet.
func (k demoKey) with(made *platform.Provisioned) demoKey {
	k.APIKey, k.VendorAPIKey = made.APIKey, made.VendorKey
	for _, password := range []*string{&k.AdminPassword, &k.VendorAdminPassword} {
		if *password == "" {
			*password = secrets.NewOneTimeToken()[:20]
		}
	}
	return k
}

// curlLine returns a command that checks out a license, to paste into a shell.
func curlLine(d *cmdutil.ReadyDemo) string {
	return fmt.Sprintf(`curl -sS %s/api/v1/licenses/checkout -H 'Authorization: Bearer %s' -d '{"product_id":"%s","user":"%s"}'`,
		d.TenantURL, d.APIKey, d.ProductID, demoUser)
}

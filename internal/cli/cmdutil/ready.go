package cmdutil

import (
	"errors"
	"fmt"
	"os"

	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

// ReadyFile is the content of --ready-file. Parts that do not apply are omitted.
type ReadyFile struct {
	Domain     string      `json:"domain"`
	Nodes      []ReadyNode `json:"nodes"`
	AdminToken string      `json:"admin_token"`
	MailDir    string      `json:"mail_dir,omitempty"` // where dev writes mails
	DNSAddr    string      `json:"dns_addr,omitempty"` // of dev's DNS server
	Demo       *ReadyDemo  `json:"demo,omitempty"`
}

// ReadyNode is a node of the cluster; HTTP and Admin are base URLs.
type ReadyNode struct {
	ID    string `json:"id"`
	HTTP  string `json:"http"`
	Admin string `json:"admin"`
}

// ReadyDemo is the demo data that `dev` has created.
type ReadyDemo struct {
	VendorID     string `json:"vendor_id"`
	VendorAPIKey string `json:"vendor_api_key"`
	VendorURL    string `json:"vendor_url"`
	// The login of the vendor's owner.
	VendorEmail    string `json:"vendor_email"`
	VendorPassword string `json:"vendor_password"`

	TenantID  string `json:"tenant_id"`
	TenantURL string `json:"tenant_url"`
	// The login of the tenant's owner.
	AdminEmail    string `json:"admin_email"`
	AdminPassword string `json:"admin_password"`

	LicenseID string `json:"license_id"`
	ProductID string `json:"product_id"`
	APIKey    string `json:"api_key"`
}

// RemoveReadyFile removes the file from an earlier start: its existence means that the cluster
// is ready.
func RemoveReadyFile(path string) error {
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("--ready-file: %w", err)
	}
	return nil
}

// Write writes the file atomically and readable only by its owner, since it contains keys.
func (r *ReadyFile) Write(path string) error {
	if path == "" {
		return nil
	}
	return files.WriteJSON(path, r, files.ModeSecret)
}

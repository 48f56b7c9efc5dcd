package licenseclient

import (
	"context"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// LicenseInfo describes a license of the tenant and how much of it is in use.
type LicenseInfo struct {
	LicenseID     string `json:"license_id"`
	VendorID      string `json:"vendor_id"`
	ProductID     string `json:"product_id"`
	ProductName   string `json:"product_name"`
	Version       string `json:"version"` // the range of versions it covers; empty means any
	Status        string `json:"status"`  // only "provisioned" ones grant checkouts
	TotalLicenses int    `json:"total_licenses"`
	CommitQty     int    `json:"commit_qty"`
	MaxOverage    int    `json:"max_overage"`
	InUse         int    `json:"in_use"`
	CommitInUse   int    `json:"commit_in_use"`
	OverageInUse  int    `json:"overage_in_use"`
	Available     int    `json:"available"`          // neither in use, held nor reserved
	Waiting       int    `json:"waiting,omitempty"`  // tickets in the queue
	Held          int    `json:"held,omitempty"`     // seats that are kept for a ticket, or linger
	Reserved      int    `json:"reserved,omitempty"` // and not in use
	Borrowed      int    `json:"borrowed,omitempty"` // part of InUse
	// StartDate and EndDate (inclusive) are whole UTC days in the form 2006-01-02. EndDate is
	// empty if the contract is open-ended.
	StartDate string `json:"start_date"`
	EndDate   string `json:"end_date"`
	// These are nil if the license has none. They are pointers so that LicenseInfos can be compared.
	Weights    *[]Weight          `json:"weights,omitempty"`
	Attributes *map[string]string `json:"attributes,omitempty"`
}

// Weight says that a seat of a product takes so many seats of a license's pool.
type Weight struct {
	ProductID string `json:"product_id"`
	Units     int    `json:"units"`
	Version   string `json:"version,omitempty"` // the range of versions; empty means the license's
}

// serves reports whether a product is the license's own, or has a weight in it. An ID in lower case has any spelling.
func (l *LicenseInfo) serves(productID string) bool {
	is := func(id string) bool { return id == productID || id == strings.ToLower(productID) }
	return is(l.ProductID) || slices.ContainsFunc(valueOf(l.Weights), func(w Weight) bool { return is(w.ProductID) })
}

func (l *LicenseInfo) complete() bool { return l.LicenseID != "" }

// LeaseInfo describes a live lease in a list.
type LeaseInfo struct {
	LeaseID      string    `json:"lease_id"`
	LicenseID    string    `json:"license_id"`
	ProductID    string    `json:"product_id"`
	User         string    `json:"user"`
	Type         LeaseType `json:"type"`
	Count        int       `json:"count"`
	OverageCount int       `json:"overage_count"`
	Hostname     string    `json:"hostname"`
	APIKeyID     string    `json:"api_key_id"` // the key that took it, if known
	IssuedAt     time.Time `json:"issued_at"`
	ExpiresAt    time.Time `json:"expires_at"`
	Project      string    `json:"project,omitempty"`
	SharedCount  int       `json:"shared_count,omitempty"`
	Borrowed     bool      `json:"borrowed,omitempty"`
	IdleSince    time.Time `json:"idle_since,omitzero"` // zero unless it is idle
	Version      string    `json:"version,omitempty"`   // the application's, if it named one
	JobID        string    `json:"job_id,omitempty"`    // the first lease of its job, if it is in one
	// As in a Lease.
	PoolProductID string `json:"pool_product_id,omitempty"`
	Units         int    `json:"units,omitempty"`
	// The rest is as in a Beat.
	LicenseEndsAt time.Time    `json:"license_ends_at,omitzero"`
	GraceEndsAt   time.Time    `json:"grace_ends_at,omitzero"`
	Shortened     bool         `json:"shortened,omitempty"`
	Parts         *[]LeasePart `json:"parts,omitempty"`
}

// LeaseFilter narrows a list of leases; the zero value matches all of them.
type LeaseFilter struct {
	LicenseID string
	User      string
}

// page is the wire form of every list.
type page[T any] struct {
	Items      []T     `json:"items"`
	NextCursor *string `json:"next_cursor"`
}

func (p *page[T]) complete() bool { return p.Items != nil }

// pageLimit is the largest page that the server allows.
const pageLimit = "100"

// Licenses lists the tenant's licenses, fetching pages as they are consumed. It stops at the
// first error. The first list of a client is read from the leader, if there is one. Later ones
// may come from any replica that has caught up with everything this client has seen or
// written.
func (c *Client) Licenses(ctx context.Context) iter.Seq2[LicenseInfo, error] {
	return list[LicenseInfo](ctx, c, "/api/v1/licenses", url.Values{})
}

// LicensesOf is Licenses for one product: its own, and those that have a weight for it.
func (c *Client) LicensesOf(ctx context.Context, productID string) iter.Seq2[LicenseInfo, error] {
	return func(yield func(LicenseInfo, error) bool) { // the agent of an offline site sends all licenses
		for license, err := range list[LicenseInfo](ctx, c, "/api/v1/licenses", url.Values{"product_id": {productID}}) {
			if (err != nil || license.serves(productID)) && !yield(license, err) {
				return
			}
		}
	}
}

// License returns one license, or ErrNotFound if the tenant has none with that id.
func (c *Client) License(ctx context.Context, licenseID string) (*LicenseInfo, error) {
	var license LicenseInfo
	_, err := c.do(ctx, call{
		method: http.MethodGet, path: "/api/v1/licenses/" + url.PathEscape(licenseID),
	}, &license)
	if err != nil {
		return nil, err
	}
	return &license, nil
}

// Leases lists the live leases of this client's key, fetching pages as they are consumed. It
// stops at the first error.
func (c *Client) Leases(ctx context.Context, filter LeaseFilter) iter.Seq2[LeaseInfo, error] {
	query := url.Values{}
	if filter.LicenseID != "" {
		query.Set("license_id", filter.LicenseID)
	}
	if filter.User != "" {
		query.Set("user", filter.User)
	}
	return list[LeaseInfo](ctx, c, "/api/v1/leases", query)
}

// list iterates over a list of the API. It stops if the cursor does not advance, so that a
// faulty server can't make it loop on one page forever.
func list[T any](ctx context.Context, c *Client, path string, query url.Values) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		cursor := ""
		for {
			asked := url.Values{"limit": {pageLimit}}
			maps.Copy(asked, query)
			if cursor != "" {
				asked.Set("cursor", cursor)
			}
			var p page[T]
			_, err := c.do(ctx, call{method: http.MethodGet, path: path, query: asked}, &p)
			if err != nil {
				var none T
				yield(none, err)
				return
			}
			for _, item := range p.Items {
				if !yield(item, nil) {
					return
				}
			}
			if p.NextCursor == nil || *p.NextCursor == "" || *p.NextCursor == cursor {
				return
			}
			cursor = *p.NextCursor
		}
	}
}

// ListedAt returns the server's time, to the second, when it last answered a read, or else this machine's time now. Compare
// the dates of licenses with it. It is not verified.
func (c *Client) ListedAt() time.Time {
	if at := c.listed.Load(); at != nil {
		return *at
	}
	return time.Now()
}

func (c *Client) noteDate(header string) {
	if at, err := http.ParseTime(header); err == nil {
		c.listed.Store(&at)
	}
}

package licenseclient

import (
	"maps"
	"slices"
)

// Item is a further product of a job: see CheckoutRequest.With.
type Item struct {
	ProductID string `json:"product_id"`
	Count     int    `json:"count,omitempty"`   // 0 means 1
	Version   string `json:"version,omitempty"` // empty means any
}

// JobLease is the lease of a job's further product. It is extended, returned and lost with the job's first.
type JobLease struct {
	ID            string            `json:"lease_id"`
	LicenseID     string            `json:"license_id"`
	ProductID     string            `json:"product_id"`
	Count         int               `json:"count"`
	OverageCount  int               `json:"overage_count"`
	PoolProductID string            `json:"pool_product_id,omitempty"`
	Units         int               `json:"units,omitempty"`
	Attributes    map[string]string `json:"attributes,omitempty"`
}

// JobClaims are what a token says of a job's further lease.
type JobClaims struct {
	LeaseID    string            `json:"jti"`
	LicenseID  string            `json:"lic"`
	VendorID   string            `json:"vnd"`
	ProductID  string            `json:"prd"`
	Version    string            `json:"ver"`
	Count      int               `json:"cnt"`
	Attributes map[string]string `json:"atr"`
}

func (c *JobClaims) lease() JobLease {
	return JobLease{ID: c.LeaseID, LicenseID: c.LicenseID, ProductID: c.ProductID, Count: c.Count, Attributes: c.Attributes}
}

func (c *JobClaims) isOf(l *JobLease) bool {
	return c.LeaseID == l.ID && c.ProductID == l.ProductID && c.Count == l.Count
}

// Attributes returns a copy of the vendor's own data in the lease's license, as of the latest heartbeat. Under
// Options.RootKey they are those that the server has signed.
func (l *Lease) Attributes() map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return copyOf(l.attributes)
}

// With returns a copy of the further leases of a job, in the order of CheckoutRequest.With. Heartbeats update their
// attributes, and a replacement (Options.Grace) has new ones.
func (l *Lease) With() []JobLease {
	l.mu.Lock()
	defer l.mu.Unlock()
	with := slices.Clone(l.with)
	for i := range with {
		with[i].Attributes = copyOf(with[i].Attributes)
	}
	return with
}

// noteAttributes takes those of a heartbeat. The caller holds mu.
func (l *Lease) noteAttributes(beat *Beat) {
	l.attributes, l.with = valueOf(beat.Attributes), slices.Clone(l.with) // other heartbeats read the old list
	for _, told := range valueOf(beat.With) {
		if i := slices.IndexFunc(l.with, func(own JobLease) bool { return own.ID == told.ID }); i >= 0 {
			l.with[i].Attributes = told.Attributes
		}
	}
}

// copyOf never returns nil.
func copyOf(attributes map[string]string) map[string]string {
	all := make(map[string]string, len(attributes))
	maps.Copy(all, attributes)
	return all
}

func pointerTo(attributes map[string]string) *map[string]string {
	if len(attributes) == 0 {
		return nil
	}
	return new(attributes)
}

func valueOf[T any](pointer *T) (value T) {
	if pointer != nil {
		return *pointer
	}
	return value
}

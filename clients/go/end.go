package licenseclient

import "time"

// LicenseEnd is the server's warning that the licenses under a lease end within 14 days, or have ended. The zero
// value means that no end is near.
type LicenseEnd struct {
	// At is when they end. No checkout is granted from then on.
	At time.Time `json:"license_ends_at,omitzero"`
	// GraceEndsAt is when heartbeats no longer extend the lease, and get ErrLicenseNotActive.
	GraceEndsAt time.Time `json:"grace_ends_at,omitzero"`
}

// IsZero reports whether no end is near.
func (e LicenseEnd) IsZero() bool { return e.At.IsZero() }

// Equal reports whether two warnings name the same times.
func (e LicenseEnd) Equal(other LicenseEnd) bool {
	return e.At.Equal(other.At) && e.GraceEndsAt.Equal(other.GraceEndsAt)
}

// LicenseEnd returns what the grant or the latest heartbeat has said of the end of the lease's licenses. The
// channel is closed when a heartbeat says something else, as after a renewal or a revocation: call it again then.
func (l *Lease) LicenseEnd() (end LicenseEnd, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.endChanged == nil {
		l.endChanged = make(chan struct{})
	}
	return l.end, l.endChanged
}

// noteEnd takes what a reply says of the end. The caller holds mu.
func (l *Lease) noteEnd(end LicenseEnd) {
	if !end.Equal(l.end) && l.endChanged != nil {
		close(l.endChanged)
		l.endChanged = nil
	}
	l.end = end
}

func (g *grant) licenseEnd() LicenseEnd { return LicenseEnd{g.LicenseEndsAt, g.GraceEndsAt} }
func (b *Beat) licenseEnd() LicenseEnd  { return LicenseEnd{b.LicenseEndsAt, b.GraceEndsAt} }

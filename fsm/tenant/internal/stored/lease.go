package stored

import (
	"iter"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Empty reports whether x holds nothing that needs to be stored.
func (x *Extra) Empty() bool {
	return x.Project == "" && !x.Borrowed && x.IdleMillis == 0 && !x.Reclaimed && x.ShareKey == "" && len(x.RuleUses) == 0 &&
		x.FreeUntilMillis == 0 && x.Uncounted == 0 && !x.Counting && x.Allocations == nil && len(x.Standby) == 0 && x.Kept == 0 && !x.Waited && !x.Orphaned && !x.Declines &&
		x.Surplus == 0 && x.LastMillis == 0 && x.Demoted == 0 && x.Exempt == 0 && x.Weighed == nil && x.Spelled == "" && x.Job.Parts == 0 &&
		x.Restarted == 0 && x.Continued == 0 && x.PriorOverage == 0
}

// InJob returns the position of a lease in its job, or the zero value if it is not part of a job.
func (x *Extra) InJob() Membership {
	if x == nil {
		return Membership{}
	}
	return x.Job
}

// Encode encodes a record into a buffer. Its last fields are left out if they are empty, as in earlier formats.
func (r *Lease) Encode(b []byte, f fsm.Format) []byte {
	b = txn.Append(b[:0], r, f)
	empty := 0
	if f >= 4 && r.Person == "" {
		empty++
	}
	if f >= 3 && r.Version == "" && r.Person == "" {
		empty++
	}
	b[2] -= byte(empty) // the low byte of an array16's length
	return b[:len(b)-empty]
}

// Remembered returns the lease's intent and the time until which it is remembered.
func (r *Lease) Remembered() intents.Stored {
	i := intents.Stored{Intent: r.Intent, Lease: r.ID, Until: calendar.Never, Key: r.Key, ByClient: r.IntentByClient}
	switch {
	case !r.IntentByClient:
		i.Until = r.IssuedMillis + intents.ServerMemory
	case r.End != core.EndNone:
		i.Until = r.EndedMillis + intents.ClientMemory
	}
	return i
}

// ReturnsWithAnyKey reports whether a return comes from the site or machine that borrowed the lease. Such a return may use any key,
// because the original key may be revoked and nobody else can end the lease.
func (r *Lease) ReturnsWithAnyKey(back *license.Return) bool {
	return r.Extra != nil && r.Extra.Borrowed &&
		(back.Settled && r.Fingerprint == back.Caller.Fingerprint || back.Machine != "" && r.Extra.Machine == back.Machine)
}

const (
	// EndedMemory is how long an ended lease is kept, in ms.
	EndedMemory = int64(core.EndedLeaseMemory / time.Millisecond)
	// EndedBuckets is the number of hourly buckets that can hold such leases.
	EndedBuckets = 25 // 24 hours can span 25 hourly buckets
)

// EndedTogether is how many consecutive lease ids share a list of ended leases: leases granted
// in a row tend to end at about the same time.
const EndedTogether = 64

// EndedKey is the key of the list for a lease that ended in the given hour. With id 0, it is
// the tenant's first key in that hour.
func EndedKey(b []byte, hour int64, tenant uint32, id uint64) []byte {
	return layout.Key448(b, layout.PrefixEnded, uint32(hour), tenant, id/EndedTogether)
}

// EndedLeases decodes the leases of a list into r, one at a time. It stops at the first error.
func EndedLeases(list []byte, r *Lease) iter.Seq[error] {
	return func(yield func(error) bool) {
		for len(list) > 0 {
			*r = Lease{} // fields of later formats may be missing
			rest, err := r.UnmarshalMsg(list)
			if !yield(err) || err != nil {
				return
			}
			list = rest
		}
	}
}

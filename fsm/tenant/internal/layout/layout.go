// Package layout names the keys of the tenant machine's records on disk.
package layout

import "encoding/binary"

// The kinds of records. The keys of each begin with a byte of its own; beside it are the rest of the
// key, with sizes in bytes, and the value. All numbers are big endian, so that keys sort
// numerically, and ^ is a complement, which lists the newest first.
//
// Tenants, licenses, keys and the like have numbers in order of creation, from 1; those of users,
// guards and invitations may be reused. An account is a vendor's tenant. month is year × 12 + month
// (January = 0); hour is in Unix hours and day in Unix days. What has no size is text.
const (
	PrefixMeta        = 'M' // metaRecord
	PrefixTenant      = 'T' // tenant(4): tenantRecord, also of one that is removed or away
	PrefixDataKey     = 'k' // tenant(4): the tenant's data key, wrapped
	PrefixLicense     = 'P' // tenant(4) license(4): License
	PrefixPool        = '5' // tenant(4) license(4): stored.Pool of that license's vendor and product
	PrefixLatest      = 'V' // tenant(4) license(4): usage.LatestRecord
	PrefixUsers       = 'v' // see usersKey and additionKey in package usage: usage.UsersRecord of a current period
	PrefixUsage       = 'U' // tenant(4) month(4) license(4): usage.Record of an earlier month
	PrefixHour        = 'u' // tenant(4) license(4) hour(4): usage.Record of an earlier hour
	PrefixDay         = 'd' // tenant(4) license(4) day(4): usage.Record of an earlier day
	PrefixMinClient   = 'w' // tenant(4) number(4): MinClientVersion
	PrefixKey         = 'K' // tenant(4) key(4): Key
	PrefixSpend       = 'S' // tenant(4) key(4): keys.SpendRecord of the latest month charged
	PrefixKeyUse      = 'Y' // tenant(4) key(4): keys.UseRecord
	PrefixGroup       = 'e' // tenant(4) number(8): Group
	PrefixGroupEntry  = '(' // tenant(4) group's number(8) number(8): rules.EntryRecord
	PrefixSeatRules   = 'j' // tenant(4) number(8): SeatRules of a product
	PrefixNamed       = 'x' // tenant(4) number(8): stored.Named
	PrefixMeter       = 'z' // tenant(4) number(8): stored.Meter
	PrefixHold        = '1' // tenant(4) number(8): stored.Hold
	PrefixSeatRequest = '?' // tenant(4) license(4): SeatRequest, the latest
	PrefixWatchers    = '!' // tenant(4) license(4): Watchers
	PrefixLease       = 'L' // tenant(4) lease(8): stored.Lease, live
	PrefixEnded       = 'E' // hour(4) tenant(4) lease/64(8): stored.Lease records, ended in that hour: a list
	PrefixCredit      = 'C' // tenant(4) credit(8): stored.Credit
	PrefixOpenCharge  = 'o' // tenant(4) overage(8): stored.OpenCharge
	PrefixRestart     = '6' // tenant(4) lease(8): stored.Restart
	PrefixBacklog     = '9' // tenant(4) number(8): stored.Backlog
	PrefixOverage     = 'O' // tenant(4) month(4) sequence(8): Overage
	PrefixCharge      = '2' // tenant(4) license(4) place(8): stored.Charge
	PrefixCause       = '3' // tenant(4) overage(8): Cause, first charged by that record
	PrefixBudget      = '4' // tenant(4) number(8): Budget
	PrefixAdjusted    = 'a' // tenant(4) record(8): stored.Adjusted
	PrefixKept        = 'b' // account(4) month(4) tenant 0 license: Kept, of a removed tenant
	PrefixAudit       = 'A' // tenant(4) millis(8) sequence(8): a run of an audit log before format 3, see package auditlog
	PrefixAuditRun    = '8' // tenant(4) millis(8) sequence(8): a run from format 3 on: a list
	PrefixErasure     = ':' // tenant(4) number(8): Erasure

	PrefixUser        = 'W' // tenant(4) user(4): userRecord, including sessions and tokens
	PrefixService     = '+' // tenant(4) number(4): ServiceAccount
	PrefixReads       = ',' // tenant(4): OperatorReads
	PrefixGuard       = 'G' // tenant(4) guard(8): guardRecord
	PrefixInvitation  = 'y' // tenant(4) invitation(8): invitationRecord
	PrefixSignUp      = 'R' // number(8): signUpRecord
	PrefixVoid        = 'f' // request(16): staleAttemptRecord
	PrefixSSO         = 'i' // tenant(4): SSO
	PrefixProvided    = '-' // tenant(4) group(4): ProvidedGroup
	PrefixFormer      = '.' // tenant(4) sequence(8): formerRecord
	PrefixOutbox      = 'X' // sequence(8): Outgoing, pending
	PrefixSchedule    = 'Q' // lane(1) millis(8) sequence(8): receiver(8) of what is due then; in the dead lane, Outgoing
	PrefixDelivery    = 'Z' // tenant(4) ^sequence(8): Outgoing, a webhook delivery, pending or settled
	PrefixEndpoint    = 'H' // tenant(4) endpoint(4): EndpointRecord of a webhook endpoint
	PrefixLink        = 'J' // tenant(4) number(4): linkRecord
	PrefixNotice      = 'N' // tenant(4) number(8): PutNotice
	PrefixRejected    = 'r' // tenant(4) number(8): rejectedRecord
	PrefixGathered    = 'n' // tenant(4) sequence(8): gatheredRecord
	PrefixMailPace    = '^' // account(4) customer: until when(8) its invoices' mails count; without a customer, all of the account's
	PrefixInvoiceHook = 'B' // account(4): InvoiceHook
	PrefixBook        = 'F' // account(4): bookRecord
	PrefixInvoice     = 'I' // account(4) ^month(4) id: Invoice
	PrefixBilled      = 'c' // account(4) license: Billed
	PrefixInvoicing   = '$' // account(4): InvoiceSettings
	PrefixBuyer       = '%' // tenant(4) customer: Buyer
	PrefixCorrections = '&' // account(4) id: SetCorrections of a draft
	PrefixProduct     = 'D' // account(4) product(4): Product
	PrefixContact     = '7' // account(4) tenant: Contact
	PrefixTold        = 'g' // account(4): toldRecord
	PrefixReviewed    = 's' // tenant(4): reviewRecord
	PrefixFingerprint = 'p' // tenant(4) fingerprint(8): Fingerprint
	PrefixHabit       = 'h' // tenant(4) key(4): Habit
	PrefixFact        = 'q' // tenant(4) hash(16): factRecord, see package alerts
	PrefixAlert       = 'l' // tenant(4) alert(8): Alert
	PrefixClientCA    = 't' // tenant(4) number(4): keys.ClientCARecord
	PrefixArriving    = 'm' // tenant(4) sequence(8): Outgoing, pending, of a tenant that moves here; 0: its tenantRecord
)

// Key4 returns the key of a prefix and a number of 4 bytes.
func Key4(prefix byte, a uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{prefix}, a)
}

// Key44 returns the key of a prefix and two numbers of 4 bytes, reusing b.
func Key44(b []byte, prefix byte, a, c uint32) []byte {
	b = binary.BigEndian.AppendUint32(append(b[:0], prefix), a)
	return binary.BigEndian.AppendUint32(b, c)
}

// Key48 returns the key of a prefix and numbers of 4 and 8 bytes, reusing b.
func Key48(b []byte, prefix byte, a uint32, c uint64) []byte {
	b = binary.BigEndian.AppendUint32(append(b[:0], prefix), a)
	return binary.BigEndian.AppendUint64(b, c)
}

// Key444 returns the key of a prefix and three numbers of 4 bytes, reusing b.
func Key444(b []byte, prefix byte, a, c, d uint32) []byte {
	return binary.BigEndian.AppendUint32(Key44(b, prefix, a, c), d)
}

// Key448 returns the key of a prefix and numbers of 4, 4 and 8 bytes, reusing b.
func Key448(b []byte, prefix byte, a, c uint32, d uint64) []byte {
	return binary.BigEndian.AppendUint64(Key44(b, prefix, a, c), d)
}

// Key488 returns the key of a prefix and numbers of 4, 8 and 8 bytes, reusing b.
func Key488(b []byte, prefix byte, a uint32, c, d uint64) []byte {
	return binary.BigEndian.AppendUint64(Key48(b, prefix, a, c), d)
}

// Key8 returns the key of a prefix and a number of 8 bytes.
func Key8(prefix byte, a uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{prefix}, a)
}

// Successor returns the first key after all keys that begin with prefix.
func Successor(prefix []byte) []byte {
	end := append([]byte(nil), prefix...)
	for i := len(end) - 1; i >= 0; i-- {
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
	return []byte{0xFF, 0xFF}
}

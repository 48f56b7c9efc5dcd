package tenant

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// diskKind identifies this machine's disk format.
const diskKind = "license/8"

// The kinds of records. The keys of each begin with a byte of its own; beside it are the rest of the
// key, with sizes in bytes, and the value. All numbers are big endian, so that keys sort
// numerically, and ^ is a complement, which lists the newest first.
//
// Tenants, licenses, keys and the like have numbers in order of creation, from 1; those of users,
// guards and invitations may be reused. An account is a vendor's tenant. month is year × 12 + month
// (January = 0); hour is in Unix hours and day in Unix days. What has no size is text.
const (
	prefixMeta        = 'M' // metaRecord
	prefixTenant      = 'T' // tenant(4): tenantRecord, also of one that is removed or away
	prefixDataKey     = 'k' // tenant(4): the tenant's data key, wrapped
	prefixLicense     = 'P' // tenant(4) license(4): License
	prefixLatest      = 'V' // tenant(4) license(4): latestRecord
	prefixUsers       = 'v' // see usersKey and additionKey: usersRecord of a current period
	prefixUsage       = 'U' // tenant(4) month(4) license(4): usageRecord of an earlier month
	prefixHour        = 'u' // tenant(4) license(4) hour(4): usageRecord of an earlier hour
	prefixDay         = 'd' // tenant(4) license(4) day(4): usageRecord of an earlier day
	prefixMinClient   = 'w' // tenant(4) number(4): MinClientVersion
	prefixKey         = 'K' // tenant(4) key(4): Key
	prefixSpend       = 'S' // tenant(4) key(4): spendRecord of the latest month charged
	prefixKeyUse      = 'Y' // tenant(4) key(4): keyUseRecord
	prefixGroup       = 'e' // tenant(4) number(8): Group
	prefixSeatRules   = 'j' // tenant(4) number(8): SeatRules of a product
	prefixNamed       = 'x' // tenant(4) number(8): namedRecord
	prefixMeter       = 'z' // tenant(4) number(8): meterRecord
	prefixHold        = '1' // tenant(4) number(8): holdRecord
	prefixSeatRequest = '?' // tenant(4) license(4): SeatRequest, the latest
	prefixWatchers    = '!' // tenant(4) license(4): Watchers
	prefixLease       = 'L' // tenant(4) lease(8): leaseRecord, live
	prefixEnded       = 'E' // hour(4) tenant(4) lease/64(8): leaseRecords, ended in that hour: a list
	prefixCredit      = 'C' // tenant(4) credit(8): creditRecord
	prefixOpenCharge  = 'o' // tenant(4) overage(8): openChargeRecord
	prefixOverage     = 'O' // tenant(4) month(4) sequence(8): Overage
	prefixCause       = '3' // tenant(4) overage(8): Cause, first charged by that record
	prefixBudget      = '4' // tenant(4) number(8): Budget
	prefixAdjusted    = 'a' // tenant(4) record(8): adjustedRecord
	prefixKept        = 'b' // account(4) month(4) tenant 0 license: Kept, of a removed tenant
	prefixAudit       = 'A' // tenant(4) millis(8) sequence(8): audit block, see audit.go
	prefixUser        = 'W' // tenant(4) user(4): userRecord, including sessions and tokens
	prefixGuard       = 'G' // tenant(4) guard(8): guardRecord
	prefixInvitation  = 'y' // tenant(4) invitation(8): invitationRecord
	prefixSignUp      = 'R' // number(8): signUpRecord
	prefixVoid        = 'f' // request(16): staleAttemptRecord
	prefixSSO         = 'i' // tenant(4): SSO
	prefixOutbox      = 'X' // sequence(8): Outgoing, pending
	prefixSchedule    = 'Q' // lane(1) millis(8) sequence(8): receiver(8) of what is due then; in laneDead, Outgoing
	prefixDelivery    = 'Z' // tenant(4) ^sequence(8): Outgoing, a webhook delivery, pending or settled
	prefixEndpoint    = 'H' // tenant(4) endpoint(4): endpointRecord of a webhook endpoint
	prefixLink        = 'J' // tenant(4) number(4): linkRecord
	prefixNotice      = 'N' // tenant(4) number(8): PutNotice
	prefixRejected    = 'r' // tenant(4) number(8): rejectedRecord
	prefixGathered    = 'n' // tenant(4) sequence(8): gatheredRecord
	prefixInvoiceHook = 'B' // account(4): InvoiceHook
	prefixBook        = 'F' // account(4): bookRecord
	prefixInvoice     = 'I' // account(4) ^month(4) id: Invoice
	prefixBilled      = 'c' // account(4) license: Billed
	prefixInvoicing   = '$' // account(4): InvoiceSettings
	prefixBuyer       = '%' // tenant(4) customer: Buyer
	prefixCorrections = '&' // account(4) id: SetCorrections of a draft
	prefixProduct     = 'D' // account(4) product(4): Product
	prefixContact     = '7' // account(4) tenant: Contact
	prefixTold        = 'g' // account(4): toldRecord
	prefixReviewed    = 's' // tenant(4): reviewRecord
	prefixFingerprint = 'p' // tenant(4) fingerprint(8): Fingerprint
	prefixHabit       = 'h' // tenant(4) key(4): Habit
	prefixFact        = 'q' // tenant(4) hash(16): factRecord, see lookout.go
	prefixAlert       = 'l' // tenant(4) alert(8): Alert
	prefixClientCA    = 't' // tenant(4) number(4): clientCARecord
	prefixArriving    = 'm' // tenant(4) sequence(8): Outgoing, pending, of a tenant that moves here; 0: its tenantRecord
)

// recordKind describes the records with a given prefix.
type recordKind struct {
	prefix byte
	// tenantAt is the offset of the tenant's number in the key; 0: the record belongs to the
	// group.
	tenantAt int
	// sealed means that the values are encrypted on disk, with the tenant's data key or the
	// group's. This applies to personal data and free text, but not to ids, numbers and
	// prices.
	sealed bool
	// load loads a record into memory when the machine is opened; nil: it stays on disk.
	load func(l *loader, key, value []byte) error
}

// recordKinds has a row for every kind of record, in the order in which they are loaded: a record
// comes after those that it refers to. A record without a row stops the store, so that nothing is
// left unencrypted, or outlives its tenant, by oversight.
var recordKinds = []recordKind{
	{prefix: prefixMeta, load: (*loader).meta},
	{prefix: prefixTenant, tenantAt: 1, sealed: true, load: (*loader).tenant},
	{prefix: prefixDataKey, tenantAt: 1},
	{prefix: prefixLicense, tenantAt: 1, load: (*loader).license},
	{prefix: prefixLatest, tenantAt: 1, load: (*loader).latest},
	{prefix: prefixUsers, tenantAt: 1, sealed: true, load: (*loader).users},
	{prefix: prefixUsage, tenantAt: 1},
	{prefix: prefixHour, tenantAt: 1},
	{prefix: prefixDay, tenantAt: 1},
	{prefix: prefixMinClient, tenantAt: 1, load: (*loader).minClient},
	{prefix: prefixKey, tenantAt: 1, sealed: true, load: (*loader).key},
	{prefix: prefixSpend, tenantAt: 1, load: (*loader).spend},
	{prefix: prefixKeyUse, tenantAt: 1, load: (*loader).use},
	{prefix: prefixGroup, tenantAt: 1, sealed: true, load: (*loader).group},
	{prefix: prefixSeatRules, tenantAt: 1, sealed: true, load: (*loader).seatRules},
	{prefix: prefixNamed, tenantAt: 1, sealed: true, load: (*loader).named},
	{prefix: prefixMeter, tenantAt: 1, sealed: true, load: (*loader).meter},
	{prefix: prefixHold, tenantAt: 1, sealed: true, load: (*loader).hold},
	{prefix: prefixSeatRequest, tenantAt: 1, sealed: true, load: (*loader).seatRequest},
	{prefix: prefixWatchers, tenantAt: 1, sealed: true, load: (*loader).watchers},
	{prefix: prefixLease, tenantAt: 1, sealed: true, load: (*loader).lease},
	{prefix: prefixEnded, tenantAt: 5, sealed: true}, // of the latest, finish loads the intents
	{prefix: prefixCredit, tenantAt: 1, sealed: true, load: (*loader).credit},
	{prefix: prefixOpenCharge, tenantAt: 1, sealed: true, load: (*loader).openCharge},
	{prefix: prefixOverage, tenantAt: 1},
	{prefix: prefixCause, tenantAt: 1, sealed: true, load: (*loader).cause},
	{prefix: prefixBudget, tenantAt: 1, sealed: true, load: (*loader).budget},
	{prefix: prefixAdjusted, tenantAt: 1},
	{prefix: prefixKept, tenantAt: 1, sealed: true},
	{prefix: prefixAudit, tenantAt: 1, sealed: true},
	{prefix: prefixUser, tenantAt: 1, sealed: true, load: (*loader).user},
	{prefix: prefixGuard, tenantAt: 1, sealed: true, load: (*loader).guard},
	{prefix: prefixInvitation, tenantAt: 1, sealed: true, load: (*loader).invitation},
	{prefix: prefixSignUp, sealed: true, load: (*loader).signUp},
	{prefix: prefixVoid, load: (*loader).staleAttempt}, // only a counter, deleted within minutes
	{prefix: prefixSSO, tenantAt: 1, sealed: true, load: (*loader).sso},
	{prefix: prefixOutbox, sealed: true},
	{prefix: prefixSchedule, sealed: true}, // includes failed mails
	{prefix: prefixDelivery, tenantAt: 1, sealed: true},
	{prefix: prefixEndpoint, tenantAt: 1, sealed: true, load: (*loader).endpoint},
	{prefix: prefixLink, tenantAt: 1, sealed: true, load: (*loader).link},
	{prefix: prefixNotice, tenantAt: 1, sealed: true, load: (*loader).notice},
	{prefix: prefixRejected, tenantAt: 1, sealed: true, load: (*loader).rejected},
	{prefix: prefixGathered, tenantAt: 1, sealed: true, load: (*loader).loadGathered},
	{prefix: prefixInvoiceHook, tenantAt: 1, sealed: true, load: (*loader).invoiceHook},
	{prefix: prefixBook, tenantAt: 1, sealed: true, load: (*loader).book},
	{prefix: prefixInvoice, tenantAt: 1, sealed: true},
	{prefix: prefixBilled, tenantAt: 1},
	{prefix: prefixInvoicing, tenantAt: 1, sealed: true},
	{prefix: prefixBuyer, tenantAt: 1, sealed: true},
	{prefix: prefixCorrections, tenantAt: 1, sealed: true},
	{prefix: prefixProduct, tenantAt: 1, load: (*loader).product},
	{prefix: prefixContact, tenantAt: 1, sealed: true},
	{prefix: prefixTold, tenantAt: 1, load: (*loader).told},
	{prefix: prefixReviewed, tenantAt: 1, sealed: true, load: (*loader).reviewed}, // has the facts' salt
	{prefix: prefixFingerprint, tenantAt: 1, sealed: true, load: (*loader).fingerprint},
	{prefix: prefixHabit, tenantAt: 1, load: (*loader).habit},
	{prefix: prefixFact, tenantAt: 1},
	{prefix: prefixAlert, tenantAt: 1, sealed: true, load: (*loader).alert},
	{prefix: prefixClientCA, tenantAt: 1, sealed: true, load: (*loader).clientCA},
	{prefix: prefixArriving, tenantAt: 1, sealed: true},
}

var kindByPrefix = func() (table [256]*recordKind) {
	for i := range recordKinds {
		k := &recordKinds[i]
		if table[k.prefix] != nil {
			panic(fmt.Sprintf("two kinds of records begin with %q", k.prefix))
		}
		table[k.prefix] = k
	}
	return table
}()

// errRecordKind means that a prefix is missing from recordKinds.
var errRecordKind = errors.New("a kind of record without a row in recordKinds")

// scopeOf tells the store which tenant a record belongs to, and whether it is encrypted.
func scopeOf(key []byte) (scope uint32, sealed bool, err error) {
	if len(key) == 0 {
		return 0, false, errRecordKind
	}
	if key[0] == 0 {
		return 0, false, nil // the store's own record
	}
	k := kindByPrefix[key[0]]
	if k == nil || len(key) < k.tenantAt+4 && k.tenantAt > 0 {
		return 0, false, fmt.Errorf("%w: %q", errRecordKind, key)
	}
	if k.tenantAt > 0 {
		scope = binary.BigEndian.Uint32(key[k.tenantAt:])
	}
	return scope, k.sealed, nil
}

func key4(prefix byte, a uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{prefix}, a)
}

func key44(b []byte, prefix byte, a, c uint32) []byte {
	b = binary.BigEndian.AppendUint32(append(b[:0], prefix), a)
	return binary.BigEndian.AppendUint32(b, c)
}

func key48(b []byte, prefix byte, a uint32, c uint64) []byte {
	b = binary.BigEndian.AppendUint32(append(b[:0], prefix), a)
	return binary.BigEndian.AppendUint64(b, c)
}

func key444(b []byte, prefix byte, a, c, d uint32) []byte {
	return binary.BigEndian.AppendUint32(key44(b, prefix, a, c), d)
}

func key448(b []byte, prefix byte, a, c uint32, d uint64) []byte {
	return binary.BigEndian.AppendUint64(key44(b, prefix, a, c), d)
}

func key488(b []byte, prefix byte, a uint32, c, d uint64) []byte {
	return binary.BigEndian.AppendUint64(key48(b, prefix, a, c), d)
}

func key8(prefix byte, a uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{prefix}, a)
}

// successor returns the first key after all keys that begin with prefix.
func successor(prefix []byte) []byte {
	end := append([]byte(nil), prefix...)
	for i := len(end) - 1; i >= 0; i-- {
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
	return []byte{0xFF, 0xFF}
}

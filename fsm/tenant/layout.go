package tenant

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/alerts"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/invoices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/notices"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/vendors"
)

// diskKind identifies this machine's disk format.
const diskKind = "license/8"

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
	{prefix: layout.PrefixMeta, load: (*loader).meta},
	{prefix: layout.PrefixTenant, tenantAt: 1, sealed: true, load: (*loader).tenant},
	{prefix: layout.PrefixDataKey, tenantAt: 1},
	{prefix: layout.PrefixLicense, tenantAt: 1, load: (*loader).license},
	{prefix: layout.PrefixPool, tenantAt: 1, load: (*loader).pool},
	{prefix: layout.PrefixLatest, tenantAt: 1, load: (*loader).latest},
	{prefix: layout.PrefixUsers, tenantAt: 1, sealed: true, load: (*loader).users},
	{prefix: layout.PrefixUsage, tenantAt: 1},
	{prefix: layout.PrefixHour, tenantAt: 1},
	{prefix: layout.PrefixDay, tenantAt: 1},
	{prefix: layout.PrefixMinClient, tenantAt: 1, load: (*loader).minClient},
	{prefix: layout.PrefixKey, tenantAt: 1, sealed: true, load: (*loader).key},
	{prefix: layout.PrefixSpend, tenantAt: 1, load: (*loader).spend},
	{prefix: layout.PrefixKeyUse, tenantAt: 1, load: (*loader).use},
	{prefix: layout.PrefixGroup, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixGroupEntry, tenantAt: 1, sealed: true, load: (*loader).groupEntry},
	{prefix: layout.PrefixSeatRules, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixNamed, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixMeter, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixHold, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixSeatRequest, tenantAt: 1, sealed: true, load: (*loader).seatRequest},
	{prefix: layout.PrefixWatchers, tenantAt: 1, sealed: true, load: (*loader).watchers},
	{prefix: layout.PrefixLease, tenantAt: 1, sealed: true, load: (*loader).lease},
	{prefix: layout.PrefixEnded, tenantAt: 5, sealed: true}, // of the latest, finish loads the intents
	{prefix: layout.PrefixCredit, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixOpenCharge, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixRestart, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixBacklog, tenantAt: 1, sealed: true, load: (*loader).seatRecord},
	{prefix: layout.PrefixOverage, tenantAt: 1},
	{prefix: layout.PrefixCharge, tenantAt: 1},
	{prefix: layout.PrefixCause, tenantAt: 1, sealed: true, load: (*loader).cause},
	{prefix: layout.PrefixBudget, tenantAt: 1, sealed: true, load: (*loader).budget},
	{prefix: layout.PrefixAdjusted, tenantAt: 1},
	{prefix: layout.PrefixKept, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixAudit, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixAuditRun, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixProvided, tenantAt: 1, sealed: true, load: byPart(9, view.users, users.View.LoadGroup)},
	{prefix: layout.PrefixFormer, tenantAt: 1, sealed: true, load: byPart(13, view.users, users.View.LoadFormer)},
	{prefix: layout.PrefixErasure, tenantAt: 1, sealed: true, load: (*loader).erasure},
	{prefix: layout.PrefixUser, tenantAt: 1, sealed: true, load: byPart(9, view.users, users.View.LoadUser)},
	{prefix: layout.PrefixService, tenantAt: 1, sealed: true, load: byPart(9, view.users, users.View.LoadService)},
	{prefix: layout.PrefixReads, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixGuard, tenantAt: 1, sealed: true, load: byPart(13, view.users, users.View.LoadGuard)},
	{prefix: layout.PrefixInvitation, tenantAt: 1, sealed: true, load: byPart(13, view.users, users.View.LoadInvitation)},
	{prefix: layout.PrefixSignUp, sealed: true, load: (*loader).signUp},
	{prefix: layout.PrefixVoid, load: (*loader).staleAttempt}, // only a counter, deleted within minutes
	{prefix: layout.PrefixSSO, tenantAt: 1, sealed: true, load: byPart(5, view.users, users.View.LoadSSO)},
	{prefix: layout.PrefixOutbox, sealed: true},
	{prefix: layout.PrefixSchedule, sealed: true}, // includes failed mails
	{prefix: layout.PrefixMailPace, tenantAt: 1},
	{prefix: layout.PrefixDelivery, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixEndpoint, tenantAt: 1, sealed: true, load: byPart(9, view.delivery, delivery.View.LoadEndpoint)},
	{prefix: layout.PrefixLink, tenantAt: 1, sealed: true, load: (*loader).link},
	{prefix: layout.PrefixNotice, tenantAt: 1, sealed: true, load: byPart(13, view.notices, notices.View.LoadNotice)},
	{prefix: layout.PrefixRejected, tenantAt: 1, sealed: true, load: (*loader).rejected},
	{prefix: layout.PrefixGathered, tenantAt: 1, sealed: true, load: (*loader).loadGathered},
	{prefix: layout.PrefixInvoiceHook, tenantAt: 1, sealed: true, load: byPart(5, view.invoices, invoices.View.LoadInvoiceHook)},
	{prefix: layout.PrefixBook, tenantAt: 1, sealed: true, load: byPart(5, view.invoices, invoices.View.LoadBook)},
	{prefix: layout.PrefixInvoice, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixBilled, tenantAt: 1},
	{prefix: layout.PrefixInvoicing, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixBuyer, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixCorrections, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixProduct, tenantAt: 1, load: byPart(9, view.vendors, vendors.View.LoadProduct)},
	{prefix: layout.PrefixContact, tenantAt: 1, sealed: true},
	{prefix: layout.PrefixTold, tenantAt: 1, load: byPart(5, view.delivery, delivery.View.LoadTold)},
	{prefix: layout.PrefixReviewed, tenantAt: 1, sealed: true, load: byPart(5, view.alerts, alerts.View.LoadReviewed)}, // has the facts' salt
	{prefix: layout.PrefixFingerprint, tenantAt: 1, sealed: true, load: byPart(13, view.alerts, alerts.View.LoadFingerprint)},
	{prefix: layout.PrefixHabit, tenantAt: 1, load: byPart(9, view.alerts, alerts.View.LoadHabit)},
	{prefix: layout.PrefixFact, tenantAt: 1},
	{prefix: layout.PrefixAlert, tenantAt: 1, sealed: true, load: byPart(13, view.alerts, alerts.View.LoadAlert)},
	{prefix: layout.PrefixClientCA, tenantAt: 1, sealed: true, load: (*loader).clientCA},
	{prefix: layout.PrefixArriving, tenantAt: 1, sealed: true},
}

// byPart has a part load its records, whose keys are of a length.
func byPart[V any](length int, narrow func(view) V, load func(v V, key, value []byte) error) func(*loader, []byte, []byte) error {
	return func(l *loader, key, value []byte) error {
		t, _, err := l.keyNumbers(key, length)
		if err != nil {
			return err
		}
		return load(narrow(view{state: l.s, tenant: t}), key, value)
	}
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

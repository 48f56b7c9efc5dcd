package tenant

import (
	"encoding/hex"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A tenant's overage data outlives the tenant in its vendors' accounts: exports and the
// revenue share for past months must not change because a customer has left (ADR 19).

func init() {
	handle(license.OpKeepOverage, (*Machine).applyKeepOverage)
	answer(license.QueryKept, (*question).kept)
}

func keptKey(k *license.Kept, account *tenant) []byte {
	key := append(key44(nil, prefixKept, account.number, k.Month), k.TenantID...)
	return append(append(key, 0), k.LicenseID...)
}

// applyKeepOverage stores the given records. It is idempotent.
func (m *Machine) applyKeepOverage(t *tenant, p *license.KeepOverage) (*license.Ack, error) {
	if _, isVendor := t.name.Vendor(); !isVendor {
		return m.acked(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	for i := range p.Items {
		k := &p.Items[i]
		switch {
		case k.TenantID.Validate() != nil:
			return m.acked(core.InvalidField, core.WhyNotATenantID.In("tenant_id")), nil
		case len(k.LicenseID) > core.MaxIDLength:
			return m.acked(core.InvalidField, core.WhyTooLong.In("license_id")), nil
		}
	}
	for i := range p.Items {
		m.put(keptKey(&p.Items[i], t), &p.Items[i])
		if k := &p.Items[i]; k.LicenseID == "" { // the marker: nobody is left to talk to
			m.store.Delete(contactKey(t, k.TenantID))
		}
	}
	return m.acked(core.OK, ""), nil
}

// kept answers QueryKept. The cursor is the last record's key in hex, without prefix and
// account.
func (q *question) kept(ask *license.ListKept) (*license.KeptPage, error) {
	after, err := hex.DecodeString(ask.Cursor)
	if err != nil || ask.To < ask.From {
		return &license.KeptPage{Code: core.InvalidField}, nil
	}
	page := &license.KeptPage{}
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		lo := key44(nil, prefixKept, v.tenant.number, ask.From)
		if len(after) > 0 {
			lo = append(append(key4(prefixKept, v.tenant.number), after...), 0)
		}
		scan, err = v.store.Scan(lo, successor(key44(nil, prefixKept, v.tenant.number, ask.To)))
		return err
	})
	if err != nil || code != core.OK {
		return &license.KeptPage{Code: code}, err
	}
	last := ""
	for size := pageSize(ask.Limit); err == nil && scan.Next(); {
		if len(page.Items) == size {
			page.Next = last
			break
		}
		var k license.Kept
		if err = decode(&k, scan.Value()); err == nil {
			page.Items = append(page.Items, k)
			last = hex.EncodeToString(scan.Key()[5:])
		}
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

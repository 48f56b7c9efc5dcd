package vendors

import (
	"encoding/hex"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A tenant's overage data outlives the tenant in its vendors' accounts: exports and the
// revenue share for past months must not change because a customer has left (ADR 19).

func init() {
	txn.Handle(&Part, license.OpKeepOverage, (*Txn).applyKeepOverage)
	txn.Answer(&Part, license.QueryKept, queryKept)
}

func keptKey(k *license.Kept, account uint32) []byte {
	key := append(layout.Key44(nil, layout.PrefixKept, account, k.Month), k.TenantID...)
	return append(append(key, 0), k.LicenseID...)
}

// applyKeepOverage stores the given records. It is idempotent.
func (t *Txn) applyKeepOverage(p *license.KeepOverage) (*license.Ack, error) {
	if _, isVendor := t.Name.Vendor(); !isVendor {
		return txn.Ack(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	for i := range p.Items {
		k := &p.Items[i]
		switch {
		case k.TenantID.Validate() != nil:
			return txn.Ack(core.InvalidField, core.WhyNotATenantID.In("tenant_id")), nil
		case len(k.LicenseID) > core.MaxIDLength:
			return txn.Ack(core.InvalidField, core.WhyTooLong.In("license_id")), nil
		}
	}
	for i := range p.Items {
		t.Put(keptKey(&p.Items[i], t.Number), &p.Items[i])
		if k := &p.Items[i]; k.LicenseID == "" { // the marker: nobody is left to talk to
			t.Store.Delete(contactKey(t.Number, k.TenantID))
		}
	}
	return txn.Ack(core.OK, ""), nil
}

// queryKept answers QueryKept. The cursor is the last record's key in hex, without prefix and
// account.
func queryKept(read txn.Reader[View], ask *license.ListKept) (*license.KeptPage, error) {
	after, err := hex.DecodeString(ask.Cursor)
	if err != nil || ask.To < ask.From {
		return &license.KeptPage{Code: core.InvalidField}, nil
	}
	page := &license.KeptPage{}
	var scan *fsm.Scan
	code, err := read(func(v View) (err error) {
		lo := layout.Key44(nil, layout.PrefixKept, v.Number, ask.From)
		if len(after) > 0 {
			lo = append(append(layout.Key4(layout.PrefixKept, v.Number), after...), 0)
		}
		scan, err = v.Store.Scan(lo, layout.Successor(layout.Key44(nil, layout.PrefixKept, v.Number, ask.To)))
		return err
	})
	if err != nil || code != core.OK {
		return &license.KeptPage{Code: code}, err
	}
	last := ""
	for size := txn.PageSize(ask.Limit); err == nil && scan.Next(); {
		if len(page.Items) == size {
			page.Next = last
			break
		}
		var k license.Kept
		if err = txn.Decode(&k, scan.Value()); err == nil {
			page.Items = append(page.Items, k)
			last = hex.EncodeToString(scan.Key()[5:])
		}
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

package tenant

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpSetMinClientVersion, (*Machine).applySetMinClient)
}

// applySetMinClient applies a minimum from a vendor's catalog, unless a newer one is known.
func (m *Machine) applySetMinClient(t *tenant, p *license.MinClientVersion) (*license.Ack, error) {
	f := t.MinClientOf(p.VendorID, p.ProductID)
	switch {
	case f != nil && (reflect.DeepEqual(f.MinClientVersion, *p) || f.AtMillis > p.AtMillis):
		return m.acked(core.OK, ""), nil
	case f == nil && p.MinLibVersion == "" && len(p.Releases) == 0:
		return m.acked(core.OK, ""), nil
	}
	fresh := f == nil
	if fresh {
		f = &keys.MinClient{Number: uint32(len(t.MinClients)) + 1}
	}
	if err := f.Set(*p, m.store.Format()); err != nil {
		return m.acked(core.InvalidField, core.WhyNotAVersion.In("min_lib_version")), nil //nolint:nilerr // a refusal
	}
	if fresh {
		t.AdmitMinClient(f)
	}
	m.put(layout.Key44(nil, layout.PrefixMinClient, t.Number, f.Number), &f.MinClientVersion)
	return m.acked(core.OK, ""), nil
}

func (l *loader) minClient(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	var r license.MinClientVersion
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	if int(number) != len(t.MinClients)+1 {
		return fmt.Errorf("want minimum client version %d of the tenant", len(t.MinClients)+1)
	}
	f := &keys.MinClient{Number: number}
	if err := f.Set(r, fsm.LatestFormat); err != nil {
		return err
	}
	t.AdmitMinClient(f)
	return nil
}

// releaseOf returns the version under which the vendor of a product has registered a program's file,
// or "".
func (t *tenant) releaseOf(product core.ProductID, binary string) string {
	if binary == "" {
		return ""
	}
	for _, l := range slices.Concat(t.Products[product], t.Weighing[product]) {
		if version := l.MinClient().ReleaseOf(binary); version != "" {
			return version
		}
	}
	return ""
}

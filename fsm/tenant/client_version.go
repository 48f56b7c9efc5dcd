package tenant

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpSetMinClientVersion, (*Machine).applySetMinClient)
}

// minClientVersion is the lowest client library version with which a vendor allows one of its
// products to be checked out, and the files of the product's releases, according to the vendor's
// catalog.
type minClientVersion struct {
	license.MinClientVersion
	number   uint32
	version  *license.Version  // nil: any
	releases map[string]string // version by hash of a program's file; nil: none registered

	last        string // the version that lastAllowed is for, by the rules of lastFormat
	lastFormat  fsm.Format
	lastAllowed bool
}

// set applies the catalog's minimum. It fails if the version doesn't parse.
func (f *minClientVersion) set(to license.MinClientVersion, format fsm.Format) error {
	version := (*license.Version)(nil)
	if to.MinLibVersion != "" {
		var err error
		if version, err = license.ParseVersion(to.MinLibVersion, format); err != nil {
			return fmt.Errorf("minimum client version of %s: %w", to.ProductID, err)
		}
	}
	f.MinClientVersion, f.version, f.last, f.lastAllowed = to, version, "", version == nil
	f.releases = nil
	for i := range to.Releases {
		if f.releases == nil {
			f.releases = make(map[string]string)
		}
		for _, file := range to.Releases[i].Files {
			f.releases[file] = to.Releases[i].Version
		}
	}
	return nil
}

// releaseOf returns the version under which the vendor has registered a program's file, or "".
func (f *minClientVersion) releaseOf(binary string) string {
	if f == nil || binary == "" {
		return ""
	}
	return f.releases[binary]
}

// allows reports whether the version sent as X-Lib-Version is high enough. A missing or
// invalid version is below every minimum.
func (f *minClientVersion) allows(library string, format fsm.Format) bool {
	if f == nil || f.version == nil {
		return true
	}
	if f.last != library || f.lastFormat != format {
		v, err := license.ParseVersion(library, format)
		f.last, f.lastFormat, f.lastAllowed = library, format, err == nil && !v.Before(f.version, format)
	}
	return f.lastAllowed
}

// refuses returns the Reason why a library may not check out the license, or "" if it may.
func (l *supply) refuses(library string, format fsm.Format) string {
	switch {
	case l.minClient.allows(library, format):
		return ""
	case library == "":
		return core.WhyClientUnknown.Text(l.minClient.MinLibVersion)
	default:
		return core.WhyClientTooOld.Text(l.minClient.MinLibVersion)
	}
}

func (t *tenant) minClientOf(vendor core.VendorID, product core.ProductID) *minClientVersion {
	for _, f := range t.minClients {
		if f.ProductID == product && f.VendorID == vendor {
			return f
		}
	}
	return nil
}

// admitMinClient applies a minimum to the licenses of its product.
func (t *tenant) admitMinClient(f *minClientVersion) {
	t.minClients = append(t.minClients, f)
	for _, l := range t.products[f.ProductID] {
		if l.VendorID == f.VendorID {
			l.minClient = f
		}
	}
}

// applySetMinClient applies a minimum from a vendor's catalog, unless a newer one is known.
func (m *Machine) applySetMinClient(t *tenant, p *license.MinClientVersion) (*license.Ack, error) {
	f := t.minClientOf(p.VendorID, p.ProductID)
	switch {
	case f != nil && (reflect.DeepEqual(f.MinClientVersion, *p) || f.AtMillis > p.AtMillis):
		return m.acked(core.OK, ""), nil
	case f == nil && p.MinLibVersion == "" && len(p.Releases) == 0:
		return m.acked(core.OK, ""), nil
	}
	fresh := f == nil
	if fresh {
		f = &minClientVersion{number: uint32(len(t.minClients)) + 1}
	}
	if err := f.set(*p, m.store.Format()); err != nil {
		return m.acked(core.InvalidField, core.WhyNotAVersion.In("min_lib_version")), nil //nolint:nilerr // a refusal
	}
	if fresh {
		t.admitMinClient(f)
	}
	m.put(layout.Key44(nil, layout.PrefixMinClient, t.number, f.number), &f.MinClientVersion)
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
	if int(number) != len(t.minClients)+1 {
		return fmt.Errorf("want minimum client version %d of the tenant", len(t.minClients)+1)
	}
	f := &minClientVersion{number: number}
	if err := f.set(r, fsm.LatestFormat); err != nil {
		return err
	}
	t.admitMinClient(f)
	return nil
}

// releaseOf returns the version under which the vendor of a product has registered a program's file,
// or "".
func (t *tenant) releaseOf(product core.ProductID, binary string) string {
	if binary == "" {
		return ""
	}
	for _, l := range slices.Concat(t.products[product], t.weighing[product]) {
		if version := l.minClient.releaseOf(binary); version != "" {
			return version
		}
	}
	return ""
}

package keys

import (
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// MinClient is the lowest client library version with which a vendor allows one of its
// products to be checked out, and the files of the product's releases, according to the vendor's
// catalog.
type MinClient struct {
	license.MinClientVersion
	Number   uint32
	version  *license.Version  // nil: any
	releases map[string]string // version by hash of a program's file; nil: none registered

	last        string // the version that lastAllowed is for, by the rules of lastFormat
	lastFormat  fsm.Format
	lastAllowed bool
}

// Set applies the catalog's minimum. It fails if the version doesn't parse.
func (f *MinClient) Set(to license.MinClientVersion, format fsm.Format) error {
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

// ReleaseOf returns the version under which the vendor has registered a program's file, or "".
func (f *MinClient) ReleaseOf(binary string) string {
	if f == nil || binary == "" {
		return ""
	}
	return f.releases[binary]
}

// allows reports whether the version sent as X-Lib-Version is high enough. A missing or
// invalid version is below every minimum.
func (f *MinClient) allows(library string, format fsm.Format) bool {
	if f == nil || f.version == nil {
		return true
	}
	if f.last != library || f.lastFormat != format {
		v, err := license.ParseVersion(library, format)
		f.last, f.lastFormat, f.lastAllowed = library, format, err == nil && !v.Before(f.version, format)
	}
	return f.lastAllowed
}

// Refuses returns the Reason why a library may not check out the product, or "" if it may.
func (f *MinClient) Refuses(library string, format fsm.Format) string {
	switch {
	case f.allows(library, format):
		return ""
	case library == "":
		return core.WhyClientUnknown.Text(f.MinLibVersion)
	default:
		return core.WhyClientTooOld.Text(f.MinLibVersion)
	}
}

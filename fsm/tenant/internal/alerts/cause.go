package alerts

import (
	"net/netip"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// One cause is one alert. What follows says which causes are the same, for the findings of one review
// as for a tenant's alerts.

// kind is what the limits on messages and on kept alerts go by, so that a flood of one kind hides no other.
type kind struct {
	rule core.AlertRule
	news license.News
	// private is whether a new address is of a private network, where they come and go with every desk.
	private bool
	// fleet is whether the key's hostnames say nothing. Its theft would otherwise look like a laptop that has moved.
	fleet bool
}

func kindOf(a *license.Alert) kind {
	k := kind{rule: a.Rule, news: a.News, fleet: a.Fleet}
	if moved(a) {
		_, k.private = networkOf(a.Address)
	}
	return k
}

// moved reports whether an alert is about a new address.
func moved(a *license.Alert) bool {
	return a.Rule == core.AlertNewLogin || a.News&license.NewAddress != 0
}

// sharedSpace is that of RFC 6598, which clusters and VPNs use like a private one.
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// networkOf returns the network of an address, and whether it is a private one. What is no address has none.
func networkOf(text string) (network netip.Prefix, private bool) {
	address, _ := netip.ParseAddr(text)
	address = address.Unmap()
	private = address.IsPrivate() || address.IsLoopback() || address.IsLinkLocalUnicast() || sharedSpace.Contains(address)
	bits := 24
	if address.Is6() {
		bits = 48
	} else if private {
		bits = 16
	}
	network, _ = address.Prefix(bits) // the bits fit
	return network, private
}

// origin returns the network of a key's new address, and none for other alerts. What comes from one network
// neither counts in an alert about another nor uses up its messages.
func origin(a *license.Alert) (network netip.Prefix) {
	if a.News&license.NewAddress != 0 {
		network, _ = networkOf(a.Address)
	}
	return network
}

func sameSubject(a, b *license.Alert) bool {
	return a.Subject == b.Subject && (a.Rule == b.Rule || a.Rule.OfSeats() && b.Rule.OfSeats())
}

// sameCause returns the alert that counts what was found, or nil if that deserves its own.
func sameCause(alerts []*license.Alert, found *license.Alert) *license.Alert {
	if found.Rule == core.AlertNewSource || found.Rule == core.AlertNewLogin {
		return samePlace(alerts, found)
	}
	for _, a := range slices.Backward(alerts) {
		if sameSubject(a, found) && a.Status != core.AlertResolved {
			return a
		}
	}
	return nil
}

// samePlace is sameCause for a key or a user in a new place. Another kind of news is another alert, and so
// is another new address, up to core.MaxAddressAlerts: beyond that it is a key that roams within a network,
// a user who travels, or the users or workstations of a company that has a new address.
func samePlace(alerts []*license.Alert, found *license.Alert) *license.Alert {
	var ofSubject, ofAddress []*license.Alert // of the same kind, the latest first
	its := kindOf(found)
	desks := found.News == license.NewAddress && !found.Fleet && found.Hostname != "" // machines that their keys know
	for _, a := range slices.Backward(alerts) {
		switch {
		case a.Rule != found.Rule || a.Status == core.AlertResolved || found.LastMillis >= a.LastMillis+alertMemory:
		case a.Subject == found.Subject && a.Address == found.Address && found.News&^a.News == 0:
			return a
		case a.Subject != found.Subject && a.Address != found.Address && !(desks && its.private), kindOf(a) != its, origin(a) != origin(found):
		case a.Subject == found.Subject:
			ofSubject = append(ofSubject, a)
		case a.Rule == core.AlertNewLogin || desks:
			ofAddress = append(ofAddress, a)
		}
	}
	switch {
	case len(ofSubject) >= core.MaxAddressAlerts, len(ofSubject) > 0 && !moved(found):
		return ofSubject[0]
	case len(ofAddress) >= core.MaxAddressAlerts:
		return ofAddress[0]
	}
	return nil
}

// level orders the stages of an alert that can rise.
func level(a *license.Alert) int64 {
	switch a.Rule {
	case core.AlertOverage:
		return a.Value
	case core.AlertSeatsRefused:
		return 101 // beyond all overage seats
	case core.AlertLicenseEnds:
		return -announcedDays(a.Value)
	default:
		return 0
	}
}

// absorb adds what was found to the alert of its cause, and reports whether that has risen. The facts of
// a confidential alert are evidence, and stay.
func absorb(a, found *license.Alert) (risen bool) {
	before, now := level(a), level(found)
	if a.LastMillis = max(a.LastMillis, found.LastMillis); a.Rule.OfSeats() {
		a.Value = max(a.Value, found.Value)
	} else if now >= before {
		a.Value, a.Usual = found.Value, found.Usual
	}
	switch {
	case now < before:
		return false
	case now > before:
		a.Rule, a.Count = found.Rule, 0
	}
	if a.Count += found.Count; !a.Rule.Confidential() {
		a.KeyID, a.LicenseID, a.ProductID, a.User, a.Asker = found.KeyID, found.LicenseID, found.ProductID, found.User, found.Asker
		a.Hostname, a.Address, a.Fingerprint = found.Hostname, found.Address, found.Fingerprint
	}
	return now > before
}

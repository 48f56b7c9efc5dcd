package supply

import "github.com/cloudlicenses/cloudlicenses/fsm/license"

// An add-on without committed seats that states no named users serves those of the license beside it, and adds no places.
// The format is looked at on each use, because a switch surveys no pool.
const addOnsShareNames Behavior = 6

func (t *Table) has(b Behavior) bool { return Behavior(*t.Format) >= b }

func (l *License) sharesNames() bool {
	return l.CommitQty == 0 && l.Inherited&license.AmendNamedUsers != 0
}

// ForNamed reports whether a license serves only named users.
func (l *License) ForNamed() bool {
	if l.sharesNames() && l.defers(license.AmendNamedUsers) && l.line.table.has(addOnsShareNames) {
		l = l.line.lead
	}
	return l.Seats.NamedUsers > 0
}

// OwnPlaces returns how many named users a license adds to those of the others.
func (l *License) OwnPlaces() int {
	if l.sharesNames() && l.line.table.has(addOnsShareNames) {
		return 0
	}
	return int(l.Seats.NamedUsers)
}

// countPlaces returns the places of the licenses in force. Add-ons that share names and outlast their license go on with its places.
func (p *Line) countPlaces() int {
	own, left := 0, 0
	for _, l := range p.force {
		if !l.sharesNames() {
			own += int(l.Seats.NamedUsers)
		} else if !l.defers(license.AmendNamedUsers) {
			left = max(left, int(l.Seats.NamedUsers))
		}
	}
	return max(own, left)
}

// MaxNamed returns how many named users the pool may have.
func (p *Line) MaxNamed() int {
	if p.named != p.stated && !p.table.has(addOnsShareNames) {
		return p.stated
	}
	return p.named
}

package people

// In format 4 only a provisioned user has a local part, and keeps it while disabled. Until the format rises, an Index holds
// everybody twice: as format 4 sees them, and as later formats do. So the rise takes no work and rewrites no record.

// FollowsActiveUsers reports whether every user has a local part, which belongs to the one active user who has it.
func (x *Index) FollowsActiveUsers() bool { return x.Format != nil && *x.Format >= 5 }

// register returns the one of the format in force.
func (x *Index) register() *register {
	if x.FollowsActiveUsers() {
		return &x.latest
	}
	return &x.format4
}

// PlaceInFormat4 is Place for a person as format 4 sees them. There, Removed also finds them by the provider's ID.
func (x *Index) PlaceInFormat4(p *Person, sign int64) {
	if x.FollowsActiveUsers() {
		x.format4 = register{}
		return
	}
	x.format4.place(p, sign)
	if p != nil && p.ExternalID != string(p.ID) {
		x.format4.placeRemoved(p.ExternalID, p, sign)
	}
}

// singlePeriod returns the time in which a name meant a person. That of its first holder has no beginning, and that of its last no end.
func (x *Index) singlePeriod(p *Person, name *Name) (fromMillis, untilMillis int64) {
	untilMillis = forever
	last := x.Is(name.Text, p)
	for _, other := range x.on(name.Text) {
		switch {
		case other.by == p, last && (other.end() == forever || other.UntilMillis == Undated && name.SinceMillis == 0):
		case !last && other.SinceMillis >= name.SinceMillis:
			untilMillis = min(untilMillis, other.SinceMillis)
		default:
			fromMillis = max(fromMillis, name.SinceMillis, other.end())
		}
	}
	return fromMillis, untilMillis
}

// atBySinglePeriods returns whom a name meant at a time, or nil.
func (x *Index) atBySinglePeriods(name string, millis int64) *Person {
	for _, c := range x.on(name) {
		if from, until := x.singlePeriod(c.by, c.Name); from <= millis && millis < until {
			return c.by
		}
	}
	return nil
}

package tenant

// offboardsPlacesByName reports whether offboarding misses a named place whose name has gone to somebody else.
func (t *tenant) offboardsPlacesByName() bool { return !t.users.Names.FollowsActiveUsers() }

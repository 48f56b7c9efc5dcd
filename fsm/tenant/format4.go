package tenant

// offboardsPlacesByName reports whether offboarding misses a named place whose name has gone to somebody else.
func (t *tenant) offboardsPlacesByName() bool { return !t.users.Names.FollowsActiveUsers() }

// keysByAnyUse reports whether a person's key can be a name with only leases, although another of their names has been charged.
func (t *tenant) keysByAnyUse() bool { return !t.users.Names.FollowsActiveUsers() }

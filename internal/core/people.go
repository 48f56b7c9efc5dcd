package core

// Limits of what an identity provider provisions, and about people who leave.
const (
	// MaxProvidedGroups bounds the groups that a provider provisions (400).
	MaxProvidedGroups = 10_000
	// MaxProvidedPage bounds a page of provisioned users or groups.
	MaxProvidedPage = 1000
	// MaxProfileBytes bounds the attributes that are kept of a provisioned user, as JSON (400).
	MaxProfileBytes = 2048
	// MaxMembersAtOnce is how many members of a group one command changes.
	MaxMembersAtOnce = 500
	// OwnerKeptDays is how long Today shows that the provider has failed to take the last owner away.
	OwnerKeptDays = 30
	// MaxClaimedGroups bounds the groups of a single sign-on; with more, none counts as stated.
	MaxClaimedGroups = 20_000

	// MaxFormerUsers is of how many addresses a tenant remembers that their users are gone; the oldest is forgotten first.
	MaxFormerUsers = 200_000
	// MaxEarlierNames is how many of a user's earlier addresses and login names can match a pattern. Format 3 keeps no more.
	MaxEarlierNames = 10
	// MaxNames is how many names of a person are kept, the latest first.
	MaxNames = 128
	// MaxFormerNames takes the place of MaxFormerUsers from format 4 on, where a leaver has up to three names.
	MaxFormerNames = 300_000
	// MaxNamesakes is how many of the people who have or had one name count for it.
	MaxNamesakes = 16
	// MaxLeaverNames bounds the names that are given for one person (422).
	MaxLeaverNames = 20
	// MaxBelongings bounds a list of what a person holds and has made.
	MaxBelongings = 10_000
)

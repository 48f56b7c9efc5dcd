package shard

// Single steps, for the tests that use package shardtest.
var (
	TendMembers     = (*Shard).tendMembers
	FollowPlacement = (*Shard).followPlacement
	AddEntry        = (*Shard).addEntry
	Rekeyed         = (*Shard).rekeyed
	Succeed         = (*Shard).succeed
)

package shard

// TendMembers is one pass of KeepPlaced, for the tests that use package shardtest.
var TendMembers = (*Shard).tendMembers

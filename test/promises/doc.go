// Package promises tests what customers may rely on, whichever features meet and however much time passes.
//
//	S1  No grant takes the live seats of a product past what its licenses in force allow.
//	S2  A renewal changes nothing for those at work: a contract that is cut in two grants and charges what the whole does.
//	S3  After its license's grace no lease is extended.
//	S4  A free seat goes to somebody who may have it. An administrator sees what keeps a seat, and can end it.
//	S5  Taking a right away never gives one, and what is unknown about a person is not "in no group".
//	M1  Overage is use above the commitment.
//	M2  A crash, a retry or an outage adds no use.
//	C1  A restart, a snapshot, a move or an upgrade loses nothing.
//
// Package books, below this one, tests M3 to M5: deals, corrections, and numbers across restores.
//
// With weights all of this holds in units, and the runs add up to the leases. A job has all of its products or none, ends as a
// whole, and is served once the holders have left. A product's limits, reservations, caps and overage span its pools.
//
// A seed gives a history: steps of programs, of a vendor, of a tenant's administrator and of the cluster. A tenant
// machine lives through it. The judges know what was sent, the replies and the public lists. They share no code with
// the machine, and where a promise leaves the machine a choice, they accept every choice.
// A history that breaks a promise is shrunk to the steps that matter, and printed with its replies.
//
// Of the limits of M2 that docs/reference/overage.md lists, histories reach three, which the judges allow: an included use that is taken back
// in a later month is not passed on to another charge, a dead lease counts at its last weight, and a program that started again before the upgrade to format 3 counts twice.
//
//	go test ./test/promises                                    # a few hundred seeds
//	go test ./test/promises -run TestPromises -seeds 10000     # more
//	go test ./test/promises -run TestPromises -weights         # all of them with weights and jobs
//	go test ./test/promises -run TestPromises -seed 42 -seeds 1
//	go test ./test/promises -run TestOutages -outages 5000     # each against a twin whose line stays up
package promises

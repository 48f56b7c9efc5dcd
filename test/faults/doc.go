// Command faults runs real server processes, hurts them, and checks that they
// kept every promise of the contract.
//
// It starts three (or five) `cloudlicenses server` processes with data folders
// of their own, has clients check seats out and return them through random
// nodes while a nemesis hurts one thing after another from a printed seed, and
// then judges two things: each pool's history must be linearizable against the
// seat table (Porcupine), and every replica must hold exactly what was
// acknowledged: each lease, each overage use, each audit record, once. All the
// time, in each group, a reader at every node compares linearizable reads with a
// counter whose value is known (gauge.go). Other clients wait in queues, borrow,
// and use reserved, limited, shared and lingering seats (seats*.go), or work while
// a vendor amends, adds to and revokes their licenses and moves their product into
// tokens and back (contracts.go), or take several products at once, some of them
// by weights (jobs.go).
//
// It speaks only what the outside can speak: the command line, the HTTP API
// and the admin address. The seat table is written anew here, so that a
// mistake in the product's own is not copied into its judge.
//
//	go run ./test/faults --seed 7 --duration 3m
//	go run ./test/faults --prove     # are planted bugs caught?
//	go run ./test/faults --netns     # partitions too (root)
//	go run ./test/faults --secure    # with certificates, and keys that are replaced
//	go run ./test/faults --aged      # counters wrap and connections expire within seconds
//	go run ./test/faults --netns --sync 40ms --round-trip 20ms --slow-node --wrong-clock
//	go run ./test/faults --only lost-write-back,swap-addresses
//
// What is hurt, by file:
//
//	nemesis.go     processes that are killed, paused and drained
//	restarts.go    starts that are stopped half-way, and many in a row
//	addresses.go   nodes that move, swap addresses and take over those of others
//	members.go     nodes that operators drain, remove and add; backups
//	halt.go        a machine that panics, and the runbook's way out (--plant machine-panic)
//	restore.go     a backup that becomes a second cluster, which is judged as well
//	keys.go        keys and certificates that are replaced (--secure, --netns)
//	clocks.go      clocks that are off and that jump
//	disk.go        calls that fail or stall, and a death at one of them (strace)
//	slow.go        disks that pause, hang or are throttled
//	writeback.go   a disk that loses what was written (root)
//	starve.go      processors that are elsewhere (root)
//	partitions.go  links that are cut, one way or both, and answers that are late (--netns)
//
// conditions.go has what is wrong for a whole run, and judges the time without service.
//
// A seed fixes the faults, not each interleaving. Each fault is observed from
// outside: the report tells how many took effect, by kind, and which kinds never
// did. A run in which none took effect fails, and so does one that ends with an
// undecided history.
package main

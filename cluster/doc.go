// Package cluster is one node and its Raft groups. Bytes in, bytes out: it hosts a [Machine] for each group, and never
// learns what a command means. No identifier here names a tenant.
//
// A [Node] has at most one replica (type group) of each Raft group. Group 0 is the directory, of which every node has a
// replica. The others are the license groups. To follow a command, read route.go, batch.go and apply.go. To see how a
// replica is put together, read startRaft in group.go.
//
// # Words
//
//   - A node is a process with a data folder. Gossip knows it as a member, a peer is the connection to it, and a stranger
//     is a node of another cluster.
//   - An incarnation numbers the data folders that a node has had.
//   - Office is leadership. A leader answers only after it has opened its term with a command of its own.
//   - A history lists a log's reigns, the runs of entries that one leader wrote, and a chronicle keeps it. The past is
//     something else: what a node has observed of the cluster.
//   - A patience is how long something is waited for. A stretch is a factor of the election timeout.
//
// # Files
//
// What callers use:
//
//	api.go, errors.go  Config, replies, statuses, and what each error says about a command's outcome
//	machine.go         the state machine that a group hosts
//	node.go            start, readiness, shutdown
//	health.go          whether this node can serve
//	limits.go          limits and intervals
//
// A command, and a read:
//
//	route.go             to the local replica, or forwarded to the leader
//	group.go             a replica: opening it, opening a leader's term, committing
//	batch.go, linger.go  commands become log entries; those in no hurry wait up to 10 ms to share one
//	entry.go             an entry's bytes
//	grouplog.go          the log as Raft sees it; package raftlog has it on disk, with terms and votes
//	apply.go, rest.go    entries reach the machine once they are durable, several at a time on a busy follower
//	read.go              a leader confirms that it still leads, and a follower knows how stale it is
//
// Between nodes:
//
//	port.go, keys.go          the one TCP port: its handshake, join tokens and gossip keys
//	port_stream.go            a group's own Raft connections
//	pipelines.go              the connection that all groups' entries share; package raftpipe has its protocol
//	transport_*.go, vouch.go  the layers around Raft's transport (see below), and a follower's wait for its disk
//	peer.go, peer_watch.go    requests that aren't Raft's, such as forwarding: their frames, and the calling side
//	serve.go                  the answering side of those requests
//	wire.go, control.go       the encodings of their payloads
//	status.go, ask.go         what leaders announce, what replicas report, and questions to all nodes (Ask)
//	progress.go               deadlines that move while a transfer makes progress
//
// Membership:
//
//	gossip.go     who is there, and what each node says of itself
//	identity.go   which node and cluster a data folder belongs to
//	form.go       founding a cluster; joining as a learner, also after losing the data folder; becoming a voter
//	strangers.go  what happens when two clusters meet
//	placement.go  changes to which nodes hold a group, and to which data folders may be used
//	replicas.go   opening and dropping replicas to match
//	format.go     the format that the nodes of two releases share
//	switch.go     data and nodes of releases that are too old for that
//
// Who leads:
//
//	pulse.go            the tick that drives all groups' heartbeats and checks
//	election.go         election timeouts; local.go has those of nodes in one process
//	starvation.go       longer timeouts while a node is short of processor time; lease.go keeps its leaders in office
//	fitness.go          handicaps: why a replica should not lead
//	clock.go, speed.go  two handicaps: a wrong clock, and a slow or stuck disk
//	handover.go         passing leadership to a fitter replica
//
// Snapshots and disk space:
//
//	snapstore.go, snapstream.go  a snapshot on disk, and on the wire
//	compact.go                   when a snapshot is taken and the log is cut
//	forget.go                    erasing deleted data from the log, the snapshots and the machine
//	transfers.go                 whether a snapshot may be sent, and keeping the log meanwhile
//	space.go, claim.go           the disk's reserve, and how background work and incoming snapshots ask for space
//
// Faults, and the ways back:
//
//	history.go, compare.go  detecting logs that have diverged after a start from an old copy of a folder
//	halt.go, skip.go        a replica that stops after a panic, and skipping the entry
//	damage.go, rebuild.go   a replica with a damaged file, and replacing it
//	capture.go              the state for a backup
//	restore.go, recover.go  a new cluster from a backup, or from one node's folder
//
// For operators and tests:
//
//	metrics*.go, trace.go, logging.go  telemetry
//	past.go                            the states that this node has observed, for incidents
//	readlog.go                         a folder's log, for debugging
//	plant_early.go                     a planted bug; plant.On marks the others, and is never true in a normal build
//
// # The transport
//
// The log takes a command before its write is durable (docs/adr/0010), and hashicorp/raft has gaps of its own
// (docs/adr/0023). Four layers around raft.NetworkTransport make up for both. Each embeds the next, so a call that it
// doesn't override passes through. From Raft to the network:
//
//  1. electionTransport (transport_election.go). A request for a vote waits until the entry that it names is durable.
//     A slow voter is asked again while the election lasts. A node whose disk is stuck sends no heartbeats or pre-votes.
//     After a pause of this process, pre-votes wait for the leader to be heard.
//  2. sharedTransport (transport_shared.go). Pipelined entries of all groups take one connection to each follower,
//     with layer 4's limit on the commit index. Raft gets incoming calls from here, and vouch.go holds back their answers.
//  3. leaderTransport (transport_leader.go). If a heartbeat's answer is late and the voter has answered recently, Raft is
//     told that it succeeded, so a busy machine costs no election. Safety doesn't rest on that: confirm, in read.go, sends
//     its own heartbeats through layer 4.
//     A snapshot is sent only if it is needed, undamaged, and fits on the follower's disk.
//  4. cappedTransport (transport_capped.go). No follower hears of a commit index past what is durable here, or past the
//     call's last entry. No heartbeat changes Raft's state outside its main goroutine. A node that is out of reach is
//     tried again before Raft backs off. If a follower refuses entries that it has compacted, the call is repeated from
//     its last entry. A pipelined call that says nothing new is not sent.
//
// Two more guards make up for the early write. A follower acknowledges a call only when its disk has the entries (vouch.go), and
// a machine gets an entry only when its own node's disk has it (apply.go). docs/adr/0023 lists the
// other guards against the library's gaps.
package cluster

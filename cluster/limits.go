package cluster

import (
	"time"
)

// The engine's own limits and intervals. docs/adr notes which values were measured.
const (
	// MaxGroups bounds the number of license groups in a cluster, MaxReplicas the replicas of
	// a group.
	MaxGroups   = 1024
	MaxReplicas = 9

	// maxEntryCommands and maxEntryBytes bound one batch, that is one log entry.
	maxEntryCommands = 1024
	maxEntryBytes    = 128 << 10
	// entriesInFlight is how many batches of a group may be in flight at once. Each leaves at least entryGap
	// after the one before it, except that the second leaves as soon as it has secondEntryCommands commands.
	entriesInFlight     = 8
	entryGap            = 500 * time.Microsecond
	secondEntryCommands = 128
	// maxWaiting bounds the commands of a group that wait for a batch; beyond it callers get
	// ErrOverloaded.
	maxWaiting = 64 << 10
	// maxWaitingBytes bounds their total size.
	maxWaitingBytes = 64 << 20

	// ElectionTimeout is the default of Raft's heartbeat and election timeout, and the shortest in use.
	ElectionTimeout = 200 * time.Millisecond
	// leaderStretch stretches a leader's own timeouts, which set the pace of Raft's own
	// heartbeats: one every 100–200 ms. The node's pulse sends heartbeats earlier than that,
	// for all groups together, so that an idle node wakes up less often; Raft's own remain for
	// when its main loop is waiting for the disk. Followers wait 200–400 ms for a heartbeat or
	// entries. On a slow disk that wait is common, so slowLeaderStretch leaves a margin.
	leaderStretch     = 5
	slowLeaderStretch = 3
	// answerPatience is how long a heartbeat waits for a voter's answer before the voter's
	// last answer stands in for it, if that is recent enough (see leaderStretch). It is much
	// shorter than an election.
	answerPatience = 20 * time.Millisecond
	// heartbeatsInFlight bounds the unanswered heartbeats to a voter.
	heartbeatsInFlight = 3
	// pooledConnections is how many of a group's connections to a peer are kept: enough for Raft's heartbeats, those of
	// confirm, and one other call. When answers are late, all are in use, and each one beyond would cost a handshake.
	pooledConnections = 2*heartbeatsInFlight + 1
	// directoryStretch stretches the directory's election timeouts.
	directoryStretch = 2
	// confirmPatience is how long a leader waits for the voters to confirm it.
	confirmPatience = time.Second
	// commitTimeout is how long Raft waits (at most twice that) before it sends followers a
	// commit index in a call of its own; see sentIndexes.
	commitTimeout = 200 * time.Millisecond
	// raftTimeout bounds one Raft call to a peer. Raft allows a snapshot this long per
	// snapshotScale bytes, which leaves it to callerConn to end one that stalls.
	raftTimeout   = 2 * time.Second
	snapshotScale = 1 << 10
	// The receiver of a snapshot has installPatience to answer, and a second more per installRate
	// bytes. It writes, syncs and opens a whole database, and starting over helps nobody.
	installPatience = time.Minute
	installRate     = 1 << 20
	// stallLimit is how long a peer may be silent in the middle of a request, or while it is probed.
	stallLimit = 3 * time.Second
	// writeStallLimit is how long a peer may read nothing. It may be waiting for its disk.
	writeStallLimit = 15 * time.Second
	// probeInterval is how often a forwarding connection is probed.
	probeInterval = time.Second
	// unreachPatience is how long replication to an unreachable peer is retried, every
	// unreachPause, before Raft is told of a failure.
	unreachPatience = time.Minute
	unreachPause    = 100 * time.Millisecond
	// maxCallsInFlight bounds the unanswered calls of a replication pipeline. The batcher
	// keeps only entriesInFlight in flight, but with the library's default of 2 its pipeline
	// can deadlock when it is aborted.
	maxCallsInFlight = 130
	// maxAppendEntries bounds the entries in one AppendEntries call.
	maxAppendEntries = 32
	// logCacheEntries is the number of recent entries kept in memory.
	logCacheEntries = 256

	// 1/trailingShare of the log that a group writes between two snapshots is kept for followers that lag.
	trailingShare = 4
	// snapshotEntries bounds the number of entries between two snapshots, for when they are
	// small.
	snapshotEntries = 1 << 20

	// idleAnnounce is how often a leader announces its applied index when idle; while the
	// index grows, it does so every TickInterval.
	idleAnnounce = 500 * time.Millisecond
	// leaderSilence is after how long without an announcement a group counts as without leader on
	// nodes that have no replica of it.
	leaderSilence = 10 * idleAnnounce
	// longPause is how long this process must have been paused for leases to get a fresh
	// start.
	longPause = 5 * time.Second
	// clockInterval is how often the peers' clocks are queried, and firstClockInterval how
	// often until the first of them has answered.
	clockInterval      = 2 * time.Second
	firstClockInterval = 50 * time.Millisecond
	// clockPatience is how long a jump of the wall clock is distrusted, and clockPause how
	// long a leader whose clock is off waits between attempts to hand its group over.
	clockPatience = 2 * time.Minute
	clockPause    = time.Second
	// spaceInterval is how often free disk space is checked.
	spaceInterval = time.Second
	// smallShare: below 1/smallShare of the reserve, even commands that create nothing new are
	// refused.
	smallShare = 4
	// roomPause is how long a leader that is short of disk space waits between attempts to
	// hand its group over: a handover blocks all proposals. If none began, it waits only clockPause.
	roomPause = 10 * time.Second

	// dialTimeout bounds connecting to a peer, and callTimeout a control call that has no
	// deadline of its own.
	dialTimeout = time.Second
	callTimeout = 3 * time.Second
	// commitsTimeout bounds a control call for which a leader commits several entries, perhaps on slow disks.
	commitsTimeout = 30 * time.Second
	// handshakeTimeout bounds the handshake of a new incoming connection.
	handshakeTimeout = 5 * time.Second
	// maxOnWay is how long a request may have been in transit and still be executed. It is
	// longer than a checkout waits, and far shorter than machines remember request ids
	// (RequestIDMemory, 60 s).
	maxOnWay = 10 * time.Second
	// maxDrift is how late or early frames may keep seeming before their connection is closed. If one clock
	// has drifted, or stood still in a suspend, all further frames would seem so, too.
	maxDrift = 2 * time.Second
	// connectionLife is when a forwarding connection is replaced. That keeps the drift small.
	connectionLife = time.Hour
	// maxFrameBytes bounds a frame between nodes.
	maxFrameBytes = 64 << 20

	// openedAtOnce is how many license groups a starting node opens at a time. Each takes some twenty syncs in a row.
	openedAtOnce = 16
	// catchUpPatience bounds how long a starting node waits for its replicas to be up to date
	// before it serves anyway.
	catchUpPatience = 20 * time.Second
	// maxLag is how long a replica may lack committed entries before it is reported as behind.
	maxLag = 5 * time.Second
	// learnerWrites is how many of its own writes a learner may be behind, and still get its vote.
	learnerWrites = 8
	// maxApply is how long a machine may take for one entry before its group counts as stalled.
	maxApply = 2 * time.Second
	// rejoinInterval is how often missing nodes are contacted by gossip.
	rejoinInterval = 5 * time.Second
	// lonelyWarning is how often a node that reaches no other logs a warning.
	lonelyWarning = 10 * time.Second
	// listenFirst is how long a node that would found a cluster alone listens for one that calls it.
	listenFirst = 3 * unreachPause
	// formPromise is how long a node's promise to one coordinator of the cluster's formation
	// is valid.
	formPromise = 5 * time.Second
	// maxMetaBytes is memberlist's limit for a node's metadata.
	maxMetaBytes = 512
	// leaveTimeout bounds telling the other nodes that this one is leaving.
	leaveTimeout = 500 * time.Millisecond
)

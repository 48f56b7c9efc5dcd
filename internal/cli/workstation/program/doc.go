// Package program starts the program of `cloudlicenses run`, passes signals to it, waits for it and for what it leaves
// running, and ends the way it did. It knows nothing of licenses. It takes over the signals and the children of
// its process, so a process has one Program, and ends soon after that.
//
// # Two processes
//
// On Linux and Windows, `run` is two processes, unless the seat is to be returned when the program exits. The one
// behind holds the lease and is the program's parent. The one in front is the one that the user sees. So a
// program keeps its license if the one in front is killed. And if the program ends while others that it started still
// run, as a launcher does, the one in front ends with it, and the one behind keeps the license for them.
//
// # Signals on Linux
//
// The program stays in run's process group, where the terminal, shells and schedulers look for it. So it gets some of
// run's signals by itself, and the kernel doesn't say whether a signal went to one process or to its group. A witness
// tells: a small process beside the program, which gets what the program gets. Only a signal that the witness has not
// seen is passed on (ledger). Without a witness, all are but those of a terminal.
//
// Package os/signal can't do this: it merges real-time signals, never delivers SIGRTMIN and SIGPROF, and can't tell
// the SIGPIPE, SIGCHLD and SIGURG that a process causes itself from those that it is sent. The handler is therefore
// a few instructions for amd64 and arm64. Other processors are treated like macOS.
//
// Go's runtime hides part of what a process has inherited. Of the ignored signals, only SIGHUP, SIGINT and those of job
// control stay ignored in the program, and SIGQUIT if SIGINT does. Of the blocked ones, the runtime unblocks those that it
// needs or would die of, such as SIGCHLD and SIGTERM.
package program

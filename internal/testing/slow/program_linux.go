package slow

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// Delays are added to everything that a program and its descendants do.
type Delays struct {
	Sync time.Duration `json:"sync_ns,omitempty"`
	// RoundTrip is for the TCP connections that servers open, and CallerRoundTrip for those that callers open.
	RoundTrip       time.Duration `json:"round_trip_ns,omitempty"`
	CallerRoundTrip time.Duration `json:"caller_round_trip_ns,omitempty"`
}

func (d Delays) String() string {
	return fmt.Sprintf("syncs +%s, round trips +%s between servers and +%s from callers", d.Sync, d.RoundTrip, d.CallerRoundTrip)
}

// Run runs a program with the delays, and returns what cmd.Wait does. Processes that stay in this process group are callers,
// and all others are servers. This process should do nothing else, since it gets real-time priority.
//
// Round trips need root and `ip`. They put the program into a network namespace that has only loopback.
func (d Delays) Run(cmd *exec.Cmd) error {
	var net *loopback
	var connecting connectHook
	if d.RoundTrip > 0 || d.CallerRoundTrip > 0 {
		net = &loopback{servers: line{2, d.RoundTrip}, callers: line{3, d.CallerRoundTrip}}
		defer net.close()
		connecting = net.connecting
	}
	disk, err := newDisk(connecting)
	if err != nil {
		return err
	}
	defer disk.Close()
	disk.SetDelay(d.Sync)
	err = disk.Start(func() error {
		if net != nil {
			if err := net.lay(); err != nil {
				return fmt.Errorf("adding a round trip needs root and the program ip: %w", err)
			}
		}
		return cmd.Start()
	})
	if err != nil {
		return err
	}
	hurry() // only now: the program would inherit it
	err = cmd.Wait()
	if net != nil && net.failure.Load() != nil {
		return *net.failure.Load()
	}
	return err
}

// hurry lets this process run before all others, since a disk or a wire doesn't wait for a processor either. That needs root.
func hurry() {
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			_ = unix.SchedSetAttr(id, &unix.SchedAttr{Policy: unix.SCHED_FIFO, Priority: 1}, 0)
		}
	}
}

package server

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// sysmonSlack is how late the kernel may wake the runtime's monitor thread.
	sysmonSlack = time.Millisecond
	// spareThreads are started in advance, for goroutines in system calls. A thread that the monitor starts inherits its slack.
	spareThreads = 32
)

// relaxSysmon raises the timer slack of the runtime's monitor thread. After each sync of the log, that thread polls every 20 µs, which
// takes a fifth of a lightly loaded node's processor time. Other threads keep their slack, since goroutines wait for their short sleeps.
//
// Without privileges, a thread can only set its own slack. So all threads raise it, and those that run goroutines lower it again.
// Call it before the node starts, while no goroutine is in a system call.
func relaxSysmon() {
	usual, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	procs := runtime.GOMAXPROCS(0)
	if err != nil || procs == 1 { // with one processor, all goroutines wait for the monitor during a sync
		return
	}
	// With several processors, the runtime would start idle threads meanwhile, which inherit the raised slack.
	if runtime.GOMAXPROCS(1); os.Getenv("GOMAXPROCS") == "" {
		defer runtime.SetDefaultGOMAXPROCS()
	} else {
		defer runtime.GOMAXPROCS(procs)
	}
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(sysmonSlack), 0); errno != 0 {
		return // built with cgo
	}
	onThreads(procs+spareThreads, func() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(usual), 0, 0, 0) }) // the same call has just worked
}

// onThreads calls do on so many threads: first on the idle ones, then on new ones.
func onThreads(threads int, do func()) {
	var occupied, ended sync.WaitGroup
	occupied.Add(threads)
	for range threads {
		ended.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			do()
			occupied.Done()
			occupied.Wait()
		})
	}
	ended.Wait()
}

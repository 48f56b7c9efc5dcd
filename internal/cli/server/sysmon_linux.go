package server

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// sysmonSlack is how late the kernel may wake the runtime's monitor thread.
const sysmonSlack = time.Millisecond

// relaxSysmon raises the timer slack of the runtime's monitor thread. After each sync of the log, that thread polls every 20 µs, which
// takes a fifth of a lightly loaded node's processor time. Other threads keep their slack, since goroutines wait for their short sleeps.
//
// Without privileges, a thread can only set its own slack. So all threads raise it, and those that run goroutines lower it again.
// Call it before the node starts, while no goroutine is in a system call.
func relaxSysmon() {
	usual, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil || runtime.GOMAXPROCS(0) == 1 { // with one processor, all goroutines wait for the monitor during a sync
		return
	}
	// With several processors, the runtime would start spare threads meanwhile, which inherit the raised slack.
	if procs := runtime.GOMAXPROCS(1); os.Getenv("GOMAXPROCS") == "" {
		defer runtime.SetDefaultGOMAXPROCS()
	} else {
		defer runtime.GOMAXPROCS(procs)
	}
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(sysmonSlack), 0); errno != 0 {
		return // built with cgo
	}
	onIdleThreads(func() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(usual), 0, 0, 0) }) // the same call has just worked
}

// onIdleThreads calls do on every thread that is free to run goroutines, by occupying as many threads as the process has.
func onIdleThreads(do func()) {
	threads, _ := runtime.ThreadCreateProfile(nil)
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

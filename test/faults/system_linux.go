package main

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// unshareNetwork moves the calling thread into a new network namespace.
func unshareNetwork() error { return syscall.Unshare(syscall.CLONE_NEWNET) }

// shutDownFileSystem stops the ext4 that holds a folder, which then writes neither data nor its journal.
func shutDownFileSystem(folder string) error {
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH of linux/ext4.h
	f, err := os.Open(folder)
	if err != nil {
		return err
	}
	return errors.Join(unix.IoctlSetPointerInt(int(f.Fd()), shutdown, noLogFlush), f.Close())
}

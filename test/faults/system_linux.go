package main

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// unshareNetwork moves the calling thread into a new network namespace.
func unshareNetwork() error { return syscall.Unshare(syscall.CLONE_NEWNET) }

// openTun creates a device for IP packets, and openTap one for Ethernet frames.
func openTun(name string) (*os.File, error) { return openDevice(name, unix.IFF_TUN) }
func openTap(name string) (*os.File, error) { return openDevice(name, unix.IFF_TAP) }

func openDevice(name string, kind uint16) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	request, err := unix.NewIfreq(name)
	if err == nil {
		request.SetUint16(kind | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("make %s: %w", name, err), unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), name), nil
}

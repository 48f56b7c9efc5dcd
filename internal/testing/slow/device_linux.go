package slow

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// OpenTun creates a device for IP packets.
func OpenTun(name string) (*os.File, error) { return openDevice(name, unix.IFF_TUN) }

// OpenTap creates a device for Ethernet frames.
func OpenTap(name string) (*os.File, error) { return openDevice(name, unix.IFF_TAP) }

func openDevice(name string, kind uint16) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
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

// Carry hands each packet from one device to another after a delay, until the first is closed.
func Carry(from, to *os.File, delay func() time.Duration) {
	const mostHeld = 1 << 14
	var late queue
	buffer := make([]byte, 1<<16)
	late.serve(from, func(fd int, _ int16) bool {
		n, err := unix.Read(fd, buffer)
		if err == nil && len(late.held) < mostHeld { // a full line drops packets
			packet := bytes.Clone(buffer[:n])
			late.hold(delay(), func() { _, _ = to.Write(packet) }) // lost if the device is closed or down
		}
		return err == nil || errors.Is(err, unix.EINTR)
	})
}

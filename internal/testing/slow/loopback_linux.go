package slow

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// loopback is a network namespace in which TCP connections to 127.0.0.1 have a round trip. Before a process connects, its socket
// is bound to a line's address. Packets from and to that address are routed into a device, and come back out of it later.
type loopback struct {
	servers, callers line
	devices          []*os.File
	failure          atomic.Pointer[error] // a connection has missed its delay
}

type line struct {
	host      byte // its address is 127.0.0.host
	roundTrip time.Duration
}

func (l line) address() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, l.host}) }

// lay moves the calling thread into the namespace.
func (n *loopback) lay() error {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return err
	}
	// The rule for local addresses usually comes first.
	var commands strings.Builder
	commands.WriteString("link set lo up\nrule add pref 100 lookup local\nrule del pref 0\n")
	for _, l := range []line{n.servers, n.callers} {
		if l.roundTrip == 0 {
			continue
		}
		name := "slow" + strconv.Itoa(int(l.host))
		device, err := OpenTun(name)
		if err != nil {
			return err
		}
		n.devices = append(n.devices, device)
		go Carry(device, device, func() time.Duration { return l.roundTrip / 2 })
		for setting, value := range map[string]string{name + "/route_localnet": "1", name + "/accept_local": "1", name + "/rp_filter": "0", "all/rp_filter": "0"} {
			if err := os.WriteFile("/proc/sys/net/ipv4/conf/"+setting, []byte(value), 0); err != nil {
				return err
			}
		}
		fmt.Fprintf(&commands, `link set %[1]s mtu 65000 txqueuelen 10000 up
route add 127.0.0.0/8 dev %[1]s table %[2]d
rule add pref 10 iif lo from %[3]s lookup %[2]d
rule add pref 10 iif lo to %[3]s lookup %[2]d
`, name, l.host, l.address())
	}
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader(commands.String())
	if out, err := ip.CombinedOutput(); err != nil {
		return fmt.Errorf("%w %s", err, out)
	}
	return nil
}

func (n *loopback) close() {
	for _, device := range n.devices {
		_ = device.Close() // what it holds may be lost
	}
}

// connecting is a connectHook.
func (n *loopback) connecting(thread, socket int) {
	err := n.bind(thread, socket)
	if ended := errors.Is(err, unix.ESRCH) || errors.Is(err, os.ErrNotExist) || errors.Is(err, unix.EBADF); err != nil && !ended {
		n.failure.CompareAndSwap(nil, new(fmt.Errorf("a connection was not delayed: %w", err)))
	}
}

// bind puts another process's socket on its line, if it is for TCP over IPv4.
func (n *loopback) bind(thread, socket int) error {
	pid, err := processOf(thread)
	if err != nil {
		return err
	}
	l := n.servers
	if group, _ := unix.Getpgid(pid); group == unix.Getpgrp() {
		l = n.callers
	}
	if l.roundTrip == 0 {
		return nil
	}
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	defer unix.Close(process)
	own, err := unix.PidfdGetfd(process, socket, 0)
	if err != nil {
		return err
	}
	defer unix.Close(own)
	domain, _ := unix.GetsockoptInt(own, unix.SOL_SOCKET, unix.SO_DOMAIN)
	if kind, _ := unix.GetsockoptInt(own, unix.SOL_SOCKET, unix.SO_TYPE); domain != unix.AF_INET || kind != unix.SOCK_STREAM {
		return nil
	}
	if err := unix.SetsockoptInt(own, unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1); err != nil {
		return err
	}
	return unix.Bind(own, &unix.SockaddrInet4{Addr: l.address().As4()})
}

// processOf returns the process of a thread.
func processOf(thread int) (int, error) {
	status, err := os.ReadFile("/proc/" + strconv.Itoa(thread) + "/status")
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), "\nTgid:\t")
	pid, _, _ := strings.Cut(rest, "\n")
	return strconv.Atoi(pid)
}

package agent

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

var errNoPeer = errors.New("the process at the other end is not visible")

// peerPID returns the process at the other end of a Unix socket or of a connection over loopback.
func peerPID(conn net.Conn) (int, error) {
	switch conn := conn.(type) {
	case *net.UnixConn:
		raw, err := conn.SyscallConn()
		if err != nil {
			return 0, err
		}
		var peer *unix.Ucred
		var failed error
		err = raw.Control(func(fd uintptr) { peer, failed = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
		if err = errors.Join(err, failed); err != nil {
			return 0, err
		}
		return int(peer.Pid), nil
	case *net.TCPConn:
		from, _ := conn.RemoteAddr().(*net.TCPAddr)
		to, _ := conn.LocalAddr().(*net.TCPAddr)
		// Java reaches an address of IPv4 by a socket of IPv6.
		for _, table := range []string{"tcp", "tcp6"} {
			if inode := socketInode(table, from.AddrPort(), to.AddrPort()); inode != "" {
				return holderOf("socket:[" + inode + "]")
			}
		}
	}
	return 0, errNoPeer
}

// tableAddress writes an address as /proc/net/tcp and tcp6 do: words of 32 bits in the machine's byte order.
func tableAddress(table string, a netip.AddrPort) string {
	all := a.Addr().As16()
	address := all[:]
	if table == "tcp" && a.Addr().Unmap().Is4() {
		address = all[12:]
	}
	var text []byte
	for word := range slices.Chunk(address, 4) {
		text = fmt.Appendf(text, "%08X", binary.NativeEndian.Uint32(word))
	}
	return fmt.Sprintf("%s:%04X", text, a.Port())
}

// socketInode returns the inode of the socket that is connected from one address to another; empty if
// there is none.
func socketInode(table string, from, to netip.AddrPort) string {
	file, err := os.Open("/proc/net/" + table)
	if err != nil {
		return ""
	}
	defer file.Close()
	const inodeColumn = 9
	addresses := " " + tableAddress(table, from) + " " + tableAddress(table, to) + " "
	for lines := bufio.NewScanner(file); lines.Scan(); {
		if line := lines.Text(); strings.Contains(line, addresses) {
			if columns := strings.Fields(line); len(columns) > inodeColumn && columns[inodeColumn] != "0" {
				return columns[inodeColumn]
			}
		}
	}
	return ""
}

func namesIn(dir string) []string {
	file, err := os.Open(dir)
	if err != nil {
		return nil // it has ended, or is another user's
	}
	defer file.Close()
	names, _ := file.Readdirnames(0)
	return names
}

// holderOf returns the one process that has a file open, by its name in /proc/<pid>/fd.
func holderOf(file string) (int, error) {
	holder := 0
	for _, name := range namesIn("/proc") {
		pid, err := strconv.Atoi(name)
		if err != nil {
			continue
		}
		dir := "/proc/" + name + "/fd/"
		if !slices.ContainsFunc(namesIn(dir), func(fd string) bool { target, _ := os.Readlink(dir + fd); return target == file }) {
			continue
		}
		if holder != 0 {
			return 0, errShared
		}
		holder = pid
	}
	if holder == 0 {
		return 0, errNoPeer
	}
	return holder, nil
}

// sharesPIDs reports whether a process means the same as the agent by a process id, as far as the agent may
// look at it.
func sharesPIDs(pid int) bool {
	own, _ := os.Readlink("/proc/self/ns/pid")
	its, err := os.Readlink("/proc/" + strconv.Itoa(pid) + "/ns/pid")
	return err != nil || its == own
}

// openProcess returns a function that waits for the end of a process, and must be called. A pidfd stays
// that of its process when the id is used again.
func openProcess(pid int) (wait func() error, err error) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.SetNonblock(fd, true); err != nil { // so that waiting takes no thread
		return nil, errors.Join(err, unix.Close(fd))
	}
	file := os.NewFile(uintptr(fd), "pidfd")
	return func() error {
		defer file.Close()
		raw, err := file.SyscallConn()
		if err != nil {
			return err
		}
		return raw.Read(func(fd uintptr) bool {
			for {
				n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
				if !errors.Is(err, unix.EINTR) {
					return n > 0
				}
			}
		})
	}, nil
}

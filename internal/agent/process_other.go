//go:build !linux

package agent

import (
	"errors"
	"net"
)

var errNoWatching = errors.New("the agent watches processes on Linux only")

func peerPID(net.Conn) (int, error) { return 0, errNoWatching }

func sharesPIDs(int) bool { return true }

func openProcess(int) (wait func() error, err error) { return nil, errNoWatching }

package server

import (
	"errors"
	"net"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

// claim binds a TCP port that refuses connections until node.TakeConnections. Clients and load
// balancers then turn to another node at once, while a port in use is still detected before
// anything starts.
func claim(flag, address string) (*net.TCPListener, error) {
	ln, err := listen(flag, address)
	if err != nil {
		return nil, err
	}
	if _, port, _ := cmdutil.SplitAddress(address); port == 0 {
		// Linux releases a port that it chose itself as soon as the socket stops listening, so
		// bind it explicitly.
		chosen := ln.Addr().String()
		if err := ln.Close(); err != nil {
			return nil, err
		}
		if ln, err = listen(flag, chosen); err != nil {
			return nil, err
		}
	}
	tcp := ln.(*net.TCPListener)
	if err := node.RefuseConnections(tcp); err != nil {
		return nil, errors.Join(err, ln.Close())
	}
	return tcp, nil
}

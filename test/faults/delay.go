package main

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/slow"
)

// slowLine holds back what one node sends to another; the other way stays fast.
// The node's route to the other leads through a device of ours, from which each
// packet comes back after the delay and goes on over the usual link.
type slowLine struct {
	network  *network
	from     int
	to       string // address of the other node
	device   *os.File
	delay    atomic.Int64 // nanoseconds; may grow, and packets stay in order
	held     atomic.Int64 // packets that came late
	finished chan struct{}
}

// slowTable is the routing table for packets that were held back.
const slowTable = "77"

// slow opens the line from a node to another one, at first without delay.
func (w *network) slow(from, to int) (*slowLine, error) {
	name := w.name + "s"
	device, err := slow.OpenTun(name)
	if err != nil {
		return nil, err
	}
	l := &slowLine{network: w, from: from, to: w.peers[to], device: device, finished: make(chan struct{})}
	if err := l.lay(name); err != nil {
		return nil, errors.Join(err, l.device.Close())
	}
	go func() {
		defer close(l.finished)
		slow.Carry(device, device, func() time.Duration {
			delay := time.Duration(l.delay.Load())
			if delay > 0 {
				l.held.Add(1)
			}
			return delay
		})
	}()
	return l, nil
}

// lay leads the packets to the device, and those from the device to the link.
func (l *slowLine) lay(name string) error {
	ns := l.network.namespace(l.from)
	subnet := fmt.Sprintf("10.%d.2.0/24", l.network.octet)
	settings := map[string]string{
		"ip_forward": "1", "conf/all/rp_filter": "0", "conf/" + name + "/rp_filter": "0", "conf/" + name + "/accept_local": "1",
	}
	err := ip("link", "set", name, "netns", ns)
	for key, value := range settings {
		err = errors.Join(err, ip("netns", "exec", ns, "sh", "-c", "echo "+value+" >/proc/sys/net/ipv4/"+key))
	}
	return errors.Join(err,
		ip("-n", ns, "link", "set", name, "up"),
		ip("-n", ns, "route", "add", subnet, "dev", "peers", "table", slowTable),
		ip("-n", ns, "rule", "add", "iif", name, "lookup", slowTable),
		ip("-n", ns, "route", "add", l.to+"/32", "dev", name, "src", l.network.peers[l.from]))
}

// close ends the line; what it still holds is lost, and sent anew by TCP.
func (l *slowLine) close() error {
	ns := l.network.namespace(l.from)
	err := errors.Join(
		ip("-n", ns, "rule", "del", "lookup", slowTable),
		ip("-n", ns, "route", "flush", "table", slowTable),
		l.device.Close()) // and with it the route through it
	<-l.finished
	return err
}

// layDistant links node i to its peers' bridge as a veth pair would, and delays what the node sends by half a round trip.
func (w *network) layDistant(i int, roundTrip time.Duration) error {
	inner := w.port(i, "i")
	for _, name := range []string{inner, w.port(i, "p")} {
		device, err := slow.OpenTap(name)
		if err != nil {
			return err
		}
		w.taps = append(w.taps, device)
	}
	node, bridge := w.taps[len(w.taps)-2], w.taps[len(w.taps)-1]
	go slow.Carry(node, bridge, func() time.Duration { return roundTrip / 2 })
	go slow.Carry(bridge, node, func() time.Duration { return 0 })
	const mtu = "9000" // fewer packets to carry
	return errors.Join(ip("link", "set", w.port(i, "p"), "mtu", mtu), ip("link", "set", inner, "mtu", mtu, "netns", w.namespace(i), "name", "peers"))
}

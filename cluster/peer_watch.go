package cluster

import (
	"errors"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// watch probes a connection and closes it if the peer stays silent for stallLimit. A slow
// request does not end it, since the peer still answers probes. It also replaces the connection
// after connectionLife. It counts ticks, so that a pause of this process is not held against the peer.
func (p *peer) watch(c *peerConn) {
	defer c.conn.Close()
	ticker := time.NewTicker(probeInterval)
	defer ticker.Stop()
	probe := &call{done: make(chan struct{}, 1)}
	probing, replaced := false, false
	var silent time.Duration
	for age := plant.ShortOf(connectionLife, 20*time.Second); ; {
		select {
		case <-c.ended:
			return
		case <-probe.done:
			if probing = false; probe.status == statusOf(ErrNoLeader) {
				return // our frames seem late, and a new connection starts its clock again
			}
			continue
		case <-ticker.C:
		}
		if replaced && c.retire() {
			return
		}
		if age += probeInterval; age >= connectionLife && !replaced {
			age, replaced = 0, p.replace(c)
		}
		if c.received.Swap(false) {
			silent = 0
		} else if silent += probeInterval; silent >= stallLimit {
			p.failed(errNoAnswer)
			return
		}
		if !probing {
			_, probing = c.send(probe, methodProbe, 0, nil)
		}
	}
}

// replace sends further calls over a new connection. If there is none to be had, the old one stays.
func (p *peer) replace(old *peerConn) bool {
	raw, err := p.port.dial(p.addr, connForward, 0, "", dialTimeout)
	if err != nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.conn != old {
		raw.Close()
		return true
	}
	p.use(raw)
	return true
}

// retire takes a connection out of use unless calls still wait for their replies.
func (c *peerConn) retire() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.calls) == 0 {
		c.broken = true
	}
	return c.broken
}

// Read implements io.Reader, and records that the peer makes progress.
func (c *peerConn) Read(b []byte) (int, error) {
	n, err := c.conn.Read(b)
	if n > 0 {
		c.received.Store(true)
		c.peer.failingSince.Store(nil)
	}
	return n, err
}

var errNoAnswer = errors.New("it doesn't answer")

// failed records that the peer can't be dialed or does not answer.
func (p *peer) failed(err error) {
	p.failure.Store(&err)
	now := time.Now()
	p.failingSince.CompareAndSwap(nil, &now)
}

// failingFor returns how long the peer has been out of reach; 0: it answers.
func (p *peer) failingFor() time.Duration {
	if since := p.failingSince.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

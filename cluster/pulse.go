package cluster

import (
	"sync/atomic"
	"time"
)

// pulse does the node's frequent periodic work: it notices when this process was paused,
// triggers each group's checks, and announces the groups that this node leads. One timer
// instead of several wakes an idle node less often.
func (n *Node) pulse() {
	defer n.background.Done()
	every := min(TickInterval, n.cfg.Tuning.ElectionTimeout/2)
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	n.ticked.Store(int64(time.Since(n.began)))
	var announcing atomic.Bool
	var late lateness
	for number := uint64(0); ; number++ {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
		}
		now := time.Now()
		pause := n.pausedFor(now)
		if pause > longPause {
			n.log.Warn("this process did not run for a while", "pause", pause.Round(time.Millisecond).String())
			n.resignAll() // leases get a fresh start: nobody could renew them
		}
		if news := n.starved.beat(now, pause-every, every); news != nil {
			tellStarvation(n.ctx, n.alivePeers(), news)
		}
		n.fit.beat(now)
		if n.Format() >= n.cfg.OldestFormat {
			n.stable.Share()
		}
		n.metrics.late(pause - every)
		if late.often(now, pause-every > n.cfg.Tuning.ElectionTimeout/2) {
			n.log.Warn("this process often gets CPU time too late, which slows requests and failovers: give it more")
		}
		n.ticked.Store(int64(now.Sub(n.began)))
		for _, g := range n.localGroups() {
			g.beat(number)
		}
		if announcing.Load() {
			continue
		}
		if groups := n.news(now); len(groups) > 0 {
			announcing.Store(true)
			n.background.Go(func() {
				defer announcing.Store(false)
				n.announce(groups)
			})
		}
	}
}

// resignAll makes this node reopen its term in every group that it leads.
func (n *Node) resignAll() {
	for _, g := range n.localGroups() {
		g.resign()
	}
}

// pausedFor returns the time since the pulse last ran.
func (n *Node) pausedFor(now time.Time) time.Duration {
	return now.Sub(n.began) - time.Duration(n.ticked.Load())
}

// lateness counts late pulses.
type lateness struct {
	since time.Time // start of the minute that is counted
	count int
	told  time.Time
}

const (
	// lateOften is how many late pulses in a minute are worth a warning, and lateWarning how long none
	// follows it.
	lateOften   = 10
	lateWarning = time.Hour
)

// often notes a pulse, and reports whether to warn now.
func (l *lateness) often(now time.Time, late bool) bool {
	if now.Sub(l.since) > time.Minute {
		l.since, l.count = now, 0
	}
	if late {
		l.count++
	}
	if l.count < lateOften || !l.told.IsZero() && now.Sub(l.told) < lateWarning {
		return false
	}
	l.told = now
	return true
}

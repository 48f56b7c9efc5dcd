package agent

import (
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ending is how a lease has ended. A site keeps it for as long as the server would, because the program may be asleep.
type ending struct {
	How         string    `json:"how"`
	At          time.Time `json:"at"`
	TTLSeconds  int64     `json:"ttl_seconds"`
	LeftSeconds int64     `json:"left_seconds,omitempty"`
}

func (l *siteLease) ending() *ending { return &ending{l.End, l.EndedAt, l.TTLSeconds, l.LeftSeconds} }

// replacesGivenBack reports whether a checkout replaces a lease that was given back while its program was running, or could be
// while the checkout waits. A new start takes nobody's seat back, and a site has no overage for it to continue.
func (s *Site) replacesGivenBack(op *operation) bool {
	r, ok := core.ParseReplacement([]byte(op.key))
	if !ok || r.Restarts() {
		return false
	} else if op.wait() > 0 {
		return true
	}
	e := s.endings[r.Lease.String()]
	if l := s.ended[r.Lease.String()]; l != nil {
		e = l.ending()
	}
	return e != nil && (e.How != endExpired || !r.Follows(time.Duration(e.TTLSeconds)*time.Second, time.Duration(e.LeftSeconds)*time.Second))
}

// sweepEndings looks at them only once an hour, since a day has many.
func (s *Site) sweepEndings() {
	if time.Since(s.endingsSwept) < time.Hour {
		return
	}
	s.endingsSwept = time.Now()
	oldest := s.clock.now().Add(-core.EndedLeaseMemory)
	for id, e := range s.endings {
		if e.At.Before(oldest) {
			delete(s.endings, id)
			s.ledger.put(recordEnding, id, nil)
		}
	}
}

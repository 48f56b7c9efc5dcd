package agent

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
)

// request returns the file that asks for a wish: it extends the allotments that the site has, and adds what
// they lack.
func (s *Site) request(wish Wish) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	held := s.held(wish.ProductID)
	has := seatsOf(held)
	if wish.Seats == 0 {
		wish.Seats = has
	}
	switch {
	case wish.Seats == 0:
		return nil, fmt.Errorf("the site has no seats of %s to extend: say how many with --seats", wish.ProductID)
	case wish.Seats < has:
		return nil, fmt.Errorf("the site has %d seats of %s: to have fewer, settle them first", has, wish.ProductID)
	}
	r := request{Wish: wish, ID: rand.Text(), Add: wish.Seats - has, Extend: []string{}, Settled: s.settledLately(wish.ProductID)}
	for _, a := range held {
		r.Extend = append(r.Extend, a.Token)
	}
	return signFile(s.key, sitefile.KindRequest, r), nil
}

// settledLately returns the ids of a product's settled allotments that may still be borrowed at the server: their
// settlement may be on its way, and a refill that was never loaded may have extended them.
func (s *Site) settledLately(product string) []string {
	ids, since := []string{}, s.clock.now().Add(-settlementReach)
	for _, a := range s.allotments {
		if strings.EqualFold(a.ProductID, product) && a.Settled && a.EndsAt.After(since) {
			ids = append(ids, a.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// news says why an allotment is of no use; nil if it adds seats or time.
func (s *Site) news(a *Allotment) error {
	switch known := s.allotments[a.ID]; {
	case known != nil && known.Settled:
		return fmt.Errorf("%s is settled", a.ID)
	case known != nil && !a.EndsAt.After(known.EndsAt):
		return fmt.Errorf("%s is loaded already, until %s", a.ID, known.EndsAt.Format(time.RFC3339))
	case !a.EndsAt.After(s.clock.now()):
		return fmt.Errorf("%s has ended at %s", a.ID, a.EndsAt.Format(time.RFC3339))
	}
	return nil
}

// load takes what is new in an allotment file, and returns the allotments that its product has then.
func (s *Site) load(text []byte) ([]Allotment, error) {
	var file allotmentFile
	if json.Unmarshal(text, &file) != nil || len(file.Tokens) == 0 {
		return nil, errors.New("not an allotment: want the file that 'agent submit' has written")
	}
	var verified []*Allotment
	for _, token := range file.Tokens {
		a, err := s.trust.allotment(token, publicOf(s.key))
		if err != nil {
			return nil, err
		}
		a.Notice = file.Notices[a.ID]
		verified = append(verified, a)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var old error
	product := ""
	for _, a := range verified {
		if err := s.news(a); err != nil {
			old = errors.Join(old, err)
			continue
		}
		s.clock.reach(a.IssuedAt)
		s.allotments[a.ID], product = a, a.ProductID
		s.ledger.put(recordAllotment, a.ID, a)
		s.used(product)
		s.log.Info("an allotment is loaded", "lease", a.ID, "product", product, "seats", a.Seats, "ends_at", a.EndsAt)
	}
	if product == "" {
		return nil, old
	}
	s.wake()
	var held []Allotment
	for _, a := range s.held(product) {
		held = append(held, *a)
	}
	return held, s.commit()
}

// settle gives up all allotments of a product, and returns the file that says so. If there is none, it
// returns the last one again. With force it releases the leases that are in the way.
func (s *Site) settle(product string, force bool) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if inUse := s.inUse(product, 0, nil); inUse > 0 && !force {
		return nil, fmt.Errorf("%d seats of %s are in use: end their programs, or release them with --force", inUse, product)
	}
	now := s.clock.now()
	settlement := &Settlement{ProductID: product, SettledAt: stamp(now), Tokens: s.giveUp(product)}
	if settlement.Tokens == nil {
		if s.settlements[product] == nil {
			return nil, fmt.Errorf("the site has no allotment of %s", product)
		}
		return signFile(s.key, sitefile.KindSettlement, s.settlements[product]), s.commit()
	}
	slices.Sort(settlement.Tokens)
	for _, l := range s.live {
		if l.ProductID != product {
			continue
		}
		if free := stamp(now.Add(time.Until(l.until))); free.After(settlement.FreeAt) {
			settlement.FreeAt = free
		}
		s.end(l, endReleased) // for the rest of a job, see endIfBroken
	}
	settlement.Usage = *s.used(product)
	delete(s.usage, product)
	s.ledger.put(recordUsage, product, nil)
	s.settlements[product] = settlement
	s.ledger.put(recordSettlement, product, settlement)
	s.wake()
	s.log.Info("allotments are settled", "product", product)
	return signFile(s.key, sitefile.KindSettlement, settlement), s.commit()
}

// settlementReach is how long before a product's last allotment another may have ended and still be listed in
// the settlement. Older ones have nothing to return, and years of them would make the file too large to submit.
const settlementReach = 365 * 24 * time.Hour

// giveUp marks the allotments of a product as settled, and returns the tokens for the settlement.
func (s *Site) giveUp(product string) (tokens []string) {
	var given []*Allotment
	for _, a := range s.allotments {
		if a.ProductID == product && !a.Settled {
			a.Settled = true
			s.ledger.put(recordAllotment, a.ID, a)
			given = append(given, a)
		}
	}
	slices.SortFunc(given, func(a, b *Allotment) int { return b.EndsAt.Compare(a.EndsAt) })
	for _, a := range given {
		if given[0].EndsAt.Sub(a.EndsAt) <= settlementReach {
			tokens = append(tokens, a.Token)
		}
	}
	return tokens
}

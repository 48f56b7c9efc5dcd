package agent

import (
	"cmp"
	"slices"
	"time"
)

// uncertified says which allotment keeps the site from proving seats to a vendor's application; empty: none does. The seats
// of a product are counted together, so those of another vendor would be passed off as this one's.
func (s *Site) uncertified(w want, vendor string) string {
	switch held := s.held(w.product); {
	case slices.ContainsFunc(held, func(a *Allotment) bool { return a.VendorID == "" || a.VendorID != vendor }):
		return "that is of another vendor or an earlier release: settle it, or refill it with the current 'agent submit'"
	case len(held) > 0 && w.spelled != w.product:
		return "that is spelled " + w.product + ": settle it, and request it as " + w.spelled
	}
	return ""
}

// covering returns the allotments that can stand for a lease until a time, the first to end first.
func (s *Site) covering(l *siteLease, until int64) []*Allotment {
	return slices.DeleteFunc(s.held(l.ProductID), func(a *Allotment) bool {
		return l.VendorID != "" && a.VendorID != l.VendorID || a.EndsAt.Unix() < until
	})
}

// certificates returns the token that has a lease's attributes, and as few others as have its seats until a time.
func (s *Site) certificates(l *siteLease, until int64) (tokens []string) {
	held := s.covering(l, until)
	slices.SortFunc(held, func(a, b *Allotment) int { return cmp.Compare(b.Seats, a.Seats) })
	if own := slices.Index(held, s.allotments[l.Allotment]); own > 0 {
		held = slices.Concat(held[own:own+1], held[:own], held[own+1:])
	}
	for i := 0; i < len(held) && seatsOf(held[:i]) < l.Count; i++ {
		tokens = append(tokens, held[i].Token)
	}
	return tokens
}

// token proves a lease for its TTL from a time on. Its issuer is the agent by the name that the caller
// uses, which is what client libraries expect.
func (s *Site) token(c *call, op *operation, l *siteLease, from time.Time) string {
	t := &claims{
		ID: l.ID, User: l.User, Issuer: c.origin, IssuedAt: from.Unix(), ExpiresAt: from.Unix() + l.TTLSeconds,
		LicenseID: l.LicenseID, VendorID: l.VendorID, ProductID: l.product(), Version: l.Version, Type: "commit", Count: l.Count,
		Fingerprint: l.Fingerprint, Nonce: op.fields.text("nonce"), Attributes: s.attributes(l),
	}
	for _, one := range s.job(l)[1:] {
		t.With = append(t.With, partClaims{
			ID: one.ID, LicenseID: one.LicenseID, ProductID: one.product(), Version: one.Version, Count: one.Count, Attributes: s.attributes(one),
		})
	}
	if l.VendorID == "" {
		return signToken(s.key, t)
	}
	if op.kind == opCheckout && op.key != "" && slices.Contains(l.Intents, intentsOf(c.who, op.key, "")[0]) {
		t.Key = op.key
	}
	t.AgentKey = c.relay
	return signToken(s.key, t, s.certificates(l, t.ExpiresAt)...)
}

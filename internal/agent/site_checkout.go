package agent

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// want is what a checkout asks of one product.
type want struct {
	product string // as the site's allotments spell it
	spelled string // as the checkout does
	version string
	count   int64
}

// ask is what may serve a checkout: one of its choices, and with that all further products.
type ask struct{ choices, further []want }

// by returns all that a checkout gets with one of its choices.
func (a ask) by(choice want) []want { return append([]want{choice}, a.further...) }

// forPart returns a refusal that names its product, if that is part of a job.
func (r reply) forPart(ofJob bool, product string) reply {
	if ofJob {
		r.body = r.body.with("product_id", product).with("detail", "product "+product+": "+r.body.text("detail"))
	}
	return r
}

// known returns a product as the site's allotments spell it; empty if it has never held it. Any case fits, since
// an allotment has the spelling of its request. Seats in force come first, and then the same spelling.
func (s *Site) known(name string) string {
	spellings, lower := map[string]bool{}, core.LowerName(name)
	for _, a := range s.allotments {
		if core.LowerName(a.ProductID) == lower {
			spellings[a.ProductID] = true
		}
	}
	all := slices.Sorted(maps.Keys(spellings))
	if spellings[name] {
		all = slices.Insert(all, 0, name)
	}
	if len(all) == 0 {
		return ""
	}
	return all[max(0, slices.IndexFunc(all, func(product string) bool { return len(s.held(product)) > 0 }))]
}

// wantOf returns what a checkout, or an item of its "with", asks of a product. The site may not have that.
func (s *Site) wantOf(item object, name string) want {
	return want{product: s.known(name), spelled: name, version: item.text("version"), count: item.number("count", 1)}
}

// choices returns the products that may serve a checkout beside its further ones, in order, as far as the site has ever held them.
func (s *Site) choices(op *operation, further []want) (choices []want) {
	for i, name := range append([]string{op.fields.text("product_id")}, member[[]string](op.fields, "fallbacks")...) {
		w := s.wantOf(op.fields, name)
		for _, a := range s.allotments {
			if w.product == "" && i > 0 && a.LicenseID == name && a.Pool == "" { // a license stands for its own product
				w.product, w.spelled = a.ProductID, a.ProductID
			}
		}
		same := func(other want) bool { return other.product == w.product }
		if w.product != "" && !slices.ContainsFunc(choices, same) && !slices.ContainsFunc(further, same) {
			choices = append(choices, w)
		}
	}
	return choices
}

var noAllotment = refuse(http.StatusNotFound, core.ProductNotFound,
	"the site has no allotment of this product; one that draws on tokens or a suite needs an allotment of its own too")

// askOf returns what may serve a checkout. If that has no choices, it returns the refusal.
func (s *Site) askOf(op *operation) (a ask, refusal reply) {
	for _, item := range op.further() {
		w := s.wantOf(item, item.text("product_id"))
		if w.product == "" {
			return ask{}, noAllotment.forPart(true, w.spelled)
		} else if s.unsold(w) {
			return ask{}, versionNotSold.forPart(true, w.spelled)
		}
		a.further = append(a.further, w)
	}
	if a.choices = s.choices(op, a.further); len(a.choices) == 0 {
		return ask{}, noAllotment.forPart(a.further != nil, op.fields.text("product_id"))
	}
	a.choices = slices.DeleteFunc(a.choices, s.unsold)
	switch {
	case len(a.choices) == 0:
		return ask{}, versionNotSold.forPart(a.further != nil, op.fields.text("product_id"))
	case !op.verified():
		return a, reply{}
	case a.further != nil: // an allotment certifies tokens of its own product only
		return ask{}, invalid("pointer", "/with", "a site can't prove a job to an application that verifies its seats: check out each product by itself")
	}
	why := s.uncertified(a.choices[0], op.fields.text("vendor_id"))
	a.choices = slices.DeleteFunc(a.choices, func(w want) bool { return s.uncertified(w, op.fields.text("vendor_id")) != "" })
	return a, refuse(http.StatusConflict, core.LicenseNotActive, "the application verifies its seats, and the site has an allotment of this product "+why)
}

// checkout grants seats, refuses, or answers with a ticket.
func (s *Site) checkout(c *call, op *operation) reply {
	process := c.process()
	s.mu.Lock()
	defer s.mu.Unlock()
	intents := intentsOf(c.who, op.key, op.fields.text("ticket_id"))
	for _, intent := range intents {
		if l := s.intents[intent]; l != nil && l.BodyHash != bodyHash(op) {
			return keyReused
		} else if l != nil {
			s.endIfBroken(l)
			return s.grantReply(c, op, l).withHeader(headerReplayed, "true")
		}
	}
	t := s.ticketOf(intents)
	switch {
	case t == nil && op.fields.has("ticket_id"):
		return refuse(http.StatusGone, core.TicketExpired, "the ticket has ended: check out again without ticket_id")
	case t != nil && t.bodyHash != bodyHash(op):
		return keyReused
	case s.replacesGivenBack(op):
		return leaseReleased
	case s.clock.setBack():
		return s.clockRefusal()
	}
	a, refusal := s.askOf(op)
	if len(a.choices) == 0 {
		return refusal
	}
	ttl, _ := op.ttl()
	var lacking string
	for _, choice := range a.choices {
		free, short := s.roomFor(a.by(choice), ttl, t)
		if lacking = cmp.Or(lacking, short); short != "" {
			continue
		}
		if t != nil {
			intents = t.intents
			s.leave(t)
		}
		return s.grantReply(c, op, s.grant(c, op, a.by(choice), free, intents, process))
	}
	return s.noSeat(c, op, a, lacking, t, process)
}

// roomFor returns for how long, up to ttl, all wants can be met beside those of the tickets before t; or else a product
// whose seats are lacking.
func (s *Site) roomFor(wants []want, ttl time.Duration, t *ticket) (free time.Duration, lacking string) {
	for _, w := range wants {
		_, promised := s.ahead(w.product, t)
		if ttl = s.room(w.product, w.count+promised, ttl, nil); ttl < core.MinTTL || !s.versionFits(w) {
			return 0, w.spelled
		}
	}
	return ttl, ""
}

// sold returns the allotments of a product that are for the wanted version, and whether those are all.
func (s *Site) sold(w want) (held []*Allotment, all bool) {
	held = s.held(w.product)
	before := len(held)
	held = slices.DeleteFunc(held, func(a *Allotment) bool {
		return w.version != "" && a.versions != nil && !a.versions.Includes(w.version)
	})
	return held, len(held) == before
}

func (s *Site) unsold(w want) bool {
	held, all := s.sold(w)
	return !all && len(held) == 0
}

// versionFits reports whether a version that only some allotments are for stays within their seats.
func (s *Site) versionFits(w want) bool {
	held, all := s.sold(w)
	if all {
		return true
	}
	free := seatsOf(held)
	for _, l := range s.live {
		if l.ProductID == w.product && l.Version == w.version {
			free -= l.Count
		}
	}
	return w.count <= free
}

var versionNotSold = refuse(http.StatusUnprocessableEntity, core.VersionNotAllowed, "the site's allotments of this product are for other versions")

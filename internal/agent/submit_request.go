package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// allotting is a request on its way.
type allotting struct {
	*submission
	request
	supply supply
	// unloaded are allotments of earlier requests that the site didn't have when it made this one, and spare those
	// of their seats that stand in for none yet.
	unloaded []*Allotment
	spare    int64
	weights  map[string]Weight // of the site's leases by id, since heartbeats don't tell
}

// allot extends what the site has, and borrows what it lacks.
func (s *submission) allot(ctx context.Context) error {
	r := &allotting{submission: s, weights: map[string]Weight{}}
	if err := json.Unmarshal(s.file.Content, &r.request); err != nil {
		return fmt.Errorf("the request: %w", err)
	}
	held, err := s.verified(r.Extend)
	if err != nil {
		return err
	}
	licenses, err := r.list(ctx, pathLicenses, url.Values{})
	if err != nil {
		return fmt.Errorf("listing the licenses: %w", err)
	}
	if r.supply = supplyOf(licenses, r.Wish); r.supply.named != "" && r.Seats > r.supply.floating {
		return r.refuseNamed()
	}
	if err := r.findUnloaded(ctx, held); err != nil {
		return fmt.Errorf("looking for the site's earlier allotments: %w", err)
	}
	for _, a := range held {
		if err := r.extend(ctx, a, true); err != nil {
			return err
		}
	}
	if r.spare > r.Add { // nobody can take a token back
		return fmt.Errorf("with those of an earlier request the site has %d seats of %s: to have fewer, load the allotment and settle them first",
			seatsOf(s.Allotments), r.ProductID)
	}
	for _, a := range r.unloaded {
		if err := r.extend(ctx, a, false); err != nil {
			return err
		}
	}
	lacking := r.Add - r.spare
	if err := r.borrow(ctx, r.Add, ""); err != nil {
		return fmt.Errorf("borrowing %d seats of %s: %w", lacking, r.ProductID, err)
	}
	return nil
}

// extend extends an allotment. With replace, one that has ended while the request was on its way is borrowed anew.
func (r *allotting) extend(ctx context.Context, a *Allotment, replace bool) (err error) {
	switch got := r.send(ctx, opHeartbeat, "", map[string]any{"lease_id": a.ID, "borrow_seconds": r.Seconds}); {
	case replace && ranOut(a, got):
		err = r.borrow(ctx, a.Seats, a.ID)
	case got.code() == core.LeaseNotFound:
		err = fmt.Errorf("%w; use the API key that has borrowed it, or settle the site's seats and request them anew", refusalOf(got))
	default:
		err = r.take(got)
	}
	if err != nil {
		return fmt.Errorf("extending %s: %w", a.ID, err)
	}
	return nil
}

// borrow gets seats for the site, first of those that it has without knowing. part tells a request's checkouts apart.
func (r *allotting) borrow(ctx context.Context, seats int64, part string) error {
	found := min(seats, r.spare)
	if r.spare, seats = r.spare-found, seats-found; seats <= 0 {
		return nil
	}
	if r.supply.free -= seats; r.supply.named != "" && r.supply.free < 0 {
		return r.refuseNamed()
	}
	fields := map[string]any{"product_id": r.ProductID, "user": r.Site, "count": seats, "borrow_seconds": r.Seconds}
	if r.VendorID != "" {
		fields["vendor_id"] = r.VendorID
	}
	for _, a := range r.unloaded { // with others, it is another checkout
		part += " " + a.ID
	}
	return r.take(r.send(ctx, opCheckout, "allot-"+hash(r.who.fingerprint+r.ID+part), fields))
}

// take notes the allotment that a reply has.
func (r *allotting) take(got reply) error {
	a, err := r.allotmentIn(got)
	if err == nil {
		r.Allotments = append(slices.DeleteFunc(r.Allotments, func(old *Allotment) bool { return old.ID == a.ID }), a)
	}
	return err
}

func (r *allotting) allotmentIn(got reply) (*Allotment, error) {
	if !got.ok() {
		return nil, refusalOf(got)
	}
	if got.body.has("ended_at") {
		return nil, errors.New("the request was answered before, and that allotment has ended: make a new one")
	}
	a, err := r.trust.allotment(got.body.text("token"), r.file.PublicKey)
	if err == nil {
		a.Notice = Notice{
			Shortened: got.body.flag("shortened"), LicenseEndsAt: got.body.moment("license_ends_at"),
			HasWeights: r.supply.hasWeights, Weight: cmp.Or(weightIn(got.body), r.weights[a.ID]),
		}
	}
	return a, err
}

// findUnloaded looks for allotments that were borrowed for the site, and that it neither has nor has settled. They
// go into the file whatever else fails, since that may replace the one that has them.
func (r *allotting) findUnloaded(ctx context.Context, held []*Allotment) error {
	if r.Settled == nil {
		return nil
	}
	leases, err := r.list(ctx, pathLeases, url.Values{}) // the site may have had another name
	if err != nil {
		return err
	}
	for _, l := range leases {
		id := l.text("lease_id")
		known := slices.Contains(r.Settled, id) || slices.ContainsFunc(held, func(a *Allotment) bool { return a.ID == id })
		if !l.flag("borrowed") || r.supply.idOf(l.text("product_id")) != r.supply.idOf(r.ProductID) {
			continue
		}
		if r.weights[id] = weightIn(l); known {
			continue
		}
		// This heartbeat extends nothing. It gets the token, which says whose the lease is.
		got := r.send(ctx, opHeartbeat, "", map[string]any{"lease_id": id})
		switch a, err := r.allotmentIn(got); {
		case err == nil && a.ProductID != r.ProductID:
			return fmt.Errorf("%s spells the product %s: request it so, or settle those seats first", id, a.ProductID)
		case err == nil:
			r.unloaded = append(r.unloaded, a)
		case !errors.Is(err, errOtherAgent) && got.status != http.StatusGone && got.code() != core.LicenseNotActive:
			return fmt.Errorf("%s: %w", id, err)
		}
	}
	r.Allotments, r.spare = slices.Clone(r.unloaded), seatsOf(r.unloaded)
	return nil
}

// refuseNamed refuses seats of a license for named users: the server would count the site as one of them.
func (r *allotting) refuseNamed() error {
	detail := r.supply.named + " is for named users, and can't be allotted: a site is one name that serves many"
	if r.supply.floating > 0 {
		detail += "; the other licenses of " + r.ProductID + " have too few free seats"
	}
	if r.Seats <= r.supply.floating {
		return &Refusal{Status: http.StatusConflict, Code: core.LicenseUnavailable, Detail: detail}
	}
	return &Refusal{Status: http.StatusConflict, Code: core.BorrowNotAllowed, Detail: detail}
}

// list returns all items of one of the server's lists, as the leader knows them.
func (s *submission) list(ctx context.Context, path string, query url.Values) (items []object, err error) {
	query.Set("limit", strconv.Itoa(core.MaxListLimit))
	query.Set("consistency", "linearizable")
	for {
		got := persist(ctx, func() reply {
			return s.up.do(ctx, http.MethodGet, path+"?"+query.Encode(), s.who.header(), nil, serverPatience)
		})
		if !got.ok() {
			return nil, refusalOf(got)
		}
		items = append(items, member[[]object](got.body, "items")...)
		next := got.body.text("next_cursor")
		if next == "" || next == query.Get("cursor") {
			return items, nil
		}
		query.Set("cursor", next)
	}
}

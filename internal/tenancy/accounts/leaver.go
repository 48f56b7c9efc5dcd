package accounts

import (
	"context"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Choice says what becomes of something that a leaver has made.
type Choice string

// The choices. The last two are also their names in the API.
const (
	Undecided Choice = ""     // it goes on, and remains the leaver's
	End       Choice = "end"  // which may stop other people's work
	Keep      Choice = "keep" // it goes on, and who asks answers for it
)

// Offboarding is a person to offboard.
type Offboarding struct {
	By    license.By
	Names []string // in lower case
	// Choose decides about each key, webhook, service account and invitation; nil: all are Undecided.
	Choose func(*license.Belonging) Choice
}

// Offboarded says what an offboarding has done.
type Offboarded struct {
	Ended, Kept []license.Belonging
	Remaining   *license.Belongings
}

// offboardStep is how many things one command is given.
const offboardStep = 250

// Offboard disables a person's user, bars checkouts under their addresses, ends all that they hold, and ends or keeps what they
// have made. It can be repeated after a failure.
func Offboard(ctx context.Context, s *shard.Shard, tenant core.TenantID, o *Offboarding) (done Offboarded, w shard.Written, err error) {
	list := func(skip int) (*license.Belongings, error) {
		ctx, cancel := shard.WithDeadline(ctx)
		defer cancel()
		return shard.ReadNow(ctx, s, tenant, license.QueryBelongings, &license.ListBelongings{Names: o.Names, NowMillis: s.Now().UnixMilli(), Skip: int64(skip)})
	}
	var items []license.Belonging
	// The first round finds the sessions, and the second what the person has taken until they were barred.
	for round := range 2 {
		var all []license.Belonging
		for more := true; more; {
			found, err := list(len(all))
			if err != nil {
				return done, w, err
			}
			all, more = append(all, found.Items...), found.More
		}
		next := o.chosen(all, round == 0)
		items = append(items, next...)
		for must := round == 0; must || len(next) > 0; must = false {
			var r *license.Offboarded
			if r, w, err = shard.Do(ctx, s, tenant, license.OpOffboard, &license.Offboard{By: o.By, Names: o.Names, Items: next[:min(len(next), offboardStep)]}); err != nil {
				return done, w, err
			}
			next = next[r.Done:]
		}
	}
	if done.Remaining, err = list(0); err != nil {
		return done, w, err
	}
	done.sort(items)
	return done, w, nil
}

// chosen returns the items that are to be ended or kept.
func (o *Offboarding) chosen(items []license.Belonging, withMade bool) []license.Belonging {
	var all []license.Belonging
	for _, b := range items {
		choice := End
		if b.Kind.Made() {
			if choice = Undecided; withMade && o.Choose != nil {
				choice = o.Choose(&b)
			}
		}
		if b.Keep = choice == Keep; choice != Undecided && !b.Stays {
			all = append(all, b)
		}
	}
	return all
}

// sort tells apart what has become of the items that don't remain.
func (d *Offboarded) sort(items []license.Belonging) {
	key := func(b *license.Belonging) [3]string { return [3]string{string(b.Kind), b.ID, b.Person} }
	seen := make(map[[3]string]bool)
	for i := range d.Remaining.Items {
		seen[key(&d.Remaining.Items[i])] = true
	}
	for _, b := range items {
		switch {
		case seen[key(&b)]:
		case b.Keep:
			d.Kept = append(d.Kept, b)
		default:
			d.Ended = append(d.Ended, b)
		}
		seen[key(&b)] = true
	}
}

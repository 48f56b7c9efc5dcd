package delivery

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Erase removes the tenant's pending deliveries and failed mails from the outbox. The log of its webhook
// deliveries is deleted with the tenant's other records. counted is false for a tenant that never arrived:
// the group's counts don't include its failed webhooks.
func (t *Txn) Erase(counted bool) error {
	err := t.eachOutgoing([]byte{layout.PrefixOutbox}, func(_ []byte, o *license.Outgoing) {
		if o.TenantID == t.Name {
			t.Group.Withdraw(o)
		}
	})
	if err == nil {
		err = t.eachOutgoing([]byte{layout.PrefixSchedule, laneDead}, func(key []byte, o *license.Outgoing) {
			if o.TenantID == t.Name {
				t.Store.Delete(slices.Clone(key))
				t.Group.Outbox.Counts.DeadMails--
			}
		})
	}
	if err == nil && counted {
		err = t.countDeadWebhooks(-1)
	}
	return err
}

// Adopt gives the pending deliveries of a tenant that has moved here their place in this group's outbox.
// They get new numbers, in the same order, and after those in the tenant's log of deliveries. So do the
// mails with the numbers in referred, even if they have been sent. It returns the new numbers by the old.
func (t *Txn) Adopt(referred []uint64) (map[uint64]uint64, error) {
	b := t.Group.Outbox
	pending := make(map[uint64]*license.Outgoing)
	err := t.eachOutgoing(layout.Key4(layout.PrefixArriving, t.Number), func(key []byte, o *license.Outgoing) {
		t.Store.Delete(key)
		pending[o.Sequence] = o
	})
	if err == nil {
		err = t.eachOutgoing(layout.Key4(layout.PrefixDelivery, t.Number), func(key []byte, o *license.Outgoing) {
			b.Sequence = max(b.Sequence, o.Sequence)
			if pending[o.Sequence] != nil {
				t.Store.Delete(key)
			}
		})
	}
	if err != nil {
		return nil, err
	}
	sequences := append(slices.Collect(maps.Keys(pending)), referred...)
	slices.Sort(sequences)
	numbers := make(map[uint64]uint64, len(sequences))
	for _, before := range slices.Compact(sequences) {
		b.Sequence++
		numbers[before] = b.Sequence
		if o := pending[before]; o != nil && (o.EndpointID == "" || t.Endpoints.find(o.EndpointID) != nil) {
			o.Sequence = b.Sequence
			b.pending(o, 1)
			t.schedule(t.Endpoints.find(o.EndpointID), o)
		}
	}
	return numbers, t.countDeadWebhooks(1)
}

// countDeadWebhooks adds the tenant's failed webhook deliveries to the group's count, or subtracts them.
func (t *Txn) countDeadWebhooks(by int64) error {
	return t.eachOutgoing(layout.Key4(layout.PrefixDelivery, t.Number), func(_ []byte, o *license.Outgoing) {
		if o.State == core.DeliveryFailed {
			t.Group.Outbox.Counts.DeadWebhooks += by
		}
	})
}

func (t *Txn) eachOutgoing(prefix []byte, take func(key []byte, o *license.Outgoing)) error {
	return txn.Each(t.Store, prefix, func(key, value []byte) error {
		var o license.Outgoing
		if err := txn.Decode(&o, value); err != nil {
			return err
		}
		take(key, &o)
		return nil
	})
}

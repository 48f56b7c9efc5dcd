package notices

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// notice is a mail to be sent once its license is provisioned.
type notice struct {
	license.PutNotice
	number uint64
}

// findNotice returns the index of a notice, or −1. A linear search will do: there are only as
// many notices as licenses waiting to be provisioned.
func (v View) findNotice(key []byte) int {
	return slices.IndexFunc(v.State.notices, func(n *notice) bool { return bytes.Equal(n.Key[:], key) })
}

func (t *Txn) removeNotice(at int) {
	t.Store.Delete(layout.Key48(nil, layout.PrefixNotice, t.Number, t.State.notices[at].number))
	t.State.notices = slices.Delete(t.State.notices, at, at+1)
}

func (t *Txn) applyPutNotice(p *license.PutNotice) (*license.Ack, error) {
	if at := t.view().findNotice(p.Key[:]); at >= 0 {
		if t.State.notices[at].PutNotice == *p {
			return txn.Ack(core.OK, ""), nil
		}
		t.removeNotice(at)
	}
	for i, v := range slices.Backward(t.State.notices) {
		if v.ExpiresMillis <= t.Now {
			t.removeNotice(i)
		}
	}
	if len(t.State.notices) >= core.MaxNotices || t.view().noticesOf(p.VendorID) >= core.MaxVendorNotices {
		return txn.Ack(core.Overloaded, core.WhyNoticesWait.Text()), nil
	}
	n := &notice{PutNotice: *p, number: t.view().nextNotice()}
	t.State.notices = append(t.State.notices, n)
	t.Put(layout.Key48(nil, layout.PrefixNotice, t.Number, n.number), &n.PutNotice)
	return txn.Ack(core.OK, ""), nil
}

// noticesOf counts a vendor's notices at a tenant, so that no vendor uses up the tenant's
// limit. It returns 0 in a vendor's own account, where all notices are the vendor's.
func (v View) noticesOf(vendor core.VendorID) (count int) {
	if _, own := v.Name.Vendor(); own {
		return 0
	}
	for _, n := range v.State.notices {
		if n.VendorID == vendor {
			count++
		}
	}
	return count
}

func (v View) nextNotice() uint64 {
	if n := len(v.State.notices); n > 0 {
		return v.State.notices[n-1].number + 1
	}
	return 1
}

func (t *Txn) applyDropNotice(p *license.DropNotice) (*license.Ack, error) {
	if at := t.view().findNotice(p.Key); at >= 0 {
		t.removeNotice(at)
	}
	return txn.Ack(core.OK, ""), nil
}

// TakeNotice returns the notice sent along with the command, or else the stored one if it
// hasn't expired. The stored one is removed.
func (t *Txn) TakeNotice(key [16]byte, along license.Notice) license.Notice {
	at := t.view().findNotice(key[:])
	if at < 0 {
		return along
	}
	kept, over := t.State.notices[at].Notice, t.State.notices[at].ExpiresMillis <= t.Now
	t.removeNotice(at)
	if along.Email != "" || over {
		return along
	}
	return kept
}

func queryNotice(read txn.Reader[View], ask *license.FindNotice) (*license.NoticeResult, error) {
	result := &license.NoticeResult{Code: core.NotFound}
	code, err := read(func(v View) error {
		if at := v.findNotice(ask.Key); at >= 0 && v.State.notices[at].ExpiresMillis > v.Now {
			result.Code, result.Notice = core.OK, v.State.notices[at].Notice
		}
		return nil
	})
	if code != core.OK {
		result.Code = code
	}
	return result, err
}

// LoadNotice loads the next notice.
func (v View) LoadNotice(key, value []byte) error {
	n := &notice{number: binary.BigEndian.Uint64(key[5:])}
	if err := txn.Decode(&n.PutNotice, value); err != nil {
		return err
	}
	if n.number < v.nextNotice() {
		return fmt.Errorf("notice %d makes no sense", n.number)
	}
	v.State.notices = append(v.State.notices, n)
	return nil
}

// HashNotices adds the notices to the hash of the state.
func (s *State) HashNotices(h *txn.Hasher) {
	for _, n := range s.notices {
		h.Number(n.number)
		h.Add(&n.PutNotice)
	}
}

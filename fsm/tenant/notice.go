package tenant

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

func init() {
	handle(license.OpPutNotice, (*Machine).applyPutNotice)
	handle(license.OpDropNotice, (*Machine).applyDropNotice)
	answer(license.QueryNotice, (*question).notice)
}

// notice is a mail to be sent once its license is provisioned.
type notice struct {
	license.PutNotice
	number uint64
}

// findNotice returns the index of a notice, or −1. A linear search will do: there are only as
// many notices as licenses waiting to be provisioned.
func (t *tenant) findNotice(key []byte) int {
	return slices.IndexFunc(t.notices, func(n *notice) bool { return bytes.Equal(n.Key[:], key) })
}

func (m *Machine) removeNotice(t *tenant, at int) {
	m.store.Delete(layout.Key48(nil, layout.PrefixNotice, t.Number, t.notices[at].number))
	t.notices = slices.Delete(t.notices, at, at+1)
}

func (m *Machine) applyPutNotice(t *tenant, p *license.PutNotice) (*license.Ack, error) {
	if at := t.findNotice(p.Key[:]); at >= 0 {
		if t.notices[at].PutNotice == *p {
			return m.acked(core.OK, ""), nil
		}
		m.removeNotice(t, at)
	}
	for i := len(t.notices) - 1; i >= 0; i-- {
		if t.notices[i].ExpiresMillis <= m.state.Now {
			m.removeNotice(t, i)
		}
	}
	if len(t.notices) >= core.MaxNotices || t.noticesOf(p.VendorID) >= core.MaxVendorNotices {
		return m.acked(core.Overloaded, core.WhyNoticesWait.Text()), nil
	}
	n := &notice{PutNotice: *p, number: t.nextNotice()}
	t.notices = append(t.notices, n)
	m.put(layout.Key48(nil, layout.PrefixNotice, t.Number, n.number), &n.PutNotice)
	return m.acked(core.OK, ""), nil
}

// noticesOf counts a vendor's notices at a tenant, so that no vendor uses up the tenant's
// limit. It returns 0 in a vendor's own account, where all notices are the vendor's.
func (t *tenant) noticesOf(vendor core.VendorID) (count int) {
	if _, own := t.name.Vendor(); own {
		return 0
	}
	for _, n := range t.notices {
		if n.VendorID == vendor {
			count++
		}
	}
	return count
}

func (t *tenant) nextNotice() uint64 {
	if n := len(t.notices); n > 0 {
		return t.notices[n-1].number + 1
	}
	return 1
}

func (m *Machine) applyDropNotice(t *tenant, p *license.DropNotice) (*license.Ack, error) {
	if at := t.findNotice(p.Key); at >= 0 {
		m.removeNotice(t, at)
	}
	return m.acked(core.OK, ""), nil
}

// takeNotice returns the notice sent along with the command, or else the stored one if it
// hasn't expired. The stored one is removed.
func (m *Machine) takeNotice(t *tenant, key [16]byte, along license.Notice) license.Notice {
	at := t.findNotice(key[:])
	if at < 0 {
		return along
	}
	kept, over := t.notices[at].Notice, t.notices[at].ExpiresMillis <= m.state.Now
	m.removeNotice(t, at)
	if along.Email != "" || over {
		return along
	}
	return kept
}

// notice answers QueryNotice.
func (q *question) notice(ask *license.FindNotice) (*license.NoticeResult, error) {
	result := &license.NoticeResult{Code: core.NotFound}
	code, err := q.read(func(v view) error {
		if at := v.tenant.findNotice(ask.Key); at >= 0 && v.tenant.notices[at].ExpiresMillis > v.state.Now {
			result.Code, result.Notice = core.OK, v.tenant.notices[at].Notice
		}
		return nil
	})
	if code != core.OK {
		result.Code = code
	}
	return result, err
}

func (l *loader) notice(key, value []byte) error {
	t, _, err := l.keyNumbers(key, 13)
	if err != nil {
		return err
	}
	n := &notice{number: binary.BigEndian.Uint64(key[5:])}
	if err := txn.Decode(&n.PutNotice, value); err != nil {
		return err
	}
	if n.number < t.nextNotice() {
		return fmt.Errorf("notice %d makes no sense", n.number)
	}
	t.notices = append(t.notices, n)
	return nil
}

func (l *loader) link(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	var r linkRecord
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	if int(number) != len(t.links)+1 {
		return fmt.Errorf("want link %d of the tenant", len(t.links)+1)
	}
	t.links = append(t.links, r)
	return nil
}

// provisioning adds a tenant's minimum client versions, vendor links, notices, refused
// revisions and the latest mails about new licenses.
func (h *stateHasher) provisioning(t *tenant) {
	for _, f := range t.MinClients {
		h.Add(&f.MinClientVersion)
	}
	for i := range t.links {
		h.Add(&t.links[i])
	}
	for _, n := range t.notices {
		h.Number(n.number)
		h.Add(&n.PutNotice)
	}
	for _, r := range t.rejected {
		h.Number(r.number)
		h.Add(&r.rejectedRecord)
	}
	h.gathered(t)
}

package tenant

import (
	"bytes"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpReplaceDataKey, (*Machine).applyReplaceDataKey)
	handleGroup(license.OpDataKeys, (*Machine).applyDataKeys)
	answer(license.QueryDataKeys, (*question).dataKeys)
}

func (m *Machine) applyReplaceDataKey(t *tenant, p *license.ReplaceDataKey) (*license.Ack, error) {
	if len(p.DataKey) == 0 {
		return m.acked(core.InvalidField, core.WhyMissing.In("data_key")), nil
	}
	m.store.Set(layout.Key4(layout.PrefixDataKey, t.Number), p.DataKey)
	return m.acked(core.OK, ""), nil
}

func (m *Machine) applyDataKeys(p *license.PutDataKeys) (*license.Ack, error) {
	for _, key := range p.Keys {
		at := layout.Key4(layout.PrefixDataKey, key.Number)
		now, err := m.store.Get(at)
		if err != nil {
			return nil, err
		}
		// An account without a key has been removed, or is not encrypted.
		if bytes.Equal(now, key.Old) && len(key.New) > 0 && (len(now) > 0 || key.Number == 0) {
			m.store.Set(at, key.New)
		}
	}
	return m.acked(core.OK, ""), nil
}

// dataKeys answers QueryDataKeys.
func (q *question) dataKeys(ask *license.ListDataKeys) (*license.DataKeys, error) {
	m := q.m
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return nil, fsm.ErrClosed
	}
	page := &license.DataKeys{AppliedIndex: m.state.applied}
	add := func(key license.DataKey) {
		switch {
		case key.Number < ask.From || page.Next > 0:
		case int64(len(page.Keys)) == ask.Limit:
			page.Next = key.Number
		default:
			page.Keys = append(page.Keys, key)
		}
	}
	first := true // the group's comes first
	var err error
	page.Replacing, err = m.store.DataKeys(func(number uint32, wrapped []byte) {
		key := license.DataKey{Number: number, Wrapped: wrapped}
		if number > 0 {
			key.Account = m.state.byNumber[number-1].name
			if first {
				add(license.DataKey{})
			}
		}
		first = false
		add(key)
	})
	if first {
		add(license.DataKey{})
	}
	return page, err
}

// Purge rewrites the machine's files without what has been deleted or replaced.
func (m *Machine) Purge() error { return m.current().Purge() }

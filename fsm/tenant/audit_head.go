package tenant

import (
	"encoding/hex"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handleGroup(license.OpSendHeads, (*Machine).applySendHeads)
	answer(license.QueryDueHeads, (*question).dueHeads)
}

// maxHeads limits the heads in one command.
const maxHeads = 1000

// auditHeadData is the payload of audit.head.
type auditHeadData struct {
	TenantID core.TenantID `json:"tenant_id"`
	Records  int64         `json:"records"`
	Head     string        `json:"head"`
	Signed   string        `json:"signed"`
}

// headDue reports whether the account is to get the head of its log on a day. An endpoint gets its
// first one the day after it was added.
func (t *tenant) headDue(day int64) bool {
	return t.alerts.HeadDay() < day && t.place == placeHere && t.endpoints.Subscribed(core.EventAuditHead, day*calendar.Day)
}

// dueHeads answers QueryDueHeads.
func (q *question) dueHeads(ask *license.ListDueHeads) (*license.AuditHeads, error) {
	m, due := q.m, &license.AuditHeads{Day: ask.Day}
	for at, over := 0, false; !over && !due.More; at += txn.Stretch {
		m.reading(func() {
			all := m.state.byNumber
			if over = m.closed || at >= len(all); !over {
				for _, t := range all[at:min(len(all), at+txn.Stretch)] {
					if t == nil || !t.headDue(ask.Day) {
						continue
					}
					if due.More = len(due.Heads) == maxHeads; due.More {
						break
					}
					due.Heads = append(due.Heads, license.AuditHead{TenantID: t.name, Records: int64(t.audit.Len()), Head: t.audit.State().Head})
				}
			}
		})
	}
	return due, nil
}

// applySendHeads sends heads to the accounts that have not had one that day.
func (m *Machine) applySendHeads(p *license.AuditHeads) (*license.Ack, error) {
	for i := range p.Heads {
		h := &p.Heads[i]
		t := m.state.tenants[h.TenantID]
		if t == nil || !t.headDue(p.Day) {
			continue
		}
		m.on(t).alerts().SetHeadDay(p.Day)
		m.on(t).Emit(core.EventAuditHead, &auditHeadData{t.name, h.Records, hex.EncodeToString(h.Head[:]), h.Signed}, 0)
	}
	return m.acked(core.OK, ""), nil
}

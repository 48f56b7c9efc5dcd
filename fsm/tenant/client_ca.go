package tenant

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A node verifies the signatures, dates and purpose of a client certificate, since that depends on
// its release. Whether the tenant trusts an issuer, and whether a certificate is revoked, is
// decided here, so it counts for every request after the change.

func init() {
	handle(license.OpPutClientCAs, (*Machine).applyPutClientCAs)
	handle(license.OpRemoveClientCA, (*Machine).applyRemoveClientCA)
	handle(license.OpPutClientCRL, (*Machine).applyPutClientCRL)
	answer(license.QueryClientCAs, (*question).clientCAs)
}

// Actions in audit records about CAs of client certificates. User is the CA's subject.
const (
	actionClientCAAdd    = "client_ca.add"
	actionClientCARemove = "client_ca.remove"
	actionClientCARevoke = "client_ca.revocations"
)

// clientCA is a CA whose client certificates count for the tenant's keys.
type clientCA struct {
	clientCARecord
	number uint32 // its key
}

// revokes reports whether a certificate is on the CA's revocation list.
func (ca *clientCA) revokes(serial *[license.SerialLength]byte) bool {
	at := func(i int) []byte { return ca.Serials[i*license.SerialLength : (i+1)*license.SerialLength] }
	n := len(ca.Serials) / license.SerialLength
	i := sort.Search(n, func(i int) bool { return bytes.Compare(at(i), serial[:]) >= 0 })
	return i < n && bytes.Equal(at(i), serial[:])
}

func (t *tenant) clientCA(id core.ClientCAID) *clientCA {
	for _, ca := range t.cas {
		if ca.CA.ID == id {
			return ca
		}
	}
	return nil
}

// checkCertificate decides whether a client certificate satisfies the key. The Reason says why not,
// if the code leaves it open.
func (k *key) checkCertificate(c *license.Caller) (core.Code, string) {
	const no = core.ClientCertificateMismatch
	r, cert := &k.Restrictions, c.Certificate
	switch {
	case !r.CertRequired:
		return core.OK, ""
	case c.CertName == "" && cert == nil:
		return core.ClientCertificateRequired, ""
	}
	if cert == nil { // the command is of the first format
		cert = &license.Certificate{Name: c.CertName, ByCluster: true}
	}
	if why := k.tenant.distrusts(cert); why != "" {
		return no, why
	}
	switch {
	case r.CertName != "" && r.CertName != cert.Name:
		return no, ""
	case r.CertSAN != "" && !slices.Contains(cert.SANs, r.CertSAN):
		return no, core.WhyCertOtherSAN.Text()
	}
	return core.OK, ""
}

// distrusts returns the Reason why a certificate doesn't count at the tenant, or "". The cluster's
// CA counts only where the tenant has none of its own.
func (t *tenant) distrusts(cert *license.Certificate) string {
	switch {
	case len(t.cas) == 0 && cert.ByCluster:
		return ""
	case cert.Problem != "":
		return cert.Problem
	}
	trusted := false
	for i := range cert.Chain {
		issued := &cert.Chain[i]
		ca := t.clientCA(issued.By)
		switch {
		case ca == nil:
		case !ca.revokes(&issued.Serial):
			trusted = true
		case i == 0:
			return core.WhyCertRevoked.Text()
		default:
			return core.WhyCertCARevoked.Text()
		}
	}
	if !trusted {
		return core.WhyCertOtherCA.Text()
	}
	return ""
}

func refusedClientCAs(code core.Code, detail string) *license.ClientCAs {
	return &license.ClientCAs{Code: code, Detail: detail}
}

func (t *tenant) clientCAs() *license.ClientCAs {
	r := &license.ClientCAs{}
	for _, ca := range t.cas {
		r.Items = append(r.Items, ca.CA)
	}
	return r
}

func (m *Machine) storeClientCA(t *tenant, ca *clientCA) {
	m.keyBytes = layout.Key44(m.keyBytes, layout.PrefixClientCA, t.number, ca.number)
	m.put(m.keyBytes, &ca.clientCARecord)
}

func (m *Machine) auditClientCA(t *tenant, action string, ca *license.ClientCA, actor string, by *license.By) {
	m.entry = license.Audit{Action: action, Result: audit.Success, User: ca.Subject, Actor: actor, Address: by.Address}
	m.recordAudit(t)
}

func (m *Machine) applyPutClientCAs(t *tenant, p *license.PutClientCAs) (*license.ClientCAs, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageKeys)
	if code != core.OK {
		return refusedClientCAs(code, ""), nil
	}
	added := make(map[core.ClientCAID]bool)
	for i := range p.CAs {
		ca := &p.CAs[i]
		if ca.ID == "" || len(ca.Certificate) == 0 {
			return refusedClientCAs(core.InvalidField, core.WhyMissing.In("certificates")), nil
		}
		if t.clientCA(ca.ID) == nil {
			added[ca.ID] = true
		}
	}
	if len(t.cas)+len(added) > core.MaxClientCAs {
		return refusedClientCAs(core.PlanLimitExceeded, core.WhyClientCAsFull.Text(core.MaxClientCAs)), nil
	}
	for i := range p.CAs {
		put := &p.CAs[i]
		ca := t.clientCA(put.ID)
		switch {
		case ca == nil:
			ca = &clientCA{number: 1}
			if n := len(t.cas); n > 0 {
				ca.number = t.cas[n-1].number + 1
			}
			t.cas = append(t.cas, ca)
		case bytes.Equal(ca.CA.Certificate, put.Certificate): // a repeated command
			continue
		}
		ca.CA = license.ClientCA{ID: put.ID, Subject: put.Subject, Certificate: bytes.Clone(put.Certificate), AddedMillis: m.state.clock, CRL: ca.CA.CRL}
		m.storeClientCA(t, ca)
		m.auditClientCA(t, actionClientCAAdd, &ca.CA, actor, &p.By)
	}
	return t.clientCAs(), nil
}

func (m *Machine) applyRemoveClientCA(t *tenant, p *license.RemoveClientCA) (*license.ClientCAs, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageKeys)
	ca := t.clientCA(p.ID)
	switch {
	case code != core.OK:
		return refusedClientCAs(code, ""), nil
	case ca == nil:
		return refusedClientCAs(core.NotFound, core.WhyClientCAMissing.Text()), nil
	}
	t.cas = slices.DeleteFunc(t.cas, func(other *clientCA) bool { return other == ca })
	m.store.Delete(layout.Key44(nil, layout.PrefixClientCA, t.number, ca.number))
	m.auditClientCA(t, actionClientCARemove, &ca.CA, actor, &p.By)
	return t.clientCAs(), nil
}

func (m *Machine) applyPutClientCRL(t *tenant, p *license.PutClientCRL) (*license.ClientCAs, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageKeys)
	ca := t.clientCA(p.ID)
	switch {
	case code != core.OK:
		return refusedClientCAs(code, ""), nil
	case ca == nil:
		return refusedClientCAs(core.NotFound, core.WhyClientCAMissing.Text()), nil
	case len(p.Serials)/license.SerialLength > core.MaxRevoked:
		return refusedClientCAs(core.InvalidField, core.WhyTooMany.In("crl", core.MaxRevoked)), nil
	case p.CRL == ca.CA.CRL && bytes.Equal(p.Serials, ca.Serials): // a repeated command
		return t.clientCAs(), nil
	case older(&p.CRL, &ca.CA.CRL):
		return refusedClientCAs(core.InvalidField, core.WhyOlderCRL.In("crl", calendar.FormatTime(ca.CA.CRL.ThisMillis))), nil
	}
	ca.CA.CRL, ca.Serials = p.CRL, bytes.Clone(p.Serials)
	m.storeClientCA(t, ca)
	m.auditClientCA(t, actionClientCARevoke, &ca.CA, actor, &p.By)
	return t.clientCAs(), nil
}

// older compares the numbers of two lists, and the times where one has no number.
func older(l, than *license.CRL) bool {
	if l.Number == "" || than.Number == "" || l.Number == than.Number {
		return l.ThisMillis < than.ThisMillis
	}
	return cmp.Or(cmp.Compare(len(l.Number), len(than.Number)), cmp.Compare(l.Number, than.Number)) < 0
}

// clientCAs answers QueryClientCAs.
func (q *question) clientCAs(*license.ListClientCAs) (*license.ClientCAs, error) {
	r := &license.ClientCAs{}
	code, err := q.read(func(v view) error {
		r = v.tenant.clientCAs()
		return nil
	})
	r.Code = code
	return r, err
}

func (l *loader) clientCA(key, value []byte) error {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return err
	}
	ca := &clientCA{number: number}
	if err := txn.Decode(&ca.clientCARecord, value); err != nil {
		return err
	}
	if n := len(t.cas); n > 0 && number <= t.cas[n-1].number || t.clientCA(ca.CA.ID) != nil {
		return fmt.Errorf("CA %d makes no sense", number)
	}
	t.cas = append(t.cas, ca)
	return nil
}

func (h *stateHasher) clientCAs(list []*clientCA) {
	for _, ca := range list {
		h.Number(uint64(ca.number))
		h.Add(&ca.clientCARecord)
	}
}

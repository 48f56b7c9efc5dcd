package keys

import (
	"bytes"
	"cmp"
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

// Actions in audit records about CAs of client certificates. User is the CA's subject.
const (
	actionClientCAAdd    = "client_ca.add"
	actionClientCARemove = "client_ca.remove"
	actionClientCARevoke = "client_ca.revocations"
)

// clientCA is a CA whose client certificates are accepted for the tenant's keys.
type clientCA struct {
	ClientCARecord
	number uint32 // identifies its record
}

// revokes reports whether a certificate is on the CA's revocation list.
func (ca *clientCA) revokes(serial *[license.SerialLength]byte) bool {
	at := func(i int) []byte { return ca.Serials[i*license.SerialLength : (i+1)*license.SerialLength] }
	n := len(ca.Serials) / license.SerialLength
	i := sort.Search(n, func(i int) bool { return bytes.Compare(at(i), serial[:]) >= 0 })
	return i < n && bytes.Equal(at(i), serial[:])
}

func (t *Table) clientCA(id core.ClientCAID) *clientCA {
	for _, ca := range t.cas {
		if ca.CA.ID == id {
			return ca
		}
	}
	return nil
}

// checkCertificate decides whether a client certificate satisfies the key. It also returns a Reason
// if the code alone does not explain the refusal.
func (k *Key) checkCertificate(c *license.Caller) (core.Code, string) {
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
	if why := k.table.distrusts(cert); why != "" {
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

// distrusts returns the Reason why the tenant does not trust a certificate, or "". The cluster's
// CA is trusted only if the tenant has no CA of its own.
func (t *Table) distrusts(cert *license.Certificate) string {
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

// ClientCAs returns the tenant's client CAs in order of creation.
func (t *Table) ClientCAs() *license.ClientCAs {
	r := &license.ClientCAs{}
	for _, ca := range t.cas {
		r.Items = append(r.Items, ca.CA)
	}
	return r
}

func (t *Txn) storeClientCA(ca *clientCA) {
	t.Put(layout.Key44(nil, layout.PrefixClientCA, t.Number, ca.number), &ca.ClientCARecord)
}

func (t *Txn) auditClientCA(action string, ca *license.ClientCA, actor string, by *license.By) {
	t.Audit(&license.Audit{Action: action, Result: audit.Success, User: ca.Subject, Actor: actor, Address: by.Address})
}

func (t *Txn) applyPutClientCAs(p *license.PutClientCAs) (*license.ClientCAs, error) {
	actor, code := t.Authorize(&p.By, core.ActManageKeys)
	if code != core.OK {
		return refusedClientCAs(code, ""), nil
	}
	added := make(map[core.ClientCAID]bool)
	for i := range p.CAs {
		ca := &p.CAs[i]
		if ca.ID == "" || len(ca.Certificate) == 0 {
			return refusedClientCAs(core.InvalidField, core.WhyMissing.In("certificates")), nil
		}
		if t.Keys.clientCA(ca.ID) == nil {
			added[ca.ID] = true
		}
	}
	if len(t.Keys.cas)+len(added) > core.MaxClientCAs {
		return refusedClientCAs(core.PlanLimitExceeded, core.WhyClientCAsFull.Text(core.MaxClientCAs)), nil
	}
	for i := range p.CAs {
		put := &p.CAs[i]
		ca := t.Keys.clientCA(put.ID)
		switch {
		case ca == nil:
			ca = &clientCA{number: 1}
			if n := len(t.Keys.cas); n > 0 {
				ca.number = t.Keys.cas[n-1].number + 1
			}
			t.Keys.cas = append(t.Keys.cas, ca)
		case bytes.Equal(ca.CA.Certificate, put.Certificate): // a repeated command
			continue
		}
		ca.CA = license.ClientCA{ID: put.ID, Subject: put.Subject, Certificate: bytes.Clone(put.Certificate), AddedMillis: t.Now, CRL: ca.CA.CRL}
		t.storeClientCA(ca)
		t.auditClientCA(actionClientCAAdd, &ca.CA, actor, &p.By)
	}
	return t.Keys.ClientCAs(), nil
}

func (t *Txn) applyRemoveClientCA(p *license.RemoveClientCA) (*license.ClientCAs, error) {
	actor, code := t.Authorize(&p.By, core.ActManageKeys)
	ca := t.Keys.clientCA(p.ID)
	switch {
	case code != core.OK:
		return refusedClientCAs(code, ""), nil
	case ca == nil:
		return refusedClientCAs(core.NotFound, core.WhyClientCAMissing.Text()), nil
	}
	t.Keys.cas = slices.DeleteFunc(t.Keys.cas, func(other *clientCA) bool { return other == ca })
	t.Store.Delete(layout.Key44(nil, layout.PrefixClientCA, t.Number, ca.number))
	t.auditClientCA(actionClientCARemove, &ca.CA, actor, &p.By)
	return t.Keys.ClientCAs(), nil
}

func (t *Txn) applyPutClientCRL(p *license.PutClientCRL) (*license.ClientCAs, error) {
	actor, code := t.Authorize(&p.By, core.ActManageKeys)
	ca := t.Keys.clientCA(p.ID)
	switch {
	case code != core.OK:
		return refusedClientCAs(code, ""), nil
	case ca == nil:
		return refusedClientCAs(core.NotFound, core.WhyClientCAMissing.Text()), nil
	case len(p.Serials)/license.SerialLength > core.MaxRevoked:
		return refusedClientCAs(core.InvalidField, core.WhyTooMany.In("crl", core.MaxRevoked)), nil
	case p.CRL == ca.CA.CRL && bytes.Equal(p.Serials, ca.Serials): // a repeated command
		return t.Keys.ClientCAs(), nil
	case older(&p.CRL, &ca.CA.CRL):
		return refusedClientCAs(core.InvalidField, core.WhyOlderCRL.In("crl", calendar.FormatTime(ca.CA.CRL.ThisMillis))), nil
	}
	ca.CA.CRL, ca.Serials = p.CRL, bytes.Clone(p.Serials)
	t.storeClientCA(ca)
	t.auditClientCA(actionClientCARevoke, &ca.CA, actor, &p.By)
	return t.Keys.ClientCAs(), nil
}

// older reports whether a revocation list precedes another: by number, or by time if a number is missing or both are equal.
func older(l, than *license.CRL) bool {
	if l.Number == "" || than.Number == "" || l.Number == than.Number {
		return l.ThisMillis < than.ThisMillis
	}
	return cmp.Or(cmp.Compare(len(l.Number), len(than.Number)), cmp.Compare(l.Number, than.Number)) < 0
}

// HashCAs adds the CAs to the hash of the state.
func (t *Table) HashCAs(h *txn.Hasher) {
	for _, ca := range t.cas {
		h.Number(uint64(ca.number))
		h.Add(&ca.ClientCARecord)
	}
}

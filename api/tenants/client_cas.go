package tenants

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	pathClientCAs = "/api/v1/client-cas"
	pathClientCRL = pathClientCAs + "/crl"
)

// clientCARoutes returns the routes for the CAs whose client certificates a tenant's keys accept.
func clientCARoutes() []edge.Route {
	const view, manage = core.ActViewKeys, core.ActManageKeys
	return []edge.Route{
		{Method: "GET", Path: pathClientCAs, Name: "client_cas", On: edge.ForUsers, Action: view, Handle: serveClientCAs},
		{Method: "POST", Path: pathClientCAs, Name: "client_ca_add", On: edge.ForUsers, Action: manage, Handle: serveAddClientCAs},
		{Method: "POST", Path: pathClientCRL, Name: "client_ca_crl", On: edge.ForUsers, Action: manage, Handle: serveClientCRL},
		{Method: "DELETE", Path: pathClientCAs + "/{id}", Name: "client_ca_remove", On: edge.ForUsers, Action: manage, Handle: serveRemoveClientCA},
	}
}

// shownClientCA is a CA in replies.
type shownClientCA struct {
	ID          core.ClientCAID `json:"ca_id"`
	Subject     string          `json:"subject"`
	Fingerprint string          `json:"fingerprint"` // SHA-256 of the certificate
	Status      string          `json:"status"`      // active, expired
	ExpiresAt   *string         `json:"expires_at"`
	AddedAt     *string         `json:"added_at"`
	CRL         *shownCRL       `json:"crl"` // null: there is none
}

// shownCRL is a revocation list in replies.
type shownCRL struct {
	Number     *string `json:"number"`
	Revoked    int64   `json:"revoked"`
	IssuedAt   *string `json:"issued_at"`
	NextUpdate *string `json:"next_update"`
	Overdue    bool    `json:"overdue"` // past next_update
}

func showClientCA(c *edge.Call, ca *license.ClientCA) shownClientCA {
	now := c.Shard.Now()
	sum := sha256.Sum256(ca.Certificate)
	shown := shownClientCA{ID: ca.ID, Subject: ca.Subject, Fingerprint: hex.EncodeToString(sum[:]), Status: "active", AddedAt: wire.TimeText(ca.AddedMillis)}
	if cert, err := x509.ParseCertificate(ca.Certificate); err == nil {
		shown.ExpiresAt = wire.TimeText(cert.NotAfter.UnixMilli())
		if now.After(cert.NotAfter) {
			shown.Status = "expired"
		}
	}
	if l := &ca.CRL; l.ThisMillis != 0 {
		shown.CRL = &shownCRL{
			Revoked: l.Revoked, IssuedAt: wire.TimeText(l.ThisMillis), NextUpdate: wire.TimeText(l.NextMillis),
			Overdue: l.NextMillis != 0 && now.UnixMilli() > l.NextMillis,
		}
		if l.Number != "" {
			shown.CRL.Number = &l.Number
		}
	}
	return shown
}

// serveClientCAs handles GET /api/v1/client-cas.
func serveClientCAs(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if list, ok := edge.Read(c, license.QueryClientCAs, &license.ListClientCAs{}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, "", edge.For(c, showClientCA)))
	}
}

// serveAddClientCAs handles POST /api/v1/client-cas.
func serveAddClientCAs(c *edge.Call) {
	var in struct {
		Certificates string `json:"certificates"`
	}
	file, ok := file(c, &in, &in.Certificates)
	if !ok {
		return
	}
	certs, err := parseCAs(file)
	put := &license.PutClientCAs{By: c.By()}
	latest := make(map[core.ClientCAID]time.Time) // expiry
	for i, cert := range certs {
		if err = checkCA(cert, c.Shard.Now()); err != nil {
			err = problem.Errorf("certificate %d (%s) %s", i+1, edge.SubjectOf(cert), err)
			break
		}
		id := edge.ClientCAID(cert)
		if !cert.NotAfter.After(latest[id]) { // the file also has a newer certificate of this CA
			continue
		}
		latest[id] = cert.NotAfter
		put.CAs = append(put.CAs, license.ClientCA{ID: id, Subject: edge.SubjectOf(cert), Certificate: cert.Raw})
	}
	if err != nil {
		c.Refuse(invalidFile("certificates", err))
		return
	}
	if list, ok := edge.Do(c, license.OpPutClientCAs, put); ok {
		c.ForgetCAs() // what this node has turned down may count now
		c.Send(fasthttp.StatusCreated, wire.NewPage(list.Items, "", edge.For(c, showClientCA)))
	}
}

// file returns what a body uploads: a member of a JSON object or, as with curl --data-binary, the
// file itself. If it returns false, the refusal has been sent.
func file(c *edge.Call, in any, member *string) ([]byte, bool) {
	sent := c.HTTP.Request.Body()
	if !bytes.HasPrefix(bytes.TrimSpace(sent), []byte("{")) {
		return sent, true
	}
	ok := c.Decode(in)
	return []byte(*member), ok
}

// invalidFile says what is wrong with an uploaded file.
func invalidFile(member string, err error) *problem.Problem {
	return problem.InvalidMember("/"+member, "%s", err).Naming(member)
}

// checkCA returns an error unless client certificates can be verified with a certificate.
func checkCA(cert *x509.Certificate, now time.Time) error {
	switch {
	case !cert.BasicConstraintsValid || !cert.IsCA:
		return errors.New("is not a CA's: upload that of the CA which issued it")
	case cert.KeyUsage != 0 && cert.KeyUsage&x509.KeyUsageCertSign == 0:
		return errors.New("is of a CA that may not sign certificates")
	case now.After(cert.NotAfter):
		return problem.Errorf("expired at %s", cert.NotAfter.UTC().Format(time.RFC3339))
	case len(cert.Raw) > license.MaxLength:
		return errors.New("is larger than 64 KiB")
	}
	return nil
}

// serveRemoveClientCA handles DELETE /api/v1/client-cas/{id}.
func serveRemoveClientCA(c *edge.Call) {
	if _, ok := edge.Do(c, license.OpRemoveClientCA, &license.RemoveClientCA{By: c.By(), ID: core.ClientCAID(c.PathID)}); ok {
		c.Done()
	}
}

// serveClientCRL handles POST /api/v1/client-cas/crl.
func serveClientCRL(c *edge.Call) {
	var in struct {
		CRL string `json:"crl"`
	}
	file, ok := file(c, &in, &in.CRL)
	if !ok {
		return
	}
	crl, err := parseCRL(file)
	if err != nil {
		c.Refuse(invalidFile("crl", err))
		return
	}
	list, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryClientCAs, &license.ListClientCAs{}, shard.ReadOptions{Linearizable: true})
	if !c.Changed(shard.Written{}, err) {
		return
	}
	put := &license.PutClientCRL{By: c.By()}
	for i := range list.Items {
		ca, err := x509.ParseCertificate(list.Items[i].Certificate)
		if err == nil && bytes.Equal(crl.RawIssuer, ca.RawSubject) && crl.CheckSignatureFrom(ca) == nil { // CAs can share a key
			put.ID = list.Items[i].ID
		}
	}
	if put.ID == "" {
		c.Refuse(invalidFile("crl", problem.Errorf("is of none of the tenant's CAs: it was issued by %s", crl.Issuer.String())))
		return
	}
	if put.CRL, put.Serials, err = revocations(crl); err != nil {
		c.Refuse(invalidFile("crl", err))
		return
	}
	if list, ok := edge.Do(c, license.OpPutClientCRL, put); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, "", edge.For(c, showClientCA)))
	}
}

func parseCRL(file []byte) (*x509.RevocationList, error) {
	ders, err := derOf(file, edge.PEMCRL)
	if err != nil {
		return nil, err
	}
	if len(ders) > 1 {
		return nil, errors.New("has several revocation lists: upload one at a time")
	}
	crl, err := x509.ParseRevocationList(ders[0])
	if err != nil {
		return nil, problem.Errorf("can't be read as a revocation list: %s", strings.TrimPrefix(err.Error(), "x509: "))
	}
	for _, extension := range crl.Extensions {
		if extension.Critical { // such as a delta list, or one for some certificates only (RFC 5280, 5.2.4 and 5.2.5)
			return nil, errors.New("is a part of a revocation list: upload the complete one")
		}
	}
	return crl, nil
}

// revocations returns a list as the machine keeps it.
func revocations(crl *x509.RevocationList) (l license.CRL, serials []byte, err error) {
	l = license.CRL{ThisMillis: crl.ThisUpdate.UnixMilli()}
	if crl.Number != nil {
		l.Number = crl.Number.String()
	}
	if !crl.NextUpdate.IsZero() {
		l.NextMillis = crl.NextUpdate.UnixMilli()
	}
	if len(crl.RevokedCertificateEntries) > core.MaxRevoked {
		return l, nil, problem.Errorf("revokes more than %d certificates: leave out those that have expired", core.MaxRevoked)
	}
	sorted := make([][license.SerialLength]byte, 0, len(crl.RevokedCertificateEntries))
	for _, entry := range crl.RevokedCertificateEntries {
		if entry.SerialNumber.BitLen() > 8*license.SerialLength || entry.SerialNumber.Sign() < 0 {
			return l, nil, errors.New("has a serial number that is negative or longer than 20 bytes")
		}
		var serial [license.SerialLength]byte
		entry.SerialNumber.FillBytes(serial[:])
		sorted = append(sorted, serial)
	}
	slices.SortFunc(sorted, func(a, b [license.SerialLength]byte) int { return slices.Compare(a[:], b[:]) })
	sorted = slices.Compact(sorted)
	l.Revoked = int64(len(sorted))
	for i := range sorted {
		serials = append(serials, sorted[i][:]...)
	}
	return l, serials, nil
}

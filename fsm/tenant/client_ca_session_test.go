package tenant_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// clientCACommand builds the body of a command line about the CAs of client certificates.
func (s *session) clientCACommand(name string, a arguments) (op fsm.Op, body msgp.Marshaler, known bool) {
	switch name {
	case "put-cas":
		put := &license.PutClientCAs{By: a.by()}
		for _, id := range a.list("ids") {
			put.CAs = append(put.CAs, license.ClientCA{ID: core.ClientCAID(id), Subject: "CA " + id, Certificate: []byte(id + a.text("renewed", ""))})
		}
		return license.OpPutClientCAs.Op, put, true
	case "remove-ca":
		return license.OpRemoveClientCA.Op, &license.RemoveClientCA{By: a.by(), ID: core.ClientCAID(a.text("id", ""))}, true
	case "revoke-certs":
		put := &license.PutClientCRL{By: a.by(), ID: core.ClientCAID(a.text("id", "")), CRL: license.CRL{
			Number: a.text("number", ""), ThisMillis: a.time("issued", s.r.now), NextMillis: a.time("next", 0), Revoked: int64(len(a.list("serials"))),
		}}
		for _, text := range a.list("serials") {
			serial := certSerial(a.t, text)
			put.Serials = append(put.Serials, serial[:]...)
		}
		return license.OpPutClientCRL.Op, put, true
	}
	return 0, nil, false
}

func isClientCAOp(op fsm.Op) bool {
	return slices.Contains([]fsm.Op{license.OpPutClientCAs.Op, license.OpRemoveClientCA.Op, license.OpPutClientCRL.Op}, op)
}

func certSerial(t rapid.TB, text string) (serial [license.SerialLength]byte) {
	t.Helper()
	n, err := strconv.Atoi(text)
	require.NoError(t, err)
	serial[license.SerialLength-2], serial[license.SerialLength-1] = byte(n>>8), byte(n)
	return serial
}

// certificate reads issued=(ca-2/7,ca-1/5): number 7 of ca-2, whose own is number 5 of ca-1. With cert or
// cluster, the cluster's CA has issued it.
func (a arguments) certificate() *license.Certificate {
	if !a.has("issued") && !a.has("problem") {
		return nil
	}
	cert := &license.Certificate{Problem: a.text("problem", ""), Name: a.text("name", a.text("cert", "")), SANs: a.list("sans"), ByCluster: a.has("cert") || a.has("cluster")}
	for _, text := range a.list("issued") {
		by, serial, _ := strings.Cut(text, "/")
		cert.Chain = append(cert.Chain, license.Issued{By: core.ClientCAID(by), Serial: certSerial(a.t, serial)})
	}
	return cert
}

func (s *session) showClientCAs(out *strings.Builder, b []byte) {
	var r license.ClientCAs
	decode(s.r.t, b, &r)
	if r.Code != core.OK {
		fmt.Fprintln(out, strings.TrimSuffix(fmt.Sprintf("%s: %s", r.Code, r.Detail), ": "))
		return
	}
	for i := range r.Items {
		ca := &r.Items[i]
		fmt.Fprintf(out, "%s %q %s added %s", ca.ID, ca.Subject, ca.Certificate, clock(ca.AddedMillis))
		if ca.CRL.ThisMillis != 0 {
			fmt.Fprintf(out, " list %q of %s revokes %d", ca.CRL.Number, clock(ca.CRL.ThisMillis), ca.CRL.Revoked)
		}
		fmt.Fprintln(out)
	}
	if len(r.Items) == 0 {
		fmt.Fprintln(out, "none")
	}
}

func (s *session) clientCAs(arguments) string {
	var out strings.Builder
	var r license.ClientCAs
	ask(s.r.t, s.r.m, s.tenant, license.QueryClientCAs.Op, &license.ListClientCAs{}, &r)
	s.showClientCAs(&out, mustMarshal(&r))
	return out.String()
}

// clientCASamples has one row per command about the CAs of client certificates. Append only.
func clientCASamples() []sample {
	by := license.By{Platform: true, Session: sum("s"), Address: "10.0.0.1"}
	serial := [license.SerialLength]byte{19: 7}
	return []sample{
		{"OpPutClientCAs", license.OpPutClientCAs.Op, true, &license.PutClientCAs{By: by, CAs: []license.ClientCA{{ID: "ca-1", Subject: "Acme CA", Certificate: []byte("der")}}}},
		{"OpRemoveClientCA", license.OpRemoveClientCA.Op, true, &license.RemoveClientCA{By: by, ID: "ca-1"}},
		{"OpPutClientCRL", license.OpPutClientCRL.Op, true, &license.PutClientCRL{
			By: by, ID: "ca-1", CRL: license.CRL{Number: "4", ThisMillis: epochStart, NextMillis: epochStart + hour, Revoked: 1}, Serials: serial[:],
		}},
	}
}

// clientCAQuerySamples has one row per query about them. Append only.
func clientCAQuerySamples() []sample {
	return []sample{{"QueryClientCAs", license.QueryClientCAs.Op, true, &license.ListClientCAs{}}}
}

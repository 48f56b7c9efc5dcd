package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRevocationListsOnlyGoForward(t *testing.T) {
	d := memoryDesk(t, "acme")
	for i, c := range []struct {
		first, second string // their numbers
		later         int64  // by how much the second was issued
		taken         bool
	}{
		{"9", "10", -1, true}, {"10", "9", 1, false}, {"8", "9", -1, true}, {"9", "8", 1, false},
		{"9", "9", 0, true}, {"9", "9", -1, false},
		{"9", "", 1, true}, {"9", "", -1, false}, {"", "9", 1, true}, {"", "9", -1, false},
	} {
		id := core.ClientCAID(fmt.Sprint("ca-", i))
		carryOut(d, license.OpPutClientCAs, &license.PutClientCAs{By: platform, CAs: []license.ClientCA{{ID: id, Certificate: []byte("der")}}})
		carryOut(d, license.OpPutClientCRL, &license.PutClientCRL{By: platform, ID: id, CRL: license.CRL{Number: c.first, ThisMillis: d.now}})
		second := license.CRL{Number: c.second, ThisMillis: d.now + c.later, NextMillis: 1}
		got := submit(d, license.OpPutClientCRL, &license.PutClientCRL{By: platform, ID: id, CRL: second})
		if c.taken {
			require.Equal(t, second, got.Items[i].CRL, c)
		} else {
			require.Equal(t, license.ClientCAs{Code: core.InvalidField, Detail: core.WhyOlderCRL.In("crl", "2026-11-20T10:00:00Z")}, got, c)
		}
	}
	carryOut(d, license.OpRemoveClientCA, &license.RemoveClientCA{By: platform, ID: "ca-3"})
	d.reopen()
}

// TestRefusalSaysWhichCertificateIsRevoked also checks that a repeated command is logged once.
func TestRefusalSaysWhichCertificateIsRevoked(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.restrictedKey("k2", license.Restrictions{CertRequired: true})
	d.skip()
	for range 2 {
		carryOut(d, license.OpPutClientCAs, &license.PutClientCAs{By: operator, CAs: []license.ClientCA{{ID: "ca", Subject: "Acme CA", Certificate: []byte("der")}}})
	}
	d.requireLogged(license.Audit{Action: "client_ca.add", Result: succeeded, User: "Acme CA", Actor: "platform", Address: "10.0.0.9"})
	caller := workstation("k2")
	caller.Certificate = &license.Certificate{Chain: []license.Issued{{By: "ca", Serial: certSerial(t, "1")}, {By: "ca", Serial: certSerial(t, "2")}}}
	for _, c := range [][2]string{{"1", core.WhyCertRevoked.Text()}, {"2", core.WhyCertCARevoked.Text()}, {"3", ""}} {
		revoked := certSerial(t, c[0])
		for range 2 {
			carryOut(d, license.OpPutClientCRL, &license.PutClientCRL{By: operator, ID: "ca", Serials: revoked[:]})
		}
		d.requireLogged(license.Audit{Action: "client_ca.revocations", Result: succeeded, User: "Acme CA", Actor: "platform", Address: "10.0.0.9"})
		facts := inquire(d.of("acme"), license.QueryKey, &license.FindKey{Caller: caller})
		require.Equal(t, c[1], facts.Detail)
		require.Equal(t, c[1] != "", facts.Code == core.ClientCertificateMismatch)
	}
}

// TestKnownCAsTakeNoRoom and hold up none that come after them.
func TestKnownCAsTakeNoRoom(t *testing.T) {
	d, put := newDesk(t, "acme"), &license.PutClientCAs{By: platform}
	for i := range core.MaxClientCAs {
		put.CAs = append(put.CAs, license.ClientCA{ID: core.ClientCAID(fmt.Sprint("ca-", i)), Certificate: []byte("der"), AddedMillis: d.now})
		require.Equal(t, put.CAs, carryOut(d, license.OpPutClientCAs, put).Items)
		d.now += minute
	}
	put.CAs[1].Certificate = nil
	turnDown(d, license.OpPutClientCAs, put, core.InvalidField, core.WhyMissing.In("certificates"))
	d.reopen()
}

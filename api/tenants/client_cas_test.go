package tenants

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestSerials: which serial numbers a list may have, and in which order they are kept.
func TestSerials(t *testing.T) {
	revoked := func(numbers ...*big.Int) (license.CRL, []byte, error) {
		list := &x509.RevocationList{ThisUpdate: time.UnixMilli(5)}
		for _, n := range numbers {
			list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: n})
		}
		return revocations(list)
	}
	longest := new(big.Int).Lsh(big.NewInt(1), 8*license.SerialLength)
	kept, serials, err := revoked(new(big.Int).Sub(longest, big.NewInt(1)), big.NewInt(0), big.NewInt(7), big.NewInt(0))
	require.NoError(t, err)
	require.Equal(t, license.CRL{ThisMillis: 5, Revoked: 3}, kept)
	zero, ones := make([]byte, license.SerialLength), bytes.Repeat([]byte{0xff}, license.SerialLength)
	require.Equal(t, slices.Concat(zero, zero[1:], []byte{7}, ones), serials)
	for _, wrong := range []*big.Int{longest, big.NewInt(-1)} {
		_, _, err = revoked(wrong)
		require.ErrorContains(t, err, "negative or longer than 20 bytes")
	}
	many := slices.Repeat([]*big.Int{big.NewInt(1)}, core.MaxRevoked)
	_, _, err = revoked(many...)
	require.NoError(t, err)
	_, _, err = revoked(append(many, big.NewInt(2))...)
	require.ErrorContains(t, err, "revokes more than")
}

func TestFormsOfFiles(t *testing.T) {
	ca := apitest.NewTestCA(t, "Acme", nil, nil)
	key, err := x509.MarshalPKCS8PrivateKey(ca.Key)
	require.NoError(t, err)
	for _, file := range []string{apitest.PEMOf("TRUSTED CERTIFICATE", ca.Cert.Raw), apitest.PEMOf("X509 CERTIFICATE", ca.Cert.Raw), "\ufeff" + string(ca.Cert.Raw),
		"\xff\xfe" + strings.Join(strings.Split(ca.PEM(), ""), "\x00") + "\x00"} {
		found, err := derOf([]byte(file), edge.PEMCertificate)
		require.NoError(t, err)
		require.Equal(t, [][]byte{ca.Cert.Raw}, found)
	}
	crl := apitest.PEMOf(edge.PEMCRL, ca.CRL(1, time.Now().Add(time.Hour)))
	for file, want := range map[string]string{
		strings.Join(strings.Split(crl, ""), "\x00"): "save it as text in UTF-8",
		string(key): "contains a private key", apitest.PEMOf("NEW CERTIFICATE REQUEST", key): "is a request", ca.PEM(): "is a certificate, not a revocation list",
		apitest.PEMOf("X509 CERTIFICATE", ca.Cert.Raw): "is neither PEM nor DER", crl + crl: "has several revocation lists", apitest.PEMOf(edge.PEMCRL, key): "can't be read as a revocation list",
	} {
		_, err := parseCRL([]byte(file))
		require.ErrorContains(t, err, want)
	}
	now := time.Now()
	require.NoError(t, checkCA(&x509.Certificate{BasicConstraintsValid: true, IsCA: true, NotAfter: now}, now), "one without key usages may do all")
	require.Error(t, checkCA(&x509.Certificate{IsCA: true, NotAfter: now}, now))
	require.Error(t, checkCA(&x509.Certificate{BasicConstraintsValid: true, NotAfter: now}, now))
}

func TestStatusOfACA(t *testing.T) {
	cert := apitest.NewTestCA(t, "Acme", nil, nil).Cert
	ca := &license.ClientCA{Certificate: cert.Raw, CRL: license.CRL{ThisMillis: 1, NextMillis: cert.NotAfter.UnixMilli()}}
	for later, want := range map[time.Duration]string{0: "active false", time.Millisecond: "expired true"} {
		shown := showClientCA(edgetest.CallAt(cert.NotAfter.Add(later)), ca)
		require.Equal(t, want, fmt.Sprint(shown.Status, " ", shown.CRL.Overdue))
		require.Equal(t, wire.TimeText(ca.CRL.NextMillis), shown.ExpiresAt)
		require.Nil(t, shown.CRL.Number)
	}
	ca.CRL.NextMillis = 0
	require.False(t, showClientCA(edgetest.TenantsCall(), ca).CRL.Overdue, "the list names no next one")
}

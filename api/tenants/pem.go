package tenants

import (
	"bytes"
	"crypto/x509"
	"errors"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// derOf returns what a file contains, as DER: its blocks of the type, or the file itself.
func derOf(file []byte, kind string) ([][]byte, error) {
	const derSequence = 0x30
	file = bytes.TrimPrefix(file, []byte("\xef\xbb\xbf"))
	if len(file) > 0 && file[0] != derSequence {
		var err error
		if file, err = textfile.Decode(file); err != nil {
			return nil, err
		}
	}
	switch {
	case bytes.Contains(file, []byte("PRIVATE KEY-----")):
		return nil, edge.ErrPrivateKey
	case bytes.Contains(file, []byte("-----BEGIN PKCS")):
		return nil, edge.ErrPKCS7
	case len(file) > 0 && file[0] == derSequence: // base64 of DER begins with an M
		if _, err := x509.ParsePKCS8PrivateKey(file); err == nil {
			return nil, edge.ErrPrivateKey
		}
		return [][]byte{file}, nil
	}
	if !bytes.Contains(file, []byte("-----BEGIN ")) {
		if der, err := edge.FromBase64(file); err == nil && len(der) > 0 {
			return [][]byte{der}, nil
		}
		return nil, edge.ErrNoPEM
	}
	var found [][]byte
	others := map[string]bool{}
	for _, block := range edge.PEMBlocks(file) {
		if block.Type == kind || kind == edge.PEMCertificate && (block.Type == "TRUSTED CERTIFICATE" || block.Type == "X509 CERTIFICATE") {
			found = append(found, block.Bytes)
		} else {
			others[block.Type] = true
		}
	}
	switch {
	case len(found) > 0:
		return found, nil
	case others[edge.PEMCRL]:
		return nil, problem.Errorf("is a revocation list: POST it to %s", pathClientCRL)
	case others[edge.PEMCertificate]:
		return nil, errors.New("is a certificate, not a revocation list")
	case others["CERTIFICATE REQUEST"], others["NEW CERTIFICATE REQUEST"]:
		return nil, errors.New("is a request for a certificate, not a certificate")
	}
	return nil, edge.ErrNoPEM
}

// parseCAs returns the CA certificates of a file.
func parseCAs(file []byte) ([]*x509.Certificate, error) {
	ders, err := derOf(file, edge.PEMCertificate)
	if err != nil {
		return nil, err
	}
	certs := make([]*x509.Certificate, len(ders))
	for i, der := range ders {
		if certs[i], err = x509.ParseCertificate(der); err != nil {
			return nil, problem.Errorf("certificate %d can't be read: %s", i+1, strings.TrimPrefix(err.Error(), "x509: "))
		}
	}
	return certs, nil
}

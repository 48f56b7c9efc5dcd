package api

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// Files with certificates reach us in many ways: from Windows, without line ends (curl -d), with
// text around them, as DER, and as base64 without the lines around it.

const (
	pemCertificate = "CERTIFICATE"
	pemCRL         = "X509 CRL"
)

var (
	errPrivateKey = errors.New("contains a private key, which must never leave your machine: upload the certificate alone. Nothing was stored; if others could see the key, replace it")
	errPKCS7      = errors.New("is a PKCS #7 bundle: convert it with openssl pkcs7 -print_certs")
	errNoPEM      = errors.New("is neither PEM nor DER")
)

var armor = regexp.MustCompile(`-----BEGIN ([A-Z0-9 #]+)-----([A-Za-z0-9+/=\s]*)-----END [A-Z0-9 #]+-----`)

// pemBlocks returns the blocks of a PEM file, however it has been wrapped.
func pemBlocks(text []byte) (blocks []pem.Block) {
	for _, found := range armor.FindAllSubmatch(text, -1) {
		if der, err := fromBase64(found[2]); err == nil {
			blocks = append(blocks, pem.Block{Type: string(found[1]), Bytes: der})
		}
	}
	return blocks
}

func fromBase64(text []byte) ([]byte, error) {
	return base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(text)), ""))
}

// derOf returns what a file contains, as DER: its blocks of the type, or the file itself.
func derOf(file []byte, kind string) ([][]byte, error) {
	const derSequence = 0x30
	file = bytes.TrimPrefix(file, []byte("\xef\xbb\xbf"))
	if len(file) > 0 && file[0] != derSequence {
		file = textfile.Decode(file)
	}
	switch {
	case bytes.Contains(file, []byte("PRIVATE KEY-----")):
		return nil, errPrivateKey
	case bytes.Contains(file, []byte("-----BEGIN PKCS")):
		return nil, errPKCS7
	case len(file) > 0 && file[0] == derSequence: // base64 of DER begins with an M
		if _, err := x509.ParsePKCS8PrivateKey(file); err == nil {
			return nil, errPrivateKey
		}
		return [][]byte{file}, nil
	}
	if !bytes.Contains(file, []byte("-----BEGIN ")) {
		if der, err := fromBase64(file); err == nil && len(der) > 0 {
			return [][]byte{der}, nil
		}
		return nil, errNoPEM
	}
	var found [][]byte
	others := map[string]bool{}
	for _, block := range pemBlocks(file) {
		if block.Type == kind || kind == pemCertificate && (block.Type == "TRUSTED CERTIFICATE" || block.Type == "X509 CERTIFICATE") {
			found = append(found, block.Bytes)
		} else {
			others[block.Type] = true
		}
	}
	switch {
	case len(found) > 0:
		return found, nil
	case others[pemCRL]:
		return nil, errors.New("is a revocation list: POST it to " + pathClientCRL)
	case others[pemCertificate]:
		return nil, errors.New("is a certificate, not a revocation list")
	case others["CERTIFICATE REQUEST"], others["NEW CERTIFICATE REQUEST"]:
		return nil, errors.New("is a request for a certificate, not a certificate")
	}
	return nil, errNoPEM
}

// parseCAs returns the CA certificates of a file.
func parseCAs(file []byte) ([]*x509.Certificate, error) {
	ders, err := derOf(file, pemCertificate)
	if err != nil {
		return nil, err
	}
	certs := make([]*x509.Certificate, len(ders))
	for i, der := range ders {
		if certs[i], err = x509.ParseCertificate(der); err != nil {
			return nil, fmt.Errorf("certificate %d can't be read: %s", i+1, strings.TrimPrefix(err.Error(), "x509: "))
		}
	}
	return certs, nil
}

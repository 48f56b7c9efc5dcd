package edge

import (
	"encoding/base64"
	"encoding/pem"
	"errors"
	"regexp"
	"strings"
)

// Files with certificates reach us in many ways: from Windows, without line ends (curl -d), with
// text around them, as DER, and as base64 without the lines around it.

// Types of PEM blocks.
const (
	PEMCertificate = "CERTIFICATE"
	PEMCRL         = "X509 CRL"
)

// What is wrong with a file of certificates.
var (
	ErrPrivateKey = errors.New("contains a private key, which must never leave your machine: upload the certificate alone. Nothing was stored; if others could see the key, replace it")
	ErrPKCS7      = errors.New("is a PKCS #7 bundle: convert it with openssl pkcs7 -print_certs")
	ErrNoPEM      = errors.New("is neither PEM nor DER")
)

var armor = regexp.MustCompile(`-----BEGIN ([A-Z0-9 #]+)-----([A-Za-z0-9+/=\s]*)-----END [A-Z0-9 #]+-----`)

// PEMBlocks returns the blocks of a PEM file, however it has been wrapped.
func PEMBlocks(text []byte) (blocks []pem.Block) {
	for _, found := range armor.FindAllSubmatch(text, -1) {
		if der, err := FromBase64(found[2]); err == nil {
			blocks = append(blocks, pem.Block{Type: string(found[1]), Bytes: der})
		}
	}
	return blocks
}

// FromBase64 decodes base64 that may have white space in it.
func FromBase64(text []byte) ([]byte, error) {
	return base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(text)), ""))
}

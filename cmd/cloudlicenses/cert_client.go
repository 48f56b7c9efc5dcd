package main

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// Files of a tenant's CA, beside its certificate and key.
const (
	issuedFile = "issued.txt" // a line for each client certificate: serial number in hex, and name
	crlFile    = "ca.crl"     // the revocation list
)

const defaultClientCADir = "client-ca"

func newCreateClientCACommand() *cobra.Command {
	var dir, name string
	var days int
	cmd := &cobra.Command{
		Use:   "create-client-ca",
		Short: "Create a tenant's own CA for client certificates",
		Long: `Creates ca.crt and ca.key in --cert-dir, for a tenant that wants its API keys to work
only with certificates of its own and has no PKI. If there is a CA already, the command
fails and changes nothing.

The tenant's administrator uploads ca.crt. ca.key signs the certificates and never
leaves this machine.`,
		Example: `  cloudlicenses cert create-client-ca --name "Mercedes clients"
  curl https://mercedes.cloudlicenses.com/api/v1/client-cas -H "Authorization: Bearer $SESSION" --data-binary @client-ca/ca.crt
  cloudlicenses cert create-client --cert-dir client-ca --name davinci-ws-042.mercedes.com`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkDays(days); err != nil {
				return err
			}
			for _, f := range []string{caCertFile, caKeyFile} {
				if path := filepath.Join(dir, f); exists(path) {
					return fmt.Errorf("%s exists already and is kept; for another CA, use another --cert-dir", path)
				}
			}
			if err := newAuthority(dir, name, time.Duration(days)*day, time.Now()); err != nil {
				return err
			}
			if err := atomicfile.Write(filepath.Join(dir, issuedFile), nil, modePublic); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), `Created in %s:
  ca.crt      CA certificate: add it in the portal, on the page of the API keys
  ca.key      CA private key: keep it here
  issued.txt  the client certificates that the CA has issued
Next: cloudlicenses cert create-client --cert-dir %s --name NAME
`, dir, dir)
			return err
		},
	}
	cmd.Flags().StringVar(&dir, "cert-dir", defaultClientCADir, "folder of the CA")
	cmd.Flags().StringVar(&name, "name", "cloudlicenses client CA", "common name of the CA")
	cmd.Flags().IntVar(&days, "days", caDays, "number of days that the CA is valid")
	return cmd
}

func newCreateClientCommand() *cobra.Command {
	var dir, out, name string
	var sans []string
	var days int
	cmd := &cobra.Command{
		Use:   "create-client",
		Short: "Create a client certificate",
		Long: `Creates NAME.crt and NAME.key in --out, signed by the CA in --cert-dir, for a client
that authenticates with a certificate. Client certificates are not accepted for
connections between nodes.

The CA is a tenant's own, of create-client-ca, or the cluster's, which counts for
tenants that have none.`,
		Example: `  cloudlicenses cert create-client --cert-dir client-ca --name davinci-ws-042.mercedes.com
  curl --cert client-ca/davinci-ws-042.mercedes.com.crt --key client-ca/davinci-ws-042.mercedes.com.key …`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if name == "" || name != filepath.Base(name) || name[0] == '.' {
				return usagef("--name %q: want the client's name, such as davinci-ws-042.mercedes.com", name)
			}
			if err := checkDays(days); err != nil {
				return err
			}
			if !cmd.Flags().Changed("cert-dir") && !hasCA(dir) && hasCA(defaultClientCADir) {
				dir = defaultClientCADir
			}
			if !hasCA(dir) {
				return fmt.Errorf("no CA in %s: --cert-dir names its folder; 'cloudlicenses cert create-client-ca' creates one for the clients of a tenant", dir)
			}
			ca, err := loadCA(dir)
			if err != nil {
				return err
			}
			out = orElse(out, dir)
			if err := os.MkdirAll(out, modeFolder); err != nil {
				return err
			}
			certPath, keyPath := filepath.Join(out, name+".crt"), filepath.Join(out, name+".key")
			if slices.Contains([]string{caCertFile, nodeCertFile}, name+".crt") {
				return usagef("--name %q would overwrite another certificate", name)
			}
			serial := newSerial()
			if err := noteIssued(filepath.Join(dir, issuedFile), serial, name); err != nil {
				return err
			}
			if err := ca.issue(leafClient, serial, name, sans, time.Duration(days)*day, time.Now(), certPath, keyPath); err != nil {
				return err
			}
			ca.warnOfEnd(cmd.ErrOrStderr(), time.Duration(days)*day)
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Created %s and %s.\n", certPath, keyPath)
			return err
		},
	}
	addCertDir(cmd, &dir)
	cmd.Flags().StringVar(&name, "name", "", "client name, which becomes the certificate's common name (required)")
	cmd.Flags().StringSliceVar(&sans, "san", nil, "subject alternative name: a DNS name, email address, URI or IP address; can be repeated")
	cmd.Flags().StringVar(&out, "out", "", "output folder (default: --cert-dir)")
	cmd.Flags().IntVar(&days, "days", leafDays, "number of days that the certificate is valid")
	return cmd
}

func hasCA(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, caCertFile))
	return err == nil
}

// noteIssued adds a certificate that is about to be made to the list of a tenant's CA; the cluster's has
// none. Several processes may do so at the same time.
func noteIssued(path string, serial *big.Int, name string) error {
	issued, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, modePublic)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	_, err = fmt.Fprintf(issued, "%x %s\n", serial, name)
	return errors.Join(err, issued.Sync(), issued.Close())
}

func newRevokeClientCommand() *cobra.Command {
	var dir, name string
	cmd := &cobra.Command{
		Use:   "revoke-client",
		Short: "Revoke a client's certificates",
		Long: `Adds every certificate that the tenant's CA has issued for a name to its revocation
list, ca.crl in --cert-dir. They are refused once the tenant's administrator has
uploaded the list.`,
		Example: `  cloudlicenses cert revoke-client --name davinci-ws-042.mercedes.com
  curl https://mercedes.cloudlicenses.com/api/v1/client-cas/crl -H "Authorization: Bearer $SESSION" --data-binary @client-ca/ca.crl`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if name == "" {
				return usagef("--name is missing: want the name of the client")
			}
			ca, err := loadCA(dir)
			if err != nil {
				return err
			}
			path := filepath.Join(dir, issuedFile)
			if !exists(path) {
				return fmt.Errorf("%s is missing: only CAs of 'cloudlicenses cert create-client-ca' can revoke certificates", path)
			}
			serials, err := issuedTo(path, name)
			if err == nil && len(serials) == 0 {
				err = fmt.Errorf("the CA in %s has issued no certificate for %q; %s lists them", dir, name, path)
			}
			if err != nil {
				return err
			}
			revoked, err := ca.revoke(filepath.Join(dir, crlFile), serials, time.Now())
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), `%s revokes the certificates of %s (%d), %d in all.
Next: upload it in the portal, on the page of the API keys
`, filepath.Join(dir, crlFile), name, len(serials), revoked)
			return err
		},
	}
	cmd.Flags().StringVar(&dir, "cert-dir", defaultClientCADir, "folder of the CA")
	cmd.Flags().StringVar(&name, "name", "", "client name, as in create-client (required)")
	return cmd
}

// issuedTo returns the serial numbers of the certificates that a CA has issued for a name, according to
// its list.
func issuedTo(path, name string) (serials []*big.Int, err error) {
	issued, err := textfile.Read(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(issued)) {
		hex, to, _ := strings.Cut(strings.TrimSpace(line), " ")
		if to != name {
			continue
		}
		serial, ok := new(big.Int).SetString(hex, 16)
		if !ok {
			return nil, fmt.Errorf("%s: %q is not a serial number", path, hex)
		}
		serials = append(serials, serial)
	}
	return serials, nil
}

// revoke adds certificates to the revocation list at path, and returns how many it has then.
func (ca *authority) revoke(path string, serials []*big.Int, now time.Time) (revoked int, err error) {
	next := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: now.Add(-clockSlack), NextUpdate: ca.cert.NotAfter}
	data, err := textfile.Read(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return 0, err
	default:
		block, _ := pem.Decode(data)
		if block == nil {
			return 0, fmt.Errorf("%s contains no PEM revocation list", path)
		}
		last, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", path, err)
		}
		next.Number.Add(last.Number, next.Number)
		next.RevokedCertificateEntries = last.RevokedCertificateEntries
	}
	for _, serial := range serials {
		same := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(serial) == 0 }
		if !slices.ContainsFunc(next.RevokedCertificateEntries, same) {
			next.RevokedCertificateEntries = append(next.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: now})
		}
	}
	der, err := x509.CreateRevocationList(rand.Reader, next, ca.cert, ca.key)
	if err != nil {
		return 0, err
	}
	var out bytes.Buffer
	if err := pem.Encode(&out, &pem.Block{Type: "X509 CRL", Bytes: der}); err != nil {
		return 0, err
	}
	return len(next.RevokedCertificateEntries), atomicfile.Write(path, out.Bytes(), modePublic)
}

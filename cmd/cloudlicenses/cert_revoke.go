package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// nodesFile, beside the cluster's CA, has a line for each certificate of a node: serial number in hex, and
// the node's id.
const nodesFile = "nodes.txt"

func newRevokeNodeCommand() *cobra.Command {
	var dir, nodeID string
	cmd := &cobra.Command{
		Use:   "revoke-node",
		Short: "Revoke a node's certificates",
		Long: `Adds every certificate that the cluster's CA has issued for a node to its revocation
list, ca.crl in --cert-dir. Copy the list beside ca.crt on all other nodes: they close
the connections of these certificates and refuse new ones.

To replace the node under the same ID, create a new certificate afterwards.`,
		Example: `  cloudlicenses cert revoke-node --cert-dir certs --node-id n3`,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !validNodeID(nodeID) {
				return usagef("--node-id %q: want the ID of the node", nodeID)
			}
			ca, err := loadCA(dir)
			if err != nil {
				return err
			}
			if err := noteNode(dir, filepath.Join(dir, nodeID, nodeCertFile), nodeID); err != nil {
				return err
			}
			serials, err := issuedTo(filepath.Join(dir, nodesFile), nodeID)
			if err == nil && len(serials) == 0 {
				err = fmt.Errorf("the CA in %s has issued no certificate for node %q", dir, nodeID)
			}
			if err != nil {
				return err
			}
			revoked, err := ca.revoke(filepath.Join(dir, crlFile), serials, time.Now())
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), `%s revokes the certificates of %s (%d), %d in all.
Next: copy it to the --cert-dir of every other node, which reads it within 30 seconds, or at once on SIGHUP
`, filepath.Join(dir, crlFile), nodeID, len(serials), revoked)
			return err
		},
	}
	addCertDir(cmd, &dir)
	cmd.Flags().StringVar(&nodeID, "node-id", "", "ID of the node whose certificates to revoke (required)")
	return cmd
}

// noteNode adds a node's certificate, if it exists, to the list of those that the CA in dir has issued.
func noteNode(dir, certPath, nodeID string) error {
	certs, _ := readCerts(certPath)
	if len(certs) == 0 { // there is none, or it is damaged and can't be used
		return nil
	}
	path, serial := filepath.Join(dir, nodesFile), certs[0].SerialNumber
	if !exists(path) {
		if err := os.WriteFile(path, nil, modePublic); err != nil {
			return err
		}
	}
	known, err := issuedTo(path, nodeID)
	if err != nil || slices.ContainsFunc(known, func(s *big.Int) bool { return s.Cmp(serial) == 0 }) {
		return err
	}
	return noteIssued(path, serial, nodeID)
}

// revokedCerts are certificates by issuer and serial number.
type revokedCerts map[string]bool

func (r revokedCerts) has(cert *x509.Certificate) bool {
	return r[string(cert.RawIssuer)+cert.SerialNumber.String()]
}

// check returns an error if the other end presented a revoked certificate.
func (r revokedCerts) check(cs tls.ConnectionState) error {
	if len(cs.PeerCertificates) > 0 && r.has(cs.PeerCertificates[0]) {
		return fmt.Errorf("the certificate of node %s was revoked", cs.PeerCertificates[0].Subject.CommonName)
	}
	return nil
}

// readCRLs reads the revocation lists of the CAs in a file, which need not exist.
func readCRLs(path string, cas []*x509.Certificate) (revokedCerts, error) {
	rest, err := textfile.Read(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	revoked := revokedCerts{}
	blocks := 0
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		blocks++
		// That of a CA which has been replaced is of no use any more.
		if !slices.ContainsFunc(cas, func(ca *x509.Certificate) bool { return list.CheckSignatureFrom(ca) == nil }) {
			continue
		}
		for _, entry := range list.RevokedCertificateEntries {
			revoked[string(list.RawIssuer)+entry.SerialNumber.String()] = true
		}
	}
	if blocks == 0 {
		return nil, fmt.Errorf("%s contains no PEM revocation list", path)
	}
	return revoked, nil
}

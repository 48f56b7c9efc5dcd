// Package certcmd has the command `cert`, which issues and revokes certificates.
package certcmd

import (
	"bytes"
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// Default lifetimes of certificates, in days. To renew a node's certificate, create it again
// and send the node SIGHUP.
const (
	caDays   = 3650
	leafDays = 825
)

// NewCommand returns the command `cert`.
func NewCommand() *cobra.Command {
	return cmdutil.NewGroup("cert", "Create the certificates and keys of a secured cluster",
		`Creates what a secured cluster needs: a CA, a certificate for each node, a key that
encrypts gossip, and a key-encryption key (KEK) that protects the cluster's secrets.
Tenants without a PKI can make a CA of their own for client certificates.`,
		newCreateCACommand(), newCreateNodeCommand(), newCreateClientCACommand(), newCreateClientCommand(), newRevokeClientCommand(), newRevokeNodeCommand())
}

func newCreateCACommand() *cobra.Command {
	var dir, name string
	var days int
	cmd := &cobra.Command{
		Use:   "create-ca",
		Short: "Create the cluster's CA, gossip key and KEK",
		Long: `Creates ca.crt, ca.key, gossip.key and kek.key in --cert-dir. If any of them exists,
the command fails and changes nothing.

Don't copy ca.key to the nodes: they don't need it. Copy kek.key to every node, but
keep it outside the node's data folder and its backups, because it can decrypt them.`,
		Example: `  cloudlicenses cert create-ca --cert-dir certs`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkDays(days); err != nil {
				return err
			}
			if err := pki.CreateCA(dir, name, time.Duration(days)*cmdutil.Day, time.Now()); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), `Created in %s:
  ca.crt      CA certificate: copy it to every node and client
  ca.key      CA private key: keep it here
  gossip.key  gossip key: copy it to every node
  kek.key     KEK: copy it to every node, outside its data folder (--kek-file)
Next: cloudlicenses cert create-node --cert-dir %s --node-id n1 --host NAME_OR_ADDRESS
`, dir, dir)
			return err
		},
	}
	addCertDir(cmd, &dir)
	cmd.Flags().StringVar(&name, "name", "cloudlicenses cluster CA", "common name of the CA")
	cmd.Flags().IntVar(&days, "days", caDays, "number of days that the CA is valid")
	return cmd
}

func newCreateNodeCommand() *cobra.Command {
	var dir, out, nodeID, domain string
	var hosts []string
	var days int
	cmd := &cobra.Command{
		Use:   "create-node",
		Short: "Create or renew a node's certificate",
		Long: `Creates node.crt and node.key in --out, signed by the CA in --cert-dir, and copies
ca.crt, gossip.key and any ca.crl to the same folder. Pass it to 'server --cert-dir'.

To renew a certificate, run the command again. The new certificate keeps the names of
the old one and adds those you specify. To load it into a running node, send the node
SIGHUP.

An existing gossip.key in the folder is never replaced. If you set --out, other CAs in
an existing ca.crt are kept, too.`,
		Example: `  cloudlicenses cert create-node --cert-dir certs --node-id n1 --host n1.example.com --host 10.0.0.1 --domain example.com
  cloudlicenses server --node-id n1 --cert-dir certs/n1 --kek-file certs/kek.key …`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmdutil.ValidNodeID(nodeID) {
				return cmdutil.Usagef("--node-id %q: want 1–63 letters, digits, '.', '_' and '-'", nodeID)
			}
			if err := checkDays(days); err != nil {
				return err
			}
			ca, err := pki.LoadCA(dir)
			if err != nil {
				return err
			}
			own := out != "" // otherwise it is the CA's folder, which already has these files
			out = cmp.Or(out, filepath.Join(dir, nodeID))
			if err := os.MkdirAll(out, files.ModeFolder); err != nil {
				return err
			}
			renewed := files.Exists(filepath.Join(out, pki.NodeCertFile)) || files.Exists(filepath.Join(out, pki.GossipKeyFile))
			remarks, err := shareCredentials(dir, out, own)
			if err != nil {
				return err
			}
			certPath := filepath.Join(out, pki.NodeCertFile)
			hosts = append(hosts, hostsOf(certPath)...)
			if err := pki.NoteNode(dir, certPath, nodeID); err != nil { // by a release that did not
				return err
			}
			err = ca.Issue(pki.LeafNode, pki.NewSerial(), nodeID, nodeHosts(hosts, domain), time.Duration(days)*cmdutil.Day, time.Now(), certPath, filepath.Join(out, pki.NodeKeyFile))
			if err != nil {
				return err
			}
			if err := pki.NoteNode(dir, certPath, nodeID); err != nil {
				return err
			}
			ca.WarnOfEnd(cmd.ErrOrStderr(), time.Duration(days)*cmdutil.Day)
			kek := filepath.Join(dir, pki.KEKFile)
			if !files.Exists(kek) {
				kek = "KEK" // it was moved elsewhere
			}
			next := fmt.Sprintf("Start the node with: cloudlicenses server --node-id %s --cert-dir %s --kek-file %s …", nodeID, out, kek)
			if renewed {
				next = "If the node is running with this folder, send it SIGHUP to load the certificate. Its --kek-file stays the same."
			}
			lines := slices.Concat([]string{fmt.Sprintf("Created the certificate of %s in %s.", nodeID, out)}, remarks, []string{next})
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
			return err
		},
	}
	addCertDir(cmd, &dir)
	cmd.Flags().StringVar(&nodeID, "node-id", "", "node ID (required)")
	cmd.Flags().StringSliceVar(&hosts, "host", nil, "host name or IP address at which clients reach the node; can be repeated")
	cmd.Flags().StringVar(&domain, "domain", "localhost", "domain of the platform; the certificate is also valid for it and its subdomains")
	cmd.Flags().StringVar(&out, "out", "", "output folder (default: a folder in --cert-dir that is named after the node ID)")
	cmd.Flags().IntVar(&days, "days", leafDays, "number of days that the certificate is valid")
	return cmd
}

func addCertDir(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "cert-dir", "certs", "folder of the CA")
}

func checkDays(days int) error {
	if days < 1 || days > 36500 {
		return cmdutil.Usagef("--days %d: want 1–36500", days)
	}
	return nil
}

// nodeHosts adds the names under which a node serves tenants, and those of the local machine,
// to the node's own.
func nodeHosts(hosts []string, domain string) []string {
	all := slices.Concat(hosts, []string{domain, "*." + domain, "localhost", "*.localhost", "127.0.0.1", "::1"})
	slices.Sort(all)
	return slices.Compact(all)
}

// hostsOf returns the names and addresses in a node's certificate, if there is one: a renewal
// must not lock out clients that use them.
func hostsOf(path string) (hosts []string) {
	certs, err := pki.ReadCerts(path)
	if err != nil {
		return nil
	}
	cert := certs[0]
	for _, name := range cert.DNSNames {
		if name != pki.NodeName {
			hosts = append(hosts, name)
		}
	}
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// shareCredentials copies the credentials that all nodes share into a node's folder. If the
// folder is the node's own, its additional CAs and its gossip key are kept. The remarks say
// how it differs from the CA's folder.
func shareCredentials(from, to string, own bool) (remarks []string, err error) {
	cas, err := sharedFile(from, pki.CACertFile)
	if err != nil {
		return nil, err
	}
	gossipKey, err := sharedFile(from, pki.GossipKeyFile)
	if err != nil {
		return nil, err
	}
	crl, err := textfile.Read(filepath.Join(from, pki.CRLFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	if err == nil && (!own || !files.Exists(filepath.Join(to, pki.CRLFile))) {
		if err := atomicfile.Write(filepath.Join(to, pki.CRLFile), crl, files.ModePublic); err != nil {
			return nil, err
		}
	}
	caPath, keyPath := filepath.Join(to, pki.CACertFile), filepath.Join(to, pki.GossipKeyFile)
	there, err := textfile.Read(keyPath)
	switch {
	case errors.Is(err, os.ErrNotExist):
		err = atomicfile.Write(keyPath, gossipKey, files.ModeSecret)
	case err == nil && !bytes.Equal(bytes.TrimSpace(there), bytes.TrimSpace(gossipKey)):
		remarks = append(remarks, fmt.Sprintf("%s is kept: it differs from the one in %s, but all nodes of a cluster must have the same one.", keyPath, from))
	}
	if err != nil {
		return nil, err
	}
	if !own || !files.Exists(caPath) {
		return remarks, atomicfile.Write(caPath, cas, files.ModePublic)
	}
	others, err := addCAs(caPath, filepath.Join(from, pki.CACertFile))
	if others > 0 {
		remarks = append(remarks, fmt.Sprintf("%s now includes the CA of %s. Other CAs kept: %d.", caPath, from, others))
	}
	return remarks, err
}

// sharedFile reads a file from the CA's folder.
func sharedFile(dir, name string) ([]byte, error) {
	data, err := textfile.Read(filepath.Join(dir, name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s is missing in %s, the folder of the CA", name, dir)
	}
	return data, err
}

// addCAs adds the certificates in from that are missing in path, and returns how many in path
// are not in from.
func addCAs(path, from string) (others int, err error) {
	there, err := pki.ReadCerts(path)
	if err != nil {
		return 0, fmt.Errorf("%w; remove it to create it again", err)
	}
	added, err := pki.ReadCerts(from)
	if err != nil {
		return 0, err
	}
	all := slices.Clone(added)
	for _, cert := range there {
		if !slices.ContainsFunc(all, cert.Equal) {
			all = append(all, cert)
		}
	}
	var data []byte
	for _, cert := range all {
		data = append(data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
	}
	return len(all) - len(added), atomicfile.Write(path, data, files.ModePublic)
}

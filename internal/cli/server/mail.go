package server

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

// addMailFlags declares the keys for mails and webhooks. They must be the same on every node,
// since the leader of a group delivers for it.
func addMailFlags(fs *pflag.FlagSet, c *serverConfig) {
	fs.StringVar(&c.SMTPAddr, "smtp-addr", "", "mail server, as host:port (default port: 587, or 465 with --smtp-tls implicit); must be the same on every node")
	fs.StringVar(&c.SMTPUser, "smtp-user", "", "user name for the mail server (default: none, as for a relay)")
	fs.StringVar(&c.SMTPPasswordFile, "smtp-password-file", "", "file with the password for --smtp-user")
	fs.StringVar(&c.SMTPTLS, "smtp-tls", "required", "required (STARTTLS), optional (STARTTLS if the server offers it; not with a password) or implicit (TLS from the start)")
	fs.StringVar(&c.SMTPCAFile, "smtp-ca-file", "", "certificates (PEM) to trust for the mail server instead of the system's: its CA's, or its own")
	fs.StringVar(&c.SMTPHello, "smtp-hello", "", "fully qualified name by which the node greets the mail server (default: the machine's, or its address if it has none)")
	fs.StringVar(&c.MailFrom, "mail-from", "", "sender of all mails: an address or 'Name <address>' (default: no-reply@<domain>)")
	fs.StringVar(&c.OperatorsMail, "operators-mail", "", "address that gets a mail about the cluster's incidents every Monday (default: none)")
	fs.StringVar(&c.MailDir, "mail-dir", "", "write mails to this folder as .eml files instead of sending them")
	fs.BoolVar(&c.WebhookAllowPrivate, "webhook-allow-private", false, "allow webhooks and single sign-on to use private addresses and http:// URLs, for tests and private networks")
}

// checkMail validates the keys for mails and webhooks.
func (c *serverConfig) checkMail() error {
	if c.SMTPAddr != "" && c.MailDir != "" {
		return cmdutil.Usagef("--smtp-addr can't be used with --mail-dir")
	}
	if c.SMTPAddr == "" && (c.SMTPUser != "" || c.SMTPPasswordFile != "") {
		return cmdutil.Usagef("--smtp-user and --smtp-password-file require --smtp-addr")
	}
	if c.SMTPAddr == "" && (c.SMTPCAFile != "" || c.SMTPHello != "") {
		return cmdutil.Usagef("--smtp-ca-file and --smtp-hello require --smtp-addr")
	}
	if (c.SMTPUser == "") != (c.SMTPPasswordFile == "") {
		return cmdutil.Usagef("--smtp-user and --smtp-password-file must be set together")
	}
	if _, err := c.sender(); err != nil {
		return err
	}
	if _, err := c.operatorsAddress(); err != nil {
		return err
	}
	if c.SMTPAddr == "" {
		return nil
	}
	_, err := c.smtp("", nil)
	return err
}

// sender returns the address that mails are sent from.
func (c *serverConfig) sender() (notify.Address, error) {
	from, err := notify.ParseAddress(cmp.Or(c.MailFrom, "no-reply@"+c.Domain))
	switch {
	case err != nil && c.MailFrom == "": // not a mail domain: mails would be refused
		if c.SMTPAddr != "" || c.MailDir != "" {
			return from, cmdutil.Usagef("--mail-from is missing: no-reply@%s is not a valid address", c.Domain)
		}
		return notify.Address{}, nil
	case err != nil:
		return from, cmdutil.Usagef("--mail-from %q: want 'Name <address>' or an address", c.MailFrom)
	}
	return from, nil
}

// operatorsAddress returns the address of the operators' weekly mail; empty: they get none.
func (c *serverConfig) operatorsAddress() (string, error) {
	if c.OperatorsMail == "" {
		return "", nil
	}
	to, err := notify.ParseAddress(c.OperatorsMail)
	if err != nil {
		return "", cmdutil.Usagef("--operators-mail %q: want one address, such as that of a mailing list", c.OperatorsMail)
	}
	return to.Email, nil
}

// smtp returns the configured mail server, whose certificate roots verify (nil: the system's). It
// does not connect to it.
func (c *serverConfig) smtp(password string, roots *x509.CertPool) (*notify.SMTP, error) {
	mode, err := notify.ParseTLSMode(c.SMTPTLS)
	if err != nil {
		return nil, cmdutil.Usagef("--smtp-tls: %w", err)
	}
	host, portText, err := net.SplitHostPort(c.SMTPAddr)
	if err != nil {
		host, portText = c.SMTPAddr, "0" // the mode's default port
	}
	port, err := strconv.Atoi(portText)
	if err != nil || strings.ContainsAny(host, " /") {
		return nil, cmdutil.Usagef("--smtp-addr %q: want host:port", c.SMTPAddr)
	}
	server, err := notify.NewSMTP(notify.SMTPConfig{
		Host: host, Port: port, TLS: mode, RootCAs: roots, User: c.SMTPUser, Password: password, Hello: c.SMTPHello,
	})
	if err != nil {
		return nil, cmdutil.Usagef("--smtp-addr %s: %w", c.SMTPAddr, err)
	}
	return server, nil
}

// wireMail configures the delivery of mails and webhooks.
func (c *serverConfig) wireMail(w *node.Config) error {
	var err error
	if w.MailFrom, err = c.sender(); err != nil {
		return err
	}
	if w.OperatorsMail, err = c.operatorsAddress(); err != nil {
		return err
	}
	if c.WebhookAllowPrivate {
		w.Webhooks = privateWebhooks()
	}
	if c.MailDir != "" && !c.checkOnly {
		folder, err := notify.NewFolder(c.MailDir)
		if err != nil {
			return fmt.Errorf("--mail-dir: %w", err)
		}
		w.Mailer = folder
	}
	if c.SMTPAddr == "" {
		return nil
	}
	var password []byte
	if c.SMTPPasswordFile != "" {
		if password, err = textfile.Read(c.SMTPPasswordFile); err != nil {
			return cmdutil.Usagef("--smtp-password-file: %w", err)
		}
	}
	roots, err := trusted("--smtp-ca-file", c.SMTPCAFile)
	if err != nil {
		return err
	}
	server, err := c.smtp(strings.TrimRight(string(password), "\r\n"), roots)
	if err != nil {
		return err
	}
	w.Mailer = server
	return nil
}

// trusted reads the certificates that a flag names; none are nil, which means the system's.
func trusted(flag, path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil
	}
	return trustedWith(x509.NewCertPool(), flag, path)
}

// trustedWith adds the certificates that a flag names to roots.
func trustedWith(roots *x509.CertPool, flag, path string) (*x509.CertPool, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, cmdutil.Usagef("%s: %w", flag, err)
	}
	if !roots.AppendCertsFromPEM(text) {
		return nil, cmdutil.Usagef("%s %s: it has no certificate in PEM", flag, path)
	}
	return roots, nil
}

// privateWebhooks lets webhooks reach any address, also without TLS.
func privateWebhooks() notify.WebhookConfig {
	return notify.WebhookConfig{
		AllowHTTP:     true,
		AllowNetworks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")},
	}
}

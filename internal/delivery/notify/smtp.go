package notify

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/textproto"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/wneessen/go-mail"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TLSMode is how a connection to a mail server is secured.
type TLSMode int

const (
	// StartTLSRequired uses STARTTLS (RFC 3207), and sends nothing if the server does not
	// offer it.
	StartTLSRequired TLSMode = iota
	// StartTLSOptional uses STARTTLS if the server offers it, else plain text. It can't
	// be combined with a password. An invalid certificate is an error even so.
	StartTLSOptional
	// ImplicitTLS uses TLS from the first byte (RFC 8314, 3.3).
	ImplicitTLS
)

// ParseTLSMode parses a mode from the configuration.
func ParseTLSMode(text string) (TLSMode, error) {
	switch text {
	case "required", "":
		return StartTLSRequired, nil
	case "optional":
		return StartTLSOptional, nil
	case "implicit":
		return ImplicitTLS, nil
	}
	return 0, fmt.Errorf("TLS mode %q: one of required, optional, implicit", text)
}

// SMTPConfig configures the mail server to send through.
type SMTPConfig struct {
	Host       string // name or IP address
	Port       int    // 0: 587, or 465 for ImplicitTLS
	TLS        TLSMode
	ServerName string         // name to verify the certificate against; "": Host
	RootCAs    *x509.CertPool // nil: the system's
	User       string         // "": no authentication
	Password   string
	// our name in EHLO; "": the machine's if fully qualified, else its address
	Hello   string
	Timeout time.Duration // for connecting, logging in and sending, each; 0: 30 s
}

const (
	defaultSMTPTimeout = 30 * time.Second
	// maxReplyBytes bounds what is read from a server per connection.
	maxReplyBytes = 256 << 10
)

// SMTP is a [Mailer] that sends every message to the same server, with a new connection
// for each. Safe for concurrent use.
type SMTP struct {
	config SMTPConfig
	tls    *tls.Config
}

// NewSMTP checks the configuration without connecting to anything.
func NewSMTP(c SMTPConfig) (*SMTP, error) {
	if c.Host == "" || c.Port < 0 || c.Port > 65535 {
		return nil, fmt.Errorf("mail server: %q is no host, or %d no port", c.Host, c.Port)
	}
	if c.TLS == StartTLSOptional && c.User != "" {
		return nil, errors.New("mail server: a password is sent over TLS only: require STARTTLS, or use implicit TLS")
	}
	if c.Port == 0 {
		c.Port = 587
		if c.TLS == ImplicitTLS {
			c.Port = 465
		}
	}
	if c.ServerName == "" {
		c.ServerName = c.Host
	}
	if c.Timeout <= 0 {
		c.Timeout = defaultSMTPTimeout
	}
	if c.Hello == "" {
		if name, _ := os.Hostname(); core.ValidHost(name) && qualified(name) {
			c.Hello = name
		}
	} else if !core.ValidHost(c.Hello) {
		return nil, fmt.Errorf("mail server: %q is no name for EHLO", c.Hello)
	}
	return &SMTP{config: c, tls: &tls.Config{ServerName: c.ServerName, RootCAs: c.RootCAs, MinVersion: tls.VersionTLS12}}, nil
}

// qualified reports whether a machine's name may be known to others.
func qualified(name string) bool {
	return strings.Contains(name, ".") && !strings.HasSuffix(name, ".localdomain")
}

// Send sends the message to the server. An error is permanent if the server refused this
// message with a 5xx because of its sender, recipient or content. 4xx replies and network
// errors are temporary, and so is anything that an operator has to fix: a rejected
// password, or a server that requires a different login or host name, or that does not
// relay for this machine or its sender.
func (s *SMTP) Send(ctx context.Context, m *Message) error {
	msg, err := m.compose(false)
	if err != nil {
		return &MailError{Permanent: true, Err: err}
	}
	conn, err := s.connect(ctx)
	if err != nil {
		return unready(ctx, err)
	}
	// The library does not close a connection whose greeting fails, and ignores the
	// context once connected.
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	client, err := s.client(conn)
	if err != nil {
		return unready(ctx, err)
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil {
		return unready(ctx, err)
	}
	err = client.SendWithSMTPClient(session, msg)
	if msg.IsDelivered() { // errors after that don't matter
		_ = client.CloseWithSMTPClient(session)
		return nil
	}
	return refusal(ctx, err, m.To.Email)
}

// connect returns a connection to the server, on which implicit TLS is already
// established.
func (s *SMTP) connect(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, s.config.Timeout)
	defer cancel()
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(s.config.Host, strconv.Itoa(s.config.Port)))
	if err != nil {
		return nil, err
	}
	capped := &cappedConn{Conn: raw, left: maxReplyBytes}
	if s.config.TLS != ImplicitTLS {
		return capped, nil
	}
	secured := tls.Client(capped, s.tls)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, err
	}
	return secured, nil
}

// hello returns the name for EHLO: the machine's fully qualified name, or else the
// address of the connection (RFC 5321, 4.1.1.1 and 4.1.3).
func (s *SMTP) hello(conn net.Conn) string {
	if s.config.Hello != "" {
		return s.config.Hello
	}
	from, err := netip.ParseAddrPort(conn.LocalAddr().String())
	switch {
	case err != nil:
		return "localhost"
	case from.Addr().Unmap().Is4():
		return "[" + from.Addr().Unmap().String() + "]"
	}
	return "[IPv6:" + from.Addr().WithZone("").String() + "]"
}

// client returns a client of the mail library that uses conn.
func (s *SMTP) client(conn net.Conn) (*mail.Client, error) {
	options := []mail.Option{
		mail.WithPort(s.config.Port), mail.WithTimeout(s.config.Timeout), mail.WithHELO(s.hello(conn)),
		mail.WithTLSConfig(s.tls), mail.WithoutNoop(), mail.WithoutRset(), mail.WithoutSMTPUTF8(),
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }),
	}
	switch s.config.TLS {
	case StartTLSRequired:
		options = append(options, mail.WithTLSPolicy(mail.TLSMandatory))
	case StartTLSOptional:
		options = append(options, mail.WithTLSPolicy(mail.TLSOpportunistic))
	case ImplicitTLS:
		options = append(options, mail.WithSSL())
	}
	if s.config.User != "" {
		options = append(options, mail.WithUsername(s.config.User), mail.WithPassword(s.config.Password),
			mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin, mail.SMTPAuthSCRAMSHA256))
	}
	return mail.NewClient(s.config.Host, options...)
}

// unready wraps an error from before the server has heard of the message: it can't be reached, or
// refuses our name, our certificate authorities or our password.
func unready(ctx context.Context, err error) *MailError {
	failure := temporary(ctx, err)
	failure.Setup = failure.Err.Error()
	return failure
}

// temporary wraps an error that is unrelated to the message.
func temporary(ctx context.Context, err error) *MailError {
	if ctx.Err() != nil {
		err = ctx.Err() // rather than the closed connection it caused
	}
	failure := &MailError{Err: err}
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		failure.Code = reply.Code
	}
	return failure
}

// refusal classifies an error of the commands that transfer the message, from MAIL to the
// end of DATA.
func refusal(ctx context.Context, err error, recipient string) *MailError {
	var send *mail.SendError
	if !errors.As(err, &send) || send.ErrorCode() == 0 {
		return temporary(ctx, err)
	}
	text, _, _ := strings.Cut(send.Error(), ", affected ")
	ofOperator := operatorMends(send.ErrorCode(), send.Reason == mail.ErrSMTPMailFrom, text)
	failure := &MailError{Permanent: send.ErrorCode() >= 500 && !ofOperator, Code: send.ErrorCode(), Err: errors.New(text)}
	if ofOperator {
		failure.Setup = withoutPeople(text, recipient)
	}
	return failure
}

// withoutPeople removes all addresses from a server's reply, and the recipient's name in front of
// the @.
func withoutPeople(text, recipient string) string {
	local, _, _ := strings.Cut(recipient, "@")
	text = anAddress.ReplaceAllString(text, "…")
	return regexp.MustCompile(`(?i)(^|[^\pL\d])`+regexp.QuoteMeta(local)+`($|[^\pL\d])`).ReplaceAllString(text, "$1…$2")
}

var anAddress = regexp.MustCompile(`[^\s<>"'(),:;]+@[^\s<>"'(),:;]+`)

// operatorMends reports whether the server's refusal is not about the message but about
// something that an operator has to fix: the commands (RFC 5321, 4.2.2), the login (RFC
// 4954, 6), the sender or this machine. A refusal by policy (RFC 3463, X.7) counts only
// if the server knows nothing but the sender so far. Later on, it may just as well be
// about spam or a recipient who does not want mail, and the reply's text has to decide.
// text is the library's error text without recipients.
func operatorMends(code int, atSender bool, text string) bool {
	var subject, detail string
	if enhanced := enhancedCode.FindStringSubmatch(text); enhanced != nil {
		subject, detail = enhanced[1], enhanced[2]
	}
	switch {
	case subject == "1": // an address status (RFC 3463, X.1): 7 and 8 are about the sender's
		return detail == "7" || detail == "8"
	case atSender && subject == "7":
		return true
	}
	switch code {
	case 500, 501, 502, 503, 504, 530, 534, 535, 538:
		return true
	}
	return ofSender.MatchString(text)
}

// enhancedCode matches the enhanced status code after the reply code, even if the server
// has not announced such codes; its groups are subject and detail.
var enhancedCode = regexp.MustCompile(`^[^:]*: 5\d\d "?5\.(\d{1,3})\.(\d{1,3})\b`)

// ofSender matches the phrases with which servers, in reply to a recipient or a message,
// refuse to relay for this machine or to accept anything from it or its sender.
var ofSender = regexp.MustCompile(`(?i)` + strings.Join([]string{
	`\brelay(ing)?( access)? (is )?(denied|not (permitted|allowed))`, `\bto relay\b`,
	`\b(sender address|helo command) rejected\b`, `\bclient host( \[\S*\])? (rejected|blocked)\b`, `\bbanned sending ip\b`,
	`\bclient was not authenticated\b`, `\bsend as\b`, `\bsendasdenied`, `\baddress is not verified\b`, `\bverified sender identity\b`,
}, "|"))

// cappedConn limits how much may be read from a connection, since a server's replies have
// no maximum length.
type cappedConn struct {
	net.Conn
	left int // bytes left; used by a single reading goroutine
}

func (c *cappedConn) Read(p []byte) (int, error) {
	if c.left <= 0 {
		return 0, fmt.Errorf("the server has said more than %d bytes", maxReplyBytes)
	}
	n, err := c.Conn.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

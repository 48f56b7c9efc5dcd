package notify

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

var discard = log.New(io.Discard, "", 0)

// mailbox is a mail server on real sockets that records what it receives.
type mailbox struct {
	addr   *net.TCPAddr
	refuse map[string]error // by command: "MAIL", "RCPT", "DATA"; set before start

	mu       sync.Mutex
	commands []string // of all sessions: "AUTH user", "MAIL from", …
	received []received
}

type received struct {
	from, to, user string
	secured        bool
	data           string
}

type session struct {
	box            *mailbox
	conn           *smtp.Conn
	from, to, user string
}

// newMailbox starts a server with implicit TLS, with STARTTLS if config is not nil, or
// without TLS.
func newMailbox(t *testing.T, config *tls.Config, implicit bool, prepare func(*mailbox)) *mailbox {
	t.Helper()
	box := &mailbox{refuse: map[string]error{}}
	if prepare != nil {
		prepare(box)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	box.addr = listener.Addr().(*net.TCPAddr)
	server := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		return &session{box: box, conn: c}, nil
	}))
	server.Domain = "mail.test"
	server.AllowInsecureAuth = true // offers what the client must never use
	server.ErrorLog = discard
	if implicit {
		listener = tls.NewListener(listener, config)
	} else {
		server.TLSConfig = config
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = server.Serve(listener)
	}()
	t.Cleanup(func() {
		_ = listener.Close() // the server may not have registered it yet
		_ = server.Close()
		<-ended
	})
	return box
}

func (b *mailbox) note(command string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.commands = append(b.commands, command)
	word, _, _ := strings.Cut(command, " ")
	return b.refuse[word]
}

func (b *mailbox) all() ([]received, []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.received, b.commands
}

func (s *session) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *session) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		_ = s.box.note("AUTH " + user)
		if user != "cloud" || password != "let me in" {
			return smtp.ErrAuthFailed
		}
		s.user = user
		return nil
	}), nil
}

func (s *session) Mail(from string, _ *smtp.MailOptions) error {
	s.from = from
	return s.box.note("MAIL " + from)
}

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.to = to
	return s.box.note("RCPT " + to)
}

func (s *session) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if err := s.box.note("DATA"); err != nil {
		return err
	}
	_, secured := s.conn.TLSConnectionState()
	s.box.mu.Lock()
	defer s.box.mu.Unlock()
	s.box.received = append(s.box.received, received{from: s.from, to: s.to, user: s.user, secured: secured, data: string(data)})
	return nil
}

func (s *session) Reset()        {}
func (s *session) Logout() error { return nil }

// to returns a mailer that sends to the box.
func (b *mailbox) to(t *testing.T, change func(*SMTPConfig)) *SMTP {
	t.Helper()
	c := SMTPConfig{Host: "127.0.0.1", Port: b.addr.Port, ServerName: "mail.test", Hello: "node.test", Timeout: 10 * time.Second}
	if change != nil {
		change(&c)
	}
	m, err := NewSMTP(c)
	require.NoError(t, err)
	return m
}

func mailError(t *testing.T, err error) *MailError {
	t.Helper()
	var failure *MailError
	require.ErrorAs(t, err, &failure)
	return failure
}

func TestSMTPInEveryMode(t *testing.T) {
	ca := newAuthority(t)
	config := ca.server(t, "mail.test")
	for name, c := range map[string]struct {
		server   *tls.Config
		implicit bool
		mode     TLSMode
		user     string
		secured  bool
	}{
		"STARTTLS required":             {config, false, StartTLSRequired, "", true},
		"STARTTLS required, password":   {config, false, StartTLSRequired, "cloud", true},
		"STARTTLS optional and offered": {config, false, StartTLSOptional, "", true},
		"STARTTLS optional, not there":  {nil, false, StartTLSOptional, "", false},
		"implicit":                      {config, true, ImplicitTLS, "", true},
		"implicit, password":            {config, true, ImplicitTLS, "cloud", true},
	} {
		t.Run(name, func(t *testing.T) {
			box := newMailbox(t, c.server, c.implicit, nil)
			mailer := box.to(t, func(s *SMTPConfig) {
				s.TLS, s.RootCAs, s.User, s.Password = c.mode, ca.pool, c.user, "let me in"
			})
			for range 2 { // the second one is a repeated delivery
				require.NoError(t, mailer.Send(context.Background(), testMessage()))
			}
			got, _ := box.all()
			require.Len(t, got, 2)
			for _, r := range got {
				require.Equal(t, c.secured, r.secured)
				require.Equal(t, c.user, r.user)
				require.Equal(t, "license-server@cloudlicenses.com", r.from)
				require.Equal(t, "admin@mercedes.com", r.to)
				requireMessage(t, testMessage(), r.data)
			}
		})
	}
}

// TestSMTPKeepsToTLS checks that neither mail nor password is sent over an untrusted
// connection, and that the error is temporary.
func TestSMTPKeepsToTLS(t *testing.T) {
	ca, other := newAuthority(t), newAuthority(t)
	good, wrongName := ca.server(t, "mail.test"), ca.server(t, "evil.test")
	for name, c := range map[string]struct {
		server   *tls.Config
		implicit bool
		change   func(*SMTPConfig)
	}{
		"no STARTTLS":             {nil, false, func(*SMTPConfig) {}},
		"another name":            {wrongName, false, func(*SMTPConfig) {}},
		"another name, implicit":  {wrongName, true, func(c *SMTPConfig) { c.TLS = ImplicitTLS }},
		"another name, optional":  {wrongName, false, func(c *SMTPConfig) { c.TLS, c.User = StartTLSOptional, "" }},
		"unknown authority":       {good, false, func(c *SMTPConfig) { c.RootCAs = other.pool }},
		"unknown to the system":   {good, true, func(c *SMTPConfig) { c.TLS, c.RootCAs = ImplicitTLS, nil }},
		"the host is not a name":  {good, false, func(c *SMTPConfig) { c.ServerName = "" }},
		"plain where it is to be": {nil, false, func(c *SMTPConfig) { c.TLS, c.Timeout = ImplicitTLS, 500*time.Millisecond }},
	} {
		t.Run(name, func(t *testing.T) {
			box := newMailbox(t, c.server, c.implicit, nil)
			err := box.to(t, func(s *SMTPConfig) {
				s.RootCAs, s.User, s.Password = ca.pool, "cloud", "let me in"
				c.change(s)
			}).Send(context.Background(), testMessage())
			require.False(t, mailError(t, err).Permanent)
			_, commands := box.all()
			require.Empty(t, commands)
		})
	}
}

func TestSMTPConfigIsChecked(t *testing.T) {
	for _, c := range []SMTPConfig{
		{}, {Port: 25}, {Host: "mail.test", Port: -1}, {Host: "mail.test", Port: 65536}, {Host: "mail.test", Hello: "a b"},
		{Host: "mail.test", TLS: StartTLSOptional, User: "cloud", Password: "let me in"},
	} {
		_, err := NewSMTP(c)
		require.Error(t, err)
	}
	for mode, port := range map[TLSMode]int{StartTLSRequired: 587, StartTLSOptional: 587, ImplicitTLS: 465} {
		m, err := NewSMTP(SMTPConfig{Host: "mail.test", TLS: mode})
		require.NoError(t, err)
		require.Equal(t, port, m.config.Port)
		require.Equal(t, 30*time.Second, m.config.Timeout)
		require.Equal(t, "mail.test", m.tls.ServerName)
		require.EqualValues(t, tls.VersionTLS12, m.tls.MinVersion)
		require.True(t, m.config.Hello == "" || qualified(m.config.Hello), "by this machine's name only if it is a full one")
		_, err = NewSMTP(SMTPConfig{Host: "mail.test", TLS: mode, Port: 65535})
		require.NoError(t, err)
	}
	for text, want := range map[string]TLSMode{"": StartTLSRequired, "required": StartTLSRequired, "optional": StartTLSOptional, "implicit": ImplicitTLS} {
		got, err := ParseTLSMode(text)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	_, err := ParseTLSMode("none")
	require.Error(t, err)
}

// A server that refuses the way it is used accepts the same message once an operator has
// fixed the configuration.
func TestSMTPRefusalsThatOperatorsMend(t *testing.T) {
	for _, c := range []struct {
		command string
		reply   smtp.SMTPError
	}{
		{"MAIL", smtp.SMTPError{Code: 530, EnhancedCode: smtp.EnhancedCode{5, 7, 0}, Message: "log in first"}},
		{"MAIL", smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 7, 1}, Message: "not your sender"}},
		{"RCPT", smtp.SMTPError{Code: 554, EnhancedCode: smtp.EnhancedCode{5, 7, 1}, Message: "relaying denied"}},
		{"RCPT", smtp.SMTPError{Code: 504, EnhancedCode: smtp.EnhancedCode{5, 5, 2}, Message: "a full name, please"}},
	} {
		box := newMailbox(t, nil, false, func(b *mailbox) { b.refuse[c.command] = &c.reply })
		failure := mailError(t, box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(context.Background(), testMessage()))
		require.False(t, failure.Permanent, "%v", failure)
		require.Equal(t, c.reply.Code, failure.Code)
	}
}

// TestSMTPWhoMends checks whether a refusal counts as an operator's to fix, for the replies
// that servers give.
func TestSMTPWhoMends(t *testing.T) {
	for _, c := range []struct {
		command, reply string
		ofOperator     bool
	}{
		{"RCPT", "501 5.1.3 Bad recipient address syntax", false},
		{"RCPT", "550 5.1.1 user unknown (client 10.5.7.3)", false},
		{"RCPT", "550 no such user (client 10.5.7.3)", false},
		{"RCPT", "550 5.1.1 <ann@a.com>: User unknown in relay recipient table", false},
		{"RCPT", "550 5.7.1 the recipient blocks you", false},
		{"DATA", "550 5.7.1 looks like spam", false},
		{"DATA", "550-5.7.26 Unauthenticated email is not accepted\r\n550 5.7.26 due to the domain's DMARC policy", false},
		{"DATA", "552 5.3.4 too big; see also 5.7.1", false},
		{"MAIL", "552 5.3.4 too big", false},
		{"RCPT", "501 Syntax error in parameters", true},
		{"MAIL", "501 5.1.7 Bad sender address syntax", true},
		{"RCPT", "550 5.1.8 <no-reply@a.com>: Sender address rejected: Domain not found", true},
		{"DATA", "550 5.1.8 Access denied, bad outbound sender", true},
		{"DATA", "554 5.2.252 SendAsDenied; no-reply@a.com not allowed to send as b@a.com", true},
		{"DATA", "554 Message rejected: Email address is not verified. These identities failed the check: no-reply@a.com", true},
		{"DATA", "550 The from address does not match a verified Sender Identity", true},
		{"RCPT", "554 5.7.1 Service unavailable; Client host [203.0.113.9] blocked using a block list", true},
		{"RCPT", "550 5.7.606 Access denied, banned sending IP [203.0.113.9]", true},
		{"RCPT", "550 5.7.1 Client was not authenticated", true},
		{"MAIL", "550 5.7.1 not your sender", true},
		{"RCPT", "554 5.7.1 <ann@a.com>: Relay access denied", true},
		{"RCPT", "550 relay not permitted", true},
		{"RCPT", "550 5.7.54 SMTP; Unable to relay recipient in non-accepted domain", true},
		{"RCPT", "553 5.7.1 <no-reply@a.com>: Sender address rejected: not owned by user cloud", true},
	} {
		box := script(t, func(conn net.Conn, in *bufio.Reader) {
			inData := false
			polite(conn, in, func(line string) (string, bool) {
				switch {
				case inData && line != ".":
					return "", true
				case inData, c.command != "DATA" && strings.HasPrefix(line, c.command):
					inData = false
					return c.reply + "\r\n", true
				case line == "DATA":
					inData = true
					return "354 go on\r\n", true
				}
				return "250 yes\r\n", true
			})
		})
		failure := mailError(t, box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(context.Background(), testMessage()))
		require.Equal(t, c.ofOperator, !failure.Permanent, "%s: %v", c.reply, failure)
	}
}

func TestCodesAndPhrasesThatOperatorsMend(t *testing.T) {
	var codes []int
	for code := 400; code < 600; code++ {
		if operatorMends(code, true, "") {
			codes = append(codes, code)
		}
	}
	require.Equal(t, []int{500, 501, 502, 503, 504, 530, 534, 535, 538}, codes)
	for _, phrase := range []string{"Relaying is not allowed", "Helo command rejected", "Client host rejected", "may not send as b", "SendAsDenied"} {
		require.True(t, operatorMends(550, false, phrase), phrase)
	}
	require.Equal(t, "<…> … is not Joanna, nor …", withoutPeople("<a@b.com> ANN+1 is not Joanna, nor c@d.com", "ann+1@b.com"))
}

// TestSMTPOurOwnFault checks that no mail is lost where the server refuses the name in our
// greeting, our log-in or the lack of one, and that the log may say why, without the recipient.
func TestSMTPOurOwnFault(t *testing.T) {
	const said = "504 5.5.2 <vm1>: Helo command rejected: need fully-qualified hostname"
	for _, c := range []struct{ command, reply, reason string }{
		{"EHLO", said, said[10:]},
		{"RCPT", said, said[10:]}, // Postfix waits for the recipient by default
		{"RCPT", "450 4.7.1 <vm1>: Helo command rejected: Host not found", "Host not found"},
		{"RCPT", "554 5.7.1 <Admin@mercedes.com>: Relay access denied for admin", "<…>: Relay access denied for …"},
		{"MAIL", "530 5.7.0 Must issue a STARTTLS command first", "Must issue a STARTTLS command first"},
	} {
		box := script(t, func(conn net.Conn, in *bufio.Reader) {
			polite(conn, in, func(line string) (string, bool) {
				if strings.HasPrefix(line, c.command) || c.command == "EHLO" && strings.HasPrefix(line, "HELO") {
					return c.reply + "\r\n", true
				}
				return "250 yes\r\n", true
			})
		})
		failure := mailError(t, box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(context.Background(), testMessage()))
		require.False(t, failure.Permanent, "%s: %v", c.command, failure)
		require.Equal(t, c.reply[:3], strconv.Itoa(failure.Code))
		require.Contains(t, failure.Class(), c.reason)
		require.NotContains(t, strings.ToLower(failure.Class()), "admin")
	}
	box := newMailbox(t, nil, false, nil)
	failure := mailError(t, box.to(t, nil).Send(context.Background(), testMessage()))
	require.Contains(t, failure.Class(), "does not support STARTTLS")
	ca := newAuthority(t)
	box = newMailbox(t, ca.server(t, "mail.test"), false, nil)
	failure = mailError(t, box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(context.Background(), testMessage()))
	require.Contains(t, failure.Class(), "certificate signed by unknown authority")
}

func TestSMTPGreetsByAFullNameOrAnAddress(t *testing.T) {
	m := SMTP{}
	for from, want := range map[string]string{"192.0.2.7:1": "[192.0.2.7]", "[2001:db8::7]:1": "[IPv6:2001:db8::7]", "[fe80::7%eth0]:1": "[IPv6:fe80::7]"} {
		addr, err := net.ResolveTCPAddr("tcp", from)
		require.NoError(t, err)
		require.Equal(t, want, m.hello(localConn{addr: addr}))
	}
	for name, want := range map[string]bool{"vm1": false, "localhost": false, "localhost.localdomain": false, "vm1.acme.example": true} {
		require.Equal(t, want, qualified(name), name)
	}
	require.Equal(t, "localhost", m.hello(localConn{addr: &net.UnixAddr{}}))
	m.config.Hello = "n1.example.com"
	require.Equal(t, "n1.example.com", m.hello(nil))
}

type localConn struct {
	net.Conn
	addr net.Addr
}

func (c localConn) LocalAddr() net.Addr { return c.addr }

func TestSMTPRefusals(t *testing.T) {
	for _, command := range []string{"MAIL", "RCPT", "DATA"} {
		for _, code := range []int{421, 450, 451, 452, 500, 550, 552, 554} {
			box := newMailbox(t, nil, false, func(b *mailbox) {
				b.refuse[command] = &smtp.SMTPError{Code: code, EnhancedCode: smtp.EnhancedCode{code / 100, 1, 1}, Message: "<admin@mercedes.com>: no, thank you"}
			})
			failure := mailError(t, box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(context.Background(), testMessage()))
			require.Equal(t, code >= 500, failure.Permanent, "%s %d: %v", command, code, failure)
			require.Equal(t, code, failure.Code)
			require.Contains(t, failure.Error(), "no, thank you")
			require.NotContains(t, failure.Error(), "affected", "the library's list of recipients")
			require.Empty(t, failure.Setup)
			require.NotContains(t, failure.Class(), "admin@mercedes.com")
			got, _ := box.all()
			require.Empty(t, got)
		}
	}
}

// TestSMTPWrongPassword checks that a wrong password, which affects every mail, is an
// error for an operator to fix.
func TestSMTPWrongPassword(t *testing.T) {
	ca := newAuthority(t)
	box := newMailbox(t, ca.server(t, "mail.test"), false, nil)
	failure := mailError(t, box.to(t, func(c *SMTPConfig) {
		c.RootCAs, c.User, c.Password = ca.pool, "cloud", "guess"
	}).Send(context.Background(), testMessage()))
	require.False(t, failure.Permanent)
	require.Equal(t, 535, failure.Code)
	require.NotContains(t, failure.Error(), "guess")
	_, commands := box.all()
	require.Equal(t, []string{"AUTH cloud"}, commands)
}

// script is a mail server with scripted replies.
func script(t *testing.T, talk func(c net.Conn, in *bufio.Reader)) *mailbox {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			all.Go(func() {
				defer c.Close()
				talk(c, bufio.NewReader(c))
			})
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		all.Wait()
	})
	return &mailbox{addr: listener.Addr().(*net.TCPAddr)}
}

// polite greets the client and replies to each command as each says, until that returns
// false.
func polite(c net.Conn, in *bufio.Reader, each func(line string) (answer string, on bool)) {
	_, _ = io.WriteString(c, "220 mail.test\r\n")
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			return
		}
		answer, on := each(strings.TrimSpace(line))
		_, _ = io.WriteString(c, answer)
		if !on {
			return
		}
	}
}

func TestSMTPNetworkFailuresAreTemporary(t *testing.T) {
	t.Parallel()
	unused, err := freeport.Ports(1)
	require.NoError(t, err)
	closed := &mailbox{addr: &net.TCPAddr{Port: unused}}
	says := map[string]string{"hangs up": "EOF", "never done": "the server has said more than"}
	for name, box := range map[string]*mailbox{
		"nobody there": closed,
		"hangs up":     script(t, func(net.Conn, *bufio.Reader) {}),
		"busy":         script(t, func(c net.Conn, _ *bufio.Reader) { _, _ = io.WriteString(c, "421 too busy\r\n") }),
		"no service":   script(t, func(c net.Conn, _ *bufio.Reader) { _, _ = io.WriteString(c, "554 go away\r\n") }),
		"not SMTP":     script(t, func(c net.Conn, _ *bufio.Reader) { _, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n\r\n") }),
		"mute": script(t, func(_ net.Conn, in *bufio.Reader) {
			_, _ = io.Copy(io.Discard, in)
		}),
		"never done": script(t, func(c net.Conn, _ *bufio.Reader) {
			line := []byte("220-" + strings.Repeat("x", 1000) + "\r\n")
			for err := error(nil); err == nil; {
				_, err = c.Write(line)
			}
		}),
		"hangs up in the middle": script(t, func(c net.Conn, in *bufio.Reader) {
			polite(c, in, func(line string) (string, bool) {
				if strings.HasPrefix(line, "RCPT") {
					return "", false
				}
				return "250 yes\r\n", true
			})
		}),
		"hangs up instead of an answer": script(t, func(c net.Conn, in *bufio.Reader) {
			polite(c, in, func(line string) (string, bool) {
				switch line {
				case "DATA":
					return "354 go on\r\n", true
				case ".":
					return "", false
				}
				if strings.HasPrefix(line, "MAIL") || strings.HasPrefix(line, "RCPT") || strings.HasPrefix(line, "EHLO") {
					return "250 yes\r\n", true
				}
				return "", true
			})
		}),
	} {
		t.Run(name, func(t *testing.T) {
			timeout := time.Minute
			if name == "mute" {
				timeout = 100 * time.Millisecond
			}
			err := box.to(t, func(c *SMTPConfig) { c.TLS, c.Timeout = StartTLSOptional, timeout }).Send(context.Background(), testMessage())
			require.False(t, mailError(t, err).Permanent, "%v", err)
			require.ErrorContains(t, err, says[name])
		})
	}
}

// TestSMTPEndsWithItsContext cancels the context in the middle of a session.
func TestSMTPEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	box := script(t, func(c net.Conn, in *bufio.Reader) {
		polite(c, in, func(line string) (string, bool) {
			if strings.HasPrefix(line, "MAIL") {
				cancel()
				return "", true
			}
			return "250 yes\r\n", true
		})
	})
	err := box.to(t, func(c *SMTPConfig) { c.TLS, c.Timeout = StartTLSOptional, time.Hour }).Send(ctx, testMessage())
	require.False(t, mailError(t, err).Permanent)
	require.ErrorIs(t, err, context.Canceled)
}

// TestSMTPDeliveredIsDelivered checks that a mail is not sent again to a server that
// accepted it and then vanished.
func TestSMTPDeliveredIsDelivered(t *testing.T) {
	box := script(t, func(c net.Conn, in *bufio.Reader) {
		inData := false
		polite(c, in, func(line string) (string, bool) {
			switch {
			case line == "DATA":
				inData = true
				return "354 go on\r\n", true
			case line == ".":
				return "250 taken\r\n", false
			case inData:
				return "", true
			}
			return "250 yes\r\n", true
		})
	})
	require.NoError(t, box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(context.Background(), testMessage()))
}

func TestSMTPRefusesABadMessageItself(t *testing.T) {
	box := newMailbox(t, nil, false, nil)
	m := testMessage()
	m.Subject = "Hello\r\nBcc: everybody@example.com"
	err := box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(context.Background(), m)
	require.True(t, mailError(t, err).Permanent)
	require.True(t, errors.Is(err, ErrMessage))
	_, commands := box.all()
	require.Empty(t, commands)
}

func TestSMTPSaysNoMoreThanItMust(t *testing.T) {
	said := make(chan []string, 1)
	box := script(t, func(c net.Conn, in *bufio.Reader) {
		var commands []string
		inData := false
		polite(c, in, func(line string) (string, bool) {
			if inData && line != "." {
				return "", true
			}
			commands, inData = append(commands, line), line == "DATA"
			return cmp.Or(map[string]string{"DATA": "354 go on\r\n", "QUIT": "221 bye\r\n"}[line], "250 yes\r\n"), true
		})
		said <- commands
	})
	require.NoError(t, box.to(t, func(c *SMTPConfig) { c.TLS = StartTLSOptional }).Send(t.Context(), testMessage()))
	require.Equal(t, []string{"EHLO node.test", "MAIL FROM:<license-server@cloudlicenses.com>", "RCPT TO:<admin@mercedes.com>", "DATA", ".", "QUIT"}, <-said)
}

package server

import (
	"bufio"
	"crypto/tls"
	"encoding/pem"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

// TestMailThroughACompanysRelay greets a relay by the name that is set, once its self-signed
// certificate is named.
func TestMailThroughACompanysRelay(t *testing.T) {
	self := httptest.NewTLSServer(nil) // for its certificate
	defer self.Close()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: self.TLS.Certificates})
	require.NoError(t, err)
	defer listener.Close()
	greetings := make(chan string, 1)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Write([]byte("220 relay.acme.example\r\n"))
			if line, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
				greetings <- line
			}
			_ = conn.Close()
		}
	}()
	cfg := serverConfig{Domain: "licenses.test", SMTPAddr: listener.Addr().String(), SMTPTLS: "implicit", SMTPHello: "n1.acme.example"}
	send := func() error {
		var w node.Config
		require.NoError(t, cfg.wireMail(&w))
		return w.Mailer.Send(t.Context(), &notify.Message{
			ID: "m1", From: w.MailFrom, To: notify.Address{Email: "ann@acme.example"}, Subject: "s", Text: "t", HTML: "h", Date: time.Now(),
		})
	}
	require.ErrorContains(t, send(), "unknown authority")
	cfg.SMTPCAFile = filepath.Join(t.TempDir(), "relay.pem")
	require.NoError(t, os.WriteFile(cfg.SMTPCAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: self.Certificate().Raw}), 0o600))
	require.Error(t, send(), "which hangs up")
	require.Equal(t, "EHLO n1.acme.example\r\n", <-greetings)
}

// relay is a session of a mail server that offers a log-in but refuses it, and relays once it is open.
type relay struct {
	open  *atomic.Bool
	taken chan<- string
	conn  *smtp.Conn
}

func (relay) Reset()                               {}
func (relay) Logout() error                        { return nil }
func (relay) Mail(string, *smtp.MailOptions) error { return nil }
func (relay) AuthMechanisms() []string             { return []string{sasl.Plain} }
func (relay) Auth(string) (sasl.Server, error)     { return nil, smtp.ErrAuthFailed }

func (r relay) Rcpt(string, *smtp.RcptOptions) error {
	if r.open.Load() {
		return nil
	}
	return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 7, 64}, Message: "TenantAttribution; Relay Access Denied"}
}

func (r relay) Data(mail io.Reader) error {
	_, err := io.Copy(io.Discard, mail)
	if _, secured := r.conn.TLSConnectionState(); secured {
		r.taken <- r.conn.Hostname()
	}
	return err
}

// TestMailWithoutAPassword sends with the manual's settings.
func TestMailWithoutAPassword(t *testing.T) {
	self := httptest.NewTLSServer(nil) // for its certificate
	defer self.Close()
	ca := filepath.Join(t.TempDir(), "relay.pem")
	require.NoError(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: self.Certificate().Raw}), 0o600))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	open, taken := new(atomic.Bool), make(chan string, 1)
	server := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) { return relay{open, taken, c}, nil }))
	server.TLSConfig = &tls.Config{Certificates: self.TLS.Certificates}
	go func() { _ = server.Serve(listener) }()

	manual := regexp.MustCompile("(?s)## Use a relay without a password.*?```yaml\n(.*?)```").FindStringSubmatch(clitest.ReadText(t, "../../../docs/operators/send-email.md"))[1]
	cfg, err := parseServer(t, plainNode+strings.Replace(manual, "relay.example.com:25", listener.Addr().String(), 1)+"smtp_ca_file: "+ca, nil)
	require.NoError(t, err)
	require.NoError(t, cfg.validate())
	require.Equal(t, listener.Addr().String(), cfg.SMTPAddr)
	var w node.Config
	require.NoError(t, cfg.wireMail(&w))
	sender := notify.Sender{Mail: w.Mailer}
	record := notify.Record{Attempt: 1, Mail: &notify.Message{
		ID: "m1", From: w.MailFrom, To: notify.Address{Email: "ann@acme.example"}, Subject: "s", Text: "t", HTML: "h", Date: time.Now(),
	}}
	require.Equal(t, notify.Retry, sender.Deliver(t.Context(), record).Result, "until the relay knows the node")
	open.Store(true)
	require.Equal(t, notify.Outcome{Result: notify.Delivered}, sender.Deliver(t.Context(), record))
	require.Len(t, taken, 1)
	require.Equal(t, "licenses.example.com", <-taken)
}

package server

import (
	"bufio"
	"crypto/tls"
	"encoding/pem"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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

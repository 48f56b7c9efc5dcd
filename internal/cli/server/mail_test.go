package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

func TestMailConfig(t *testing.T) {
	for flags, message := range map[string]string{
		"":                         "",
		"--mail-dir=x":             "",
		"--smtp-addr=mail.test":    "",
		"--smtp-addr=mail.test:25": "",
		"--smtp-addr=[2001:db8::1]:25 --smtp-tls=implicit":                         "",
		"--smtp-addr=mail.test --smtp-user=u --smtp-password-file=x":               "",
		"--smtp-addr=mail.test --mail-from=ops@acme.example":                       "",
		"--webhook-allow-private":                                                  "",
		"--smtp-addr=mail.test --mail-dir=x":                                       "can't be used with --mail-dir",
		"--smtp-user=u --smtp-password-file=x":                                     "require --smtp-addr",
		"--smtp-addr=mail.test --smtp-user=u":                                      "must be set together",
		"--smtp-addr=mail.test --smtp-password-file=x":                             "must be set together",
		"--smtp-addr=mail.test --smtp-hello=n1.acme.example --smtp-ca-file=x":      "",
		"--smtp-addr=mail.test --smtp-hello=a/b":                                   "no name for EHLO",
		"--smtp-hello=n1.acme.example":                                             "require --smtp-addr",
		"--smtp-ca-file=x":                                                         "require --smtp-addr",
		"--smtp-addr=mail.test:x":                                                  "want host:port",
		"--smtp-addr=mail.test:70000":                                              "--smtp-addr mail.test:70000",
		"--smtp-addr=https://mail.test":                                            "--smtp-addr",
		"--smtp-addr=mail.test --smtp-tls=none":                                    "--smtp-tls",
		"--smtp-addr=mail.test --mail-from=nobody":                                 "--mail-from",
		"--smtp-addr=m.t --smtp-tls=optional --smtp-user=u --smtp-password-file=x": "over TLS only",
		"--mail-dir=x --domain=192.0.2.1":                                          "--mail-from is missing",
		"--domain=192.0.2.1":                                                       "",
	} {
		args := []string{"--node-id", "n1", "--data-dir", "/tmp/none", "--bootstrap-expect", "1", "--insecure"}
		cfg, err := parseServer(t, "", nil, append(args, strings.Fields(flags)...)...)
		require.NoError(t, err, flags)
		if err := cfg.validate(); message == "" {
			require.NoError(t, err, flags)
		} else {
			require.ErrorContains(t, err, message, flags)
		}
	}
}

func TestMailWiring(t *testing.T) {
	dir := t.TempDir()
	password := filepath.Join(dir, "password")
	require.NoError(t, os.WriteFile(password, []byte("secret\n"), 0o600))
	var w node.Config
	cfg := serverConfig{Domain: "licenses.test", MailDir: filepath.Join(dir, "mail"), MailFrom: "Licenses <ops@licenses.test>"}
	require.NoError(t, cfg.wireMail(&w))
	require.IsType(t, &notify.Folder{}, w.Mailer)
	require.Equal(t, notify.Address{Name: "Licenses", Email: "ops@licenses.test"}, w.MailFrom)
	require.False(t, w.Webhooks.AllowHTTP)

	cfg = serverConfig{Domain: "licenses.test", SMTPAddr: "mail.test:25", SMTPUser: "u", SMTPPasswordFile: password, WebhookAllowPrivate: true, OperatorsMail: "Ops <ops@acme.example>"}
	require.NoError(t, cfg.wireMail(&w))
	want, err := notify.NewSMTP(notify.SMTPConfig{Host: "mail.test", Port: 25, User: "u", Password: "secret"})
	require.NoError(t, err)
	require.Equal(t, want, w.Mailer)
	require.Equal(t, "ops@acme.example", w.OperatorsMail)
	require.Equal(t, "no-reply@licenses.test", w.MailFrom.Email)
	require.Equal(t, "true [0.0.0.0/0 ::/0]", fmt.Sprint(w.Webhooks.AllowHTTP, w.Webhooks.AllowNetworks))
	require.ErrorContains(t, (&serverConfig{Domain: "licenses.test", MailDir: password}).wireMail(&w), "--mail-dir")

	want, err = notify.NewSMTP(notify.SMTPConfig{Host: "mail.test", Port: 465, TLS: notify.ImplicitTLS})
	require.NoError(t, err)
	require.NoError(t, (&serverConfig{Domain: "licenses.test", SMTPAddr: "mail.test", SMTPTLS: "implicit"}).wireMail(&w))
	require.Equal(t, want, w.Mailer)
	cfg.SMTPPasswordFile = filepath.Join(dir, "none")
	require.ErrorContains(t, cfg.wireMail(&w), "--smtp-password-file")
	cfg.SMTPUser, cfg.SMTPPasswordFile = "", ""
	for file, message := range map[string]string{filepath.Join(dir, "none"): "no such file", password: "no certificate"} {
		cfg.SMTPCAFile = file
		require.ErrorContains(t, cfg.wireMail(&w), "--smtp-ca-file")
		require.ErrorContains(t, cfg.wireMail(&w), message)
	}

	w = node.Config{}
	require.NoError(t, (&serverConfig{Domain: "licenses.test"}).wireMail(&w))
	require.Nil(t, w.Mailer, "mails are kept")
}

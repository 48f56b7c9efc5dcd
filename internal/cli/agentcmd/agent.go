// Package agentcmd has the command `agent`. It imports nothing of the server.
package agentcmd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/internal/agent"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/loglimit"
)

const (
	// maxOutage leaves room for an application's own TTL within the longest that the server grants.
	maxOutage = 23 * time.Hour
	// agentDrain bounds how long an agent that stops goes on answering.
	agentDrain = 3 * time.Second
)

// agentConfig holds the flags of agent.
type agentConfig struct {
	server, caFile         string
	listen                 []string
	outage                 time.Duration
	noWatch                bool
	offline                bool
	dataDir, jwks, apiKeys string
	tlsCert, tlsKey        string
	insecure               bool
	readyFile, logLevel    string
	clockOffset            time.Duration
}

// NewCommand returns the command `agent`.
func NewCommand() *cobra.Command {
	var cfg agentConfig
	cmd := cmdutil.NewGroup("agent", "Serve the applications of a machine, or of an air-gapped site",
		`Answers the applications' API in place of the server. Point LICENSE_SERVER_URL at it.

On a machine, it sends the calls of all processes over one connection, keeps their leases
through an outage of the server, and on Linux returns a seat as soon as its process ends.
Applications send their own API keys; the agent needs none.

With --offline it never calls the server. It grants the seats of allotments, which travel
as signed files:

  at the site            agent request --product P --seats N     writes request.json
  where the server is    agent submit request.json               writes allotment.json
  at the site            agent load allotment.json
  at the site, at last   agent settle --product P                writes settlement.json
  where the server is    agent submit settlement.json`,
		newAgentRequestCommand(), newAgentSubmitCommand(), newAgentLoadCommand(), newAgentSettleCommand())
	cmd.Example = `  cloudlicenses agent --server https://mercedes.cloudlicenses.com
  cloudlicenses agent --server https://mercedes.cloudlicenses.com --offline --data-dir site --jwks jwks.json`
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cfg.run(cmd) }
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringVar(&cfg.server, "server", "", "the tenant's URL (required)")
	fs.StringSliceVar(&cfg.listen, "listen", []string{"127.0.0.1:7272"}, "address to answer on, or unix:PATH; may be repeated")
	fs.DurationVar(&cfg.outage, "outage", 15*time.Minute, "how long leases survive a server outage; if this machine dies, its seats stay taken as long")
	fs.BoolVar(&cfg.noWatch, "no-watch", false, "watch only the processes that X-Watch-Pid names")
	fs.StringVar(&cfg.caFile, "ca-file", "", "CA certificate of a cluster with its own CA: ca.crt from 'cert create-ca'")
	fs.BoolVar(&cfg.offline, "offline", false, "grant the seats of allotments, and never call the server")
	fs.StringVar(&cfg.dataDir, "data-dir", "", "with --offline: folder for the agent's key, allotments and leases; created if missing")
	fs.StringVar(&cfg.jwks, "jwks", "", "with --offline: file with the server's /.well-known/jwks.json")
	fs.StringVar(&cfg.apiKeys, "api-keys", "", "with --offline: file with the keys that applications may use, one a line (default: any)")
	fs.StringVar(&cfg.tlsCert, "tls-cert", "", "TLS certificate (PEM) for all addresses except Unix sockets")
	fs.StringVar(&cfg.tlsKey, "tls-key", "", "its private key")
	fs.BoolVar(&cfg.insecure, "insecure", false, "allow plain HTTP on addresses other than loopback")
	fs.StringVar(&cfg.readyFile, "ready-file", "", "JSON file to write when the agent answers")
	fs.StringVar(&cfg.logLevel, "log-level", "info", "log level: debug, info, warn or error")
	fs.DurationVar(&cfg.clockOffset, "clock-offset", 0, "shift the machine's clock")
	_ = fs.MarkHidden("clock-offset") // it is there
	return cmd
}

func (cfg *agentConfig) check(changed func(flag string) bool) (*url.URL, error) {
	server, err := agent.ParseServerURL(cfg.server)
	switch {
	case err != nil:
		return nil, cmdutil.Usagef("--server: %s", err)
	case cfg.outage > maxOutage:
		return nil, cmdutil.Usagef("--outage %s: want 0 to 23h", cfg.outage)
	case len(cfg.listen) == 0:
		return nil, cmdutil.Usagef("--listen is empty: want an address such as 127.0.0.1:7272, or unix:PATH")
	case cfg.offline && (cfg.dataDir == "" || cfg.jwks == ""):
		return nil, cmdutil.Usagef("--offline requires --data-dir and --jwks")
	case cfg.offline && (changed("outage") || changed("ca-file")):
		return nil, cmdutil.Usagef("--outage and --ca-file have no use with --offline")
	case !cfg.offline && cfg.dataDir+cfg.jwks+cfg.apiKeys != "":
		return nil, cmdutil.Usagef("--data-dir, --jwks and --api-keys require --offline")
	case (cfg.tlsCert == "") != (cfg.tlsKey == ""):
		return nil, cmdutil.Usagef("--tls-cert and --tls-key go together")
	}
	return server, nil
}

// serverTransport returns the way to a tenant's server, with the client certificate of the environment.
func serverTransport(caFile string) (http.RoundTripper, error) {
	transport, err := cmdutil.NewHTTPTransport(caFile)
	if err != nil {
		return nil, err
	}
	err = cmdutil.PresentCertificate(transport, os.Getenv(cmdutil.EnvClientCert), os.Getenv(cmdutil.EnvClientKey))
	return agent.ForServer(transport), err
}

func (cfg *agentConfig) openSite(server *url.URL, logger *slog.Logger) (*agent.Site, error) {
	jwks, err := textfile.Read(cfg.jwks)
	if err != nil {
		return nil, cmdutil.MissingFile("--jwks", err)
	}
	options := agent.SiteOptions{Dir: cfg.dataDir, Log: logger, Now: func() time.Time { return time.Now().Add(cfg.clockOffset) }}
	if options.Trust, err = agent.NewTrust(server, jwks); err != nil {
		return nil, cmdutil.Usagef("--jwks %s: %s", cfg.jwks, err)
	}
	if cfg.apiKeys != "" {
		keys, err := textfile.Read(cfg.apiKeys)
		if err != nil {
			return nil, cmdutil.MissingFile("--api-keys", err)
		}
		for line := range strings.Lines(string(keys)) {
			line, _, _ = strings.Cut(line, "#") // or a key that is commented out would go on working
			options.APIKeys = append(options.APIKeys, strings.Fields(line)...)
		}
		if len(options.APIKeys) == 0 {
			return nil, cmdutil.Usagef("--api-keys %s has no key", cfg.apiKeys)
		}
	}
	return agent.OpenSite(options)
}

// listenOn opens one address of --listen, and returns its URL.
func (cfg *agentConfig) listenOn(address string) (net.Listener, string, error) {
	if path, ok := strings.CutPrefix(address, "unix:"); ok && path != "" {
		listener, err := agent.ListenUnix(path, 0o666) // as open as loopback; its folder may say otherwise
		return listener, address, err
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, "", cmdutil.Usagef("--listen %q: want an address such as 127.0.0.1:7272, or unix:PATH", address)
	}
	var secure *tls.Config
	switch ip, err := netip.ParseAddr(host); {
	case cfg.tlsCert != "":
		current, err := pki.FollowKeyPair(cfg.tlsCert, cfg.tlsKey)
		if err != nil {
			return nil, "", cmdutil.Usagef("--tls-cert and --tls-key: %s", err)
		}
		secure = &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current(), nil }}
	case !cfg.insecure && host != "localhost" && (err != nil || !ip.IsLoopback()):
		return nil, "", cmdutil.Usagef("--listen %s would carry API keys over the network: set --tls-cert and --tls-key, or --insecure", address)
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, "", err
	}
	if secure != nil {
		return tls.NewListener(listener, secure), "https://" + listener.Addr().String(), nil
	}
	return listener, "http://" + listener.Addr().String(), nil
}

// agentReady is the content of an agent's --ready-file.
type agentReady struct {
	URLs        []string `json:"urls"`
	Fingerprint string   `json:"fingerprint,omitempty"`
}

func (cfg *agentConfig) run(cmd *cobra.Command) (err error) {
	server, err := cfg.check(cmd.Flags().Changed)
	if err != nil {
		return err
	}
	level, err := cmdutil.ParseLogLevel(cfg.logLevel)
	if err != nil {
		return err
	}
	if err := errors.Join(cmdutil.RemoveReadyFile(cfg.readyFile), cmdutil.DisableCoreDumps()); err != nil {
		return err
	}
	logger := slog.New(loglimit.New(cmdutil.NewLogger(cmd.ErrOrStderr(), level).Handler()))
	var ready agentReady
	var listeners []net.Listener
	for _, address := range cfg.listen {
		listener, at, err := cfg.listenOn(address)
		if err != nil {
			return err
		}
		defer listener.Close()
		listeners, ready.URLs = append(listeners, listener), append(ready.URLs, at)
	}
	var backend agent.Backend
	served := map[net.Listener]*http.Server{}
	if cfg.offline {
		var site *agent.Site
		if site, err = cfg.openSite(server, logger); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, site.Close()) }()
		control, listener, err := agent.Control{Dir: cfg.dataDir}.Listen(site)
		if err != nil {
			return err
		}
		backend, served[listener], ready.Fingerprint = site, control, site.Fingerprint()
	} else {
		transport, err := serverTransport(cfg.caFile)
		if err != nil {
			return err
		}
		backend = agent.NewRelay(server, transport, cfg.outage, logger)
	}
	api := agent.NewServer(backend, !cfg.noWatch, logger)
	api.ErrorLog = slog.NewLogLogger(logger.Handler(), slog.LevelDebug)
	for _, listener := range listeners {
		served[listener] = api
	}
	ctx, stop := cmdutil.DrainContext(cmd.Context(), logger, cmdutil.TerminalEndings()...)
	defer stop()
	go cfg.watchCertificates(ctx, logger)
	if cfg.readyFile != "" {
		if err := files.WriteJSON(cfg.readyFile, ready, files.ModePublic); err != nil {
			return fmt.Errorf("--ready-file: %w", err)
		}
	}
	logger.Info("the agent answers", "urls", ready.URLs, "server", server.String(), "offline", cfg.offline)
	return serveAgent(ctx, backend, served)
}

// watchCertificates warns every day of the agent's certificates that need to be renewed.
func (cfg *agentConfig) watchCertificates(ctx context.Context, logger *slog.Logger) {
	for {
		for _, warning := range []string{pki.KeyPairWarning(cfg.tlsCert, cfg.tlsKey), cmdutil.ClientCertWarning()} {
			if warning != "" {
				logger.Warn(warning)
			}
		}
		select {
		case <-time.After(cmdutil.Day):
		case <-ctx.Done():
			return
		}
	}
}

// serveAgent serves until ctx ends or a part fails.
func serveAgent(ctx context.Context, backend agent.Backend, served map[net.Listener]*http.Server) error {
	parts, ctx := errgroup.WithContext(ctx)
	for _, server := range served {
		server.BaseContext = func(net.Listener) context.Context { return ctx } // ends the checkouts that wait
	}
	for listener, server := range served {
		parts.Go(func() error {
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				return err
			}
			return nil
		})
		parts.Go(func() error {
			<-ctx.Done()
			draining, cancel := context.WithTimeout(context.WithoutCancel(ctx), agentDrain)
			defer cancel()
			_ = server.Shutdown(draining) // applications repeat what is cut off
			return nil
		})
	}
	parts.Go(func() error { return backend.Run(ctx) })
	return parts.Wait()
}

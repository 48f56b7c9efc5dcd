package node

import (
	"context"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/internal/security/acme"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// useACME makes the public API use certificates from an ACME server, if the node is configured so.
func (n *Node) useACME(keys *secrets.Keys, registry *prometheus.Registry) {
	if n.cfg.ACME == nil {
		return
	}
	cfg := *n.cfg.ACME
	cfg.Shard, cfg.Keys, cfg.Logger = n.Shard, keys, n.cfg.Logger
	cfg.Serves = n.API.Serves
	cfg.Address, _ = n.cfg.Edge.Addr().(*net.TCPAddr)
	n.acme = acme.New(cfg)
	n.cfg.Security.Edge = n.acme.TLS(n.cfg.Security.Edge)
	registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cloudlicenses_certificate_expiry_timestamp_seconds",
		Help: "When the first of the certificates expires that this node has from the ACME server.",
	}, n.acme.Expiry))
}

// leavingTimeout is how long a node that stops may take to free the locks of its orders. They expire
// otherwise, which takes a minute.
const leavingTimeout = 2 * time.Second

// closeACME leaves orders and renewals to the other nodes.
func (n *Node) closeACME(ctx context.Context) error {
	if n.acme == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, leavingTimeout)
	defer cancel()
	return n.acme.Close(ctx)
}

// warnings returns which certificates expire soon, and which hosts have trouble with theirs.
func (n *Node) warnings() []string {
	warnings := n.cfg.Certificates.Warnings(time.Now())
	if n.acme != nil {
		warnings = append(warnings, n.acme.Troubles()...)
	}
	return warnings
}

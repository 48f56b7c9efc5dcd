package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

const (
	// formFirstLook is how long a node waits for its cluster before it first checks what is
	// wrong, and formLookEvery the interval of further checks.
	formFirstLook = 2 * time.Second
	formLookEvery = 10 * time.Second
	// formProbeTimeout bounds one probe of another node.
	formProbeTimeout = 2 * time.Second
)

// strangerError means that the nodes to join belong to a different cluster, according to their
// keys or certificates. Waiting does not help.
type strangerError struct{ text string }

func (e *strangerError) Error() string { return e.text }

// watchForming periodically checks why the cluster has not formed yet, until ctx is done. If
// the other nodes belong to a different cluster, a node that has never been part of one gives
// up. One that has only logs it and waits, since the other nodes may be the ones that were
// started incorrectly.
func (n *Node) watchForming(ctx context.Context, giveUp context.CancelCauseFunc) {
	look := time.NewTimer(formFirstLook)
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
			look.Reset(formLookEvery)
		}
		if awaited := n.Node.AwaitedSwitch(); awaited != nil {
			n.cfg.Logger.Warn("waiting to switch the data", "reason", errors.Join(errors.New(awaited.String()), n.diagnose(ctx)).Error())
			continue
		}
		select {
		case <-n.Node.Ready(): // it hears its leaders, and has yet to get an answer from them
			if err := n.Node.Unreached(); err != nil {
				n.cfg.Logger.Warn("waiting for an answer from the cluster", "reason", err.Error())
			}
			continue
		default:
		}
		err := n.diagnose(ctx)
		var stranger *strangerError
		if errors.As(err, &stranger) && n.Node.ClusterID() == "" {
			giveUp(err)
			return
		}
		n.cfg.Logger.Warn("waiting for the cluster to form", "bootstrap_expect", n.cfg.BootstrapExpect,
			"join", n.cfg.Join, "members", n.aliveMembers(), "reason", n.whyUnformed(ctx, err))
	}
}

// whyUnformed says what the cluster is missing: replicas of groups if it had formed before,
// otherwise nodes. found is the result of diagnose.
func (n *Node) whyUnformed(ctx context.Context, found error) string {
	if waits := n.Node.Disk().Waits(); len(waits) > 0 {
		return waits[0].String()
	}
	if id, loading := n.Node.Loading(); loading {
		return fmt.Sprintf("this node is loading group %d from its disk", id)
	}
	if troubles := n.API.Admin.Troubles(ctx); len(troubles) > 0 {
		if found != nil {
			troubles = append(troubles, found.Error())
		}
		return strings.Join(troubles, "; ")
	}
	if n.Node.Sought() && len(n.aliveMembers()) < 2 && found == nil {
		return "a cluster calls this node by its ID, so it founds none, but gossip hasn't met that cluster: name its nodes in --join, or stop them"
	}
	return whoIsMissing(len(n.aliveMembers()), n.cfg.BootstrapExpect, found)
}

// whoIsMissing says what a new cluster waits for, of whose expected nodes some have met.
func whoIsMissing(met, expected int, found error) string {
	switch {
	case found != nil:
		return found.Error()
	case expected == 0 && met < 2:
		return "no node in --join answers yet: are they running?"
	case met < expected:
		return fmt.Sprintf("%d of %d nodes have met: start the others with the same --join", met, expected)
	}
	return "the nodes have met, and are forming the cluster or electing its leaders"
}

func (n *Node) aliveMembers() []string {
	var ids []string
	for _, m := range n.Node.Members() {
		if m.State == "alive" {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// diagnose determines why the other nodes do not accept this one. It returns nil if those that
// answer are fine.
func (n *Node) diagnose(ctx context.Context) error {
	var errs []error
	if len(n.aliveMembers()) < 2 {
		for _, addr := range n.cfg.Join {
			if addr == n.cfg.GossipAddr || addr == n.cfg.AdvertiseGossip {
				continue
			}
			if _, err := n.Node.JoinPeers([]string{addr}); err != nil {
				errs = append(errs, explainGossip(addr, err, n.cfg.CertDir))
			}
		}
	}
	if n.cfg.Security.RaftClient != nil {
		for _, m := range n.Node.Members() {
			if m.ID != n.cfg.ID && m.State == "alive" {
				errs = append(errs, n.probeCertificate(ctx, m.ID, m.RaftAddr))
			}
		}
	}
	return errors.Join(errs...)
}

// explainGossip distinguishes a wrong key from an unreachable node. memberlist passes on the
// other node's reason as text.
func explainGossip(addr string, err error, certDir string) error {
	text := err.Error()
	switch {
	case strings.Contains(text, "no installed keys could decrypt"):
		return &strangerError{fmt.Sprintf("the gossip key is not that of the node at %s: give every node the same %s (here %s)",
			addr, pki.GossipKeyFile, filepath.Join(certDir, pki.GossipKeyFile))}
	case strings.Contains(text, "encryption is not configured"), strings.Contains(text, "remote state is not encrypted"):
		return &strangerError{fmt.Sprintf("either this node or the one at %s runs with --insecure, but not both: start all nodes with --insecure, or none", addr)}
	default:
		return fmt.Errorf("gossip with %s: %w", addr, err)
	}
}

// probeCertificate checks whether another node's certificate was issued by this node's CA.
func (n *Node) probeCertificate(ctx context.Context, id, addr string) error {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: formProbeTimeout}, Config: n.cfg.Security.RaftClient}
	ctx, cancel := context.WithTimeout(ctx, formProbeTimeout)
	defer cancel()
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if err == nil {
		return conn.Close()
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return &strangerError{fmt.Sprintf("node %s at %s has a certificate of another CA: create this node's certificate with the cluster's own CA ('cloudlicenses cert create-node --node-id %s')",
			id, addr, n.cfg.ID)}
	}
	return fmt.Errorf("node %s at %s: %w", id, addr, err)
}

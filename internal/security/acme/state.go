package acme

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/caddyserver/certmagic"
)

// event is told about each step of certmagic. An error ends an order.
func (c *Certificates) event(ctx context.Context, event string, data map[string]any) error {
	name, _ := data["identifier"].(string)
	renewal, _ := data["renewal"].(bool)
	switch event {
	case "cert_obtaining":
		if c.configOf(name) == c.hosts && !c.cfg.Serves(ctx, name) {
			c.forget(name)
			return certmagic.ErrNoRetry{Err: errStranger}
		}
	case "cached_managed_cert": // from now on handshakes use it
		names, _ := data["sans"].([]string)
		for _, name := range names {
			c.settle(name, nil)
		}
	case "cert_obtained":
		if renewal {
			c.settle(name, nil)
		}
		c.cfg.Logger.Info("a new certificate was issued", "host", name, "renewal", renewal)
	case "cert_failed":
		err, _ := data["error"].(error)
		c.settle(name, err)
		if left, _ := data["remaining"].(time.Duration); renewal {
			c.cfg.Logger.Error("a certificate could not be renewed", "host", name, "days_left", int(left.Hours()/24), "error", err)
		} else {
			c.cfg.Logger.Error("a certificate could not be obtained", "host", name, "error", err)
		}
	}
	return nil
}

// maxTroubles bounds what Troubles returns.
const maxTroubles = 20

// Troubles returns which hosts have no certificate, or one whose renewal fails, ordered by host.
func (c *Certificates) Troubles() (troubles []string) {
	now := c.cfg.Shard.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, m := range c.names {
		cert := c.cached(name)
		if cert == nil {
			if m.failure != nil {
				troubles = append(troubles, fmt.Sprintf("%s has no certificate: %v", name, m.failure))
			}
			continue
		}
		// Renewal begins when a third of the lifetime is left. Where another node attempts it, only
		// the time shows that it fails.
		life, left := cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore), cert.Leaf.NotAfter.Sub(now)
		if left < life/4 || m.failure != nil && left < life/3 {
			why := "see the logs of all nodes"
			if m.failure != nil {
				why = m.failure.Error()
			}
			troubles = append(troubles, fmt.Sprintf("the certificate of %s expires on %s and is not renewed: %s", name, cert.Leaf.NotAfter.Format(time.DateOnly), why))
		}
	}
	slices.Sort(troubles)
	return troubles[:min(len(troubles), maxTroubles)]
}

// Expiry returns when the first certificate expires, in Unix seconds; +Inf: there is none.
func (c *Certificates) Expiry() float64 {
	first := math.Inf(1)
	c.mu.Lock()
	defer c.mu.Unlock()
	for name := range c.names {
		if cert := c.cached(name); cert != nil {
			first = min(first, float64(cert.Leaf.NotAfter.Unix()))
		}
	}
	return first
}

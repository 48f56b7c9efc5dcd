package client

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// ration lets the nodes run for a time, each in turn, and stops them for the rest of each period, as a quota of processor time does.
func (s *servers) ration(runs, period, lasts time.Duration) {
	var all sync.WaitGroup
	for i, p := range s.processes {
		all.Go(func() {
			time.Sleep(period * time.Duration(i) / nodes)
			for range lasts / period {
				p.signal(syscall.SIGSTOP)
				time.Sleep(period - runs)
				p.signal(syscall.SIGCONT)
				time.Sleep(runs)
			}
		})
	}
	all.Wait()
}

// terms returns the sum of the groups' terms, once all have leaders.
func (s *servers) terms() (sum int64) {
	admin := mgmt.Client{URL: s.ready[0].Nodes[0].Admin, Token: s.ready[0].AdminToken, HTTP: http.DefaultClient}
	waitFor(s.t, startWithin, "a leader of each group", func() bool {
		view, err := admin.Cluster(s.t.Context())
		sum = 0
		for _, g := range view.Groups {
			if !slices.ContainsFunc(g.Replicas, func(r mgmt.Replica) bool { return r.Role == "leader" }) {
				return false
			}
			sum += g.Term
		}
		return err == nil
	})
	return sum
}

// Nodes that pause again and again, for longer than an election timeout, keep their leaders and serve.
func TestStarvedNodesKeepTheirLeaders(t *testing.T) {
	s := startServers(t, func(int) []string { return []string{"--insecure"} })
	c := connect(t, licenseclient.Options{
		ServerURL: "http://" + strings.Replace(s.address(0, 0), "127.0.0.1", "acme.localhost", 1), APIKey: s.tenant("acme", 1000, 0),
	})
	s.ration(100*time.Millisecond, 400*time.Millisecond, 3*time.Second) // until they have noticed, they may elect
	before := s.terms()

	ctx, stop := context.WithCancel(t.Context())
	var served atomic.Int32
	var client sync.WaitGroup
	client.Go(func() {
		for ctx.Err() == nil {
			if lease, err := c.Checkout(ctx, seat("cad")); err == nil && lease.Return(t.Context()) == nil {
				served.Add(1)
			}
		}
	})
	s.ration(100*time.Millisecond, 400*time.Millisecond, 10*time.Second)
	stop()
	client.Wait()
	elections := s.terms() - before
	t.Logf("%d elections", elections)
	require.LessOrEqual(t, elections, int64(8), "of four groups; only a busy machine's own stalls may cause any")
	require.Positive(t, served.Load())
}

package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// losesBatches drops the reply to every fifth batch in MessagePack.
type losesBatches struct {
	http.Transport
	packed atomic.Int64
}

func (l *losesBatches) RoundTrip(r *http.Request) (*http.Response, error) {
	reply, err := l.Transport.RoundTrip(r)
	if err == nil && strings.HasSuffix(r.Header.Get("Content-Type"), "msgpack") && l.packed.Add(1)%5 == 0 {
		return nil, errors.Join(net.ErrClosed, reply.Body.Close())
	}
	return reply, err
}

// Each caller gets its own lease from signed batches, and the same one if it has to repeat its call alone.
func TestSignedBatchesWithLostReplies(t *testing.T) {
	t.Parallel()
	address := "127.0.0.1:" + strconv.Itoa(freePorts(t, 2))
	demo := start(t, "dev", "--nodes", "1", "--data-dir", t.TempDir(), "--http", address).await().Demo
	lossy := &losesBatches{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}}
	defer lossy.CloseIdleConnections()
	options := licenseclient.Options{ServerURL: demo.TenantURL, APIKey: demo.APIKey, LeaseDir: os.DevNull, HTTPClient: &http.Client{Transport: lossy}, Separate: true}
	witness, err := licenseclient.New(options)
	require.NoError(t, err)

	reply, err := options.HTTPClient.Get(demo.TenantURL + "/.well-known/jwks.json")
	require.NoError(t, err)
	defer reply.Body.Close()
	var keys struct {
		Root string `json:"root_key"`
	}
	require.NoError(t, json.NewDecoder(reply.Body).Decode(&keys))
	options.RootKey, options.VendorID, options.SignedBatches, options.Separate = keys.Root, "vector-de", true, false
	c, err := licenseclient.New(options)
	require.NoError(t, err)

	var callers sync.WaitGroup
	for caller := range 10 {
		callers.Go(func() {
			for round := 0; round < 1000 && lossy.packed.Load() < 30; round++ {
				user := fmt.Sprint("user-", caller, "-", round)
				request := licenseclient.CheckoutRequest{VendorID: "vector-de", ProductID: demo.ProductID, User: user, IdempotencyKey: user}
				lease, err := c.Checkout(t.Context(), request)
				if !assert.NoError(t, err) {
					return
				}
				if same, err := witness.Checkout(t.Context(), request); assert.NoError(t, err) {
					assert.Equal(t, same.ID, lease.ID)
				}
				assert.NoError(t, lease.Heartbeat(t.Context()))
				assert.NoError(t, lease.Return(t.Context()))
			}
		})
	}
	callers.Wait()
	require.GreaterOrEqual(t, lossy.packed.Load(), int64(30))
}

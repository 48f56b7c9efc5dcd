package api_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// witness is an engine that records the commands committed through it, and rejects one
// command for lack of disk space.
type witness struct {
	shard.Engine
	ops  []fsm.Op
	left int // commands until the rejected one
}

func (w *witness) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	w.left--
	if w.left == -1 {
		return cluster.Reply{}, cluster.ErrStorageFull
	}
	reply, err := w.Engine.Propose(ctx, group, command)
	if h, _, _, split := fsm.SplitHeader(command); err == nil && split == nil {
		w.ops = append(w.ops, h.Op)
	}
	return reply, err
}

// deed is an action that a vendor requests, on an existing license or for a product
// without one.
type deed struct {
	action  string
	request func(c *shardtest.Trio, product string, id core.LicenseID) (method, path, body string)
	done    func(c *shardtest.Trio, product string) bool
	fresh   bool // there is no license yet
	refused bool
}

var deeds = []deed{
	{
		action: "license.generate", fresh: true,
		request: func(_ *shardtest.Trio, product string, _ core.LicenseID) (method, path, body string) {
			return "POST", "/api/v1/licenses/generate", fmt.Sprintf(`{"crm_opportunity_id":"SF-%[1]s",
				"customer":{"crm_account_id":"ACC-mercedes","name":"Mercedes","tenant_id":"mercedes","contact_email":"%[1]s@mercedes.com"},
				"product":{"id":"%[1]s","name":"CAD"},
				"entitlement":{"total_licenses":20,"commit_qty":5,"max_overage":15,"pricing":{"commit_fee_monthly":5000,"overage_per_use":500,"currency":"EUR"}},
				"contract":{"start_date":"2026-01-01","end_date":"2030-12-31","auto_renew":true,"billing_cycle":"monthly"},"auto_provision":true}`, product)
		},
		done: func(c *shardtest.Trio, product string) bool {
			return len(c.Licenses(core.ProductID(product))) == 1
		},
	},
	{
		action: "license.amend",
		request: func(_ *shardtest.Trio, _ string, id core.LicenseID) (method, path, body string) {
			return "PATCH", "/api/v1/licenses/" + string(id), `{"entitlement":{"total_licenses":12}}`
		},
		done: func(c *shardtest.Trio, product string) bool {
			return c.Licenses(core.ProductID(product))[0].Terms.Total == 12
		},
	},
	{
		action: "license.suspend",
		request: func(_ *shardtest.Trio, _ string, id core.LicenseID) (method, path, body string) {
			return "POST", "/api/v1/licenses/" + string(id) + "/suspend", ""
		},
		done: func(c *shardtest.Trio, product string) bool {
			return c.Licenses(core.ProductID(product))[0].SuspendedMillis != 0
		},
	},
	{
		action: "license.amend", refused: true, // more than 5 + 15
		request: func(_ *shardtest.Trio, _ string, id core.LicenseID) (method, path, body string) {
			return "PATCH", "/api/v1/licenses/" + string(id), `{"entitlement":{"total_licenses":21}}`
		},
		done: func(c *shardtest.Trio, product string) bool {
			return c.Licenses(core.ProductID(product))[0].Revision > 1
		},
	},
	{
		action: "overage.adjust",
		request: func(c *shardtest.Trio, _ string, id core.LicenseID) (method, path, body string) {
			record := overage(c, id)[0]
			month := time.UnixMilli(record.AtMillis).UTC().Format("2006-01")
			mask, err := c.Shards[1].Mask("overage", "mercedes")
			require.NoError(c.T, err)
			return "POST", fmt.Sprintf("/api/v1/billing/overage/records/%s-%d/adjust", month, mask.Hide(record.Sequence)), fmt.Sprintf(`{"license_id":%q,"uses":1,"reason":"a mistake"}`, id)
		},
		done: func(c *shardtest.Trio, product string) bool {
			return len(overage(c, c.Licenses(core.ProductID(product))[0].ID)) == 2
		},
	},
}

// overage returns the overage records of one of mercedes's licenses.
func overage(c *shardtest.Trio, id core.LicenseID) []license.Overage {
	page, _, err := shard.Read(c.T.Context(), c.Shards[1], "mercedes", license.QueryOverage, &license.ListOverage{LicenseID: id, Month: time.Now().UTC().Format("2006-01"), Limit: 100}, shard.ReadOptions{Linearizable: true})
	require.NoError(c.T, err)
	return page.Items
}

// begun is a deed that was requested, with the commands that its node knew to be
// committed.
type begun struct {
	deed
	product       string
	license       core.LicenseID // empty: there was none before
	ops           []fsm.Op
	failed        bool  // whether the node died before it finished
	from, through int64 // Unix ms, around the request
}

// begin lets a node do a deed during which command number full + 1 finds no disk space,
// or the node dies.
func begin(c *shardtest.Trio, d deed, keys platform.Provisioned, product string, full int, dies *shardtest.Dying) (b begun) {
	t, ctx := c.T, c.T.Context()
	b = begun{deed: d, product: product}
	if !d.fresh {
		g, contact := shardtest.Wish("mercedes", product)
		made, _, err := platform.GenerateLicense(ctx, c.Shards[1], g, contact)
		require.NoError(t, err)
		b.license = made.License.ID
		_, _, err = shard.Do(ctx, c.Shards[1], "mercedes", license.OpCheckout, &license.Checkout{
			Caller: license.Caller{KeyHash: secrets.HashAPIKey(c.Shards[1].Secrets().KeyHMAC, keys.APIKey)}, Intent: [16]byte(fmt.Appendf(nil, "%-16.16s", product)),
			ProductID: core.ProductID(product), User: "alice", Count: 6, TTLMillis: 300_000, AllowOverage: true,
		})
		require.NoError(t, err)
	}
	method, path, body := d.request(c, product, b.license)
	seen := &witness{Engine: c.Nodes[0], left: full}
	dies.Engine = seen
	s := shard.New(shard.Config{Node: c.Nodes[0], Engine: dies, Domain: "example.test", Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, s.Boot(ctx, c.Boot(0)))

	request, err := http.NewRequestWithContext(ctx, method, "http://"+shardtest.Serve(t, api.New(api.Config{Shard: s, NodeID: "n0", Domain: "example.test", Scheme: "http", Logger: slog.New(slog.DiscardHandler)}))+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Host, request.Close = "vendors.example.test", true
	request.Header.Set("Authorization", "Bearer "+keys.VendorKey)
	b.from = time.Now().UnixMilli()
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	answer, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	b.through, b.ops = time.Now().UnixMilli(), seen.ops
	if b.failed = dies.Left < 0 || seen.left < 0; !b.failed {
		require.Equal(t, d.refused, response.StatusCode == http.StatusUnprocessableEntity, string(answer))
		require.Equal(t, !d.refused, response.StatusCode < http.StatusMultipleChoices, string(answer))
	}
	return b
}

// want returns the results of a deed that the vendor's audit log must have in the end: at
// most one.
func (b *begun) want() []string {
	switch {
	case slices.Contains(b.ops, license.OpLogAction.Op):
		return []string{"success"}
	case !slices.Contains(b.ops, license.OpLogIntent.Op), slices.Contains(b.ops, license.OpDropIntent.Op):
		return nil
	}
	return []string{string(core.OutcomeUnknown)}
}

// TestDeedsAreNotedThroughDeathAtEveryStep lets the node die at every command of a
// vendor's deed, before or after it is committed, or lets the leader run out of disk
// space at it. Whatever was done must be in the vendor's audit log exactly once, either
// as done or, with its own time, as having an unknown outcome; whatever was not done must
// not be logged as done. The leader of the vendor's group is lost before its pending
// entries are due.
func TestDeedsAreNotedThroughDeathAtEveryStep(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	keys, err := platform.Provision(t.Context(), c.Shards[0], platform.ProvisionRequest{
		Tenant: platform.CreateTenantRequest{ID: "mercedes"}, VendorID: "vector-de", VendorName: "Vector", LicensePrefix: "vector",
	})
	require.NoError(t, err)

	var all []begun
	const never = 1000
	for n, d := range deeds {
		steps := shardtest.EachDeath(t, fmt.Sprintf("deed-%d", n), func(product string, left int, late bool) bool {
			all = append(all, begin(c, d, keys, product, never, &shardtest.Dying{Left: left, Late: late}))
			return all[len(all)-1].failed
		})
		least := 3 // intention, deed, note
		if d.refused {
			least = 2 // the node refuses it by itself
		}
		require.GreaterOrEqual(t, steps, least, d.action)
		for left := range steps {
			all = append(all, begin(c, d, keys, fmt.Sprintf("deed-%d-%d", n, left), left, &shardtest.Dying{Left: never}))
			require.True(t, all[len(all)-1].failed)
		}
	}
	finishSagas(c)
	group := cluster.GroupID(c.Tenant("@vector-de").Group)
	gone := c.Leader(group)
	c.Stop(gone)
	require.NotEqual(t, gone, c.Leader(group))
	c.Start(gone)
	ahead.Store(int64(2 * time.Minute))
	unknown := 0
	for i := range all {
		if slices.Equal(all[i].want(), []string{string(core.OutcomeUnknown)}) {
			unknown++
		}
	}
	require.Eventually(t, func() bool {
		log, err := shard.ReadNow(t.Context(), c.Shards[1], "@vector-de", license.QueryAudit, &license.ListAudit{Limit: 1000, Result: string(core.OutcomeUnknown)})
		require.NoError(t, err)
		return len(log.Items) >= unknown
	}, 20*time.Second, 20*time.Millisecond)
	log, err := shard.ReadNow(t.Context(), c.Shards[1], "@vector-de", license.QueryAudit, &license.ListAudit{Limit: 1000})
	require.NoError(t, err)
	for i := range all {
		all[i].isIn(c, log.Items)
	}
	proof, err := shard.ReadNow(t.Context(), c.Shards[1], "@vector-de", license.QueryVerify, &license.VerifyAudit{})
	require.NoError(t, err)
	require.True(t, proof.Valid, proof.Detail)
}

// finishSagas has the directory's leader provision the licenses that dead nodes have left unfinished.
func finishSagas(c *shardtest.Trio) {
	ctx, stop := context.WithCancel(c.T.Context())
	var resuming sync.WaitGroup
	defer resuming.Wait()
	defer stop()
	for _, s := range c.Shards {
		resuming.Go(func() { platform.ResumeLicenses(ctx, s) })
	}
	require.Eventually(c.T, func() bool {
		page, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryUnprovisioned, &directory.List{Limit: 1}, shard.ReadOptions{Linearizable: true})
		return err == nil && len(page.Links)+len(page.Licenses) == 0
	}, time.Minute, 20*time.Millisecond)
}

// isIn requires that a log has the result of a deed exactly once.
func (b *begun) isIn(c *shardtest.Trio, log []license.Audit) {
	t, name := c.T, fmt.Sprintf("%s of %s, of which %v was committed", b.action, b.product, b.ops)
	var results []string
	for i := range log {
		a := &log[i]
		if a.Action != b.action || (a.ProductID != core.ProductID(b.product) && (b.license == "" || a.LicenseID != b.license)) {
			continue
		}
		results = append(results, a.Result)
		require.GreaterOrEqual(t, a.AtMillis, b.from, name)
		require.LessOrEqual(t, a.AtMillis, b.through, name)
		require.NotEmpty(t, a.Actor, name)
	}
	require.Equal(t, b.want(), results, name)
	if b.done(c, b.product) {
		require.Len(t, results, 1, name)
	} else {
		require.NotContains(t, results, "success", name)
	}
}

//go:build integrations

package client

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/sqlsync"
)

// scriptedCopy is the copy of a node that says what the test wants. Each tenant has a license, a key,
// and as many checkouts as it has records.
type scriptedCopy struct {
	sqlsync.Sync
	db        *postgres
	name      string
	records   map[string]int
	keyStatus string
	staleness time.Duration
	names     string // further members of acme in its group
	erasures  string // the reply about them
	ran       string // further members of audit records, and of a charge that only they bring
}

func newScriptedCopy(t *testing.T, db *postgres, name string) *scriptedCopy {
	_, err := db.try("postgres", "postgres", "CREATE DATABASE "+name)
	require.NoError(t, err)
	c := &scriptedCopy{db: db, name: name, records: map[string]int{"acme": 1, "bmw": 77}, keyStatus: "revoked"}
	c.Source, c.Logger = c.read, slog.New(slog.DiscardHandler)
	c.Postgres, err = pgconn.ParseConfig(db.dsn("postgres", name))
	require.NoError(t, err)
	t.Cleanup(func() { c.Close(context.Background()) })
	require.NoError(t, c.catchUp())
	return c
}

func (c *scriptedCopy) catchUp() error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	return c.CatchUp(ctx)
}

func (c *scriptedCopy) ask(t *testing.T, sql string) string {
	t.Helper()
	rows, err := c.db.try("postgres", c.name, sql)
	require.NoError(t, err, sql)
	return rows
}

func (c *scriptedCopy) read(_ context.Context, url string, out any) error {
	const at = "2026-03-10T12:00:00Z"
	path, query, _ := strings.Cut(url, "?")
	id, list, _ := strings.Cut(strings.TrimPrefix(path, "/v1/tenants/"), "/")
	items := []string{}
	add := func(format string, args ...any) { items = append(items, fmt.Sprintf(format, args...)) }
	switch {
	case path == "/v1/tenants" || path == "/v1/groups/1/tenants":
		for id, records := range c.records {
			add(`{"id":%q,"tenant_id":%[1]q,"audit_records":%d,"group":1,"status":"active","created_at":%q%s}`, id, records, at, map[string]string{"acme": c.names}[id])
		}
	case list == "erasures":
		return json.Unmarshal([]byte(c.erasures), out)
	case c.records[id] == 0:
		return sqlsync.ErrNoTenant
	case list == "":
		return json.Unmarshal([]byte(`{"company":"","customer_id":"","region":"","status":"active","plan":""}`), out)
	case list == "licenses":
		add(`{"license_id":"LIC-%s","vendor_id":"v","product_id":"cad","product_name":"","status":"","total_licenses":99,"commit_qty":99,"max_overage":0}`, id)
	case list == "keys":
		add(`{"key_id":"k","app_name":"","app_type":"","scopes":[],"status":%q}`, c.keyStatus)
	case list == "audit":
		after := 0
		_, _ = fmt.Sscanf(query, "after=%d", &after) // the first read has none
		for n := after + 1; n <= c.records[id]; n++ {
			add(`{"sequence":%d,"lease_id":"lease-%[1]d","license_id":"LIC-%s","user":"ann@%[2]s","timestamp":%q,
				"action":"checkout","result":"success","api_key_id":"k","count":1,"overage_count":0%s}`, n, id, at, c.ran)
		}
	case list == "overage" && c.ran != "":
		add(`{"sequence":1,"at":%q,"license_id":"LIC-%s","lease_id":"lease-2","key_id":"k","uses":25,"unit_price":4,"currency":"EUR"%s}`, at, id, c.ran)
	}
	return json.Unmarshal(fmt.Appendf(nil, `{"cluster_id":"c","clock":%q,"staleness_ms":%d,"items":[%s]}`,
		at, c.staleness.Milliseconds(), strings.Join(items, ",")), out)
}

// scripted has what a healthy cluster and polite readers don't show.
func (p *postgres) scripted(t *testing.T) {
	t.Run("a node that is cut off", func(t *testing.T) {
		c := newScriptedCopy(t, p, "cut")
		synced := c.ask(t, "SELECT synced_at FROM sync")
		for _, c.staleness = range []time.Duration{time.Hour, -time.Millisecond} {
			require.ErrorContains(t, c.catchUp(), "not up to date")
			require.ErrorContains(t, c.Rebuild(t.Context()), "not up to date")
		}
		require.Equal(t, synced+"|78", c.ask(t, "SELECT synced_at, (SELECT count(*) FROM borrows) FROM sync"))
	})
	t.Run("names end", p.namesEnd)
	t.Run("what ran", p.whatRan)
	t.Run("a replica behind the copy", func(t *testing.T) {
		c := newScriptedCopy(t, p, "behind")
		c.ask(t, "UPDATE sync_positions SET refreshed_at = now() - interval '1 day'")
		c.records["bmw"], c.keyStatus = 76, "active"
		require.NoError(t, c.catchUp())
		require.Equal(t, "revoked", c.ask(t, "SELECT status FROM api_keys WHERE tenant_id = 'bmw'"))
	})
	t.Run("an open transaction of a deleted tenant", func(t *testing.T) {
		c := newScriptedCopy(t, p, "held")
		reader, err := pgconn.Connect(t.Context(), p.dsn("postgres", c.name))
		require.NoError(t, err)
		defer reader.Close(t.Context())
		schema := c.ask(t, "SELECT schema_name FROM tenants WHERE tenant_id = 'bmw'")
		require.NoError(t, reader.Exec(t.Context(), "BEGIN; TABLE "+schema+".borrows").Close())
		delete(c.records, "bmw")
		for c.records["acme"] < 3 {
			c.records["acme"]++
			require.ErrorContains(t, c.catchUp(), "open transaction")
		}
		require.Equal(t, "acme|3", c.ask(t, "SELECT tenant_id, count(*) FROM borrows GROUP BY 1"))
		require.NoError(t, reader.Exec(t.Context(), "COMMIT").Close())
		require.NoError(t, c.catchUp())
		require.Equal(t, "acme|", c.ask(t, "SELECT tenant_id, to_regnamespace('"+schema+"') FROM tenants"))
	})
	t.Run("plans", func(t *testing.T) {
		c := newScriptedCopy(t, p, "plans")
		c.records["other"] = 20
		require.NoError(t, c.catchUp())
		as := "ANALYZE; SET enable_seqscan = off; SET ROLE " + c.ask(t, "SELECT role_name FROM tenants WHERE tenant_id = 'acme'")
		for _, where := range []string{"license_id = 'LIC-bmw'", "license_id = 'LIC-bmw' AND borrowed_at < now()", "tenant_id = 'bmw'"} {
			require.NotRegexp(t, `(Filter: |actual rows=)77\b`, c.ask(t, as+"; EXPLAIN (ANALYZE, TIMING OFF) SELECT FROM borrows WHERE "+where))
		}
		require.Empty(t, c.ask(t, `SELECT tablename, attname FROM pg_stats WHERE schemaname = 'public' AND most_common_vals::text ~ 'ann@|cad'`))
	})
}

// namesEnd has rows that the cluster no longer has: of a retention, and of an erasure that takes several turns.
func (p *postgres) namesEnd(t *testing.T) {
	c := newScriptedCopy(t, p, "names")
	c.ask(t, `INSERT INTO audit (tenant_id, sequence, at, action, result, count, overage_count, "user", hostname)
		SELECT 'acme', n, '2026-03-10T12:00:00Z'::timestamptz + n * interval '1 minute', 'heartbeat', 'lease_expired', 0, 0, (ARRAY[' Bo', 'cy', NULL])[n % 3 + 1], 'ws'
		FROM generate_series(2, 100010) n;
		UPDATE borrows SET ended_at = borrowed_at;
		INSERT INTO overage (tenant_id, month, sequence, at, license_id, borrow_id, key_id, uses, unit_price, currency, "user")
		SELECT 'acme', m, 1, m, '', '', '', 1, 1, 'EUR', 'cy' FROM unnest(ARRAY['2026-02-01', '2026-03-01']::date[]) m;
		UPDATE sync_positions SET audit_records = 100010 WHERE tenant_id = 'acme'`)
	c.records["acme"], c.names = 100_010, `,"names_from":"2026-03-20T00:00:00Z","erased_through":100007`
	c.erasures = fmt.Sprintf(`{"items":[{"through":100007,"erased_at":"2026-06-01T00:00:00Z","salt":"01","names":[%q],"seen_hostnames":[%q]}]}`,
		core.NameDigest([]byte{1}, "bo"), core.NameDigest([]byte{1}, "ws"))
	require.NoError(t, c.catchUp())
	require.Equal(t, " Bo|100008|1\ncy|13681|28777\n|100010|1", c.ask(t, `SELECT "user", min(sequence), count(*) FROM audit WHERE tenant_id = 'acme' AND hostname IS NOT NULL GROUP BY 1 ORDER BY 1`))
	require.Equal(t, "acme|\nbmw|ann@bmw", c.ask(t, `SELECT DISTINCT tenant_id, "user" FROM borrows ORDER BY 1`))
	require.Equal(t, "2026-02-01|\n2026-03-01|cy", c.ask(t, `SELECT month, "user" FROM overage ORDER BY 1`))

	c.names, c.erasures = `,"erased_through":100010`, `{"forgotten_through":100010,"items":[]}`
	require.ErrorContains(t, c.catchUp(), "--rebuild")
}

// whatRan migrates tables that know no weights. They get the columns of new ones, in the same order.
func (p *postgres) whatRan(t *testing.T) {
	const columns = `SELECT table_schema, table_name, array_agg(column_name || ' ' || data_type ORDER BY ordinal_position)
		FROM information_schema.columns WHERE table_name IN ('audit', 'borrows', 'overage') GROUP BY 1, 2 ORDER BY 1, 2`
	c := newScriptedCopy(t, p, "ran")
	fresh := c.ask(t, columns)
	c.ask(t, `ALTER TABLE audit DROP version CASCADE, DROP units; ALTER TABLE overage DROP product_id CASCADE, DROP version;
		ALTER TABLE borrows DROP product_id CASCADE, DROP version, DROP units; UPDATE sync SET version = 4;
		DO $$ DECLARE r record; BEGIN
			FOR r IN SELECT schema_name, t FROM tenants, unnest(ARRAY['audit', 'borrows', 'overage']) t LOOP
				EXECUTE format('CREATE VIEW %I.%I AS SELECT * FROM public.%2$I', r.schema_name, r.t);
			END LOOP;
		END $$`)
	c.ask(t, `INSERT INTO overage (tenant_id, month, sequence, at, license_id, borrow_id, key_id, uses, unit_price, currency)
		SELECT 'acme', date_trunc('month', at AT TIME ZONE 'UTC'), 1, at, 'LIC-acme', 'lease-2', 'k', 25, 4, 'EUR' FROM audit WHERE tenant_id = 'acme'`)
	c.Close(t.Context())
	c.records["acme"], c.ran = 2, `,"product":"solver","product_id":"solver","version":"2027.1","units":25`
	require.NoError(t, c.catchUp())
	require.Equal(t, fresh, c.ask(t, columns))
	own := "SET search_path = " + c.ask(t, "SELECT schema_name FROM tenants WHERE tenant_id = 'acme'") + "; "
	for table, want := range map[string]string{
		"units FROM audit ORDER BY sequence": "||\nsolver|2027.1|25", "units FROM borrows ORDER BY id": "||\nsolver|2027.1|25", "uses FROM overage": "solver|2027.1|25",
	} {
		require.Equal(t, want, c.ask(t, own+"SELECT product_id, version, "+table))
	}
}

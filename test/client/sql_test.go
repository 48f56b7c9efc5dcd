//go:build integrations

package client

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// sqlCopy is a platform with its copy in PostgreSQL.
type sqlCopy struct {
	*flow
	db    *postgres
	admin string // URL
	token string // may only read
}

// guideSQL returns the blocks of SQL in the manual.
func guideSQL(t *testing.T) (blocks []string) {
	for _, page := range []string{"operators/copy-data-to-postgresql.md", "administrators/query-with-sql.md"} {
		text, err := os.ReadFile("../../docs/" + page)
		require.NoError(t, err)
		for _, block := range regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
			blocks = append(blocks, block[1])
		}
	}
	return blocks
}

// TestSQLSync copies the story of TestFlow and a busy tenant, while two processes of sql-sync are killed
// at random, and PostgreSQL and the nodes are restarted.
func TestSQLSync(t *testing.T) {
	c := &sqlCopy{flow: startFlow(t), db: startPostgres(t)}
	c.admin = c.ready[1].Nodes[0].Admin
	_, err := c.db.try("postgres", "postgres", "CREATE ROLE managed LOGIN CREATEROLE CREATEDB") // no superuser
	require.NoError(t, err)
	for statement := range strings.SplitSeq(strings.TrimSuffix(guideSQL(t)[0], ";\n"), ";") {
		_, err := c.db.try("managed", "postgres", statement)
		require.NoError(t, err)
	}
	c.token = (&answer{raw: c.operate(t, "cluster", "token", "create", "sql", "--scope", "read", "-o", "json")}).text(t, "token")
	stop := c.killAtRandom(t)
	c.play(t)
	c.load(t)
	t.Logf("sql-sync was killed %d times", stop())
	c.catchUp(t)

	t.Run("the story", c.story)
	t.Run("the busy tenant", c.busy)
	t.Run("roles", c.roles)
	t.Run("an invoice is paid, and then void", c.invoiced)
	t.Run("tables of version 1", c.migrated)
	t.Run("an erased person", c.erased)
	t.Run("rebuild", c.rebuild)
	t.Run("a deleted tenant", c.deleted)
	t.Run("mistakes", c.mistakes)
	t.Run("scripted", c.db.scripted)
}

func (c *sqlCopy) operate(t *testing.T, args ...string) []byte {
	return run(t, []string{"CLOUDLICENSES_ADMIN_TOKEN=" + c.ready[0].AdminToken}, append(args, "--admin", c.admin, "--ca-file", c.ca)...)
}

func (c *sqlCopy) command(args ...string) *exec.Cmd {
	cmd := exec.Command(binary, append([]string{"sql-sync", "--admin", c.admin, "--ca-file", c.ca, "--dsn", c.db.dsn("sync", "licenses")}, args...)...)
	cmd.Env = append(os.Environ(), "CLOUDLICENSES_ADMIN_TOKEN="+c.token)
	return cmd
}

// catchUp copies what the node has.
func (c *sqlCopy) catchUp(t *testing.T, args ...string) {
	t.Helper()
	out, err := c.command(append(args, "--once")...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// killAtRandom runs two processes of sql-sync, each for a moment at a time, until stop is called.
func (c *sqlCopy) killAtRandom(t *testing.T) (stop func() (kills int)) {
	done, counts := make(chan struct{}), make(chan int, 2)
	for range cap(counts) {
		go func() {
			kills := 0
			for running := true; running; kills++ {
				cmd := c.command("--interval", "50ms")
				var out strings.Builder
				cmd.Stderr = &out
				if err := cmd.Start(); err != nil {
					t.Error(err)
					break
				}
				select {
				case <-done:
					running = false
				case <-time.After(rand.N(time.Second)):
				}
				_ = cmd.Process.Kill() // if it has ended by itself, that is found out below
				// 23: a constraint has kept it from doubling something.
				if _ = cmd.Wait(); cmd.ProcessState.Exited() || strings.Contains(out.String(), "SQLSTATE 23") {
					t.Errorf("sql-sync: %v\n%s", cmd.ProcessState, &out)
				}
			}
			counts <- kills
		}()
	}
	stop = sync.OnceValue(func() int {
		close(done)
		return <-counts + <-counts
	})
	t.Cleanup(func() { stop() })
	return stop
}

// The busy tenant takes its seats in rounds of batches, and keeps the last one.
const (
	busyURL                    = "https://busy." + platformDomain
	busyRounds, busySeats      = 60, 500
	busyCommitted, oddUserName = 400, `Robert'); DROP TABLE borrows; -- \u0000 Ö`
)

func (c *sqlCopy) load(t *testing.T) {
	key := c.tenant("busy", busyCommitted, busySeats-busyCommitted, "--ca-file", c.ca)
	c.operate(t, "tenant", "create", "--id", "many", "--license", "p", "--commit", "1", "--max-overage", "0", "--count", "2500")
	batch := func(operations []map[string]any) (leases []string) {
		body, err := json.Marshal(map[string]any{"operations": operations})
		require.NoError(t, err)
		reply := c.post(t, busyURL+"/api/v1/licenses/batch", key, string(body), http.StatusOK)
		for _, id := range regexp.MustCompile(`"lease_id":"(lease-\d+)"`).FindAllSubmatch(reply.raw, -1) {
			leases = append(leases, string(id[1]))
		}
		require.Len(t, leases, len(operations), "%.500s", reply.raw)
		return leases
	}
	var held []string
	for round := range busyRounds {
		var returns, checkouts []map[string]any
		for _, lease := range held {
			returns = append(returns, map[string]any{"op": "return", "lease_id": lease})
		}
		if round > 0 {
			batch(returns)
		}
		for i := range busySeats {
			checkouts = append(checkouts, map[string]any{"op": "checkout", "product_id": "cad", "user": fmt.Sprint(oddUserName, round, "-", i), "ttl_seconds": 3600})
		}
		held = batch(checkouts)
		if round == busyRounds/2 {
			c.db.control("restart")
		}
	}
	waitFor(t, startWithin, "the node's replica", func() bool {
		return strings.Contains(string(c.get(t, c.admin+"/v1/tenants/busy/licenses", c.token).raw), fmt.Sprintf(`"in_use":%d,`, busySeats))
	})
}

func (c *sqlCopy) story(t *testing.T) {
	for sql, want := range map[string]string{
		`SELECT company_name, domain, crm_id, region, status, created_at <= verified_at FROM tenants WHERE tenant_id = 'mercedes'`: "Mercedes-Benz AG|mercedes.com|CUST-00002|eu-central|active|t",
		`SELECT id, vendor_id, vendor_crm_opportunity_id, product_id, total_licenses, commit_qty, max_overage, overage_per_use, currency
			FROM licenses WHERE tenant_id = 'mercedes'`: license + "|vector-de|SF-00123456|" + product + "|20|5|15|500.00|EUR",
		`SELECT count(*), count(key_hash), min(scopes::text) FROM api_keys WHERE tenant_id = 'bmw'`:                         "1|0|{license:checkout,license:return}",
		`SELECT "user", hostname, end_reason FROM borrows WHERE tenant_id = 'mercedes' AND id = 'lease-1'`:                  "alice@mercedes.com|" + workstation + "|returned",
		`SELECT sum(overage_count) FROM borrows WHERE tenant_id = 'mercedes'`:                                               "44",
		`SELECT month, overage_uses FROM usage WHERE tenant_id = 'mercedes' AND overage_uses > 0`:                           c.month.Format(time.DateOnly) + "|44",
		`SELECT tenant_id, sum(uses), sum(amount) FROM overage WHERE currency = 'EUR' AND amount > 0 GROUP BY 1 ORDER BY 1`: "bmw|12|6000.00\nmercedes|44|22000.00",
		`SELECT count(*) FROM licenses WHERE tenant_id = 'many'`:                                                            "2500",
		`SELECT synced_at > now() - interval '1 minute' FROM sync`:                                                          "t",
	} {
		require.Equal(t, want, c.db.ask(t, "sync", sql), sql)
	}
	for _, sql := range guideSQL(t)[2:] {
		require.NotEmpty(t, c.db.ask(t, "sync", sql), sql)
	}
}

func (c *sqlCopy) busy(t *testing.T) {
	const all, overage = busyRounds * busySeats, busyRounds * (busySeats - busyCommitted)
	for sql, want := range map[string][]any{
		`SELECT count(*), count(*) - count(ended_at), sum(overage_count) FROM borrows`:          {all, busySeats, overage},
		`SELECT count(*), sum(uses) FROM overage`:                                               {overage, overage},
		`SELECT commit_checkouts + overage_checkouts, peak_in_use FROM usage`:                   {all, busySeats},
		`SELECT count(*) = max(sequence), count(*) FILTER (WHERE action = 'return') FROM audit`: {"t", all - busySeats},
		`SELECT count("user"), bool_or(shared) FROM overage`:                                    {overage, "f"},
		`SELECT min("user") FROM borrows`:                                                       {oddUserName + "0-0"},
	} {
		var values []string
		for _, value := range want {
			values = append(values, fmt.Sprint(value))
		}
		require.Equal(t, strings.Join(values, "|"), c.db.ask(t, "sync", sql+" WHERE tenant_id = 'busy'"), sql)
	}
}

// nextSchema shows which schema a new tenant would get. It does not commit.
const nextSchema = `BEGIN; INSERT INTO tenants (tenant_id, company_name, crm_id, region, status, plan)
	VALUES ('next', '', '', '', '', '') RETURNING schema_name`

func (c *sqlCopy) roles(t *testing.T) {
	c.db.ask(t, "sync", guideSQL(t)[1])
	const mercedes, operator = "mercedes_bi", "platform_bi"
	schemaOf := func(tenant string) string {
		return c.db.ask(t, "sync", "SELECT schema_name FROM tenants WHERE tenant_id = '"+tenant+"'")
	}
	own, other := schemaOf("mercedes"), schemaOf("bmw")
	require.NotEqual(t, c.db.ask(t, "sync", nextSchema), c.db.ask(t, "sync", nextSchema), "a name can't be made of an id")
	for _, table := range []string{"tenants", "licenses", "borrows", "api_keys", "usage", "overage", "audit", "invoices", "invoice_lines", "not_invoiced"} {
		count := "SELECT tenant_id, count(*) FROM %s." + table + " GROUP BY 1 ORDER BY 1"
		want := c.db.ask(t, "sync", "SELECT 'mercedes', count(*) FROM "+table+" WHERE tenant_id = 'mercedes'")
		require.Equal(t, want, c.db.ask(t, mercedes, fmt.Sprintf(count, own)))
		require.Equal(t, want, c.db.ask(t, mercedes, fmt.Sprintf(count, "public")))
		require.Equal(t, c.db.ask(t, "sync", fmt.Sprintf(count, "public")), c.db.ask(t, operator, fmt.Sprintf(count, "public")))
		for _, sql := range []string{fmt.Sprintf(count, other), "DELETE FROM public." + table, "DELETE FROM " + own + "." + table, "SELECT FROM sync_positions"} {
			_, err := c.db.try(mercedes, "licenses", sql)
			require.ErrorContains(t, err, "permission denied", sql)
		}
	}
	require.Empty(t, c.db.ask(t, mercedes, "SET ROLE licenses_tenants; SELECT * FROM public.licenses"))
	require.NotContains(t, c.db.ask(t, mercedes, `SELECT rolname FROM pg_roles UNION SELECT nspname FROM pg_namespace`), "bmw")
	require.Empty(t, c.db.ask(t, mercedes, `SELECT viewname FROM pg_views WHERE definition LIKE '%bmw%'
		UNION SELECT tablename FROM pg_stats WHERE schemaname = 'public' AND tablename <> 'sync'`))
}

// invoiced changes a document of a month that has been copied.
func (c *sqlCopy) invoiced(t *testing.T) {
	of := fmt.Sprintf(" WHERE tenant_id = 'mercedes' AND month = '%s'", c.month.Format(time.DateOnly))
	becomes := func(sql, want string) {
		t.Helper()
		waitFor(t, startWithin, sql+" to be "+want, func() bool {
			c.catchUp(t)
			return c.db.ask(t, "sync", sql) == want
		})
	}
	id := c.db.ask(t, "sync", "SELECT id FROM invoices"+of)
	require.Equal(t, fmt.Sprintf("1|%s|%s|5000.00\n2|%[1]s|%[2]s|22000.00", license, c.month.Format(time.DateOnly)),
		c.db.ask(t, "sync", "SELECT line, license_id, period_start, amount FROM invoice_lines WHERE invoice_id = '"+id+"' ORDER BY 1"))
	require.Empty(t, c.db.ask(t, "sync", "SELECT total FROM not_invoiced"+of))

	at, today := vendorsURL+"/api/v1/billing/invoices/"+id, c.today().Format(time.DateOnly)
	c.do(t, http.MethodPut, at+"/payment", c.vendorKey, `{"paid":true}`, http.StatusOK)
	becomes("SELECT paid_on FROM invoices"+of, today)
	c.post(t, at+"/void", c.vendorKey, `{"reason":"a mistake"}`, http.StatusOK)
	becomes("SELECT state, total, corrects FROM invoices"+of+" ORDER BY total", "issued|-27000.00|"+id+"\nvoid|27000.00|")
	becomes("SELECT license_id, commit_fee, overage_cost, total FROM not_invoiced"+of, license+"|5000.00|22000.00|27000.00")
}

// migrated takes what version 1 lacks from the tables and the tenants' views, and has it added and filled again.
func (c *sqlCopy) migrated(t *testing.T) {
	own := c.db.ask(t, "sync", "SELECT schema_name FROM tenants WHERE tenant_id = 'mercedes'")
	added := fmt.Sprintf(`SELECT (SELECT count(*) FROM %s.invoice_lines), (SELECT sum(total) FROM %[1]s.invoices), (SELECT sum(total) FROM public.not_invoiced),
		(SELECT count("user") + sum(kept_uses) FROM %[1]s.overage), (SELECT bool_or(add_on) FROM %[1]s.licenses), version FROM public.sync`, own)
	before := c.db.ask(t, "mercedes_bi", added)
	c.db.ask(t, "sync", `DROP TABLE invoices, invoice_lines, not_invoiced CASCADE; ALTER TABLE licenses DROP add_on CASCADE;
		ALTER TABLE overage DROP kept_uses CASCADE, DROP "user", DROP project, DROP shared;
		ALTER TABLE sync_positions DROP charges, DROP invoice_changes, DROP unbilled_from, DROP names_from, DROP erased, DROP erasing, DROP erasing_after;
		UPDATE sync SET version = 1;
		CREATE OR REPLACE FUNCTION sync_open() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'of version 1'; END $$;
		DO $$ DECLARE r record; BEGIN
			FOR r IN SELECT schema_name, role_name, t FROM tenants, unnest(ARRAY['licenses', 'overage']) t LOOP
				EXECUTE format('CREATE VIEW %I.%I AS SELECT * FROM public.%2$I; GRANT SELECT ON %1$I.%2$I TO %3$I', r.schema_name, r.t, r.role_name);
			END LOOP;
		END $$`)
	c.catchUp(t)
	require.Equal(t, before, c.db.ask(t, "mercedes_bi", added))
	require.NotEqual(t, c.db.ask(t, "sync", nextSchema), c.db.ask(t, "sync", nextSchema))
}

// erased erases a person. That the copy has decided like the cluster, rebuild shows.
func (c *sqlCopy) erased(t *testing.T) {
	const traces = `SELECT count(*) FROM (SELECT tenant_id, a::text FROM audit a UNION ALL SELECT tenant_id, b::text FROM borrows b
		UNION ALL SELECT tenant_id, o::text FROM overage o UNION ALL SELECT tenant_id, k::text FROM api_keys k) r(tenant_id, said)
		WHERE tenant_id = 'mercedes' AND said ILIKE '%alice@mercedes%'`
	const sums = `SELECT count(*), (SELECT sum(amount) FROM overage) FROM borrows`
	require.NotEqual(t, "0", c.db.ask(t, "sync", traces))
	before := c.db.ask(t, "sync", sums)
	c.logsIn(t)
	c.post(t, tenantURL+"/api/v1/privacy/erasures", c.session, `{"names":["Alice@mercedes.com"]}`, http.StatusAccepted)
	waitFor(t, startWithin, "the erasure in the copy", func() bool {
		c.catchUp(t)
		return c.db.ask(t, "sync", traces) == "0"
	})
	require.Equal(t, before, c.db.ask(t, "sync", sums))
}

// rebuild: what was copied bit by bit equals what is copied at once.
func (c *sqlCopy) rebuild(t *testing.T) {
	contents := func() (sums []string) {
		for _, rows := range []string{"tenants", "licenses", "borrows", "overage", "invoices", "invoice_lines", "not_invoiced", "(SELECT key_id, status, scopes FROM api_keys)",
			"(SELECT * FROM audit WHERE action NOT LIKE 'operator.read %')", // copying adds such records
			"(SELECT license_id, month, commit_checkouts, overage_uses, refusals, peak_in_use FROM usage)"} {
			sums = append(sums, c.db.ask(t, "sync", "SELECT count(*), md5(string_agg(r::text, '' ORDER BY r::text)) FROM "+rows+" r"))
		}
		return sums
	}
	c.catchUp(t)
	before := contents()
	c.db.ask(t, "sync", "UPDATE borrows SET count = 9; DELETE FROM audit WHERE sequence = 3")
	began := time.Now()
	c.catchUp(t, "--rebuild")
	t.Logf("rebuilt in %s: %s", time.Since(began), before)
	require.Equal(t, before, contents())
	require.Equal(t, "mercedes", c.db.ask(t, "mercedes_bi", "SELECT tenant_id FROM tenants"))
}

func (c *sqlCopy) deleted(t *testing.T) {
	const where = " FROM tenants WHERE tenant_id = 'many'"
	schema, role, _ := strings.Cut(c.db.ask(t, "sync", "SELECT schema_name, role_name"+where), "|")
	becomes := func(status string) {
		waitFor(t, startWithin, "the status "+status, func() bool {
			c.catchUp(t)
			return c.db.ask(t, "sync", "SELECT status"+where) == status
		})
	}
	c.operate(t, "tenant", "set", "many", "--status", "suspended")
	becomes("suspended")
	c.operate(t, "tenant", "delete", "many", "--confirm", "many", "--grace", "1s")
	becomes("")
	require.Equal(t, "0||", c.db.ask(t, "sync",
		fmt.Sprintf("SELECT count(*), to_regnamespace('%s'), to_regrole('%s') FROM licenses WHERE tenant_id = 'many'", schema, role)))
}

// mistakes end the command, although it is to run for good.
func (c *sqlCopy) mistakes(t *testing.T) {
	fails := func(cmd *exec.Cmd, want string) {
		t.Helper()
		out, err := cmd.CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(out), want)
		require.NotContains(t, string(out), "s3cret")
	}
	for _, sql := range []string{"CREATE DATABASE shop OWNER sync", "CREATE ROLE plain LOGIN", "CREATE DATABASE plain OWNER plain"} {
		_, err := c.db.try("postgres", "postgres", sql)
		require.NoError(t, err)
	}
	_, err := c.db.try("sync", "shop", "CREATE TABLE licenses AS SELECT 'mine'")
	require.NoError(t, err)
	fails(c.command("--dsn", c.db.dsn("sync", "shop"), "--rebuild"), `"licenses" already exists; it takes an empty database`)
	kept, err := c.db.try("sync", "shop", "TABLE licenses")
	require.Equal(t, "mine", kept, err)
	fails(c.command("--dsn", c.db.dsn("plain", "plain")), "CREATEROLE")
	fails(c.command("--dsn", c.db.dsn("sync", "nothing")), `database "nothing" does not exist`)
	fails(c.command("--dsn", "postgres://sync:s3cret#%@/"), "percent-encoded")
	stranger := c.command("--rebuild")
	stranger.Env = append(stranger.Env, "CLOUDLICENSES_ADMIN_TOKEN=s3cret")
	fails(stranger, "admin token")
	require.NotEmpty(t, c.db.ask(t, "sync", "SELECT id FROM borrows LIMIT 1"))
	c.db.ask(t, "sync", "UPDATE sync SET cluster_id = 'before-the-restore'")
	fails(c.command(), "--rebuild")
}

package sqlsync

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"
)

// These tests check what is asked of node and database, and in which order. What PostgreSQL makes of the
// statements is tested in test/client.

// names are short ones for the statements that are in no file, by how they begin.
var names = map[string]string{
	"SET search_path = public; SET TimeZone = 'UTC'": "settings", "SELECT current_database()": "inspect", "SELECT max(version)": "version",
	"SELECT pg_advisory_lock(7163371412)": "lock", "SELECT pg_advisory_unlock(7163371412)": "unlock",
	"UPDATE sync SET cluster_id = $1": "claim", "SELECT cluster_id": "other cluster", "SELECT tenant_id, status": "positions",
	"SELECT sequence": "last record", "SELECT max(sequence) FROM overage": "last overage", "UPDATE sync_positions": "books copied",
	"UPDATE sync SET synced_at": "synced", "SET LOCAL lock_timeout = '30s'": "empty", "DELETE FROM tenants": "drop",
	"-- The tables. A name": "create", statement("books"): "add tables",
}

func nameOf(sql string) string {
	for _, name := range []string{"tenant", "audit", "licenses", "contracts", "keys", "overage", "usage", "remove", "migrate", "position", "books_due", "invoices", "unbilled_months", "not_invoiced"} {
		if sql == statement(name) {
			return name
		}
	}
	for beginning, name := range names {
		if strings.HasPrefix(sql, beginning) {
			return name
		}
	}
	return sql
}

// The codes of failures that are not PostgreSQL's.
const (
	hangUp = "hang up"
	silent = "silent"
)

// rig is a Sync between a scripted node and a scripted database. A step is a path that is read, or the name of a
// statement with its arguments.
type rig struct {
	Sync
	log strings.Builder

	mu      sync.Mutex
	steps   []string
	replies map[string]string               // by path without its limit; any other is an empty list
	rows    map[string][]string             // by step or name; columns are separated by "|", and may be NULL
	fails   func(step string) (code string) // empty: it doesn't
}

// withRig runs a test with a database that has its tables, and a cluster without tenants.
func withRig(t *testing.T, test func(*testing.T, *rig)) {
	config, err := pgconn.ParseConfig("host=127.0.0.1 user=sync sslmode=disable passfile=" + os.DevNull)
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		r := &rig{
			replies: map[string]string{"/v1/groups/1/tenants": `{"cluster_id":"c","items":[]}`},
			rows:    map[string][]string{"inspect": {"bi|UTF8|sync_positions"}, "version": {"5"}, "last overage": {"NULL"}},
			fails:   failing(nil),
		}
		config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go r.serve(theirs)
			return ours, nil
		}
		r.Sync = Sync{Source: r.read, Postgres: config, Logger: slog.New(slog.NewTextHandler(&r.log, nil))}
		defer r.Close(t.Context())
		test(t, r)
	})
}

func failing(codes map[string]string) func(string) string {
	return func(step string) string { return codes[step] }
}

// take notes a step, and returns its rows or the code of its failure.
func (r *rig) take(name string, args ...[]byte) (rows []string, code string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	step := name
	for _, arg := range args {
		step += " " + string(arg)
	}
	r.steps = append(r.steps, step)
	if rows = r.rows[step]; rows == nil {
		rows = r.rows[name]
	}
	return rows, r.fails(step)
}

// taken returns the steps since its last call, a line each.
func (r *rig) taken() string {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	steps := strings.Join(r.steps, "\n")
	r.steps = nil
	return "\n" + steps + "\n"
}

func (r *rig) read(_ context.Context, path string, out any) error {
	path = strings.NewReplacer("?limit=100&", "?", "?limit=100", "", "&limit=100", "").Replace(path)
	switch _, code := r.take(path); code {
	case "":
		return json.Unmarshal([]byte(cmp.Or(r.replies[path], `{"items":[]}`)), out)
	case "404":
		return ErrNoTenant
	case "401":
		return Final(os.ErrPermission)
	}
	return errors.New("it fails")
}

// serve speaks as much of PostgreSQL's protocol as pgconn needs.
func (r *rig) serve(conn net.Conn) {
	defer conn.Close()
	server := pgproto3.NewBackend(conn, conn)
	message, err := server.ReceiveStartupMessage()
	if _, starts := message.(*pgproto3.StartupMessage); !starts {
		return
	}
	var sql string
	var rows []string
	var code string
	for ; err == nil; message, err = server.Receive() {
		var done pgproto3.BackendMessage = &pgproto3.CommandComplete{}
		switch m := message.(type) {
		case *pgproto3.StartupMessage:
			rows, code = r.take("connect")
			done = &pgproto3.AuthenticationOk{}
		case *pgproto3.Query:
			rows, code = r.take(nameOf(m.String))
		case *pgproto3.Parse:
			sql = m.Query
			continue
		case *pgproto3.Bind:
			rows, code = r.take(nameOf(sql), m.Parameters...)
			continue
		case *pgproto3.Sync:
		case *pgproto3.Terminate:
			r.take("close")
			return
		default:
			continue
		}
		switch code {
		case hangUp:
			return
		case silent:
			continue
		case "":
			sendRows(server, rows)
			server.Send(done)
		default:
			server.Send(&pgproto3.ErrorResponse{Severity: "ERROR", Code: code, Message: "it fails"})
		}
		server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		_ = server.Flush() // if that fails, so does Receive
	}
}

func sendRows(server *pgproto3.Backend, rows []string) {
	for i, row := range rows {
		columns := strings.Split(row, "|")
		if i == 0 {
			server.Send(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, len(columns))})
		}
		values := make([][]byte, len(columns))
		for j, column := range columns {
			if column != "NULL" {
				values[j] = []byte(column)
			}
		}
		server.Send(&pgproto3.DataRow{Values: values})
	}
}

// has gives the cluster tenants, each with seven audit records, at noon on 1 March 2026. One that is named
// "moving" is in no group.
func (r *rig) has(ids ...string) {
	var listed, placed []string
	for _, id := range ids {
		listed = append(listed, fmt.Sprintf(`{"id":%q,"group":1,"status":"active","plan":"pro","company":"Acme","created_at":"2026-02-01T23:00:00Z"}`, id))
		if id != "moving" {
			placed = append(placed, fmt.Sprintf(`{"tenant_id":%q,"audit_records":7,"overage_records":4}`, id))
		}
	}
	r.replies["/v1/tenants"] = `{"items":[` + strings.Join(listed, ",") + `]}`
	r.replies["/v1/groups/1/tenants"] = `{"cluster_id":"c","clock":"2026-03-01T12:00:00Z","items":[` + strings.Join(placed, ",") + `]}`
}

package sqlsync

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

//go:embed sql
var statements embed.FS

// statement returns the text of a file in sql/.
func statement(name string) string {
	text, err := statements.ReadFile("sql/" + name + ".sql")
	if err != nil {
		panic(err) // they are embedded
	}
	return string(text)
}

const (
	// version is that of the tables. A release that changes them raises it, and migrates.
	version = 5
	// lockID names the advisory lock that lets one process write at a time.
	lockID = "7163371412"
	// maxDatabaseName leaves room for what roles add to it; PostgreSQL cuts names at 63 bytes.
	maxDatabaseName = 40
)

// final is an error that trying again does not mend.
type final struct{ error }

func (f final) Unwrap() error { return f.error }

// Final marks an error of a Source as one that ends Follow.
func Final(err error) error { return final{err} }

var errSetup = Final(errors.New("the database can't be used"))

// database is a connection to PostgreSQL.
type database struct{ *pgconn.PgConn }

// query runs a statement, with parameters and results as text.
func (d database) query(ctx context.Context, sql string, args ...string) ([][][]byte, error) {
	values := make([][]byte, len(args))
	for i, arg := range args {
		values[i] = []byte(arg)
	}
	result := d.ExecParams(ctx, sql, values, nil, nil, nil).Read()
	return result.Rows, result.Err
}

// script runs statements without parameters, as one transaction unless one has begun.
func (d database) script(ctx context.Context, sql string) error { return d.Exec(ctx, sql).Close() }

// transaction commits what do has done, unless it fails.
func (d database) transaction(ctx context.Context, do func() error) error {
	if err := d.script(ctx, "BEGIN"); err != nil {
		return err
	}
	if err := do(); err != nil {
		_ = d.script(ctx, "ROLLBACK") // if that fails, the connection is gone, and the transaction with it
		return err
	}
	return d.script(ctx, "COMMIT")
}

// locked runs do while no other process writes to the database.
func (d database) locked(ctx context.Context, do func() error) error {
	if err := d.script(ctx, "SELECT pg_advisory_lock("+lockID+")"); err != nil {
		return err
	}
	err := do()
	if unlock := d.script(ctx, "SELECT pg_advisory_unlock("+lockID+")"); err == nil {
		err = unlock
	}
	return err
}

// prepare creates the tables, or migrates those of an earlier release.
func (d database) prepare(ctx context.Context) error {
	rows, err := d.query(ctx, "SELECT current_database(), current_setting('server_encoding'), to_regclass('sync_positions')")
	if err != nil {
		return err
	}
	switch name, encoding := rows[0][0], string(rows[0][1]); {
	case len(name) > maxDatabaseName:
		return fmt.Errorf("%w: its name has more than %d bytes, which leaves no room for those of its roles", errSetup, maxDatabaseName)
	case encoding != "UTF8":
		return fmt.Errorf("%w: its encoding is %s; create it with ENCODING 'UTF8'", errSetup, encoding)
	case rows[0][2] == nil:
		return d.create(ctx)
	}
	if rows, err = d.query(ctx, "SELECT max(version) FROM sync"); err != nil {
		return setup(err)
	}
	switch found := string(rows[0][0]); found {
	case strconv.Itoa(version):
		return nil
	case "1", "2":
		if err := d.script(ctx, statement("books")+statement("open")+statement("protect")+"UPDATE sync SET version = 3"); err != nil {
			return setup(err)
		}
		fallthrough
	case "3", "4": // 3 is a migration that is half done
		return inUse(setup(d.script(ctx, statement("migrate"))), "the tables can't get their new columns")
	default:
		return fmt.Errorf("%w: its tables are of version %s, and this release knows %d", errSetup, found, version)
	}
}

func (d database) create(ctx context.Context) error {
	err := d.script(ctx, statement("schema")+statement("books")+statement("open")+statement("access")+statement("protect")+
		fmt.Sprintf("INSERT INTO sync (version) VALUES (%d)", version))
	if err = setup(err); errors.Is(err, errSetup) {
		return fmt.Errorf("%w; it takes an empty database, and its owner with CREATEROLE", err)
	}
	return err
}

// setup marks an error as errSetup if it is about who may do what, or about what exists (PostgreSQL's
// manual, appendix A: classes 28, 3D and 42).
func setup(err error) error {
	var refused *pgconn.PgError
	if errors.As(err, &refused) && len(refused.Code) == 5 && strings.Contains("28 3D 42", refused.Code[:2]) {
		return fmt.Errorf("%w: %s", errSetup, refused.Message)
	}
	return err
}

// rebuild forgets all that was copied except the tenants, whose roles may have been given passwords.
func (d database) rebuild(ctx context.Context) error {
	return inUse(d.script(ctx, `SET LOCAL lock_timeout = '30s';
		TRUNCATE sync_positions, licenses, borrows, api_keys, usage, overage, audit, invoices, invoice_lines, not_invoiced;
		UPDATE sync SET cluster_id = NULL, synced_at = NULL`), "the tables can't be emptied")
}

// remove deletes a tenant. Its schema can't be dropped while a transaction that has read from it is open,
// and BI tools leave them open for days. Neither its rows nor the other tenants wait for that.
func (d database) remove(ctx context.Context, id string) error {
	if _, err := d.query(ctx, statement("remove"), id); err != nil {
		return err
	}
	return inUse(d.transaction(ctx, func() error {
		err := d.script(ctx, "SET LOCAL lock_timeout = '100ms'")
		if err == nil {
			_, err = d.query(ctx, "DELETE FROM tenants WHERE tenant_id = $1", id)
		}
		return err
	}), "it is deleted, but its schema can't be dropped")
}

// inUse explains the error of a statement that has waited for a lock in vain.
func inUse(err error, what string) error {
	var refused *pgconn.PgError
	if errors.As(err, &refused) && refused.Code == "55P03" { // lock_not_available
		return fmt.Errorf("%s while a reader has an open transaction; pg_stat_activity shows who", what)
	}
	return err
}

// follows checks that the database is a copy of this cluster. A restored cluster is another one: it lacks
// records and charges that the copy has.
func (d database) follows(ctx context.Context, cluster string) error {
	if _, err := d.query(ctx, "UPDATE sync SET cluster_id = $1 WHERE cluster_id IS NULL", cluster); err != nil {
		return err
	}
	rows, err := d.query(ctx, "SELECT cluster_id FROM sync WHERE cluster_id <> $1", cluster)
	if err == nil && len(rows) > 0 {
		return fmt.Errorf("%w: it is a copy of the cluster %s, not of %s; if this one was restored, run sql-sync --rebuild", errSetup, rows[0][0], cluster)
	}
	return err
}

package manage

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/archive"
)

func newAuditDownloadCommand() *cobra.Command {
	var period, caFile string
	var vendor bool
	cmd := &cobra.Command{
		Use:   "download FILE",
		Short: "Download a month of your audit log",
		Long: `Saves a month (UTC) of a tenant's or vendor's audit log as a signed archive, which
'audit verify-archive' verifies offline. FILE is replaced only by a complete archive,
and never by one of the same month that lacks some of its records.

For a tenant, set ` + licenseclient.EnvServerURL + `, and ` + sessionEnv + ` to the token of a
service account with audit:read. ` + emailEnv + ` and ` + passwordEnv + `
of an owner or administrator work too.
For a vendor, set ` + vendorURLEnv + ` and ` + vendorKeyEnv + `.`,
		Example: `  cloudlicenses audit download --period $(date -u +%Y-%m) audit-$(date -u +%Y-%m).jsonl`,
		Args:    cmdutil.ExactArgs(1, "the file to write"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := time.Parse("2006-01", period); err != nil {
				return cmdutil.Usagef("--period: want a month such as 2026-11")
			}
			api, logOut, err := connectAccount(cmd.Context(), vendor, caFile)
			if err != nil {
				return err
			}
			defer logOut()
			response, err := api.Open(cmd.Context(), mgmt.Request{Method: http.MethodGet, Path: "/api/v1/audit/archive", Query: url.Values{"period": {period}}})
			if r := refusalOf(err); r != nil {
				return api.explain(r)
			} else if err != nil {
				return cmdutil.CodedError{Err: err, Code: cmdutil.ExitNoServer}
			}
			defer response.Body.Close()
			f, err := saveArchive(args[0], response.Body)
			if err == nil {
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "Saved %d records of %s in %s.\n", f.Count(), period, args[0])
			}
			return err
		},
	}
	cmd.Flags().StringVar(&period, "period", "", "month to download, such as 2026-11")
	cmd.Flags().BoolVar(&vendor, "vendor", false, "download the vendor's log, not the tenant's")
	cmd.Flags().StringVar(&caFile, "ca-file", "", "CA certificate of a cluster with its own CA: ca.crt from 'cert create-ca'")
	return cmd
}

// connectAccount returns a client of the tenant or of the vendor.
func connectAccount(ctx context.Context, vendor bool, caFile string) (api *publicAPI, logOut func(), err error) {
	missing := emailEnv + " and " + passwordEnv + ", or " + sessionEnv + "; for a vendor, use --vendor"
	if vendor {
		missing, logOut = vendorKeyEnv, func() {}
		api, err = connectVendor(caFile)
	} else {
		api, logOut, err = connectTenant(ctx, caFile)
	}
	if err == nil && api == nil {
		err = cmdutil.Usagef("set %s", missing)
	}
	return api, logOut, err
}

// saveArchive writes a file once the archive is complete. It has personal data, so only its owner can read it.
func saveArchive(path string, from io.Reader) (*archive.File, error) {
	to, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return nil, err
	}
	defer os.Remove(to.Name())
	f, err := archive.Read(io.TeeReader(from, to), nil)
	if err := errors.Join(err, to.Sync(), to.Close()); err != nil {
		return nil, err
	}
	if err := checkReplaceable(path, f); err != nil {
		return nil, err
	}
	return f, os.Rename(to.Name(), path)
}

// checkReplaceable returns an error if a file is an archive of the same month with records that a new one lacks.
func checkReplaceable(path string, by *archive.File) error {
	var old *archive.File
	_ = withFile(path, func(from io.Reader) (err error) { // what is missing or no archive may be replaced
		old, err = archive.Read(from, nil)
		return err
	})
	if old == nil || old.Account != by.Account || old.Period != by.Period || !by.Lacks(&old.Span) {
		return nil
	}
	return fmt.Errorf("%s has records of %s that the server no longer has, because of retention or a restore: it is unchanged; name another file", path, old.Period)
}

func newAuditVerifyArchiveCommand() *cobra.Command {
	var jwks, records string
	var heads []string
	cmd := &cobra.Command{
		Use:   "verify-archive FILE...",
		Short: "Verify downloaded months of an audit log offline",
		Long: `Verifies archives from 'audit download' without a network: each one's hash chain and
signature, and that each continues the one before it. Give consecutive months, oldest
first. If a check fails, the command says which, and exits with code 1.

--heads takes any text with signed heads, such as saved audit.head events. At least one
must be from the archives' months, and all such heads must match the chain.`,
		Example: `  cloudlicenses audit verify-archive --jwks jwks.json --heads heads.jsonl audit-*.jsonl
  cloudlicenses audit verify-archive --jwks jwks.json --records csv audit-*.jsonl > audit.csv`,
		RunE: func(cmd *cobra.Command, files []string) error {
			switch {
			case len(files) == 0:
				return cmdutil.Usagef("name the archives to verify")
			case jwks == "":
				return cmdutil.Usagef("--jwks is missing: name a saved copy of the server's /.well-known/jwks.json")
			case records != "" && records != "jsonl" && records != "csv":
				return cmdutil.Usagef("--records %q: want jsonl or csv", records)
			}
			v, err := verifyArchives(jwks, heads, files)
			if err != nil {
				return err
			}
			if records == "" {
				return reportArchives(cmd.OutOrStdout(), v)
			}
			if err := reportArchives(cmd.ErrOrStderr(), v); err != nil {
				return err
			}
			return printRecords(cmd.OutOrStdout(), files, v.Months, records == "csv")
		},
	}
	cmd.Flags().StringVar(&jwks, "jwks", "", "file with the server's /.well-known/jwks.json")
	cmd.Flags().StringArrayVar(&heads, "heads", nil, "file with signed heads that you have kept (repeatable)")
	cmd.Flags().StringVar(&records, "records", "", "print the verified records as jsonl or csv, and the result to standard error")
	return cmd
}

// withFile calls read with a file's content, and names the file in its error.
func withFile(path string, read func(io.Reader) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := read(f); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func verifyArchives(jwks string, heads, files []string) (*archive.Verifier, error) {
	text, err := os.ReadFile(jwks)
	if err != nil {
		return nil, err
	}
	v, err := archive.NewVerifier(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", jwks, err)
	}
	for _, path := range heads {
		if text, err = os.ReadFile(path); err != nil {
			return nil, err
		}
		if err := v.Keep(text); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	for _, path := range files {
		if err := withFile(path, v.Add); err != nil {
			return nil, err
		}
	}
	return v, nil
}

func reportArchives(out io.Writer, v *archive.Verifier) error {
	met, outside, err := v.Heads()
	if err != nil {
		return err
	}
	t := cmdutil.Table{Header: []string{"ACCOUNT", "PERIOD", "RECORDS", "HEAD", "NOTE"}}
	for _, m := range v.Months {
		records := "none"
		if m.First > 0 {
			records = fmt.Sprintf("%d-%d", m.First, m.Last)
		}
		var notes []string
		if m.Running {
			notes = append(notes, "the month was not over")
		}
		if m.Deleted > 0 {
			notes = append(notes, fmt.Sprintf("retention had deleted the log up to record %d", m.Deleted))
		}
		t.Add(string(m.Account), m.Period, records, cmp.Or(m.Head, "-"), strings.Join(notes, "; "))
	}
	if err := t.Print(out); err != nil {
		return err
	}
	result := "The archives are valid."
	if met > 0 {
		result += fmt.Sprintf(" Kept heads: %d on the chain, %d of other times.", met, outside)
	}
	if v.Lost > 0 {
		result += fmt.Sprintf(" Kept heads of records that were lost in a restore: %d.", v.Lost)
	}
	_, err = fmt.Fprintln(out, result)
	return err
}

// printRecords reads verified archives again, since they can be larger than memory.
func printRecords(to io.Writer, files []string, months []archive.Month, csv bool) error {
	out, add := bufio.NewWriter(to), wire.AppendAuditLine // out keeps its first error for Flush
	if csv {
		add = wire.AppendAuditRow
		_, _ = out.WriteString(wire.AuditHeader(months[0].Account))
	}
	block := func(f *archive.File, b *auditlog.Block) {
		_ = b.Each(func(a *license.Audit) bool { // the chain has read them before
			_, err := out.Write(add(out.AvailableBuffer(), f.Account, a))
			return err == nil
		})
	}
	for i, path := range files {
		err := withFile(path, func(from io.Reader) error {
			f, err := archive.Read(from, block)
			if err == nil && (f.Records != months[i].Last || !f.Empty() && f.Hex() != months[i].Head) {
				return errors.New("the file has changed since it was verified")
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return out.Flush()
}

package workstation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// borrower is the client for borrowed seats. Only that has a fingerprint: a tenant that has allowed this
// command's checkouts knows them without one.
func (w *workstation) borrower(stderr io.Writer) (*licenseclient.Client, error) {
	return w.connectAs(stderr, licenseclient.MachineFingerprint("cloudlicenses"))
}

// borrowTime is the value of --for.
type borrowTime time.Duration

// String implements pflag.Value.
func (b *borrowTime) String() string {
	if *b == 0 {
		return ""
	}
	return time.Duration(*b).String()
}

// Type implements pflag.Value.
func (b *borrowTime) Type() string { return "time" }

// Set implements pflag.Value.
func (b *borrowTime) Set(text string) error {
	d, err := cmdutil.ParseDuration(text)
	if err != nil || d < licenseclient.MinBorrow || d > licenseclient.MaxBorrow {
		return errors.New("want 1m to 30d, such as 8h or 7d")
	}
	*b = borrowTime(d)
	return nil
}

// borrowFlags are the flags of borrow and its subcommands.
type borrowFlags struct {
	workstation
	request licenseclient.CheckoutRequest
	span    borrowTime
	output  cmdutil.OutputFormat
}

// runE checks the required flags that a command has, and calls do with a client.
func (f *borrowFlags) runE(do func(*cobra.Command, *licenseclient.Client) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		switch fs := cmd.Flags(); {
		case fs.Lookup("product") != nil && f.request.ProductID == "":
			return cmdutil.Usagef("--product is missing: set the product")
		case fs.Lookup("for") != nil && f.span == 0:
			return cmdutil.Usagef("--for is missing: set the time, such as 8h or 7d")
		case fs.Lookup("count") != nil && f.request.Count < 1:
			return cmdutil.Usagef("--count %d: want 1 or more", f.request.Count)
		}
		client, err := f.borrower(cmd.ErrOrStderr())
		if err != nil {
			return err
		}
		defer client.Close()
		return do(cmd, client)
	}
}

func (f *borrowFlags) asBorrowed(client *licenseclient.Client) string {
	seats, _ := client.BorrowedSeats() // a folder that can't be read proves nothing
	return asBorrowed(seats, f.request.ProductID)
}

// NewBorrowCommand returns the command `borrow`.
func NewBorrowCommand() *cobra.Command {
	var f borrowFlags
	cmd := cmdutil.NewGroup("borrow", "Borrow a license for use without a network",
		`Borrows committed seats for up to 30 days, if the vendor allows it. Until then,
'cloudlicenses run' and programs with a client library start on this machine, for this
user, without asking the server. If the product is borrowed already, that seat is extended.
If the licenses end before the time is up, the seat ends with them, and borrow says so.
For a suite or tokens, borrow each product that you will run.

Nobody else can release a borrowed seat, so return it when you are back. Its proof is in
cloudlicenses/borrowed in your state folder: ~/.local/state, ~/Library/Application Support
or %LOCALAPPDATA%. If that is lost, borrow again with the same --user and API key, and you
get the same seat back.

The exit code is 75 if no seat is free, 77 if the license or the API key doesn't allow it,
and 69 if no server answers.
`+EnvironmentHelp,
		newBorrowListCommand(), newBorrowExtendCommand(), newBorrowReturnCommand())
	cmd.Example = `  cloudlicenses borrow --product davinci-configurator-se --for 7d
  cloudlicenses run --product davinci-configurator-se -- davinci`
	cmd.RunE = f.runE(func(cmd *cobra.Command, client *licenseclient.Client) error {
		if has, err := client.Borrowed(f.request.ProductID); err == nil && (has.User != f.request.User || has.Count != f.request.Count) {
			return fmt.Errorf("%s is borrowed already, with --user %s --count %d: return it first", has.ProductID, has.User, has.Count)
		}
		if other := f.asBorrowed(client); other != f.request.ProductID {
			_, _ = fmt.Fprintf(cmd.ErrOrStderr(), "cloudlicenses: %s is borrowed already; this spelling takes a seat of its own\n", other)
		}
		seat, err := client.Borrow(cmd.Context(), f.request, time.Duration(f.span))
		if err != nil {
			if refusal, ok := errors.AsType[*licenseclient.Error](err); ok && refusal.SeatsURL != "" {
				err = fmt.Errorf("%w\nTo see who has seats: %s", inFlags(err), refusal.SeatsURL)
			}
			return explainCheckout(cmd.Context(), client, &f.request, err)
		}
		if seat.Count != f.request.Count {
			_, _ = fmt.Fprintf(cmd.ErrOrStderr(), "cloudlicenses: this machine had borrowed %s already, with --count %d; for --count %d, return it and borrow again\n",
				seat.ID, seat.Count, f.request.Count)
		}
		tellToBorrowProducts(cmd.Context(), cmd.ErrOrStderr(), client, &f.request)
		return printBorrowed(cmd, f.output, seat)
	})
	f.addTo(cmd)
	addSeatFlags(cmd, &f.request)
	cmd.Flags().StringVar(&f.request.ProductID, "product", "", "product to borrow, spelled as your programs ask for it (required)")
	cmd.Flags().Var(&f.span, "for", "how long to borrow: 1m to 30d (required)")
	f.output.AddTo(cmd.Flags())
	return cmd
}

// tellToBorrowProducts warns if what was borrowed is a suite or tokens: an offline program finds only a seat of its own product.
func tellToBorrowProducts(ctx context.Context, stderr io.Writer, client *licenseclient.Client, request *licenseclient.CheckoutRequest) {
	const mostNamed = 10
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	licenses, _ := licensesFor(ctx, client, request) // it is only a hint
	pools := byProduct(licenses)
	if len(pools) != 1 {
		return
	}
	pool := sumUp(pools[0], today(client))
	if len(pool.Weights) == 0 || !strings.EqualFold(pool.ProductID, request.ProductID) {
		return
	}
	var products []string
	for _, w := range pool.Weights[:min(len(pool.Weights), mostNamed)] {
		products = append(products, w.ProductID)
	}
	if more := len(pool.Weights) - mostNamed; more > 0 {
		products = append(products, fmt.Sprintf("and %d more", more))
	}
	_, _ = fmt.Fprintf(stderr, `cloudlicenses: a borrowed seat of %[1]s doesn't start its products (%[2]s).
Borrow each product that you will run, such as with --product %[3]s. To give this seat back:
  cloudlicenses borrow return --product %[1]s
`, request.ProductID, strings.Join(products, ", "), products[0])
}

func newBorrowListCommand() *cobra.Command {
	var f borrowFlags
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List borrowed licenses and the time that is left",
		Long: `Lists what this machine has borrowed from the tenant, and says why if a seat can't be
used. It needs no network.
` + EnvironmentHelp,
		Example: `  cloudlicenses borrow list`,
		Args:    cmdutil.NoArgs,
		RunE: f.runE(func(cmd *cobra.Command, client *licenseclient.Client) error {
			seats, err := client.BorrowedSeats()
			if err != nil {
				return fmt.Errorf("list borrowed seats: %w", err)
			}
			if len(seats) == 0 {
				tellHostBound(cmd.ErrOrStderr())
			}
			rows := make([]borrowedRow, len(seats))
			for i, seat := range seats {
				rows[i] = describeBorrowed(seat)
			}
			if f.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), rows)
			}
			return borrowedTable(rows...).Print(cmd.OutOrStdout())
		}),
	}
	f.output.AddTo(cmd.Flags())
	return cmd
}

func newBorrowExtendCommand() *cobra.Command {
	var f borrowFlags
	cmd := &cobra.Command{
		Use:   "extend",
		Short: "Borrow a license for longer",
		Long: `Extends a borrowed seat. The time counts from now. The seat's end never moves earlier.
` + EnvironmentHelp,
		Example: `  cloudlicenses borrow extend --product davinci-configurator-se --for 14d`,
		Args:    cmdutil.NoArgs,
		RunE: f.runE(func(cmd *cobra.Command, client *licenseclient.Client) error {
			seat, err := client.Borrowed(f.asBorrowed(client))
			if err == nil {
				err = seat.Extend(cmd.Context(), time.Duration(f.span))
			}
			if err == nil {
				seat, err = client.Borrowed(seat.ProductID) // with the versions of now
			}
			if err != nil {
				return cmdutil.CodedError{Err: fmt.Errorf("extension of %s: %w", f.request.ProductID, explainServer(client, inFlags(err))), Code: exitCodeOf(err)}
			}
			return printBorrowed(cmd, f.output, seat)
		}),
	}
	f.addTo(cmd)
	cmd.Flags().StringVar(&f.request.ProductID, "product", "", "borrowed product (required)")
	cmd.Flags().Var(&f.span, "for", "how long to borrow from now on: 1m to 30d (required)")
	f.output.AddTo(cmd.Flags())
	return cmd
}

func newBorrowReturnCommand() *cobra.Command {
	var f borrowFlags
	cmd := &cobra.Command{
		Use:   "return",
		Short: "Return a borrowed license early",
		Long: `Returns a borrowed seat. It can't be used from then on, even if the server doesn't
answer: in that case run the command again, so that others can have the seat.
` + EnvironmentHelp,
		Example: `  cloudlicenses borrow return --product davinci-configurator-se`,
		Args:    cmdutil.NoArgs,
		RunE: f.runE(func(cmd *cobra.Command, client *licenseclient.Client) error {
			f.request.ProductID = f.asBorrowed(client)
			if err := client.ReturnBorrowed(cmd.Context(), f.request.ProductID); err != nil {
				code, failed := exitCodeOf(err), fmt.Errorf("return of %s: %w", f.request.ProductID, explainServer(client, err))
				if code == cmdutil.ExitNoServer {
					failed = fmt.Errorf("%w\nThe seat can't be used here any more. Run this again when you are online, so that others can have it", failed)
				} else if errors.Is(err, licenseclient.ErrNotBorrowed) {
					tellHostBound(cmd.ErrOrStderr())
					failed = fmt.Errorf("%w\nIf the seat's file is lost, 'cloudlicenses borrow --product %s --for 1m' with the same --user and API key, on the same machine, gets it back. Then return it",
						failed, f.request.ProductID)
				}
				return cmdutil.CodedError{Err: failed, Code: code}
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "The borrowed seat of %s is returned.\n", f.request.ProductID)
			return err
		}),
	}
	f.addTo(cmd)
	cmd.Flags().StringVar(&f.request.ProductID, "product", "", "borrowed product (required)")
	return cmd
}

// returnLease returns any lease by its ID. The proof of a borrowed one must not stay behind.
func returnLease(ctx context.Context, client *licenseclient.Client, id string) (*licenseclient.Receipt, error) {
	seats, _ := client.BorrowedSeats() // a folder that can't be read proves nothing
	for _, seat := range seats {
		if seat.ID == id && id != "" {
			if err := seat.Return(ctx); err != nil {
				return nil, err
			}
		}
	}
	return client.Return(ctx, id) // once more gives the same receipt
}

// borrowedRow is a borrowed seat as it is printed.
type borrowedRow struct {
	LeaseID          string    `json:"lease_id"`
	LicenseID        string    `json:"license_id"`
	ProductID        string    `json:"product_id"`
	User             string    `json:"user"`
	Count            int       `json:"count"`
	ExpiresAt        time.Time `json:"expires_at,omitzero"`
	RemainingSeconds int64     `json:"remaining_seconds"`
	Shortened        bool      `json:"shortened,omitempty"`
	LicenseEndsAt    time.Time `json:"license_ends_at,omitzero"`
	GraceEndsAt      time.Time `json:"grace_ends_at,omitzero"`
	Problem          string    `json:"problem,omitempty"` // why it can't be used
}

func describeBorrowed(seat *licenseclient.BorrowedSeat) borrowedRow {
	row := borrowedRow{LeaseID: seat.ID, LicenseID: seat.LicenseID, ProductID: seat.ProductID, User: seat.User, Count: seat.Count}
	if err := seat.Check(); err != nil {
		row.Problem = whyUnusable(err)
	}
	row.ExpiresAt, row.RemainingSeconds = seat.ExpiresAt(), int64(seat.Remaining()/time.Second)
	end := seat.LicenseEnd()
	row.Shortened, row.LicenseEndsAt, row.GraceEndsAt = seat.Shortened(), end.At, end.GraceEndsAt
	return row
}

// whyUnusable returns the reason of an ErrNotBorrowed.
func whyUnusable(err error) string {
	return strings.TrimPrefix(err.Error(), licenseclient.ErrNotBorrowed.Error()+": ")
}

// printBorrowed prints a seat that has just been borrowed or extended.
func printBorrowed(cmd *cobra.Command, output cmdutil.OutputFormat, seat *licenseclient.BorrowedSeat) error {
	TellEnd(cmd.ErrOrStderr(), seat.ProductID, seat.LicenseEnd())
	if seat.Shortened() {
		TellShortened(cmd.ErrOrStderr(), seat.ID, seat.ProductID, seat.ExpiresAt())
	}
	if seat.Versions != "" {
		_, _ = fmt.Fprintf(cmd.ErrOrStderr(), "cloudlicenses: %s starts only the versions %s\n", seat.ID, seat.Versions)
	}
	tellHostBound(cmd.ErrOrStderr())
	w := cmd.OutOrStdout()
	if output == cmdutil.OutputJSON {
		return cmdutil.PrintJSON(w, describeBorrowed(seat))
	}
	return borrowedTable(describeBorrowed(seat)).Print(w)
}

func borrowedTable(rows ...borrowedRow) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"LEASE", "PRODUCT", "SEATS", "USER", "EXPIRES", "LEFT"}}
	for _, r := range rows {
		if r.Problem != "" {
			t.Add(r.LeaseID, r.ProductID, "", "", "", "none: "+r.Problem)
		} else {
			t.Add(r.LeaseID, r.ProductID, strconv.Itoa(r.Count), r.User, r.ExpiresAt.UTC().Format(time.RFC3339), roughSpan(time.Duration(r.RemainingSeconds)*time.Second))
		}
	}
	return t
}

// roughSpan writes a time in its two largest units, rounded down: 6d23h, 7h59m, 14m, 40s.
func roughSpan(d time.Duration) string {
	switch {
	case d >= cmdutil.Day:
		return fmt.Sprintf("%dd%dh", d/cmdutil.Day, d%cmdutil.Day/time.Hour)
	case d >= time.Hour:
		return fmt.Sprintf("%dh%dm", d/time.Hour, d%time.Hour/time.Minute)
	case d >= time.Minute:
		return fmt.Sprintf("%dm", d/time.Minute)
	}
	return fmt.Sprintf("%ds", d/time.Second)
}

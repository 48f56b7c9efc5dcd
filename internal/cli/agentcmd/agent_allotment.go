package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/agent"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/workstation"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

// controlTimeout bounds a command to the agent that runs.
const controlTimeout = 30 * time.Second

// siteCommand makes cmd one that is given to the running agent of a site.
func siteCommand(cmd *cobra.Command, run func(context.Context, agent.Control, []string) error) *cobra.Command {
	var control agent.Control
	cmd.Flags().StringVar(&control.Dir, "data-dir", "", "folder of the agent, which must be running (required)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if control.Dir == "" {
			return cmdutil.Usagef("--data-dir is missing: set the folder of the agent that runs with --offline")
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), controlTimeout)
		defer cancel()
		return run(ctx, control, args)
	}
	return cmd
}

func checkSiteProduct(product string) error {
	if err := core.ValidateID(product); err != nil {
		return cmdutil.Usagef("--product %q: %s", product, err)
	}
	return nil
}

// readCarried reads a file that was carried in or out.
func readCarried(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, cmdutil.MissingFile("FILE", err)
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, core.MaxBodyBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > core.MaxBodyBytes {
		return nil, fmt.Errorf("%s is larger than 1 MiB, so it is not a file of an agent", path)
	}
	if data, err = textfile.Decode(data); err != nil {
		return nil, fmt.Errorf("%s %w", path, err)
	}
	return data, nil
}

// writeCarried writes such a file, and says what to do with it. None holds a secret.
func writeCarried(cmd *cobra.Command, path string, content []byte, next string) error {
	if err := atomicfile.Write(path, content, files.ModePublic); err != nil {
		return fmt.Errorf("%w; repeat the command to get the file", err)
	}
	_, err := fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s. %s %s\n", path, next, path)
	return err
}

const nextSubmit = "Where the server can be reached, run: cloudlicenses agent submit"

func printAllotments(w io.Writer, allotments []*agent.Allotment) error {
	t := cmdutil.Table{Header: []string{"LEASE", "PRODUCT", "SEATS", "ENDS"}}
	weighted := slices.ContainsFunc(allotments, func(a *agent.Allotment) bool { return a.Pool != "" })
	if weighted {
		t.Header = append(t.Header, "POOL", "UNITS")
	}
	for _, a := range allotments {
		row := []string{a.ID, a.ProductID, strconv.FormatInt(a.Seats, 10), a.EndsAt.Format(time.RFC3339)}
		if weighted {
			row = append(row, cmp.Or(a.Pool, a.ProductID), strconv.FormatInt(cmp.Or(a.Units, a.Seats), 10))
		}
		t.Add(row...)
	}
	return t.Print(w)
}

// tellLimits prints a line for each allotment that ends earlier than was asked for, and one if they are of tokens or a suite.
func tellLimits(stderr io.Writer, allotments []*agent.Allotment) {
	for _, a := range allotments {
		if a.Shortened {
			workstation.TellShortened(stderr, a.ID, a.ProductID, a.EndsAt)
		}
	}
	if i := slices.IndexFunc(allotments, func(a *agent.Allotment) bool { return a.HasWeights }); i >= 0 {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: at a site, seats of %s don't serve the products that have a weight in it: request each of those by itself\n",
			allotments[i].ProductID)
	}
}

func newAgentRequestCommand() *cobra.Command {
	var wish agent.Wish
	var days int64
	var out string
	cmd := &cobra.Command{
		Use:   "request --product P [--seats N]",
		Short: "Write a site's request for seats, or for a refill",
		Long: `Writes a signed request for an allotment. It extends the site's current seats of the
product, and adds more if the site has fewer than --seats.`,
		Example: `  cloudlicenses agent request --data-dir site --product davinci-configurator-se --seats 20 --days 14`,
		Args:    cmdutil.NoArgs,
	}
	hostname, _ := os.Hostname() // without one, --name is required
	cmd.Flags().StringVar(&wish.ProductID, "product", "", "product (required)")
	cmd.Flags().StringVar(&wish.VendorID, "vendor", "", "vendor of the product, if several vendors use the same product ID")
	cmd.Flags().Int64Var(&wish.Seats, "seats", 0, "total number of seats for the site (default: as many as it has)")
	cmd.Flags().Int64Var(&days, "days", 7, "how many days the seats last after the request is submitted; at most the license's max_borrow_days")
	cmd.Flags().StringVar(&wish.Site, "name", hostname, "name of the site, which the server shows as the user")
	cmd.Flags().StringVar(&out, "out", "request.json", "file to write")
	return siteCommand(cmd, func(ctx context.Context, control agent.Control, _ []string) error {
		switch err := checkSiteProduct(wish.ProductID); {
		case err != nil:
			return err
		case wish.Seats < 0 || wish.Seats > core.MaxSeatsPerCheckout:
			return cmdutil.Usagef("--seats %d: want 1 to %d", wish.Seats, core.MaxSeatsPerCheckout)
		case days < 1 || days > core.MaxBorrowDays:
			return cmdutil.Usagef("--days %d: want 1 to %d", days, core.MaxBorrowDays)
		case wish.Site == "" || len(wish.Site) > core.MaxUserLength:
			return cmdutil.Usagef("--name: want 1 to %d bytes", core.MaxUserLength)
		}
		wish.Seconds = days * 86400
		file, err := control.Request(ctx, wish)
		if err != nil {
			return err
		}
		return writeCarried(cmd, out, file, nextSubmit)
	})
}

func newAgentLoadCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "load FILE",
		Short: "Give a site's agent an allotment",
		Long: `Verifies the file that 'agent submit' has written, and grants its seats from then on. Prints
the allotments that the site has of the product.`,
		Example: `  cloudlicenses agent load --data-dir site allotment.json`,
		Args:    cmdutil.ExactArgs(1, "the file of an allotment"),
	}
	return siteCommand(cmd, func(ctx context.Context, control agent.Control, args []string) error {
		file, err := readCarried(args[0])
		if err != nil {
			return err
		}
		held, err := control.Load(ctx, file)
		if err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
		tellLimits(cmd.ErrOrStderr(), held)
		return printAllotments(cmd.OutOrStdout(), held)
	})
}

func newAgentSettleCommand() *cobra.Command {
	var product, out string
	var force bool
	cmd := &cobra.Command{
		Use:   "settle --product P",
		Short: "Give a site's seats up, and write the settlement",
		Long: `Gives up all seats that the site has of a product, for good, and writes a signed settlement
with their usage. Repeating the command writes the same file again.`,
		Example: `  cloudlicenses agent settle --data-dir site --product davinci-configurator-se`,
		Args:    cmdutil.NoArgs,
	}
	cmd.Flags().StringVar(&product, "product", "", "product (required)")
	cmd.Flags().BoolVar(&force, "force", false, "release the seats that are in use")
	cmd.Flags().StringVar(&out, "out", "settlement.json", "file to write")
	return siteCommand(cmd, func(ctx context.Context, control agent.Control, _ []string) error {
		if err := checkSiteProduct(product); err != nil {
			return err
		}
		file, err := control.Settle(ctx, product, force)
		if err != nil {
			return err
		}
		return writeCarried(cmd, out, file, nextSubmit)
	})
}

func newAgentSubmitCommand() *cobra.Command {
	var caFile, out string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "submit FILE",
		Short: "Take a site's request or settlement to the server",
		Long: `Verifies a site's file. For a request, it borrows the seats and writes the allotment. For a
settlement, it returns them and prints their usage. Neither submitting a file again nor a
corrected request takes seats twice. Use the same API key for all requests of a site; a
settlement works with any key of the tenant. A license for named users can't be allotted.

The exit code is 75 if too few seats are free, 77 if the license or the API key doesn't
allow it, and 69 if no server answers.
` + workstation.EnvironmentHelp,
		Example: `  cloudlicenses agent submit request.json --out allotment.json
  cloudlicenses agent submit settlement.json`,
		Args: cmdutil.ExactArgs(1, "the file of a request or a settlement"),
		RunE: func(cmd *cobra.Command, args []string) error {
			submitter, err := newSubmitter(caFile)
			if err != nil {
				return err
			}
			file, err := readCarried(args[0])
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			done, err := submitter.Submit(ctx, file)
			if err != nil {
				err = cmdutil.CodedError{Err: fmt.Errorf("%s: %w", args[0], err), Code: submitExitCode(err)}
			}
			return errors.Join(err, printSubmitted(cmd, done, out))
		},
	}
	cmd.Flags().StringVar(&out, "out", "allotment.json", "file to write for a request")
	cmd.Flags().StringVar(&caFile, "ca-file", "", "CA certificate of a cluster with its own CA: ca.crt from 'cert create-ca'")
	cmd.Flags().DurationVar(&timeout, "timeout", licenseclient.DefaultTimeout, "time limit for requests, including retries")
	return cmd
}

func newSubmitter(caFile string) (s agent.Submitter, err error) {
	settings, err := workstation.Settings()
	if err != nil {
		return s, err
	}
	if s.Server, err = agent.ParseServerURL(settings.ServerURL); err != nil {
		return s, cmdutil.Usagef("%s: %s", licenseclient.EnvServerURL, err)
	}
	s.APIKey = settings.APIKey
	s.Hostname, _ = os.Hostname() // most keys need none
	s.Transport, err = serverTransport(caFile)
	return s, err
}

func submitExitCode(err error) int {
	var refusal *agent.Refusal
	switch {
	case !errors.As(err, &refusal):
		return cmdutil.ExitFailed
	case refusal.Code.NoSeat() || refusal.Code == core.RateLimited:
		return cmdutil.ExitNoSeat
	case refusal.Status >= http.StatusInternalServerError:
		return cmdutil.ExitNoServer
	}
	return cmdutil.ExitForbidden
}

// printSubmitted shows what has succeeded, which may be a part: those seats are the site's too.
func printSubmitted(cmd *cobra.Command, done agent.Submitted, out string) error {
	if len(done.Allotments) == 0 {
		return nil
	}
	if err := printAllotments(cmd.OutOrStdout(), done.Allotments); err != nil {
		return err
	}
	if done.Settlement == nil {
		tellLimits(cmd.ErrOrStderr(), done.Allotments)
		return writeCarried(cmd, out, done.File, "At the site, run: cloudlicenses agent load --data-dir DIR")
	}
	usage := done.Settlement.Usage
	_, err := fmt.Fprintf(cmd.OutOrStdout(), "Returned. From %s to %s: checkouts %d, most seats at once %d, seat hours %.1f\n",
		usage.Since.Format(time.RFC3339), done.Settlement.SettledAt.Format(time.RFC3339), usage.Checkouts, usage.PeakSeats, float64(usage.SeatSeconds)/3600)
	return err
}

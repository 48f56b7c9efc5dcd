package workstation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

const statusHelp = `Lists the tenant's products: how many committed seats each has, how many seats are in use,
how many committed ones are free, how much of the overage is taken, how many checkouts
wait, and the last day of the term. Below are the products that draw on one of these pools:
how many units one seat takes, and how many seats fit into the free units.

With --product, it also lists who holds seats of that product with this API key, and says
whether a checkout with these flags would be granted now, and if not, why. That takes no
seat and costs nothing. The exit code is then the checkout's: 0 if it would be granted, 75
if no seat is free, and 77 if the license or the API key doesn't allow it. It is 69 if no
server answers or the key's requests_per_hour are used up, and 1 if an agent answers,
since that can't preview a checkout.
`

// NewStatusCommand returns the command `status`.
func NewStatusCommand() *cobra.Command {
	var w workstation
	var request licenseclient.CheckoutRequest
	var products []string
	var output cmdutil.OutputFormat
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show products, free seats, and whether you would get one",
		Long:  statusHelp + productsHelp + EnvironmentHelp,
		Example: `  cloudlicenses status
  cloudlicenses status --product davinci-configurator-se
  cloudlicenses status --product solver --count 8 --no-overage --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkStatusFlags(cmd.Flags(), &request, products); err != nil {
				return err
			}
			client, err := w.connect(cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			defer client.Close()
			var s status
			if s.Products, err = productsOf(cmd.Context(), client, &request); err != nil {
				return unanswered(cmdutil.CodedError{Err: fmt.Errorf("list licenses: %w", explainServer(client, err)), Code: exitCodeOf(err)})
			}
			if len(s.Products) == 0 && request.VendorID != "" && request.ProductID == "" {
				return fmt.Errorf("the tenant has no license of the vendor %q", request.VendorID)
			}
			var verdict error
			if request.ProductID != "" {
				s.Checkout, verdict = preview(cmd.Context(), client, &request)
			}
			if output == cmdutil.OutputJSON {
				return cmp.Or(cmdutil.PrintJSON(cmd.OutOrStdout(), s), verdict)
			}
			return cmp.Or(s.print(cmd.OutOrStdout(), &request, client.ServerURL()), verdict)
		},
	}
	w.addTo(cmd)
	cmd.Flags().StringArrayVar(&products, "product", nil, "show only the product with this `ID`, its holders, and whether a checkout would be granted; can be repeated")
	addSeatFlags(cmd, &request)
	addChoiceFlags(cmd, &request)
	output.AddTo(cmd.Flags())
	return cmd
}

// unanswered keeps a limit on the questions of status from passing for a lack of seats.
func unanswered(err error) error {
	if errors.Is(err, licenseclient.ErrRateLimited) {
		return cmdutil.CodedError{Err: err, Code: cmdutil.ExitNoServer}
	}
	return err
}

func checkStatusFlags(fs *pflag.FlagSet, request *licenseclient.CheckoutRequest, products []string) error {
	if err := setProducts(fs, request, products); err != nil {
		return err
	}
	for _, name := range []string{"user", "count", "app-version", "project", "fallback", "no-overage"} {
		if request.ProductID == "" && fs.Changed(name) {
			return cmdutil.Usagef("--%s describes a checkout: set --product too", name)
		}
	}
	if request.Count < 1 {
		return cmdutil.Usagef("--count %d: want 1 or more", request.Count)
	}
	return nil
}

// status is what the command prints.
type status struct {
	Products []*productStatus       `json:"products"`
	Checkout *licenseclient.Preview `json:"checkout,omitempty"`
}

// productStatus sums up the licenses of a vendor's product.
type productStatus struct {
	ProductID    string `json:"product_id"`
	VendorID     string `json:"vendor_id"`
	ProductName  string `json:"product_name"`
	Status       string `json:"status"`         // active, not_started, or that of its latest license
	Seats        int    `json:"seats"`          // committed
	InUse        int    `json:"in_use"`         // overage included
	Free         int    `json:"free"`           // committed, and neither held nor reserved
	Held         int    `json:"held,omitempty"` // for the queue, or lingering
	MaxOverage   int    `json:"max_overage"`
	OverageInUse int    `json:"overage_in_use"`
	Waiting      int    `json:"waiting"`
	StartDate    string `json:"start_date"`
	EndDate      string `json:"end_date,omitempty"` // of the last successor, in any pool; empty: open-ended

	Weights []weightStatus            `json:"weights,omitempty"` // with --product, only of those that are named
	Holders []licenseclient.LeaseInfo `json:"holders,omitzero"`  // only with --product
}

// weightStatus is a product that draws on another's pool.
type weightStatus struct {
	ProductID string `json:"product_id"`
	Units     int    `json:"units"`
	Free      int    `json:"free"` // its own seats
}

// addWeights adds those of a license in force. Of two for a product the lower counts.
func (p *productStatus) addWeights(l *licenseclient.LicenseInfo) {
	for _, w := range weightsOf(l) {
		i, found := slices.BinarySearchFunc(p.Weights, w.ProductID, func(has weightStatus, id string) int { return cmp.Compare(has.ProductID, id) })
		if !found {
			p.Weights = slices.Insert(p.Weights, i, weightStatus{ProductID: w.ProductID, Units: w.Units})
		}
		p.Weights[i].Units = max(1, min(p.Weights[i].Units, w.Units))
	}
}

// isNamed reports whether a request names the product, or has it as a fallback.
func (w *weightStatus) isNamed(request *licenseclient.CheckoutRequest) bool {
	return slices.ContainsFunc(append(productIDs(request), request.Fallbacks...), func(name string) bool { return strings.EqualFold(name, w.ProductID) })
}

// seatsFor returns how many of the pool's seats a request for one product takes.
func (p *productStatus) seatsFor(request *licenseclient.CheckoutRequest) int {
	for _, w := range p.Weights {
		if w.isNamed(request) && !strings.EqualFold(p.ProductID, request.ProductID) {
			return w.Units * request.Count
		}
	}
	return request.Count
}

const (
	statusActive     = "active"
	statusNotStarted = "not_started"
)

// productsOf reads the products that a request is about: all, or those that it names, with their holders.
func productsOf(ctx context.Context, client *licenseclient.Client, request *licenseclient.CheckoutRequest) ([]*productStatus, error) {
	licenses, err := licensesFor(ctx, client, request)
	if err != nil {
		return nil, err
	}
	products := []*productStatus{}
	pools := byProduct(licenses) // first, since it sorts them
	serving := byServed(licenses)
	for _, own := range pools {
		p := sumUp(own, today(client))
		if request.ProductID != "" {
			p.Weights = slices.DeleteFunc(p.Weights, func(w weightStatus) bool { return !w.isNamed(request) })
			if p.Holders, err = holdersOf(ctx, client, own); err != nil {
				return nil, err
			}
		}
		p.followEnd(serving, today(client))
		products = append(products, p)
	}
	return products, nil
}

// today is the day by which the server has just judged the licenses; a workstation's clock may be wrong.
func today(client *licenseclient.Client) string { return client.ListedAt().UTC().Format(time.DateOnly) }

// byProduct returns the licenses of each vendor's product, in order of their start.
func byProduct(licenses []licenseclient.LicenseInfo) (products [][]licenseclient.LicenseInfo) {
	slices.SortFunc(licenses, func(a, b licenseclient.LicenseInfo) int {
		return cmp.Or(cmp.Compare(a.ProductID, b.ProductID), cmp.Compare(a.VendorID, b.VendorID), cmp.Compare(a.StartDate, b.StartDate), cmp.Compare(a.LicenseID, b.LicenseID))
	})
	for i, l := range licenses {
		if i == 0 || l.ProductID != licenses[i-1].ProductID || l.VendorID != licenses[i-1].VendorID {
			products = append(products, nil)
		}
		products[len(products)-1] = append(products[len(products)-1], l)
	}
	return products
}

// licensesFor reads the licenses of the pools that may serve a request; all, if it names no product.
func licensesFor(ctx context.Context, client *licenseclient.Client, request *licenseclient.CheckoutRequest) ([]licenseclient.LicenseInfo, error) {
	found := map[string]licenseclient.LicenseInfo{}
	for i, name := range slices.Concat(productIDs(request), request.Fallbacks) {
		list, some := client.LicensesOf(ctx, name), false
		if name == "" {
			list = client.Licenses(ctx)
		}
		for l, err := range list {
			if err != nil {
				return nil, err
			}
			found[l.LicenseID], some = l, true
		}
		if i <= len(request.With) || some {
			continue
		}
		if l, err := client.License(ctx, name); err == nil { // a fallback may name a license
			found[l.LicenseID] = *l
		} else if !errors.Is(err, licenseclient.ErrNotFound) {
			return nil, err
		}
	}
	if request.ProductID != "" {
		if err := completePools(ctx, client, found); err != nil {
			return nil, err
		}
	}
	maps.DeleteFunc(found, func(_ string, l licenseclient.LicenseInfo) bool {
		return request.VendorID != "" && request.VendorID != l.VendorID
	})
	return slices.Collect(maps.Values(found)), nil
}

// completePools adds the other licenses of pools that have weights: an add-on doesn't repeat those.
func completePools(ctx context.Context, client *licenseclient.Client, found map[string]licenseclient.LicenseInfo) error {
	for _, pool := range byProduct(slices.Collect(maps.Values(found))) {
		if !slices.ContainsFunc(pool, func(l licenseclient.LicenseInfo) bool { return l.Weights != nil }) {
			continue
		}
		for l, err := range client.LicensesOf(ctx, pool[0].ProductID) {
			if err != nil {
				return err
			}
			if l.ProductID == pool[0].ProductID && l.VendorID == pool[0].VendorID {
				found[l.LicenseID] = l
			}
		}
	}
	return nil
}

func holdersOf(ctx context.Context, client *licenseclient.Client, licenses []licenseclient.LicenseInfo) ([]licenseclient.LeaseInfo, error) {
	holders, seen := []licenseclient.LeaseInfo{}, map[string]bool{} // a lease may have seats of several licenses
	for _, l := range licenses {
		if l.InUse == 0 {
			continue
		}
		for lease, err := range client.Leases(ctx, licenseclient.LeaseFilter{LicenseID: l.LicenseID}) {
			if err != nil {
				return nil, err
			}
			if !seen[lease.LeaseID] {
				holders, seen[lease.LeaseID] = append(holders, lease), true
			}
		}
	}
	return holders, nil
}

// sumUp sums up the licenses of a product, which are in order of their start.
func sumUp(licenses []licenseclient.LicenseInfo, today string) *productStatus {
	last := licenses[len(licenses)-1]
	p := &productStatus{ProductID: last.ProductID, VendorID: last.VendorID, ProductName: last.ProductName, Status: last.Status, StartDate: last.StartDate, EndDate: last.EndDate}
	if last.Status == "provisioned" {
		p.Status = "expired" // unless a license below says otherwise
	}
	for _, l := range licenses {
		p.InUse, p.OverageInUse, p.Waiting = p.InUse+l.InUse, p.OverageInUse+l.OverageInUse, max(p.Waiting, l.Waiting)
		p.Held += l.Held
		p.Free -= l.CommitInUse + l.Held + l.Reserved // also of a license that has ended
		if l.Status != "provisioned" || l.EndDate != "" && l.EndDate < today {
			continue
		}
		begun := l.StartDate <= today
		if begun {
			p.Seats, p.MaxOverage = p.Seats+l.CommitQty, p.MaxOverage+min(l.MaxOverage, l.TotalLicenses-l.CommitQty)
			p.addWeights(&l)
		}
		switch first := p.Status != statusActive && p.Status != statusNotStarted; {
		case first && begun:
			p.Status, p.StartDate, p.EndDate = statusActive, l.StartDate, l.EndDate
		case first:
			p.Status, p.StartDate, p.EndDate = statusNotStarted, l.StartDate, l.EndDate
		case p.EndDate != "" && startOfDay(l.StartDate) <= endOfDay(p.EndDate) && (l.EndDate == "" || l.EndDate > p.EndDate):
			p.EndDate = l.EndDate
		}
	}
	p.Free = max(0, p.Free+p.Seats)
	for i, w := range p.Weights {
		p.Weights[i].Free = p.Free / w.Units
	}
	return p
}

// preview returns what a checkout would get, and an error with that checkout's exit code.
func preview(ctx context.Context, client *licenseclient.Client, request *licenseclient.CheckoutRequest) (*licenseclient.Preview, error) {
	p, err := client.Preview(ctx, *request)
	switch {
	case errors.Is(err, licenseclient.ErrMethodNotAllowed):
		return nil, fmt.Errorf("%s can't tell whether a checkout would be granted: it is an agent", client.ServerURL())
	case err != nil:
		return nil, unanswered(explainCheckout(ctx, client, request, err))
	case p.Granted:
		return p, nil
	}
	if p.Detail = flagWords.Replace(p.Detail); p.Reason == licenseclient.ErrProductNotFound {
		p.Detail += suggestProduct(ctx, client, cmp.Or(p.ProductID, request.ProductID))
	}
	return p, cmdutil.ExitError{Code: exitCodeOf(&licenseclient.Error{Code: p.Reason})}
}

func (s *status) print(w io.Writer, request *licenseclient.CheckoutRequest, server string) error {
	products := cmdutil.Table{Header: []string{"PRODUCT", "VENDOR", "STATUS", "SEATS", "USED", "FREE", "OVERAGE", "WAITING", "ENDS", "HELD"}}
	weights := cmdutil.Table{Header: []string{"PRODUCT", "POOL", "UNITS", "FREE"}}
	holders := cmdutil.Table{Header: []string{"LEASE", "PRODUCT", "USER", "HOSTNAME", "SEATS", "SINCE", "UNITS"}}
	others := 0
	for _, p := range s.Products {
		products.Add(p.ProductID, p.VendorID, p.Status, strconv.Itoa(p.Seats), strconv.Itoa(p.InUse), strconv.Itoa(p.Free),
			fmt.Sprintf("%d/%d", p.OverageInUse, p.MaxOverage), strconv.Itoa(p.Waiting), p.EndDate, strings.TrimPrefix(strconv.Itoa(p.Held), "0"))
		for _, weight := range p.Weights {
			weights.Add(weight.ProductID, p.ProductID, strconv.Itoa(weight.Units), strconv.Itoa(weight.Free))
		}
		for _, l := range p.Holders {
			holders.Add(l.LeaseID, l.ProductID, l.User, l.Hostname, strconv.Itoa(l.Count), utc(l.IssuedAt), unitsText(l.Units, l.PoolProductID))
			others -= cmp.Or(l.Units, l.Count) - l.SharedCount
		}
		others += p.InUse
	}
	var out strings.Builder // which never fails
	if len(products.Rows) > 0 || request.ProductID == "" {
		_ = withoutEmpty(&products, "HELD").Print(&out)
	}
	for _, t := range []*cmdutil.Table{&weights, withoutEmpty(&holders, "UNITS")} {
		if len(t.Rows) > 0 {
			out.WriteString("\n")
			_ = t.Print(&out)
		}
	}
	if others > 0 && request.ProductID != "" {
		page := "the portal's Products page"
		if s.Checkout != nil { // an agent has no preview, and no portal
			page = server + "/products"
		}
		fmt.Fprintf(&out, "\nOther API keys hold %s. To see who, open %s\n", seatsText(others), page)
	}
	if s.Checkout != nil {
		fmt.Fprintf(&out, "\n%s\n", verdictOf(s.Checkout, *request, len(weights.Rows) > 0))
	}
	_, err := io.WriteString(w, strings.TrimPrefix(out.String(), "\n"))
	return err
}

// verdictOf puts a preview in words.
func verdictOf(p *licenseclient.Preview, request licenseclient.CheckoutRequest, weighted bool) string {
	request.ProductID = cmp.Or(p.ProductID, request.ProductID)
	seats := strings.Join(eachProduct(&request, func(id string, count int) string { return seatsText(count) + " of " + id }), " and ")
	switch {
	case !p.Granted:
		return fmt.Sprintf("%s would not get %s: %s (%s)", request.User, seats, p.Detail, p.Reason)
	case p.OverageCount == 0:
		return fmt.Sprintf("%s would get %s.", request.User, seats)
	case weighted || len(request.With) > 0: // its count is not in seats of one product
		return fmt.Sprintf("%s would get %s, with overage, which can cost extra.", request.User, seats)
	}
	return fmt.Sprintf("%s would get %s, %d as overage, which can cost extra.", request.User, seats, p.OverageCount)
}

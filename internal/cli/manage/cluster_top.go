package manage

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// topRows is how many tenants are shown on a terminal.
const topRows = 20

func newClusterTopCommand() *cobra.Command {
	op := &operator{}
	var once bool
	var order string
	var every time.Duration
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Show which tenants cause the load, and who is refused",
		Long: `Shows the requests of the last seconds by tenant, from all nodes together: how many,
how many of them were refused and why, and how long answers took. On a terminal the
table is refreshed until Ctrl-C.

Requests without a tenant that exists are in the row "(none)".
` + operatorEnvironment,
		Example: `  cloudlicenses cluster top
  cloudlicenses cluster top --sort refused
  cloudlicenses cluster top --output json | jq '.tenants[0]'`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			compare := topOrders[order]
			switch {
			case compare == nil:
				return cmdutil.Usagef("--sort %q: want %s", order, strings.Join(slices.Sorted(maps.Keys(topOrders)), ", "))
			case every < 100*time.Millisecond:
				return cmdutil.Usagef("--interval %s: want 100ms or more", every)
			}
			if err := op.connect(); err != nil {
				return err
			}
			screen, isFile := cmd.OutOrStdout().(*os.File)
			if once || op.output == cmdutil.OutputJSON || !isFile || !isatty.IsTerminal(screen.Fd()) {
				seen, err := op.top(cmd.Context(), compare)
				if err != nil {
					return err
				}
				if op.output == cmdutil.OutputJSON {
					return cmdutil.PrintJSON(cmd.OutOrStdout(), seen)
				}
				return seen.print(cmd.OutOrStdout(), len(seen.Tenants))
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			return op.watchTop(ctx, screen, every, compare)
		},
	}
	op.addTo(cmd)
	cmd.Flags().BoolVar(&once, "once", false, "print the table once, also on a terminal")
	cmd.Flags().StringVar(&order, "sort", "requests", "column to sort the tenants by, highest first: requests, refused or slowest")
	cmd.Flags().DurationVar(&every, "interval", 2*time.Second, "how often to refresh the table")
	return cmd
}

// topView is what tenants have asked of a cluster in the last seconds.
type topView struct {
	Nodes    []string          `json:"nodes"`             // that have answered
	Missing  map[string]string `json:"missing,omitempty"` // why others have not
	Requests figure            `json:"requests_per_second"`
	Refused  figure            `json:"refused_per_second"`
	Tenants  []*topTenant      `json:"tenants"`
}

type topTenant struct {
	Tenant   string               `json:"tenant_id,omitempty"`
	Requests figure               `json:"requests_per_second"`
	Refused  figure               `json:"refused_per_second"`
	Codes    map[core.Code]figure `json:"refused_by_code"` // per second
	Address  string               `json:"refused_ip_address,omitempty"`
	Mean     figure               `json:"mean_ms"`
	Slowest  figure               `json:"slowest_ms"`
}

// figure is a number that is printed with two decimals in JSON.
type figure float64

// MarshalJSON implements json.Marshaler.
func (f figure) MarshalJSON() ([]byte, error) {
	return strconv.AppendFloat(nil, math.Round(float64(f)*100)/100, 'f', -1, 64), nil
}

var topOrders = map[string]func(a, b *topTenant) int{
	"requests": func(a, b *topTenant) int { return cmp.Compare(b.Requests, a.Requests) },
	"refused":  func(a, b *topTenant) int { return cmp.Compare(b.Refused, a.Refused) },
	"slowest":  func(a, b *topTenant) int { return cmp.Compare(b.Slowest, a.Slowest) },
}

// top asks all nodes and adds up their answers.
func (o *operator) top(ctx context.Context, compare func(a, b *topTenant) int) (*topView, error) {
	cluster, err := o.once().Cluster(ctx)
	if err != nil {
		return nil, err
	}
	status := clusterStatus{Cluster: cluster}
	view := &topView{Missing: map[string]string{}, Tenants: []*topTenant{}}
	for _, n := range status.Nodes {
		if n.State != "alive" {
			view.Missing[n.ID] = n.State
		}
	}
	ctx, cancel := context.WithTimeout(ctx, nodePatience)
	defer cancel()
	var mu sync.Mutex
	tenants := map[string]*topTenant{}
	o.eachNode(ctx, status.alive(), func(its *operator, node string) {
		seen, err := its.once().Traffic(ctx)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			view.Missing[node] = err.Error()
			return
		}
		view.Nodes = append(view.Nodes, node)
		view.add(&seen, tenants)
	})
	slices.Sort(view.Nodes)
	for _, t := range tenants {
		view.Tenants = append(view.Tenants, t)
	}
	slices.SortFunc(view.Tenants, func(a, b *topTenant) int {
		return cmp.Or(compare(a, b), topOrders["requests"](a, b), cmp.Compare(a.Tenant, b.Tenant))
	})
	return view, nil
}

// add adds what one node has seen.
func (v *topView) add(seen *mgmt.Traffic, tenants map[string]*topTenant) {
	for _, item := range seen.Items {
		t := tenants[item.TenantID]
		if t == nil {
			t = &topTenant{Tenant: item.TenantID, Codes: map[core.Code]figure{}}
			tenants[item.TenantID] = t
		}
		requests := figure(float64(item.Requests) / seen.Seconds)
		t.Mean = (t.Mean*t.Requests + figure(item.MeanMs)*requests) / (t.Requests + requests)
		t.Requests += requests
		v.Requests += requests
		t.Slowest = max(t.Slowest, figure(item.SlowestMs))
		t.Address = cmp.Or(item.RefusedIPAddress, t.Address)
		for code, count := range item.Refused {
			refused := figure(float64(count) / seen.Seconds)
			t.Codes[core.Code(code)] += refused
			t.Refused += refused
			v.Refused += refused
		}
	}
}

// print prints the first rows.
func (v *topView) print(w io.Writer, rows int) error {
	var line strings.Builder
	fmt.Fprintf(&line, "Requests a second: %s, refused: %s.", rate(v.Requests), rate(v.Refused))
	for _, t := range v.Tenants {
		if t.Requests > v.Requests/2 && len(v.Tenants) > 1 {
			fmt.Fprintf(&line, " %.0f %% are of %s.", 100*t.Requests/v.Requests, t.name())
		}
	}
	for _, node := range slices.Sorted(maps.Keys(v.Missing)) {
		fmt.Fprintf(&line, "\nWithout %s: %s", node, v.Missing[node])
	}
	if _, err := fmt.Fprintln(w, line.String()+"\n"); err != nil {
		return err
	}
	shown := cmdutil.Table{Header: []string{"TENANT", "REQUESTS/S", "REFUSED/S", "MEAN", "SLOWEST", "LAST REFUSED", "REFUSED FOR"}}
	for _, t := range v.Tenants[:min(rows, len(v.Tenants))] {
		shown.Add(t.name(), rate(t.Requests), rate(t.Refused), latency(t.Mean), latency(t.Slowest), t.Address, t.why())
	}
	if err := shown.Print(w); err != nil || len(v.Tenants) <= rows {
		return err
	}
	_, err := fmt.Fprintf(w, "… and %d more; --once lists all.\n", len(v.Tenants)-rows)
	return err
}

func (t *topTenant) name() string { return cmp.Or(t.Tenant, "(none)") }

// why lists for what requests were refused, the most frequent first.
func (t *topTenant) why() string {
	codes := slices.SortedFunc(maps.Keys(t.Codes), func(a, b core.Code) int {
		return cmp.Or(cmp.Compare(t.Codes[b], t.Codes[a]), cmp.Compare(a, b))
	})
	parts := make([]string, len(codes))
	for i, code := range codes {
		parts[i] = fmt.Sprintf("%s:%s", code, rate(t.Codes[code]))
	}
	return strings.Join(parts, ",")
}

// rate formats a number of events a second.
func rate(f figure) string {
	perSecond := float64(f)
	if perSecond > 0 && perSecond < 10 {
		return strconv.FormatFloat(max(perSecond, .1), 'f', 1, 64)
	}
	return strconv.FormatFloat(perSecond, 'f', 0, 64)
}

func latency(millis figure) string {
	return strconv.FormatFloat(float64(millis), 'f', 1, 64) + "ms"
}

// Control sequences of terminals (ECMA-48, and DEC's private mode 7).
const (
	clearScreen = "\x1b[H\x1b[J"
	cutLines    = "\x1b[?7l"
	wrapLines   = "\x1b[?7h"
)

// watchTop shows the table until ctx ends. The cluster may be in trouble, so only the first
// failure ends it.
func (o *operator) watchTop(ctx context.Context, screen io.Writer, every time.Duration, compare func(a, b *topTenant) int) error {
	next := time.NewTicker(every)
	defer next.Stop()
	for first := true; ; first = false {
		view, err := o.top(ctx, compare)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && first:
			return err
		}
		var drawn bytes.Buffer
		drawn.WriteString(clearScreen + cutLines)
		if err != nil {
			fmt.Fprintln(&drawn, err)
		} else if err := view.print(&drawn, topRows); err != nil {
			return err
		}
		drawn.WriteString(wrapLines)
		if _, err := screen.Write(drawn.Bytes()); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-next.C:
		}
	}
}

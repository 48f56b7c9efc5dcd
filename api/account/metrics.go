package account

import (
	"bytes"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The metrics about products come from the groups' state, not from requests that a node has seen.
// They survive restarts, and cost a checkout nothing. Their counters begin anew with each month.

// metricsRoutes returns the routes at which tenants and vendors scrape their own part.
func (s *Service) metricsRoutes() []edge.Route {
	const path, scope = "/api/v1/metrics", core.ScopeMetrics
	return []edge.Route{
		{Method: "GET", Path: path, Name: "metrics", On: edge.OnTenant, Scope: scope, Handle: serveMetrics},
		{Method: "GET", Path: path, Name: "vendor_metrics", On: edge.OnVendors, Scope: scope, Action: core.ActViewCosts, Handle: s.serveVendorMetrics},
	}
}

func productDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("cloudlicenses_"+name, help, append([]string{"tenant", "vendor", "product"}, labels...), nil)
}

var (
	descSeats       = productDesc("seats", "Seats that may be in use at once, overage included.")
	descCommitted   = productDesc("seats_committed", "Seats that the commit fee covers.")
	descInUse       = productDesc("seats_in_use", "Seats in use, by type (commit, overage).", "type")
	descWaiting     = productDesc("checkouts_waiting", "Checkouts in the queue.")
	descCheckouts   = productDesc("checkouts_total", "Checkouts granted in this month, by type (commit, overage).", "type")
	descRefusals    = productDesc("refusals_total", "Checkouts refused in this month, by reason (no_seat, other).", "reason")
	descOverageUses = productDesc("month_overage_uses", "Overage uses to be billed for this month.")
	descOverageCost = productDesc("month_overage_cost", "Cost of this month's overage, in units of the currency.", "currency")
	descOmitted     = prometheus.NewDesc("cloudlicenses_products_omitted", "Products left out because there are too many; they were asked for least.", nil, nil)
)

// useMetrics is a prometheus.Collector of the use of products.
type useMetrics struct {
	read  func() *license.UsePage
	costs bool
}

// Describe implements prometheus.Collector. It describes nothing, since there may be no product.
func (useMetrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (m useMetrics) Collect(c chan<- prometheus.Metric) {
	page := m.read()
	c <- prometheus.MustNewConstMetric(descOmitted, prometheus.GaugeValue, float64(page.Omitted))
	seen := make(map[[3]string]bool, len(page.Items))
	for i := range page.Items {
		u := &page.Items[i]
		product := [3]string{string(u.TenantID), string(u.VendorID), string(u.ProductID)}
		if seen[product] { // its tenant moved between the answers of two groups
			continue
		}
		seen[product] = true
		put := func(d *prometheus.Desc, kind prometheus.ValueType, value float64, labels ...string) {
			c <- prometheus.MustNewConstMetric(d, kind, value, slices.Concat(product[:], labels)...)
		}
		const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
		put(descSeats, gauge, float64(u.Total))
		put(descCommitted, gauge, float64(u.CommitQty))
		put(descInUse, gauge, float64(u.CommitInUse), "commit")
		put(descInUse, gauge, float64(u.OverageInUse), "overage")
		put(descWaiting, gauge, float64(u.Waiting))
		put(descCheckouts, counter, float64(u.CommitCheckouts), "commit")
		put(descCheckouts, counter, float64(u.OverageCheckouts), "overage")
		put(descRefusals, counter, float64(u.NoSeat), "no_seat")
		put(descRefusals, counter, float64(u.OtherRefusals), "other")
		put(descOverageUses, gauge, float64(u.OverageUses))
		if !m.costs {
			continue
		}
		for _, cost := range u.OverageCosts {
			amount, _ := strconv.ParseFloat(core.Money{Minor: cost.Minor, Currency: cost.Currency}.String(), 64) // always a number
			put(descOverageCost, gauge, amount, string(cost.Currency))
		}
	}
}

// scrapeTimeout bounds how long a scrape of a node waits for its groups.
const scrapeTimeout = 2 * time.Second

// useOfLedGroups reads the groups that this node leads, so that the sum over all nodes is the
// cluster's. A group that can't answer is left out.
func (s *Service) useOfLedGroups(ctx context.Context) *license.UsePage {
	ctx, cancel := context.WithTimeout(ctx, scrapeTimeout)
	defer cancel()
	all := &license.UsePage{}
	ask := &license.SumUse{Access: license.Access{NowMillis: s.cfg.Shard.Now().UnixMilli()}, UsedOnly: true, Limit: core.MaxNodeMetricsProducts}
	for group := range s.cfg.Node.Placement() {
		if !s.cfg.Node.Leads(group) {
			continue
		}
		if page, _, err := shard.ReadGroup(ctx, s.cfg.Shard, group, license.QueryUse, ask, shard.ReadOptions{}); err == nil {
			all.Items, all.Omitted = append(all.Items, page.Items...), all.Omitted+page.Omitted
		}
	}
	all.Keep(core.MaxNodeMetricsProducts)
	return all
}

// Scrapes may reach any node. One that lags would set counters back, which Prometheus takes for a
// restart from zero; so leaders answer them.
var scrapeOptions = shard.ReadOptions{Linearizable: true}

// serveMetrics handles GET /api/v1/metrics on a tenant's host.
func serveMetrics(c *edge.Call) {
	ask := &license.SumUse{Access: c.Access(), Limit: core.MaxMetricsProducts}
	page, fresh, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryUse, ask, scrapeOptions)
	if c.Admitted(&fresh, err, page.Layer, &page.Rate) {
		sendMetrics(c, page)
	}
}

// serveVendorMetrics handles GET /api/v1/metrics on the vendors' host.
func (s *Service) serveVendorMetrics(c *edge.Call) {
	all, r := &license.UsePage{}, c.Shard.NewReader(scrapeOptions)
	ask := &license.SumUse{Access: license.Access{NowMillis: c.Shard.Now().UnixMilli()}, VendorID: c.Vendor, Limit: core.MaxMetricsProducts}
	for group := range s.cfg.Node.Placement() {
		page, err := shard.FromGroup(c.Context(), r, group, license.QueryUse, ask)
		if err != nil {
			c.Fail(err)
			return
		}
		all.Items, all.Omitted = append(all.Items, page.Items...), all.Omitted+page.Omitted
	}
	all.Keep(core.MaxMetricsProducts)
	fresh := r.Freshness()
	c.Fresh(&fresh)
	sendMetrics(c, all)
}

// sendMetrics replies in Prometheus' text format.
func sendMetrics(c *edge.Call, page *license.UsePage) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(useMetrics{read: func() *license.UsePage { return page }, costs: true})
	families, err := registry.Gather()
	text := bytes.NewBuffer(c.Out[:0])
	for i := 0; i < len(families) && err == nil; i++ {
		_, err = expfmt.MetricFamilyToText(text, families[i])
	}
	if err != nil {
		c.Fail(err)
		return
	}
	c.Out = text.Bytes()
	c.Reply(fasthttp.StatusOK)
	c.HTTP.Response.Header.SetContentType(string(expfmt.NewFormat(expfmt.TypeTextPlain)))
}

// NodeMetrics returns a collector of the products' use in the groups that this node leads. It reads until ctx ends.
func (s *Service) NodeMetrics(ctx context.Context) prometheus.Collector {
	return useMetrics{read: func() *license.UsePage { return s.useOfLedGroups(ctx) }}
}

package account

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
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

// productMetric is a metric with the labels tenant, vendor and product, and perhaps one more.
type productMetric struct {
	name, help string
	label      string
	samples    func(u *license.ProductUse, put putSample)
}

type putSample = func(label string, value float64)

// productMetrics are in the order of their names. Those that end in _total are counters.
var productMetrics = []productMetric{
	{"checkouts_total", "Checkouts granted in this month, by type (commit, overage).", "type", func(u *license.ProductUse, put putSample) {
		put("commit", float64(u.CommitCheckouts))
		put("overage", float64(u.OverageCheckouts))
	}},
	{"checkouts_waiting", "Checkouts in the queue.", "", func(u *license.ProductUse, put putSample) { put("", float64(u.Waiting)) }},
	{"licenses_end_timestamp_seconds", "When the licenses and their successors end; +Inf if they renew or are open-ended.", "", func(u *license.ProductUse, put putSample) {
		if u.EndMillis == core.NoEnd {
			put("", math.Inf(1))
		} else if u.EndMillis != 0 {
			put("", float64(u.EndMillis)/1000)
		}
	}},
	{metricCost, "Cost of this month's overage, in units of the currency.", "currency", func(u *license.ProductUse, put putSample) {
		for _, cost := range u.OverageCosts {
			amount, _ := strconv.ParseFloat(core.Money{Minor: cost.Minor, Currency: cost.Currency}.String(), 64) // always a number
			put(string(cost.Currency), amount)
		}
	}},
	{"month_overage_uses", "Overage uses to be billed for this month.", "", func(u *license.ProductUse, put putSample) { put("", float64(u.OverageUses)) }},
	{"refusals_total", "Checkouts refused in this month, by reason (no_seat, other).", "reason", func(u *license.ProductUse, put putSample) {
		put("no_seat", float64(u.NoSeat))
		put("other", float64(u.OtherRefusals))
	}},
	{"seats", "Seats that may be in use at once, overage included.", "", func(u *license.ProductUse, put putSample) { put("", float64(u.Total)) }},
	{"seats_committed", "Seats that the commit fee covers.", "", func(u *license.ProductUse, put putSample) { put("", float64(u.CommitQty)) }},
	{"seats_in_use", "Seats in use, by type (commit, overage).", "type", func(u *license.ProductUse, put putSample) {
		put("commit", float64(u.CommitInUse))
		put("overage", float64(u.OverageInUse))
	}},
}

const (
	metricPrefix  = "cloudlicenses_"
	metricCost    = "month_overage_cost"
	metricOmitted = metricPrefix + "products_omitted"
	helpOmitted   = "Products left out because there are too many; they were asked for least."
)

func (m *productMetric) kind() (prometheus.ValueType, string) {
	if strings.HasSuffix(m.name, "_total") {
		return prometheus.CounterValue, "counter"
	}
	return prometheus.GaugeValue, "gauge"
}

// distinct sorts the products. Of one whose tenant moved between the answers of two groups, it keeps one.
func distinct(items []license.ProductUse) []license.ProductUse {
	compare := func(a, b license.ProductUse) int {
		return cmp.Or(cmp.Compare(a.ProductID, b.ProductID), cmp.Compare(a.TenantID, b.TenantID), cmp.Compare(a.VendorID, b.VendorID))
	}
	slices.SortFunc(items, compare)
	return slices.CompactFunc(items, func(a, b license.ProductUse) bool { return compare(a, b) == 0 })
}

// useMetrics is a prometheus.Collector of the use of products, without costs.
type useMetrics func() *license.UsePage

// Describe implements prometheus.Collector. It describes nothing, since there may be no product.
func (useMetrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (read useMetrics) Collect(c chan<- prometheus.Metric) {
	page := read()
	c <- prometheus.MustNewConstMetric(prometheus.NewDesc(metricOmitted, helpOmitted, nil, nil), prometheus.GaugeValue, float64(page.Omitted))
	items := distinct(page.Items)
	for _, m := range productMetrics {
		if m.name == metricCost {
			continue
		}
		labels := []string{"tenant", "vendor", "product"}
		if m.label != "" {
			labels = append(labels, m.label)
		}
		desc := prometheus.NewDesc(metricPrefix+m.name, m.help, labels, nil)
		kind, _ := m.kind()
		for _, u := range items {
			m.samples(&u, func(label string, value float64) {
				c <- prometheus.MustNewConstMetric(desc, kind, value, []string{string(u.TenantID), string(u.VendorID), string(u.ProductID), label}[:len(labels)]...)
			})
		}
	}
}

// appendText appends the metric in Prometheus' text format, with the labels in the order of their names. Ids need no escapes.
func (m *productMetric) appendText(b []byte, items []license.ProductUse) []byte {
	_, kind := m.kind()
	b = fmt.Appendf(b, "# HELP %s %s\n# TYPE %[1]s %[3]s\n", metricPrefix+m.name, m.help, kind)
	names := []string{"product", "tenant", "vendor"}
	at, _ := slices.BinarySearch(names, m.label)
	if m.label != "" {
		names = slices.Insert(names, at, m.label)
	}
	var u *license.ProductUse
	put := func(label string, value float64) {
		values := append(make([]string, 0, 4), string(u.ProductID), string(u.TenantID), string(u.VendorID))
		if m.label != "" {
			values = slices.Insert(values, at, label)
		}
		b = append(append(append(b, metricPrefix...), m.name...), '{')
		for i, name := range names {
			b = append(append(append(append(b, name...), `="`...), values[i]...), `",`...)
		}
		b = append(strconv.AppendFloat(append(b[:len(b)-1], "} "...), value, 'g', -1, 64), '\n')
	}
	for i := range items {
		u = &items[i]
		m.samples(u, put)
	}
	return b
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

// sendMetrics replies in Prometheus' text format. A registry would make several objects of each of 100,000 samples,
// and other tenants' checkouts would wait for their collection.
func sendMetrics(c *edge.Call, page *license.UsePage) {
	c.Out = fmt.Appendf(c.Out[:0], "# HELP %s %s\n# TYPE %[1]s gauge\n%[1]s %[3]d\n", metricOmitted, helpOmitted, page.Omitted)
	items := distinct(page.Items)
	for i := range productMetrics {
		c.Out = productMetrics[i].appendText(c.Out, items)
	}
	c.Reply(fasthttp.StatusOK)
	c.HTTP.Response.Header.SetContentType(string(expfmt.NewFormat(expfmt.TypeTextPlain)))
}

// NodeMetrics returns a collector of the products' use in the groups that this node leads. It reads until ctx ends.
func (s *Service) NodeMetrics(ctx context.Context) prometheus.Collector {
	return useMetrics(func() *license.UsePage { return s.useOfLedGroups(ctx) })
}

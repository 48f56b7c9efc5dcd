package edge

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// okIndex follows the indices of problem.Types, and stands for success.
const okIndex = len(problem.Types)

// layers by which refusals are counted.
var layers = [...]core.Layer{
	core.LayerHost, core.LayerKey, core.LayerScope, core.LayerHostname, core.LayerAddress,
	core.LayerCertificate, core.LayerFingerprint, core.LayerRate,
}

// metrics are the API's metrics. A route's series begin with its first request. They are then
// cached, so that counting a request needs no lookup by label.
type metrics struct {
	inFlight atomic.Int64
	requests *prometheus.CounterVec
	unrouted int // index for requests without a route: the last one
	names    []string
	children [][okIndex + 1]atomic.Pointer[prometheus.Counter]
	seconds  *prometheus.HistogramVec
	latency  []atomic.Pointer[prometheus.Observer]
	layers   map[core.Layer]prometheus.Counter
}

// newMetrics allocates counters for every route of the table, for the portal, which follows
// them, and for requests without a route.
func newMetrics(registry prometheus.Registerer, table []Route, portal *Route) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cloudlicenses_http_requests_total",
			Help: "Requests of the public address by route and code (ok, or the code of the problem).",
		}, []string{"route", "code"}),
		unrouted: portal.index + 1,
		children: make([][okIndex + 1]atomic.Pointer[prometheus.Counter], portal.index+2),
		latency:  make([]atomic.Pointer[prometheus.Observer], portal.index+2),
		layers:   make(map[core.Layer]prometheus.Counter, len(layers)),
	}
	for i := range table {
		m.names = append(m.names, table[i].Name)
	}
	m.names = append(m.names, portal.Name, "none")
	m.seconds = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "cloudlicenses_http_request_seconds",
		Help:    "Time from a request's last byte read to its answer, by route.",
		Buckets: []float64{.00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5},
	}, []string{"route"})
	refused := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cloudlicenses_http_access_refused_total",
		Help: "Requests that the access chain refused, by its layer.",
	}, []string{"layer"})
	for _, layer := range layers {
		m.layers[layer] = refused.WithLabelValues(string(layer))
	}
	inFlight := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cloudlicenses_http_in_flight",
		Help: "Requests of the public address being answered.",
	}, func() float64 { return float64(m.inFlight.Load()) })
	registry.MustRegister(m.requests, m.seconds, refused, inFlight)
	return m
}

func problemIndexOrOK(code core.Code) int {
	if code == core.OK {
		return okIndex
	}
	return problem.TypeOf(code)
}

// count counts a reply.
func (m *metrics) count(route, code int) {
	slot := &m.children[route][code]
	child := slot.Load()
	if child == nil {
		label := "ok"
		if code != okIndex {
			label = string(problem.Types[code].Code)
		}
		made := m.requests.WithLabelValues(m.names[route], label)
		child = &made
		slot.Store(child)
	}
	(*child).Inc()
}

// observe counts a reply and records its latency.
func (m *metrics) observe(route, code int, took time.Duration) {
	m.count(route, code)
	child := m.latency[route].Load()
	if child == nil {
		made := m.seconds.WithLabelValues(m.names[route])
		child = &made
		m.latency[route].Store(child)
	}
	(*child).Observe(took.Seconds())
}

// refused counts a refusal by access control.
func (m *metrics) refused(layer core.Layer) {
	if c := m.layers[layer]; c != nil {
		c.Inc()
	}
}

package admin

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"runtime"
	runtimemetrics "runtime/metrics"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

// nodeView is the reply to GET /v1/node.
type nodeView struct {
	Node     string       `json:"node"`
	Version  string       `json:"version"`
	Go       string       `json:"go"`
	Started  *string      `json:"started_at"`
	Troubles []ownTrouble `json:"troubles"`
	Notes    []string     `json:"notes"`
	Disk     struct {
		Free    uint64 `json:"free_bytes"`
		Reserve uint64 `json:"reserve_bytes"`
		Full    bool   `json:"full"`
	} `json:"disk"`
	Clock struct {
		Now   *string `json:"now"`
		Ahead float64 `json:"ahead_seconds"`
		Off   bool    `json:"off"`
	} `json:"clock"`
	Certificates []certificateExpiry `json:"certificates"`
	Settings     map[string]any      `json:"settings"`
}

type certificateExpiry struct {
	Path    string  `json:"path"`
	Expires *string `json:"expires_at"`
}

// showNode handles GET /v1/node: how this node is, and how it was started.
func (c *Call) showNode() error {
	about, node := &c.server.cfg.About, c.server.cfg.Node
	view := nodeView{
		Node: c.server.cfg.NodeID, Version: about.Version, Go: runtime.Version(), Started: wire.TimeText(edge.Started.UnixMilli()),
		Troubles: c.server.ownTroubles(), Notes: []string{}, Certificates: []certificateExpiry{}, Settings: about.Settings,
	}
	view.Notes = append(view.Notes, slices.Concat(c.server.edge.PaceNotes(), c.server.edge.RoomNotes(), c.server.edge.ProxyNotes(), node.Strangers())...)
	for i := range view.Troubles {
		trouble := &view.Troubles[i]
		if since := node.Since(cluster.Subject{What: trouble.What, Of: view.Node}, monitor.Trouble); !since.IsZero() {
			trouble.Since = wire.TimeText(since.UnixMilli())
		}
	}
	if view.Settings == nil {
		view.Settings = map[string]any{}
	}
	view.Disk.Free, view.Disk.Reserve, view.Disk.Full = node.Space()
	clock := node.Fitness().Clock()
	view.Clock.Now, view.Clock.Ahead, view.Clock.Off = wire.TimeText(time.Now().UnixMilli()), float64(clock.Ahead.Milliseconds())/1000, clock.Off
	if about.Certificates != nil {
		for path, expires := range about.Certificates() {
			view.Certificates = append(view.Certificates, certificateExpiry{path, wire.TimeText(expires.UnixMilli())})
		}
	}
	slices.SortFunc(view.Certificates, func(a, b certificateExpiry) int { return cmp.Compare(a.Path, b.Path) })
	return c.Reply(http.StatusOK, &view)
}

// machineView is a node in the reply to GET /v1/machines.
type machineView struct {
	Node         string  `json:"node"`
	Started      *string `json:"started_at"`
	DiskFree     uint64  `json:"disk_free_bytes"`
	Memory       uint64  `json:"memory_bytes"`
	ClockAhead   float64 `json:"clock_ahead_seconds"`
	BackedUp     *string `json:"backed_up_at"`
	Certificates *string `json:"certificates_expire_at"` // the first of them
}

func (s *Server) machine() *machineView {
	view := &machineView{Node: s.cfg.NodeID, Started: wire.TimeText(edge.Started.UnixMilli()), BackedUp: wire.TimeText(s.backedUpMillis.Load())}
	view.DiskFree, _, _ = s.cfg.Node.Space()
	view.ClockAhead = float64(s.cfg.Node.Fitness().Clock().Ahead.Milliseconds()) / 1000
	memory := []runtimemetrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	runtimemetrics.Read(memory)
	view.Memory = memory[0].Value.Uint64() - memory[1].Value.Uint64()
	if s.cfg.About.Certificates != nil {
		if ends := slices.SortedFunc(maps.Values(s.cfg.About.Certificates()), time.Time.Compare); len(ends) > 0 {
			view.Certificates = wire.TimeText(ends[0].UnixMilli())
		}
	}
	return view
}

// listMachines handles GET /v1/machines: how each node's machine is.
func (c *Call) listMachines() error {
	answers, err := c.server.askNodes(c.R.Context(), &nodeQuestion{Machine: true})
	if err != nil {
		return err
	}
	var machines wire.Page[*machineView]
	for _, node := range slices.Sorted(maps.Keys(answers)) {
		machines.Items = append(machines.Items, answers[node].Machine)
	}
	return c.Reply(http.StatusOK, machines)
}

// showLog handles GET /v1/log: the last lines of this node's log.
func (c *Call) showLog() error {
	var lines []byte
	if c.server.cfg.About.Log != nil {
		lines = c.server.cfg.About.Log()
	}
	c.W.Header().Set("Content-Type", "text/plain; charset=utf-8")
	c.W.Header().Set("Cache-Control", "no-store")
	_, _ = c.W.Write(lines)
	return nil
}

// clockWarning says how far this node's clock is off, if that is too far.
func (s *Server) clockWarning() []string {
	clock := s.cfg.Node.Fitness().Clock()
	by, side := clock.Ahead.Abs().Seconds(), "ahead of"
	if clock.Ahead < 0 {
		side = "behind"
	}
	switch {
	case clock.Tied && clock.Off:
		return []string{fmt.Sprintf("this node's clock is %.1f s %s half of the others', and nothing tells which are right, so it leads nothing: "+
			"check the time services, or start the missing nodes", by, side)}
	case clock.Tied:
		return []string{"this node's clock and another's have drifted apart, and nothing tells which is right: check the time services"}
	case clock.Off:
		return []string{fmt.Sprintf("this node's clock is %.1f s %s most others', so it leads nothing: check its time service", by, side)}
	}
	return nil
}

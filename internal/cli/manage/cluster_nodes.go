package manage

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// nodePatience is how long a node may take to say how it is: a cluster in trouble is no reason to
// keep its operator waiting.
const nodePatience = 3 * time.Second

// eachNode calls ask for all of the nodes at the same time, with an operator that talks to the node.
func (o *operator) eachNode(ctx context.Context, nodes []mgmt.Node, ask func(its *operator, node string)) {
	// The node at --admin may be at another address for the operator, such as that of a tunnel.
	own, _ := o.once().Health(ctx) // at worst its advertised address is used
	var asked sync.WaitGroup
	for _, n := range nodes {
		its := *o
		if n.ID != own.Node {
			its.URL = n.Admin
		}
		asked.Go(func() { ask(&its, n.ID) })
	}
	asked.Wait()
}

// alive returns the nodes that run, as far as the others know.
func (s *clusterStatus) alive() (nodes []mgmt.Node) {
	for _, n := range s.Nodes {
		if n.State == "alive" {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// askNodes adds what the nodes know about themselves alone, and since when things are as they are.
// Nodes that can't be reached from here are left out: the others say how they are.
func (s *clusterStatus) askNodes(ctx context.Context, o *operator) {
	ctx, cancel := context.WithTimeout(ctx, nodePatience)
	defer cancel()
	s.since, s.warnings = map[string]string{}, map[string][]string{}
	past, _ := o.once().History(ctx) // an earlier release has none
	for _, span := range past.Items {
		if mgmt.Value(span.To) == "" {
			s.since[span.What+" "+span.Of+" "+span.State] = toSecond(span.From)
		}
	}
	var mu sync.Mutex
	o.eachNode(ctx, s.alive(), func(its *operator, node string) {
		var warnings, notes []string
		wrongClock := false
		if s.silent(node) { // without the directory it can't check a token
			warnings = its.readinessWarnings(ctx)
		} else if own, err := its.once().Node(ctx); err == nil {
			wrongClock, notes = own.Clock.Off, own.Notes
			for _, trouble := range own.Troubles {
				warnings = append(warnings, trouble.Text+sinceThen(toSecond(mgmt.Value(trouble.Since))))
			}
		}
		mu.Lock()
		defer mu.Unlock()
		for _, note := range notes {
			s.notes = append(s.notes, "Note: "+node+": "+note+".")
		}
		if wrongClock {
			s.wrongClocks = append(s.wrongClocks, node)
		}
		if len(warnings) > 0 {
			s.warnings[node] = warnings
		}
	})
}

// silent reports whether a node's replica of the directory is out of service.
func (s *clusterStatus) silent(node string) bool {
	return len(s.Groups) > 0 && slices.ContainsFunc(s.Groups[0].Replicas, func(r mgmt.Replica) bool { return r.Node == node && r.Role == "unknown" })
}

// readinessWarnings returns those of /readyz, whatever its status.
func (o *operator) readinessWarnings(ctx context.Context) []string {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, o.URL+"/readyz", nil)
	if err != nil {
		return nil
	}
	response, err := o.HTTP.Do(request)
	if err != nil {
		return nil
	}
	defer func() { _ = response.Body.Close() }()
	var ready struct{ Warnings []string }
	_ = json.NewDecoder(response.Body).Decode(&ready) // then there are none
	return ready.Warnings
}

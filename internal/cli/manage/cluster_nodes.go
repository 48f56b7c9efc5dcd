package manage

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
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
// Of a node that can't be reached from here, only what the others say counts.
func (s *clusterStatus) askNodes(ctx context.Context, o *operator) {
	s.since = beginnings(ctx, o)
	ctx, cancel := context.WithTimeout(ctx, nodePatience)
	defer cancel()
	s.unready, s.warnings, s.certificates = map[string]string{}, map[string][]string{}, map[string][]string{}
	for _, n := range s.alive() {
		if n.NotReady != "" {
			s.unready[n.ID] = n.NotReady
		}
	}
	var mu sync.Mutex
	o.eachNode(ctx, s.alive(), func(its *operator, node string) {
		ready := readinessOf(ctx, its.Client)
		var own mgmt.OwnReport
		answers := !s.silent(node) // without the directory it can't check a token
		if answers {
			var err error
			own, err = its.once().Node(ctx)
			answers = err == nil
		}
		mu.Lock()
		defer mu.Unlock()
		s.addOwn(node, &own)
		if ready == nil || cmp.Or(ready.Node, node) != node { // another node may have taken the address
			return
		}
		if delete(s.unready, node); len(ready.Reasons) > 0 {
			s.unready[node] = ready.Reasons[0] // the others are about groups
		} else if ready.Status == "ready" && s.silent(node) {
			s.unreached = append(s.unreached, node)
		}
		if !answers && len(ready.Warnings) > 0 && (s.silent(node) || len(ready.Reasons) > 0) {
			s.warnings[node] = ready.Warnings
		}
	})
}

// beginnings returns since when things are as they are, such as "node n3 dead".
func beginnings(ctx context.Context, o *operator) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, nodePatience)
	defer cancel()
	since := map[string]string{}
	past, _ := o.once().History(ctx) // the status does without
	for _, span := range past.Items {
		if mgmt.Value(span.To) == "" {
			since[span.What+" "+span.Of+" "+span.State] = toSecond(span.From)
		}
	}
	return since
}

// addOwn adds what a node says of itself.
func (s *clusterStatus) addOwn(node string, own *mgmt.OwnReport) {
	for _, note := range own.Notes {
		s.notes = append(s.notes, "Note: "+node+": "+note+".")
	}
	if own.Clock.Off {
		s.wrongClocks = append(s.wrongClocks, node)
	}
	for _, trouble := range own.Troubles {
		s.warnings[node] = append(s.warnings[node], trouble.Text+sinceThen(toSecond(mgmt.Value(trouble.Since))))
		if trouble.What == "certificates" {
			s.certificates[node] = append(s.certificates[node], trouble.Text)
		}
	}
}

// silent reports whether a node's replica of the directory is out of service.
func (s *clusterStatus) silent(node string) bool {
	return len(s.Groups) > 0 && slices.ContainsFunc(s.Groups[0].Replicas, func(r mgmt.Replica) bool { return r.Node == node && r.Role == "unknown" })
}

// readiness is a node's reply to /readyz.
type readiness struct {
	Status   string
	Node     string
	Reasons  []string // none: it is ready
	Warnings []string
}

// readinessOf returns that of a node, which takes no token; nil: it doesn't answer.
func readinessOf(ctx context.Context, c mgmt.Client) *readiness {
	ctx, cancel := context.WithTimeout(ctx, nodePatience)
	defer cancel()
	var ready readiness
	if text, err := fetchReadiness(ctx, c); err != nil || json.Unmarshal(text, &ready) != nil {
		return nil
	}
	return &ready
}

const readinessPath = "/readyz"

// fetchReadiness returns the body of that reply, whatever its status.
func fetchReadiness(ctx context.Context, c mgmt.Client) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL+readinessPath, nil)
	if err != nil {
		return nil, err
	}
	response, err := c.HTTP.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	return io.ReadAll(response.Body)
}

// explain adds to the error of a call why its node isn't ready, if that is known.
func (r *readiness) explain(err error) error {
	if r == nil || len(r.Reasons) == 0 {
		return err
	}
	return fmt.Errorf("%w\n%s is not ready:\n  %s", err, r.Node, strings.Join(slices.Concat(r.Reasons, r.Warnings), "\n  "))
}

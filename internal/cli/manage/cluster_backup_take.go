package manage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

// countingStore remembers what it has, and counts what is new.
type countingStore struct {
	store *backup.Store
	have  backup.Stock
	bytes int64
	err   error // why an object could not be stored, which no other node can help
}

// Write implements io.Writer.
func (c *countingStore) Write(b []byte) (int, error) { c.bytes += int64(len(b)); return len(b), nil }

func (c *countingStore) put(ctx context.Context, object string, content io.Reader) error {
	from, before := &sender{Reader: io.TeeReader(content, c)}, c.bytes
	err := c.store.PutObject(ctx, object, from)
	if err == nil {
		c.have[object] = c.bytes - before
	} else if from.err == nil {
		c.err = fmt.Errorf("store the backup: %w", err)
	}
	return err
}

// sender remembers why a node stopped sending.
type sender struct {
	io.Reader
	err error
}

// Read implements io.Reader.
func (s *sender) Read(b []byte) (int, error) {
	n, err := s.Reader.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

// leaderlessError says which groups have no leader.
type leaderlessError string

func (e leaderlessError) Error() string { return string(e) }

// takeFromAny is takeSteady at the first of these nodes where it works. The loss of a node is followed by elections,
// so it goes on for patience after the first failure for want of a leader.
func takeFromAny(ctx context.Context, starts []*operator, store *countingStore, earlier []string, patience time.Duration) (*taken, error) {
	var firstElection time.Time
	for {
		var failures []error
		for _, start := range starts {
			got, err := start.takeSteady(ctx, store, earlier)
			if store.err != nil {
				return nil, store.err
			}
			if err == nil {
				got.failures = append(failures, got.failures...)
				return got, nil
			}
			failures = append(failures, err)
		}
		err := errors.Join(failures...)
		if firstElection = cmp.Or(firstElection, time.Now()); !electing(err) || time.Since(firstElection) >= patience {
			return nil, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(retryPause):
		}
	}
}

// electing reports whether any node has failed for want of a leader.
func electing(err error) bool {
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(several.Unwrap(), electing)
	}
	r, refused := errors.AsType[*refusal](err)
	return refused && r.Status == http.StatusServiceUnavailable || errors.As(err, new(leaderlessError))
}

// backupTries is how often a backup begins anew because the placement has changed meanwhile.
const backupTries = 5

// takeSteady is takeGroups for a time in which no group was added and no tenant changed its group. The groups'
// states are from different moments, so such a tenant could be in none of them.
func (o *operator) takeSteady(ctx context.Context, store *countingStore, earlier []string) (*taken, error) {
	before, err := o.placementNow(ctx)
	for try := 0; err == nil && try < backupTries; try++ {
		var got *taken
		if got, err = o.takeGroups(ctx, store, earlier); err != nil {
			return nil, err
		}
		var after mgmt.Placement
		if after, err = o.placementNow(ctx); err == nil && after.Revision == before.Revision && len(got.groups) > len(after.Groups) {
			return got, nil
		}
		before = after
	}
	return nil, cmp.Or(err, errors.New("tenants or groups keep moving: take the backup when 'cluster groups' lists no moves"))
}

// placementNow returns the cluster's placement. That of a cluster that can't change it yet is empty.
func (o *operator) placementNow(ctx context.Context) (mgmt.Placement, error) {
	now, err := o.once().Placement(ctx)
	if r, refused := errors.AsType[*refusal](err); refused && (r.is(core.NotCaughtUp) || r.Status == http.StatusNotFound) {
		return mgmt.Placement{}, nil
	}
	return now, err
}

// taken is what the nodes have sent.
type taken struct {
	groups   []backup.Group
	nodes    []string // IDs of those that the groups are from
	failures []error  // of the nodes that were passed over
}

// source is a node to ask. Its id is empty for an --admin that no node announces, such as a proxy's.
type source struct{ id, url string }

// sources returns the nodes in the order in which they are asked. Replicas have different files, so those that
// sent the earlier backup come first.
func (o *operator) sources(nodes []mgmt.Node, earlier []string) []source {
	all := []source{{url: o.URL}}
	for _, n := range nodes {
		if n.State == "alive" && n.Admin == o.URL {
			all[0].id = n.ID
		} else if n.State == "alive" && n.Admin != "" {
			all = append(all, source{n.ID, n.Admin})
		}
	}
	rank := func(s source) int {
		if i := slices.Index(earlier, s.id); i >= 0 {
			return i
		}
		return len(earlier)
	}
	slices.SortStableFunc(all, func(a, b source) int { return rank(a) - rank(b) })
	return all
}

// takeGroups gets the states of all groups from as few nodes as possible. The directory comes last, so that
// it knows every tenant that the others have.
func (o *operator) takeGroups(ctx context.Context, store *countingStore, earlier []string) (*taken, error) {
	cluster, err := o.once().Cluster(ctx)
	if err != nil {
		return nil, err
	}
	status := &clusterStatus{Cluster: cluster}
	var missing []uint32
	for _, g := range status.Groups {
		if g.Leader == nil {
			return nil, leaderlessError(status.troubles()[0])
		}
		missing = append(missing, uint32(g.ID))
	}
	all := &taken{}
	for _, from := range o.sources(status.Nodes, earlier) {
		got, err := o.fetchGroups(ctx, from.url, missing, store)
		if store.err != nil {
			return nil, store.err
		}
		if err != nil {
			all.failures = append(all.failures, fmt.Errorf("%s: %w", from.url, err))
			continue
		}
		wanted := len(missing)
		for _, g := range got {
			all.groups = slices.DeleteFunc(all.groups, func(other backup.Group) bool { return other.ID == g.ID })
			all.groups = append(all.groups, g)
			missing = slices.DeleteFunc(missing, func(id uint32) bool { return id == g.ID && id != 0 })
		}
		done := len(missing) == 1 && slices.ContainsFunc(got, func(g backup.Group) bool { return g.ID == 0 }) // the directory stays in missing
		if done || len(missing) < wanted {
			all.nodes = append(all.nodes, from.id)
		}
		if done {
			o.URL = from.url // the node at --admin may have died
			return all, nil
		}
	}
	return nil, errors.Join(append(all.failures, fmt.Errorf("no node has sent the state of group %v", missing))...)
}

// fewNames is how many objects' names fit into a body of 1 MiB, which is all that some releases and proxies take.
const fewNames = 15_000

// askForGroups asks a node for the states of groups. If it does not take the names of all objects in stock, it is
// told the largest, and sends the others in vain.
func askForGroups(ctx context.Context, node mgmt.Client, ids []uint32, have backup.Stock) (*http.Response, error) {
	ask := func(names []string) (*http.Response, error) {
		return node.Open(ctx, mgmt.Request{Method: http.MethodPost, Path: "/v1/cluster/backup", Body: struct {
			Groups []uint32 `json:"groups"`
			Have   []string `json:"have"`
		}{ids, names}})
	}
	names := have.LargestFirst()
	resp, err := ask(names)
	if err == nil || len(names) <= fewNames {
		return resp, err
	}
	// A body that is too large may also end in a closed connection, or take too long to be read.
	if r := refusalOf(err); r == nil || r.Status == http.StatusRequestEntityTooLarge || r.Status == http.StatusBadRequest {
		return ask(names[:fewNames])
	}
	return nil, err
}

// fetchGroups gets the states of groups from one node.
func (o *operator) fetchGroups(ctx context.Context, url string, ids []uint32, store *countingStore) ([]backup.Group, error) {
	node := o.Client
	node.URL = url
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go watch(ctx, node, cancel)
	resp, err := askForGroups(ctx, node, ids, store.have)
	if err != nil {
		return nil, explain(url, err)
	}
	defer func() { _ = resp.Body.Close() }()
	_, params, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	if err != nil {
		return nil, fmt.Errorf("the reply has no type: %w", err)
	}
	return backup.Receive(multipart.NewReader(resp.Body, params["boundary"]), store.have.Has,
		func(object string, content io.Reader) error { return store.put(ctx, object, content) })
}

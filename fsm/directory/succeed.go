package directory

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpSucceed makes the state that of a new cluster.
var OpSucceed = Command[SucceedCluster, Ack]{Op: 120, Since: 2}

// SucceedCluster gives the cluster a new id, once.
//
//msgp:vartuple SucceedCluster
type SucceedCluster struct {
	From      string // the earlier cluster's id
	ClusterID string
	Secrets   []byte  // wrapped for the new id; see Init
	Groups    []Group // as they are placed now
	// These are as in Init.
	RestoredMillis int64    `since:"3"`
	AsOfMillis     int64    `since:"3"`
	Expected       []string `since:"3"`
	Replicas       int64    `since:"3"`
}

func init() { handle(OpSucceed, (*state).succeed) }

func (s *state) succeed(c *SucceedCluster) *Ack {
	switch {
	case s.cluster == nil:
		return &Ack{Code: core.NotFound}
	case s.cluster.ClusterID == c.ClusterID:
		return &Ack{}
	case s.cluster.ClusterID != c.From:
		return &Ack{Code: core.AlreadyExists, Detail: core.WhyClusterExists.Text(s.cluster.ClusterID)}
	}
	next := *s.cluster
	next.ClusterID, next.Secrets, next.Groups = c.ClusterID, c.Secrets, c.Groups
	next.RestoredMillis, next.AsOfMillis, next.Expected, next.Replicas = c.RestoredMillis, c.AsOfMillis, c.Expected, c.Replicas
	next.Directory, next.Nodes, next.Renames = nil, nil, nil // as the one node has them that the new cluster begins with
	s.replaceCluster(&next)
	s.reviseAll()
	if c.RestoredMillis != 0 {
		s.enterEra()
	}
	return &Ack{}
}

// enterEra lets ids go on after those of the lost period, and ends the operators' sessions. The numbers of customers and
// licenses (see draw), which people read, go on from the restore's time in milliseconds.
func (s *state) enterEra() {
	at := s.cluster.RestoredMillis
	s.meta.Customers, s.meta.VendorEvents = max(s.meta.Customers, uint64(at)), max(s.meta.VendorEvents, license.Era(at))
	s.tokens.endSessions()
}

// revisionGap is more than a license or a tenant is revised between a backup and a disaster.
const revisionGap = 1000

// reviseAll gives every license and tenant a new revision, which their groups then get. The groups' states
// are from slightly different moments, so a group may lack a revision that counts as known to it, or know one
// that the directory does not.
func (s *state) reviseAll() {
	next := func(revision uint64) uint64 { return (revision/revisionGap + 2) * revisionGap }
	t := &s.licenses
	t.unfinished = nil
	for _, l := range t.order {
		if l.Revision > 0 {
			l.Revision = next(l.Revision)
			s.put(keyLicense(l.ID), l)
		}
		if l.unfinished() {
			t.unfinished = append(t.unfinished, l)
		}
	}
	for _, id := range s.tenantIDs {
		if t := s.tenants[id]; t.Status != core.TenantPending {
			l := s.life(t)
			l.Revision = next(l.Revision)
			s.putLife(l)
		}
	}
}

package shard

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// DirectoryGroup is the Raft group of the directory; all others are license groups.
const DirectoryGroup cluster.GroupID = 0

// ErrTenantNotFound means that the directory's leader has confirmed that the tenant does
// not exist or is not verified yet.
var ErrTenantNotFound = errors.New("no such tenant")

// ErrTenantMoving means that the tenant's group does not serve it, as while a move is held up; retry shortly.
var ErrTenantMoving = errors.New("tenant is moving to another group")

// ErrUpgrading means that something needs the format of a newer release, which the cluster does
// not use yet; see Shard.Format.
var ErrUpgrading = errors.New("needs the newest release on all nodes of the cluster")

// Written is the metadata of a write's reply.
type Written struct {
	// Applied is the opaque X-Applied-Index, such as "g1:1042".
	Applied string
	// LeaderURL is the base URL of the leader, if the node forwarded the command to it.
	LeaderURL string
}

// ReadOptions sets how fresh a read must be.
type ReadOptions struct {
	// Linearizable sends the read to the leader.
	Linearizable bool
	// MinIndex is an X-Applied-Index that the answer must include; parts that name other
	// groups are ignored. A malformed one is ErrAppliedIndex.
	MinIndex string
}

// Freshness is the metadata of a read's reply.
type Freshness struct {
	Applied         string
	StalenessMillis int64
	// LeaderURL is the base URL of the leader, if the node forwarded the read to it.
	LeaderURL string
}

// Staler returns the staleness of an answer of two parts: the greater one, or -1 if either is unknown.
func Staler(aMillis, bMillis int64) int64 {
	if aMillis < 0 || bMillis < 0 {
		return -1
	}
	return max(aMillis, bMillis)
}

// Engine is the part of *cluster.Node that commits commands and answers queries.
type Engine interface {
	Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error)
	ProposeAll(ctx context.Context, group cluster.GroupID, commands [][]byte) ([]cluster.Reply, error)
	Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error)
	Format() uint8
}

// Config configures a Shard.
type Config struct {
	Node *cluster.Node
	// Engine takes the commands and queries in place of Node, for tests; nil means Node.
	Engine Engine
	// Domain is the platform's domain, such as "cloudlicenses.com".
	Domain string
	// TenantURL returns a tenant's base URL; nil means "https://<tenant>.<domain>".
	TenantURL func(core.TenantID) string
	// VendorsURL returns the base URL for vendors; nil means "https://vendors.<domain>".
	VendorsURL func() string
	Logger     *slog.Logger // nil: slog.Default()
	// Now is the node's clock, which decides when a month is over; nil means time.Now.
	Now func() time.Time
}

// Shard routes commands and reads to the groups. It is safe for concurrent use.
type Shard struct {
	node       *cluster.Node
	engine     Engine
	tenantURL  func(core.TenantID) string
	vendorsURL func() string
	logger     *slog.Logger
	places     *places
	tries      firstTries
	domain     string // the platform's domain
	now        func() time.Time
	resting    chan struct{} // held while a report pauses, see report.go

	bootKeys atomic.Pointer[secrets.Keys] // for StoredSecrets; nil: Boot has not begun, or takes over another cluster

	secrets atomic.Pointer[secrets.Cluster]
	keys    atomic.Pointer[secrets.Keys]   // set together with secrets
	folder  string                         // the data directory; set before keys
	region  atomic.Pointer[string]         // this node's region, for tenants that name none
	record  atomic.Pointer[directory.Init] // the cluster's, as of a second ago; nil: not booted
}

// New returns a Shard on top of a cluster node.
func New(cfg Config) *Shard {
	s := &Shard{
		node: cfg.Node, engine: cfg.Engine, tenantURL: cfg.TenantURL, vendorsURL: cfg.VendorsURL, logger: cfg.Logger, domain: cfg.Domain,
		now: cfg.Now, resting: make(chan struct{}, 1),
	}
	if s.engine == nil {
		s.engine = cfg.Node
	}
	if s.logger == nil {
		s.logger = slog.Default()
	}
	if s.now == nil {
		s.now = time.Now
	}
	if s.tenantURL == nil {
		s.tenantURL = func(id core.TenantID) string { return "https://" + string(id) + "." + cfg.Domain }
	}
	if s.vendorsURL == nil {
		s.vendorsURL = func() string { return "https://vendors." + cfg.Domain }
	}
	s.places = newPlaces(s)
	return s
}

// Logger returns the logger for what is done through s.
func (s *Shard) Logger() *slog.Logger { return s.logger }

// Domain returns the platform's domain.
func (s *Shard) Domain() string { return s.domain }

// Now returns the time on the node's clock.
func (s *Shard) Now() time.Time { return s.now() }

// Region returns this node's region, or "" until Boot has returned.
func (s *Shard) Region() string {
	if region := s.region.Load(); region != nil {
		return *region
	}
	return ""
}

// AccountURL returns the base URL of a tenant or, for a vendor's account, the one for vendors.
func (s *Shard) AccountURL(account core.TenantID) string {
	if _, isVendor := account.Vendor(); isVendor {
		return s.vendorsURL()
	}
	return s.tenantURL(account)
}

// Commit commits a command in the tenant's group. A refusal is reported in the command's
// result; the errors are ErrTenantNotFound, ErrTenantMoving and those of package cluster.
//
// If a lost leader leaves the outcome unknown, Commit retries until ctx's deadline
// (core.RequestTimeout if it has none), so a command must carry an id that makes
// it idempotent.
func (s *Shard) Commit(ctx context.Context, tenant core.TenantID, cmd Command) (Written, error) {
	at, err := s.places.find(ctx, tenant)
	if err != nil {
		return Written{}, err
	}
	return s.commitAt(ctx, at, tenant, cmd)
}

// commitAt is Commit from a known placement on. It follows a tenant that moves.
func (s *Shard) commitAt(ctx context.Context, at placement, tenant core.TenantID, cmd Command) (Written, error) {
	unanswered := 0 // tries; they may have taken effect before the tenant was fenced
	for moved := (search{}); ; {
		reply, tries, err := s.propose(ctx, at.group, fsm.Header{Op: cmd.Op, Since: cmd.Since, Epoch: at.epoch, Tenant: tenant}, cmd.Payload, unanswered)
		if err != nil {
			return Written{}, unsettled(err, unanswered > 0)
		}
		stale, err := settled(&reply, cmd.Result)
		switch {
		case err != nil:
			return Written{}, err
		case !stale:
			return written(at.group, reply.Index, reply.LeaderURL), nil
		}
		unanswered = tries
		if at, err = moved.next(ctx, s.places, tenant); err != nil {
			return Written{}, unsettled(err, unanswered > 0)
		}
	}
}

// CommitAll is Commit for several commands of one tenant, applied in order. An error
// covers the whole batch: some of the commands may still have taken effect.
func (s *Shard) CommitAll(ctx context.Context, tenant core.TenantID, cmds []Command) (Written, error) {
	if len(cmds) == 0 {
		return Written{}, nil
	}
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	at, err := s.places.find(ctx, tenant)
	if err != nil {
		return Written{}, err
	}
	unanswered, unknown := 0, false // some may have taken effect before the tenant was fenced
	for moved := (search{}); ; {
		replies, tries, err := s.proposeAll(ctx, at, tenant, cmds, unanswered)
		if err != nil {
			return Written{}, unsettled(err, unknown)
		}
		var last cluster.Reply
		var staleOnes []Command
		for i := range replies {
			stale, err := settled(&replies[i], cmds[i].Result)
			if err != nil {
				return Written{}, err
			}
			if stale {
				staleOnes = append(staleOnes, cmds[i])
			}
			if replies[i].Index > last.Index {
				last = replies[i]
			}
		}
		if len(staleOnes) == 0 {
			return written(at.group, last.Index, last.LeaderURL), nil
		}
		unanswered, unknown, cmds = tries, unknown || tries > 0 || len(staleOnes) < len(cmds), staleOnes
		if at, err = moved.next(ctx, s.places, tenant); err != nil {
			return Written{}, unsettled(err, unknown)
		}
	}
}

// commitIn commits a command in a group; the header names the tenant, if any.
func (s *Shard) commitIn(ctx context.Context, group cluster.GroupID, header fsm.Header, payload msgp.Marshaler, result msgp.Unmarshaler) (Written, error) {
	reply, _, err := s.propose(ctx, group, header, payload, 0)
	if err != nil {
		return Written{}, err
	}
	stale, err := settled(&reply, result)
	if err != nil {
		return Written{}, err
	}
	if stale {
		return Written{}, ErrTenantMoving
	}
	return written(group, reply.Index, reply.LeaderURL), nil
}

// errTrailing rejects a reply with trailing bytes.
var errTrailing = errors.New("bytes after the end of the result")

// settled decodes a result, unless it reports that the placement was stale.
func settled(reply *cluster.Reply, into msgp.Unmarshaler) (stale bool, err error) {
	value := reply.Value
	if reply.Local != nil {
		result, _ := reply.Local.(*license.LeaseResult)
		if to, ok := into.(*license.LeaseResult); ok && result != nil && result.Code != core.StalePlacement && result.Code != core.TenantMoving {
			*to, reply.Local = *result, nil
			result.Release()
			return false, nil
		}
		if value, err = reply.Local.MarshalMsg(nil); err != nil {
			return false, err
		}
	}
	code, err := resultCode(value)
	if err != nil {
		return false, err
	}
	if code := core.Code(code); code == core.StalePlacement {
		return true, nil
	} else if code == core.TenantMoving {
		return false, ErrTenantMoving
	}
	return false, decode(value, into)
}

// resultCode returns a result's first element, its Code, without decoding the rest. The
// bytes alias value.
func resultCode(value []byte) ([]byte, error) {
	_, rest, err := msgp.ReadArrayHeaderBytes(value)
	if err == nil {
		var code []byte
		if code, _, err = msgp.ReadStringZC(rest); err == nil {
			return code, nil
		}
	}
	return nil, fmt.Errorf("result of a command does not begin with its code: %w", err)
}

// decode decodes b, which must hold exactly one value.
func decode(b []byte, into msgp.Unmarshaler) error {
	rest, err := into.UnmarshalMsg(b)
	if err == nil && len(rest) > 0 {
		err = errTrailing
	}
	if err != nil {
		return fmt.Errorf("decode %T: %w", into, err)
	}
	return nil
}

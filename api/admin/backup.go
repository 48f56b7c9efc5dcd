package admin

import (
	"context"
	"errors"
	"mime/multipart"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/backup"
)

// capturePatience bounds how long it takes until the groups' states are on disk.
const capturePatience = time.Minute

const (
	patternBackup = "POST /v1/cluster/backup"
	// maxBackupBodyBytes has room for the names of four million objects. A caller that has more names fewer.
	maxBackupBodyBytes = 256 << 20
	// backupNamesFile, in the data folder, has the objects' names of the files that backups have read.
	backupNamesFile = "backup.names"
)

// maxBody returns how large the request's body may be.
func (c *Call) maxBody() int64 {
	if c.R.Pattern == patternBackup {
		return maxBackupBodyBytes
	}
	return core.MaxBodyBytes
}

func newSender(cfg *Config) *backup.Sender {
	if cfg.DataDir == "" {
		return &backup.Sender{}
	}
	node := cfg.Node
	return &backup.Sender{
		Path: filepath.Join(cfg.DataDir, backupNamesFile), Logger: cfg.Logger,
		Holds: func(group uint32) bool { return node.Holds(cluster.GroupID(group)) },
	}
}

// backup handles POST /v1/cluster/backup: it sends the states of those groups that this node has a replica
// of, except for the objects that the caller has.
func (c *Call) backup() error {
	var body struct {
		Groups []cluster.GroupID `json:"groups"`
		Have   []string          `json:"have"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if len(body.Groups) == 0 {
		return problem.InvalidMember("/groups", "must name the groups to back up")
	}
	keys := c.server.shard.Keys()
	if keys == nil {
		return &problem.Problem{Code: core.NoLeader, Detail: "the node has not joined its cluster yet"}
	}
	have := make(map[string]bool, len(body.Have))
	for _, object := range body.Have {
		have[object] = true
	}
	return c.server.endBackup(c.sendGroups(keys, body.Groups, have))
}

// endBackup records how a backup has ended, and returns what its caller is told.
func (s *Server) endBackup(err error) error {
	if !errors.Is(err, cluster.ErrDamaged) { // which is reported for as long as it lasts
		s.backedUp(err)
	}
	if errors.Is(err, backup.ErrChanged) || errors.Is(err, cluster.ErrDamaged) {
		return &problem.Problem{Code: core.Internal, Detail: "%s", Args: []any{err.Error()}}
	}
	return err
}

func (c *Call) sendGroups(keys *secrets.Keys, ids []cluster.GroupID, have map[string]bool) error {
	groups, release, err := c.capture(ids)
	defer release()
	if err != nil {
		return err
	}
	names := make([]string, len(groups))
	for i, g := range groups {
		names[i] = strconv.FormatUint(uint64(g.ID), 10)
	}
	err = c.Logged("cluster.backup", changed("", "groups", strings.Join(names, ",")), func() error {
		parts := multipart.NewWriter(c.W)
		c.W.Header().Set("Content-Type", "multipart/mixed; boundary="+parts.Boundary())
		c.W.Header().Set("Cache-Control", "no-store")
		return c.server.sender.Send(parts, keys, groups, func(object string) bool { return have[object] })
	})
	if err != nil {
		return err
	}
	for _, group := range names {
		c.server.backups.WithLabelValues(group).SetToCurrentTime()
	}
	return nil
}

// capture stores the states of groups, the directory's last: it then knows every tenant that they know.
func (c *Call) capture(ids []cluster.GroupID) (groups []backup.Captured, release func(), err error) {
	var held []*cluster.Capture
	release = func() {
		for _, h := range held {
			h.Release()
		}
	}
	ctx, cancel := context.WithTimeout(c.R.Context(), capturePatience)
	defer cancel()
	ids = slices.Clone(ids)
	slices.Sort(ids)
	slices.Reverse(ids)
	for _, id := range slices.Compact(ids) {
		h, err := c.server.shard.Capture(ctx, id)
		if errors.Is(err, cluster.ErrNoGroup) {
			continue
		}
		if err != nil {
			return nil, release, err
		}
		held = append(held, h)
		check := func(path string) error { return c.server.cfg.Node.Damage().CheckFile(id, path) }
		groups = append(groups, backup.Captured{Dir: h.Dir, Check: check,
			ClusterID: c.server.cfg.Node.ClusterID(), ID: uint32(id), At: time.Now().UTC(), Entry: h.Index, Term: h.Term, Applied: h.Applied})
	}
	if len(groups) == 0 {
		return nil, release, &problem.Problem{Code: core.NotFound, Detail: "this node has no replica of these groups"}
	}
	return groups, release, nil
}

package admin

import (
	"errors"
	"net/http"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// showKEKs handles GET /v1/cluster/keks: which keys this node has in --kek-file, and whether it needs more than
// the one in use.
func (c *Call) showKEKs() error {
	done, err := c.server.shard.NeedsOneKEK(c.R.Context())
	if err != nil {
		return err
	}
	return c.replyKEKs(done)
}

func (c *Call) replyKEKs(done bool) error {
	keys := c.server.shard.Keys()
	return c.Reply(http.StatusOK, struct {
		InUse string   `json:"in_use"`
		Known []string `json:"known"`
		Done  bool     `json:"done"`
	}{keys.ID(), keys.IDs(), done})
}

// useKEK handles POST /v1/cluster/keks: it makes the cluster and this node use another key of --kek-file, or
// removes what this node has left under earlier ones.
func (c *Call) useKEK() error {
	var body struct {
		Use    string `json:"use"`
		Finish bool   `json:"finish"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	done := false
	err := c.Logged("cluster.kek", changed(c.server.cfg.NodeID, "use", body.Use, "finish", strconv.FormatBool(body.Finish)), func() error {
		err := c.server.shard.UseKEK(c.R.Context(), body.Use)
		if errors.Is(err, shard.ErrUnknownKEK) {
			return problem.InvalidMember("/use", "must be a key in --kek-file of node "+c.server.cfg.NodeID)
		}
		if err == nil && body.Finish {
			done, err = c.server.shard.ForgetKEKs(c.R.Context())
		}
		return err
	})
	if err != nil {
		return err
	}
	return c.replyKEKs(done)
}

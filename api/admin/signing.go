package admin

import (
	"net/http"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/signing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// rotateSigningKey handles POST /v1/cluster/signing-keys: it adds a key, which signs once every
// client knows it.
func (c *Call) rotateSigningKey() error {
	var key shard.SigningKey
	var added bool
	err := c.Logged("cluster.signing_key", changed("", "signs_in", core.SigningKeyWait.String()), func() (err error) {
		key, added, err = c.server.shard.AddSigningKey(c.R.Context(), core.SigningKeyWait)
		return err
	})
	if err != nil {
		return err
	}
	status := http.StatusOK
	if added {
		status = http.StatusCreated
	}
	return c.Reply(status, struct {
		ID   string    `json:"kid"`
		From time.Time `json:"signs_from"`
	}{signing.NewSigner(key.Seed).ID, key.From})
}

package api

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// limitedKey is a key whose checkouts a rate limit refuses.
type limitedKey struct {
	ID      core.KeyID `json:"key_id"`
	AppName string     `json:"app_name"`
	Policy  string     `json:"policy"` // as in the RateLimit-Policy header
	Limit   int64      `json:"limit"`
	Refused int64      `json:"refused_checkouts"`
	Since   *string    `json:"since"`
	Last    *string    `json:"last_refused_at"`
}

func showLimitedKey(k *license.LimitedKey) limitedKey {
	return limitedKey{
		ID: k.ID, AppName: k.AppName, Policy: policyOf(k.Policy).name, Limit: k.Limit, Refused: k.Refused,
		Since: timeText(k.FirstMillis), Last: timeText(k.LastMillis),
	}
}

// serveLimitedKeys handles GET /api/v1/keys/limited.
func (c *call) serveLimitedKeys() {
	o, ok := c.options()
	if !ok {
		return
	}
	if list, ok := read(c, license.QueryLimited, &license.ListLimited{NowMillis: c.server.shard.Now().UnixMilli()}, o); ok {
		c.send(fasthttp.StatusOK, newPage(list.Items, "", showLimitedKey))
	}
}

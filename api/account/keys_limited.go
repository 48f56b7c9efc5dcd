package account

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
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
		ID: k.ID, AppName: k.AppName, Policy: edge.PolicyOf(k.Policy).Name, Limit: k.Limit, Refused: k.Refused,
		Since: wire.TimeText(k.FirstMillis), Last: wire.TimeText(k.LastMillis),
	}
}

// serveLimitedKeys handles GET /api/v1/keys/limited.
func serveLimitedKeys(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if list, ok := edge.Read(c, license.QueryLimited, &license.ListLimited{NowMillis: c.Shard.Now().UnixMilli()}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, "", showLimitedKey))
	}
}

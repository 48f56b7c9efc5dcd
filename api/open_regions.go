package api

import "github.com/valyala/fasthttp"

// serveRegions handles GET /api/v1/regions.
func (c *call) serveRegions() {
	c.send(fasthttp.StatusOK, struct {
		Items []string `json:"items"`
	}{c.server.shard.Regions()})
}

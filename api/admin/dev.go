package admin

import (
	"net/http"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// dnsRecord is the body of PUT /v1/dev/dns, and of its reply.
type dnsRecord struct {
	Name  string `json:"name"`
	Type  string `json:"type"`
	Value string `json:"value"`
}

// setDNS handles PUT /v1/dev/dns: it sets records of the dev command's DNS server.
func (c *Call) setDNS() error {
	dns := c.server.cfg.DevDNS
	if dns == nil {
		return &problem.Problem{Code: core.NotFound, Detail: "only `dev` has its own DNS server"}
	}
	var record dnsRecord
	if err := c.decode(&record); err != nil {
		return err
	}
	if record.Type != "TXT" {
		return problem.InvalidMember("/type", "must be TXT")
	}
	values := []string{record.Value}
	if record.Value == "" {
		values = nil
	}
	if err := dns.Set(record.Name, values...); err != nil {
		if len(record.Value) > 4<<10 {
			return problem.InvalidMember("/value", err.Error())
		}
		return problem.InvalidMember("/name", err.Error())
	}
	return c.Reply(http.StatusOK, record)
}

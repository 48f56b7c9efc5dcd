package account

import (
	"bufio"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/archive"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// archiveLag is how long after its time a record may still be on its way into the log.
const archiveLag = time.Minute

// download is an archive that is being sent. It must not refer to the request, which has already been released.
type download struct {
	service *Service
	account core.TenantID
	ask     license.ListAuditRuns
	claims  archive.Claims
}

// serveAuditArchive handles GET /api/v1/audit/archive. It reads at the leader: what is signed as a whole month must be one.
func (s *Service) serveAuditArchive(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	month, ok := c.Period()
	if !ok {
		return
	}
	now := c.Shard.Now()
	begin, err := time.Parse("2006-01", month.String())
	if err != nil || begin.Unix() < 0 || begin.After(now) {
		c.RefuseQuery("period", "must be the current month or an earlier one")
		return
	}
	if s.cfg.Signers.Current() == nil {
		c.Refuse(edge.ErrNotReady)
		return
	}
	end := begin.AddDate(0, 1, 0)
	d := &download{
		service: s, account: c.Tenant, ask: license.ListAuditRuns{FromMillis: begin.UnixMilli(), ToMillis: end.UnixMilli()},
		claims: archive.Claims{Period: month.String(), Until: min(end.Unix(), now.Add(-archiveLag).Unix())},
	}
	o.Read.Linearizable = true
	page, ok := edge.Read(c, license.QueryAuditRuns, &d.ask, o)
	if !ok {
		return
	}
	h := &c.HTTP.Response.Header
	h.SetContentType(wire.TypeLines + "; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="audit-`+strings.TrimPrefix(string(c.Tenant), "@")+"-"+d.claims.Period+`.jsonl"`)
	h.Set("Cache-Control", "no-store")
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	c.HTTP.SetStatusCode(fasthttp.StatusOK)
	if c.HTTP.IsHead() {
		return
	}
	ctx := c.Context()
	c.StreamBody(func(out *bufio.Writer) {
		w, err := archive.NewWriter(out, d.account, d.claims.Period)
		if err == nil {
			err = d.send(ctx, w, page)
		}
		if err != nil {
			w.Fail(err.Error())
		}
	})
}

// send writes the runs from a page on, and the signed head. Its errors are for the caller's eyes.
func (d *download) send(ctx context.Context, w *archive.Writer, page *license.AuditRuns) (err error) {
	cluster := d.service.cfg.Shard
	for {
		for _, run := range page.Runs {
			if err := w.Add(run); err != nil {
				return err
			}
		}
		if d.ask.Cursor = page.Next; page.Next == "" {
			break
		}
		if page, err = shard.ReadNow(ctx, cluster, d.account, license.QueryAuditRuns, &d.ask); err != nil {
			return unread(err)
		}
	}
	kept, err := shard.ReadNow(ctx, cluster, d.account, license.QueryRetention, &fsm.Nothing{})
	if err != nil {
		return unread(err)
	}
	if d.claims.After, d.claims.Deleted = w.Before.Records, uint64(kept.Deleted); !w.Empty() && d.claims.Deleted > w.Records {
		return errors.New("retention has deleted the month during the download")
	}
	signed, err := d.service.sign(d.account, int64(w.Records), w.Hex(), &d.claims)
	if err != nil {
		return err
	}
	return w.End(signed)
}

// unread names only the code of a failed read, as a refusal would.
func unread(err error) error {
	return errors.New("the log could not be read: " + string(problem.CodeOf(err)))
}

package api

import (
	"strconv"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// searchStretch is how many audit records a search looks at between two pauses, and searchRounds how often it
	// does so for one page.
	searchStretch = 2000
	searchRounds  = 50
)

// search reads the parameter q, the words that a list is searched for. If it returns false, the refusal has been
// sent.
func (c *call) search() (text string, ok bool) {
	text = string(c.ctx.QueryArgs().Peek("q"))
	if utf8.RuneCountInString(text) > core.MaxSearchLength {
		c.refuseQuery("q", "must be at most "+strconv.Itoa(core.MaxSearchLength)+" characters")
		return "", false
	}
	return text, true
}

// searchAudit reads one page of the records that a search finds. It pauses as a report does, because a rare word
// takes it through much of the log. If it returns false, the refusal has been sent.
func (c *call) searchAudit(query license.ListAudit, o listOptions) (*license.AuditPage, bool) {
	ctx, cancel := shard.WithDeadline(c.context())
	defer cancel()
	reader, found := c.server.shard.NewReader(o.read), &license.AuditPage{}
	query.MostScanned = searchStretch
	for range searchRounds {
		page, err := shard.FromAccount(ctx, reader, c.tenant, license.QueryAudit, &query)
		if err != nil {
			return nil, c.answered(&shard.Freshness{}, err)
		}
		found.Items, found.Next = append(found.Items, page.Items...), page.Next
		query.Cursor, query.Limit = page.Next, query.Limit-int64(len(page.Items))
		if query.Cursor == "" || query.Limit == 0 {
			break
		}
	}
	return found, c.answered(new(reader.Freshness()), nil)
}

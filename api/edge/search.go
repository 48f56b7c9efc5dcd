package edge

import (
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

// Search reads the parameter q, the words that a list is searched for. If it returns false, the refusal has been
// sent.
func (c *Call) Search() (text string, ok bool) {
	text = string(c.HTTP.QueryArgs().Peek("q"))
	if utf8.RuneCountInString(text) > core.MaxSearchLength {
		c.RefuseQuery("q", "must be at most %d characters", core.MaxSearchLength)
		return "", false
	}
	return text, true
}

// SearchAudit reads one page of the records that a search finds. It pauses as a report does, because a rare word
// takes it through much of the log. If it returns false, the refusal has been sent.
func (c *Call) SearchAudit(query license.ListAudit, o ListOptions) (*license.AuditPage, bool) {
	ctx, cancel := shard.WithDeadline(c.Context())
	defer cancel()
	reader, found := c.Shard.NewReader(o.Read), &license.AuditPage{}
	query.MostScanned = searchStretch
	for range searchRounds {
		page, err := shard.FromAccount(ctx, reader, c.Tenant, license.QueryAudit, &query)
		if err != nil {
			return nil, c.Answered(&shard.Freshness{}, err)
		}
		found.Items, found.Next = append(found.Items, page.Items...), page.Next
		query.Cursor, query.Limit = page.Next, query.Limit-int64(len(page.Items))
		if query.Cursor == "" || query.Limit == 0 {
			break
		}
	}
	return found, c.Answered(new(reader.Freshness()), nil)
}

package invoicing

import (
	"context"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ReadQuote returns what the commit fee of a new contract comes to, as its vendor invoices.
func ReadQuote(ctx context.Context, s *shard.Shard, c *billing.ContractLine, opt shard.ReadOptions) (billing.Quote, shard.Freshness, error) {
	r := newReader(s, opt)
	settings, err := r.settings(ctx, c.Vendor)
	if err != nil {
		return billing.Quote{}, shard.Freshness{}, err
	}
	q, err := billing.QuoteOf(c, today(s), billing.Day(settings.DraftDays), settings.InAdvance)
	return q, r.Freshness(), err
}

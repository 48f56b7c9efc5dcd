package today

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// expiring returns what expires, of all that the reader may see.
func (t *tenantList) expiring(ctx context.Context) (*license.Expiring, error) {
	all, now := &license.Expiring{}, t.now.UnixMilli()
	if t.may(core.ActViewKeys) {
		var err error
		if all, err = shard.FromAccount(ctx, t.reader, t.id, license.QueryExpiring, &license.ListExpiring{NowMillis: now}); err != nil {
			return nil, err
		}
		cas, err := shard.FromAccount(ctx, t.reader, t.id, license.QueryClientCAs, &license.ListClientCAs{})
		if err != nil {
			return nil, err
		}
		for i := range cas.Items {
			ca := &cas.Items[i]
			if cert, err := x509.ParseCertificate(ca.Certificate); err == nil {
				all.Add(core.ExpiryClientCA, ca.Subject, ca.AddedMillis, cert.NotAfter.UnixMilli(), now)
			}
			// Most lists last for days, and a job replaces them: one is near its end in the last quarter of its life.
			if l := &ca.CRL; l.NextMillis-now < (l.NextMillis-l.ThisMillis)/4 {
				all.Add(core.ExpiryCRL, ca.Subject, l.NextMillis-(l.NextMillis-l.ThisMillis)/4-day.Milliseconds()/2, l.NextMillis, now)
			}
		}
	}
	if !t.may(core.ActManageUsers) {
		return all, nil
	}
	services, err := shard.FromAccount(ctx, t.reader, t.id, license.QueryServiceAccounts, &license.ListServiceAccounts{})
	if err != nil {
		return nil, err
	}
	for i := range services.Items {
		k := &services.Items[i].Account.Key
		all.Add(core.ExpiryServiceAccount, k.AppName, k.CreatedMillis, k.ExpiresMillis, now)
	}
	return all, nil
}

// addExpiring adds what expires soon, or lately has. Contracts have items and alerts of their own.
func (t *tenantList) addExpiring(ctx context.Context) error {
	all, err := t.expiring(ctx)
	if err != nil {
		return err
	}
	for i := range all.Items {
		t.addExpiry(&all.Items[i])
	}
	return nil
}

// addExpiring adds the same for a vendor's own account.
func (v *vendorList) addExpiring(ctx context.Context) error {
	own := &tenantList{now: v.now, shard: v.shard, reader: v.reader, id: v.id.Account(), may: v.may}
	err := own.addExpiring(ctx)
	v.entries = append(v.entries, own.entries...)
	return err
}

func (l *list) addExpiry(x *license.Expiry) {
	at := time.UnixMilli(x.AtMillis).UTC()
	it := item{Kind: core.TodayExpired, Severity: core.SeverityWarning, What: x.What, Name: x.Name, Count: x.Count, Date: at.Format(time.DateOnly)}
	if at.After(l.now) {
		it.Kind, it.Days = core.TodayExpires, int64(at.Sub(l.now.Truncate(day))/day)
	}
	if it.Days > pressingDays {
		it.Severity = core.SeverityInfo
	}
	l.add(it, -x.AtMillis)
}

// MailExpiring tells the customers and vendors in the groups that this node leads what has come near its end. It looks once in
// each hour of the cluster's clock, and returns when ctx ends.
func MailExpiring(ctx context.Context, s *shard.Shard) {
	var looked time.Time
	s.Every(ctx, weeklyEvery, "mails about what expires can't be queued yet", func(ctx context.Context) error {
		now := s.Now()
		if now.Truncate(time.Hour).Equal(looked) {
			return nil
		}
		looked = now.Truncate(time.Hour)
		return mailAllExpiring(ctx, s, now)
	})
}

func mailAllExpiring(ctx context.Context, s *shard.Shard, now time.Time) error {
	return mailEach(ctx, s, license.ListDueWeeks{Everybody: true}, "expiry mail", func(ctx context.Context, s *shard.Shard, due *license.DueWeek) error {
		return mailExpiring(ctx, s, due.TenantID, now)
	})
}

// mailExpiring mails all that expires if some of it is news, twice a day at most.
func mailExpiring(ctx context.Context, s *shard.Shard, id core.TenantID, now time.Time) error {
	t := &tenantList{now: now, shard: s, reader: s.NewReader(shard.ReadOptions{}), id: id, may: core.RoleAdmin.May}
	all, err := t.expiring(ctx)
	if err != nil || now.Sub(time.UnixMilli(all.MailedMillis)) < day/2 ||
		!slices.ContainsFunc(all.Items, func(x license.Expiry) bool { return x.NewsMillis > all.MailedMillis }) {
		return err
	}
	slices.SortStableFunc(all.Items, func(a, b license.Expiry) int { return cmp.Compare(a.What, b.What) })
	for i := range all.Items {
		t.addExpiry(&all.Items[i])
	}
	mail := &license.MailExpiring{AfterMillis: all.MailedMillis, NowMillis: now.UnixMilli()}
	if mail.Today, err = json.Marshal(t.ordered()); err != nil {
		return fmt.Errorf("encode the items: %w", err)
	}
	_, _, err = shard.Do(ctx, s, id, license.OpMailExpiring, mail)
	return err
}

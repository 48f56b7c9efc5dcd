package today

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// weeklyEvery is how often a group's leader looks whether weekly mails are due.
	weeklyEvery = time.Minute
	// weeklyTimeout bounds the work on one account's mail.
	weeklyTimeout = 30 * time.Second
	// mailedItems is how many items a mail lists.
	mailedItems = 20
)

// MailWeekly queues the weekly mails of the accounts in the groups that this node leads. It returns
// when ctx ends.
func MailWeekly(ctx context.Context, s *shard.Shard) {
	s.Every(ctx, weeklyEvery, "weekly mails can't be queued yet", func(ctx context.Context) error { return mailDue(ctx, s, s.Now()) })
}

// mailDue queues the mails that are due at a time.
func mailDue(ctx context.Context, s *shard.Shard, now time.Time) error {
	return mailEach(ctx, s, license.ListDueWeeks{NowMillis: now.UnixMilli()}, "weekly mail", mailWeek)
}

// mailer queues a mail for an account.
type mailer func(context.Context, *shard.Shard, *license.DueWeek) error

// mailEach does a job for the accounts that the groups of this node list.
func mailEach(ctx context.Context, s *shard.Shard, ask license.ListDueWeeks, job string, mail mailer) error {
	var errs []error
	for _, group := range s.LicenseGroups() {
		if s.Leads(group) {
			errs = append(errs, mailGroup(ctx, s, group, ask, job, mail))
		}
	}
	return errors.Join(errs...)
}

// mailGroup goes on after an account that fails, and returns the last such error.
func mailGroup(ctx context.Context, s *shard.Shard, group cluster.GroupID, ask license.ListDueWeeks, job string, mail mailer) (failed error) {
	for more := true; more; more = ask.From != 0 {
		page, _, err := shard.ReadGroup(ctx, s, group, license.QueryDueWeeks, &ask, shard.ReadOptions{})
		if err != nil {
			return err
		}
		for i := 0; i < len(page.Items) && s.Leads(group) && ctx.Err() == nil; i++ {
			err := panics.Catch(s.Logger(), panics.Job, func() error {
				ctx, cancel := context.WithTimeout(ctx, weeklyTimeout)
				defer cancel()
				return mail(ctx, s, &page.Items[i])
			}, "job", job, "tenant", string(page.Items[i].TenantID))
			if err != nil {
				failed = fmt.Errorf("the %s of %s: %w", job, page.Items[i].TenantID, err)
			}
		}
		ask.From = page.Next
	}
	return failed
}

// mailWeek mails what an administrator's home page would say.
func mailWeek(ctx context.Context, s *shard.Shard, due *license.DueWeek) (err error) {
	var all core.Today
	if vendor, ok := due.TenantID.Vendor(); ok {
		all, _, err = OfVendor(ctx, s, vendor, core.RoleAdmin.May, shard.ReadOptions{})
	} else {
		all, _, err = OfTenant(ctx, s, due.TenantID, core.RoleAdmin.May, shard.ReadOptions{})
	}
	if err != nil {
		return err
	}
	// That is over by the time the mail is read.
	all.Items = slices.DeleteFunc(all.Items, func(it item) bool { return it.Kind == core.TodaySeatsFull })
	if over := len(all.Items) - mailedItems; over > 0 {
		all.Items, all.Omitted = all.Items[:mailedItems], all.Omitted+int64(over)
	}
	week := &license.MailWeek{Monday: due.Monday, DueMillis: due.DueMillis}
	if len(all.Items) > 0 {
		if week.Today, err = json.Marshal(all); err != nil {
			return fmt.Errorf("encode the items: %w", err)
		}
	}
	_, _, err = shard.Do(ctx, s, due.TenantID, license.OpMailWeek, week)
	return err
}

package outbox

import (
	"context"
	"log/slog"
	"maps"
	"math"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// Door is the part of *shard.Shard that a Drainer uses.
type Door interface {
	Leads(group cluster.GroupID) bool
	OutboxState(ctx context.Context, group cluster.GroupID) (*license.OutboxState, error)
	Due(ctx context.Context, group cluster.GroupID, query *license.ListDue) (*license.DuePage, error)
	Delivery(ctx context.Context, group cluster.GroupID, sequence uint64) (*license.Delivery, error)
	Tried(ctx context.Context, group cluster.GroupID, attempt *license.OutboxTried) error
	MailID(group cluster.GroupID, sequence uint64, email string) (string, error)
}

// Config configures a Drainer.
type Config struct {
	// Sender makes the attempts. If its Mail is nil, mails are kept until a mailer is
	// configured.
	Sender *notify.Sender
	From   notify.Address // sender of all mails
	// Operators, if set, is the address that is told of changes to the platform's own invoices.
	Operators string
	// Invoice returns an issued invoice, for the mail to its buyer. After an error the mail is tried again.
	Invoice func(ctx context.Context, seller core.VendorID, id string) (*notify.Invoice, error)
	// Spent returns what the overage of a license's product has cost this month, or nothing if the user may not see
	// costs. If it is nil or fails, a mail about overage leaves without the amount.
	Spent func(ctx context.Context, tenant core.TenantID, user core.UserID, id core.LicenseID) (core.Money, error)
	// NoSignUps keeps mails from leading to a sign-up or offering a plan.
	NoSignUps bool
	// URLs returns the base URLs of an account and of the platform, which replace those in a record when it is
	// sent; nil: records keep theirs.
	URLs   func(account core.TenantID) (own, base string)
	Logger *slog.Logger
	// Metrics registers the metrics; nil: none.
	Metrics prometheus.Registerer
}

// Drainer delivers the records of the groups that this node leads. It is safe for
// concurrent use.
type Drainer struct {
	cfg     Config
	metrics *metrics
	door    atomic.Pointer[Door]
	unsent  sync.Once // for the warning that mail is not configured
	// complained is what was warned of lately: a receiver that accepts nothing, by account and
	// endpoint, or a reason why mails don't leave.
	complained complaints

	ctx    context.Context // of attempts in progress
	cancel context.CancelFunc
	stop   chan struct{} // closed: no more attempts

	mu     sync.Mutex // guards the fields below
	groups map[cluster.GroupID]*drain
	closed bool
	work   sync.WaitGroup
}

// New returns a drainer that is idle until Start.
func New(cfg Config) *Drainer {
	d := &Drainer{cfg: cfg, stop: make(chan struct{}), groups: make(map[cluster.GroupID]*drain)}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.metrics = newMetrics(cfg.Metrics, d)
	return d
}

// Start begins delivering through door.
func (d *Drainer) Start(door Door) { d.door.Store(&door) }

// Pulse is called every cluster.TickInterval for each group that this node leads, by one
// goroutine per group; head is the state machine's OutboxHead. If nothing is due, it
// costs only a few atomic loads.
func (d *Drainer) Pulse(group cluster.GroupID, head uint64, nowMillis int64) {
	door := d.door.Load()
	if door == nil {
		return
	}
	d.mu.Lock()
	g := d.groups[group]
	if g == nil && !d.closed {
		g = newDrain(d, *door, group)
		d.groups[group] = g
		d.work.Go(g.loop)
	}
	d.mu.Unlock()
	if g != nil {
		g.pulse(head, nowMillis)
	}
}

// Close starts no new attempts and lets those in progress finish until ctx ends. Then it
// aborts them, which leaves their outcome unknown.
func (d *Drainer) Close(ctx context.Context) {
	d.mu.Lock()
	if !d.closed {
		d.closed = true
		close(d.stop)
	}
	d.mu.Unlock()
	defer context.AfterFunc(ctx, d.cancel)()
	d.work.Wait()
	d.cancel()
}

// stopped reports whether the drainer has been closed.
func (d *Drainer) stopped() bool {
	select {
	case <-d.stop:
		return true
	default:
		return false
	}
}

// slots is the maximum number of receivers served concurrently, per group and lane.
var slots = map[uint8]int{license.LaneMail: 4, license.LaneWebhook: 8, license.LaneFailing: 4, license.LaneInvoice: 2}

const (
	// pageSize is the number of schedule entries read at a time.
	pageSize = 256
	// runLength is the maximum number of deliveries to one receiver per run.
	runLength = 64

	unseen = math.MaxUint64 // differs from every head of a state machine
)

// drain delivers the records of one group.
type drain struct {
	d     *Drainer
	door  Door
	group cluster.GroupID

	wake chan struct{}
	head atomic.Uint64 // from the latest pulse
	seen atomic.Uint64 // the head at the start of the latest pass
	next atomic.Int64  // when the next record is due, in Unix ms, as of the latest pass
	now  atomic.Int64  // from the latest pulse

	mu   sync.Mutex
	busy map[receiver]bool
	runs map[uint8]int // runs in progress, by lane
}

// receiver is an endpoint, or a seller whose invoices are mailed; each other mail counts as a receiver of its own.
type receiver struct{ endpoint, mail uint64 }

func newDrain(d *Drainer, door Door, group cluster.GroupID) *drain {
	return &drain{d: d, door: door, group: group, wake: make(chan struct{}, 1), busy: make(map[receiver]bool), runs: make(map[uint8]int)}
}

func (g *drain) pulse(head uint64, nowMillis int64) {
	g.now.Store(nowMillis)
	g.head.Store(head)
	if head != g.seen.Load() || nowMillis >= g.next.Load() {
		g.poke()
	}
}

func (g *drain) poke() {
	select {
	case g.wake <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// loop makes a pass whenever it is woken.
func (g *drain) loop() {
	for {
		select {
		case <-g.d.stop:
			return
		case <-g.wake:
		}
		if !g.door.Leads(g.group) {
			// so that the next pulse, which means leading again, triggers a pass
			g.seen.Store(unseen)
			continue
		}
		if err := panics.Catch(g.d.cfg.Logger, panics.Job, g.pass, "job", "outbox"); err != nil {
			g.seen.Store(unseen)
			g.d.cfg.Logger.Warn("the outbox can't be read", "group", uint32(g.group), "error", err)
		}
	}
}

// pass starts the deliveries that are due, as far as there are free slots.
func (g *drain) pass() error {
	g.seen.Store(g.head.Load())
	next := int64(math.MaxInt64)
	for _, lane := range license.Lanes {
		if (lane == license.LaneMail || lane == license.LaneInvoice) && g.d.cfg.Sender.Mail == nil {
			if err := g.tellUnsent(); err != nil {
				return err
			}
			continue
		}
		at, err := g.passLane(lane)
		if err != nil {
			return err
		}
		next = min(next, at)
	}
	g.next.Store(next)
	return nil
}

// tellUnsent logs once that there are mails but no way to send them.
func (g *drain) tellUnsent() error {
	state, err := g.state(g.d.ctx)
	if err == nil && state.Mails > 0 {
		g.d.unsent.Do(func() {
			g.d.cfg.Logger.Warn("mails are kept, and not sent: this server has neither --smtp-addr nor --mail-dir")
		})
	}
	return err
}

func (g *drain) state(ctx context.Context) (*license.OutboxState, error) {
	return g.door.OutboxState(ctx, g.group)
}

// run is the deliveries due to one receiver, in order.
type run struct {
	to        receiver
	sequences []uint64
}

// passLane starts a run for each receiver that is not busy. It returns when the lane's
// next record is due, as far as that is known: the end of each run triggers another pass.
func (g *drain) passLane(lane uint8) (next int64, err error) {
	// A run that ends while the schedule is being read leaves entries in it that are no longer due.
	busy, room := g.occupied(lane)
	var fresh []*run
	query := &license.ListDue{Lane: lane, NowMillis: max(g.now.Load(), g.d.now().UnixMilli()), Limit: pageSize}
	next = math.MaxInt64
	for len(fresh) < room {
		page, err := g.door.Due(g.d.ctx, g.group, query)
		if err != nil {
			return 0, err
		}
		fresh = choose(fresh, page.Items, busy, room)
		if page.NextMillis > 0 {
			next = page.NextMillis
		}
		if query.Cursor = page.Cursor; len(query.Cursor) == 0 {
			break
		}
	}
	for _, r := range fresh {
		g.start(lane, r)
	}
	return next, nil
}

// occupied returns the receivers that have a run, and how many more runs a lane may have.
func (g *drain) occupied(lane uint8) (busy map[receiver]bool, room int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return maps.Clone(g.busy), slots[lane] - g.runs[lane]
}

// choose sorts a page into at most limit runs, for receivers that are not busy.
func choose(runs []*run, items []license.DueItem, busy map[receiver]bool, limit int) []*run {
	for _, item := range items {
		to := receiver{endpoint: item.Receiver}
		if item.Receiver == 0 {
			to.mail = item.Sequence
		}
		if busy[to] {
			continue
		}
		var mine *run
		for _, r := range runs {
			if r.to == to {
				mine = r
			}
		}
		if mine == nil {
			if len(runs) == limit {
				continue
			}
			mine = &run{to: to}
			runs = append(runs, mine)
		}
		if len(mine.sequences) < runLength {
			mine.sequences = append(mine.sequences, item.Sequence)
		}
	}
	return runs
}

// start makes a run's deliveries one after the other, until one fails.
func (g *drain) start(lane uint8, r *run) {
	g.mu.Lock()
	g.busy[r.to] = true
	g.runs[lane]++
	g.mu.Unlock()
	g.d.work.Go(func() {
		err := panics.Catch(g.d.cfg.Logger, panics.Job, func() error {
			for _, sequence := range r.sequences {
				if g.d.stopped() || !g.door.Leads(g.group) || !g.deliver(sequence) {
					break
				}
			}
			return nil
		}, "job", "outbox", "group", uint32(g.group))
		if err != nil {
			g.pause()
		}
		g.mu.Lock()
		delete(g.busy, r.to)
		g.runs[lane]--
		g.mu.Unlock()
		g.poke()
	})
}

package books

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// world is a vendor and its customers.
type world struct {
	site
	state
	backup *state

	today    day
	vendor   caller
	sessions map[string]caller // of today
	sales    int
	leases   int

	documents []document          // those that the node has, and the lost ones that count
	issued    map[string]document // all that there ever were, by number
	named     map[day]bool        // the months whose invoices the vendor has asked for
	given     map[string]string   // what each number and id stands for
	changed   bool                // more than time has happened since the backup
	forgot    bool                // a restore has lost such changes

	step     int
	refusal  string
	story    []string
	breaches []breach
}

// state is what a restore takes back.
type state struct {
	deals     []deal
	chains    []chain
	customers [4]customer
	old       bool // the cluster is in format 5, and behaves as release 1.1.0
	seller    party
	rates     [horizon]float64
	draftDays int
	inAdvance bool
	hooked    bool
	lost      []document // by restores, if they count
	decided   []decision
	trusted   bool     // by the operator, so no customer has to accept the vendor
	withdrawn []string // credit notes that the vendor has voided
}

func (s state) clone() *state {
	s.deals, s.withdrawn = slices.Clone(s.deals), slices.Clone(s.withdrawn)
	s.chains = slices.Clone(s.chains)
	for i := range s.chains {
		s.chains[i].sales = slices.Clone(s.chains[i].sales)
	}
	for i := range s.deals {
		s.deals[i].items = slices.Clone(s.deals[i].items)
	}
	return &s
}

func (w *world) begin() {
	if w.setDay(firstDay); w.old {
		w.foundInFormat5()
	}
	w.start()
	w.vendor.host = "vendors.localhost"
	w.register(w.vendor, "vendor", "tool-de", object{"name": "Tool", "country": "DE"}, object{})
	w.vendor.token = w.welcome(w.vendor.host, "tool-de", object{"vendor_id": "tool-de"})
	w.customers = [4]customer{
		{id: "acme", country: "DE"}, {id: "brie", country: "FR", vatID: "FR12345678901"}, {id: "cola", country: "US"}, {id: "dyne", country: "DE"},
	}
	w.seller = address("tool", "First Street", "DE", "DE123456789")
	w.setRate(19, 0)
}

func (w *world) setDay(d day) {
	w.today, w.sessions = d, map[string]caller{}
	w.setClock(d.time().Add(10 * time.Hour))
}

// pass lets time pass. The node sees the first day of each month, the days of deletions, and those after the terms of chains.
func (w *world) pass(until day) {
	for w.today < until {
		next := min(until, w.today.nextMonth())
		if issue := w.today.month() + day(w.draftDays); issue > w.today && w.backup != nil { // a restore takes lost runs to have been on time
			next = min(next, issue)
		}
		for _, c := range w.customers {
			if c.deleted > w.today {
				next = min(next, c.deleted)
			}
		}
		for i := range w.chains {
			for s := range w.chains[i].live() {
				if s.end >= w.today {
					next = min(next, s.end+1)
				}
			}
		}
		w.hearRenewals(next)
		w.jump(next)
	}
}

// jump lets time pass in which the node does nothing.
func (w *world) jump(to day) {
	w.setDay(to)
	for i := range w.deals {
		d := &w.deals[i]
		if c := &w.customers[d.buyer]; c.deleted != 0 && c.deleted <= to {
			w.await("a deleted tenant's license ends", func() bool { return w.license(d).Status != "provisioned" })
			if d.renews { // in format 5, the contract went on while the deletion could be canceled
				d.end, d.renews = max(d.end, to), false
			}
		}
		if !d.over && d.end < to {
			var l license
			w.await("a contract ends or renews", func() bool { l = w.license(d); return l.Contract.End >= to || l.Status == "expired" })
			if d.renew(to); d.renews && !w.old {
				d.renewed = (d.end + 1).plus(-d.months)
				d.add("renewal", to, d.renewed, 0) // the node may not have seen the day to announce it
			}
			if d.over = d.end < to; l.Contract.End != d.end {
				w.broken("M3, a contract renews for another term than was agreed", "%s until %s, not %s", d.product, l.Contract.End, d.end)
				d.end = l.Contract.End
			}
		}
		if !d.over && d.waits != 0 && d.waits < to {
			w.awaitTerms(&w.customers[d.buyer], d.license, d.written)
			d.waits = 0
		}
	}
	for i := range w.chains {
		w.endTerms(&w.chains[i])
	}
	w.look()
	for _, c := range w.customers {
		if c.deleted != 0 && c.deleted <= to && !c.used {
			w.await("a deleted tenant is gone", func() bool { return !w.try(w.operator(), "GET /tenants/"+c.id, nil, nil) })
		}
	}
}

// look judges what has been issued by request, and then what the node issues by itself. It would do so within seconds.
func (w *world) look() {
	next := w.nextNumber()
	w.judgeDocuments(false)
	var err error
	w.await("no tenant is being removed", func() bool {
		err = invoicing.InvoiceDue(w.t.Context(), w.node.Shard)
		return !errors.Is(err, shard.ErrTenantMoving)
	})
	if err != nil {
		w.broken("C3, the automatic run fails", "%v", err)
	}
	if w.nextNumber() != next {
		w.judgeDocuments(true)
	}
}

func (w *world) nextNumber() string {
	var settings struct {
		Next string `json:"next_number"`
	}
	w.must(w.vendor, "GET /billing/settings", nil, &settings)
	return settings.Next
}

type license struct {
	ID       string `json:"license_id"`
	Status   string
	Contract struct {
		End     day  `json:"end_date"`
		Renews  bool `json:"auto_renew"`
		Renewal *renewal
	}
	Opportunity string `json:"crm_opportunity_id"`
	Annulled    bool
	OwedUntil   day `json:"owed_until"`
	Entitlement entitlement
	InForce     struct {
		Until       day
		Entitlement entitlement
	} `json:"in_force"`
	Quote quote
}

func (w *world) license(d *deal) (l license) {
	w.must(w.vendor, "GET /licenses/"+d.license, nil, &l)
	return l
}

const password = "correct horse battery"

var mailedToken = regexp.MustCompile(`token=([\w.-]+)`)

// register signs up a tenant or a vendor, and returns its customer id.
func (w *world) register(at caller, kind, id string, company, account object) string {
	w.mu.Lock()
	delete(w.mails, "admin@"+id+".com")
	w.mu.Unlock()
	var reply struct {
		Customer     string `json:"crm_id"`
		Verification struct {
			Record struct{ Name, Value string } `json:"dns_record"`
		}
	}
	company["domain"], account["id"], account["region"] = id+".com", id, "eu-central"
	w.must(at, "POST /"+kind+"s/register", object{"company": company, kind: account, "admin": object{"email": "admin@" + id + ".com", "name": "Admin"}}, &reply)
	record := reply.Verification.Record
	require.NoError(w.t, w.dns.Set(record.Name, record.Value))
	w.must(at, "POST /"+kind+"s/verify", object{kind + "_id": id, "verification_token": record.Value[len("cloudlicenses-verify="):]}, &reply)
	return reply.Customer
}

// welcome has an owner follow the link of its first mail, and returns an API key.
func (w *world) welcome(host, id string, account object) string {
	var token []string
	w.await("the owner is welcomed", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		token = mailedToken.FindStringSubmatch(fmt.Sprint(w.mails["admin@"+id+".com"]))
		return token != nil
	})
	account["token"], account["password"] = token[1], password
	w.withPassword(host, "POST /password", account, nil)
	delete(account, "token")
	var made struct {
		Key string `json:"api_key"`
	}
	key := object{"app_name": "App", "expires_in_days": 3650}
	if host != w.vendor.host { // a refusal must be about seats
		key["checkouts_per_minute"], key["requests_per_hour"] = 1_000_000, 1_000_000
	}
	w.must(w.logIn(host, id, account), "POST /keys/generate", key, &made)
	return made.Key
}

func (w *world) signUp(c *customer) {
	company := object{"name": c.id, "country": c.country, "tax_id": c.vatID}
	w.give("a customer id", w.register(caller{host: "localhost"}, "tenant", c.id, company, object{"plan": "professional"}), c.id)
	c.key = w.welcome(c.id+".localhost", c.id, object{})
}

// signUpWithAdmin gives the customer a service account too, which saves a login on each day.
func (w *world) signUpWithAdmin(c *customer) {
	var account struct{ Token string }
	w.signUp(c)
	w.must(w.owner(c), "POST /service-accounts", object{"name": "books", "role": "admin", "expires_in_days": 3650}, &account)
	if c.token = account.Token; w.trusted {
		c.accepted = 1
	}
}

func (w *world) admin(c *customer) caller {
	if c.token == "" {
		return w.owner(c)
	}
	return caller{c.id + ".localhost", c.token}
}

// hashing keeps histories from using up each other's time: the nodes of a process share one queue for passwords.
var hashing sync.Mutex

func (w *world) withPassword(host, request string, body, reply any) {
	hashing.Lock()
	defer hashing.Unlock()
	w.must(caller{host: host}, request, body, reply)
}

func (w *world) logIn(host, id string, account object) caller {
	if w.sessions[id].token == "" {
		var session struct{ Token string }
		account["email"], account["password"] = "admin@"+id+".com", password
		w.withPassword(host, "POST /login", account, &session)
		w.sessions[id] = caller{host, session.Token}
	}
	return w.sessions[id]
}

func (w *world) owner(c *customer) caller { return w.logIn(c.id+".localhost", c.id, object{}) }

func (w *world) backUp() {
	if w.old { // a restore would be a switch, at a moment that no outsider sees
		return
	}
	w.cluster("backup", "--to", w.path("backups"), "--admin", w.node.Config().AdminURL, "--admin-token-file", w.dataDir()+"/admin.token")
	w.backup, w.changed = w.clone(), false
}

// restore loses the node, and makes another of the latest backup. Some days later the vendor says where its invoices had got to.
func (w *world) restore(pause day) {
	if w.backup == nil {
		return
	}
	through, before := w.invoicedThrough(), w.documents
	w.stop()
	w.starts++
	w.cluster("restore", w.path("backups"), "--kek-file", w.path("kek.key"), "--data-dir", w.dataDir(), "--node-id", "n1", "--nodes", "n1", "--replicas", "1")
	w.start()
	w.state, w.forgot = *w.backup.clone(), w.forgot || w.changed
	w.jump(w.today)
	w.changed = w.changed || slices.ContainsFunc(w.customers[:], func(c customer) bool { return c.deleted != 0 })
	switch {
	case through == w.invoicedThrough() && w.changed: // the vendor has to void the lost documents by other means
	case w.changed:
		for i := range w.deals {
			w.deals[i].unsure = true
		}
		for i := range w.chains {
			w.chains[i].unsure = true
		}
	default:
		w.lost = slices.Concat(w.lost, slices.DeleteFunc(before, func(v document) bool { return w.document(v.Number) != nil }))
	}
	w.pass(w.today + pause)
	resume := object{"next_number": len(w.issued) + 1, "invoiced_through": max(through, firstDay.month()-1).period()}
	w.say("the vendor resumes with %v", resume)
	w.must(w.vendor, "POST /billing/resume", resume, nil)
}

func (w *world) invoicedThrough() day {
	var settings struct {
		Through day `json:"invoiced_through"`
	}
	w.must(w.vendor, "GET /billing/settings", nil, &settings)
	return settings.Through
}

// closeBooks lets all contracts run out, and issues whatever is left.
func (w *world) closeBooks() {
	w.switchFormat()
	w.audit()
	for i := range w.customers {
		c := &w.customers[i]
		if w.accept(i); c.accepted != 0 {
			w.enter(i, cmp.Or(c.entered, c.own, address(c.id, "Last Street", c.country, c.vatID)), false)
		}
		w.pass(c.deleted)
	}
	last := w.today
	for i := range w.deals {
		d := &w.deals[i]
		if !d.over {
			w.must(w.vendor, "PATCH /licenses/"+d.license, object{"contract": object{"auto_renew": false}}, nil)
		}
		d.renews, last = false, max(last, d.end)
	}
	for i := range w.chains {
		for s := range w.chains[i].live() {
			w.setFlag(s, false)
		}
		for _, s := range w.chains[i].sales {
			last = max(last, min(s.end, s.owedUntil))
		}
	}
	w.connect()
	w.jump(last.nextMonth() + day(w.draftDays))
	w.decideHeld(false, true)
	w.look()
	byItself := len(w.documents) // all, unless a void, a restore or a gap needs the vendor
	for month := day(0); month < w.today.month(); month = month.nextMonth() {
		if month >= firstDay.month().plus(-1) || w.named[month] {
			w.runMonth(month)
		}
	}
	w.look()
	complete := slices.IndexFunc(w.documents[byItself:], func(v document) bool { return len(v.Gaps) == 0 })
	if complete >= 0 && w.starts == 0 && !slices.ContainsFunc(w.documents, func(v document) bool { return !v.valid() }) {
		w.broken("M4, the automatic run leaves something out", "%s", w.documents[byItself+complete])
	}
	w.decideHeld(false, true)
	w.look()
	w.audit()
	w.judgeEnd()
}

package promises

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// staff is a world in which cad excludes the provider's contractors, and sim is only for its engineers.
type staff struct {
	*world
	*author
	strict bool
	told   map[string]bool // the addresses about which the provider has said anything
	moves  map[string]int  // how many people have given each address up
}

var addresses = []string{"ann@acme.example", "ben@acme.example", "cat@acme.example"}

// event is something that happens to people. Unless it gives, it may not get anybody a product.
type event struct {
	text  string
	gives []core.ProductID
	act   func()
}

func newStaff(seed uint64, format fsm.Format) *staff {
	w := newWorld(variant{format: format, finalFormat: format})
	s := &staff{w, &author{Rand: rand.New(rand.NewPCG(seed, 1))}, seed%2 == 0, map[string]bool{}, map[string]int{}}
	do(w, license.OpTenant, &license.PutTenant{Epoch: 1, URL: "https://acme.example"})
	w.newKey(0)
	sso := &license.PutSSO{By: platform, Issuer: "https://id.example", ClientID: "c", ClientSecret: "s", EmailDomains: []string{"acme.example"}, DefaultRole: core.RoleViewer}
	if !s.strict && format >= 3 {
		sso.Unknown = license.UnknownAllow
	}
	do(w, license.OpPutSSO, sso)
	for i, r := range []license.SeatRule{{Kind: license.RuleExclude, Name: "contractors"}, {Kind: license.RuleInclude, Name: "engineers"}} {
		r.By = license.TraitGroup
		w.sell(license.License{VendorID: "vector", ProductID: products[i], Status: core.LicenseProvisioned, CommitQty: 5, Currency: "EUR"}, 0, 0)
		do(w, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: r.Name, SSOGroups: []string{r.Name}}})
		w.setRules(license.SeatRules{ProductID: products[i], Rules: []license.SeatRule{r}})
	}
	return s
}

// rights returns who gets a seat of what.
func (s *staff) rights() (all []string) {
	caller := license.Caller{KeyHash: s.keys[0].Hash}
	for _, address := range addresses {
		for _, product := range products {
			s.now++
			wish := &license.Checkout{Caller: caller, ProductID: product, User: address, Count: 1, TTLMillis: ttl}
			copy(wish.Intent[:], fmt.Sprint(s.now))
			if r := try(s.world, license.OpCheckout, wish); r.Code == core.OK {
				do(s.world, license.OpReturn, &license.Return{Caller: caller, LeaseID: r.Lease.ID})
				all = append(all, address+" "+string(product))
			}
		}
	}
	return all
}

// logIn has the provider name the person at an address by that one, or by a new one.
func (s *staff) logIn(at, address string, claim license.Claim, groups ...string) {
	subject := fmt.Sprint(at, s.moves[at])
	token := sha256.Sum256(fmt.Append(nil, s.now))
	r := try(s.world, license.OpSSOLogin, &license.SSOLogin{
		Revision: 1, Subject: subject, Email: address, UserID: core.UserID(fmt.Sprint("user-", s.now)), Name: "N",
		State: token, Session: token, UntilMillis: s.now + 1, Claim: claim, Groups: groups,
	})
	if address != at && r.User.Email == address {
		s.moves[at]++
	}
}

func (s *staff) next() event {
	w, address := s.world, pick(s.author, addresses...)
	var id core.UserID
	for _, u := range ask(w, license.QueryUsers, &license.ListUsers{}).Items {
		if u.Email == address {
			id = u.ID
		}
	}
	update := func(p license.UpdateUser) func() {
		p.By, p.ID = platform, id
		return func() { try(w, license.OpUpdateUser, &p) }
	}
	groups := pick(s.author, nil, []string{"contractors"}, []string{"engineers"}, []string{"contractors", "engineers"})
	events := []event{
		{fmt.Sprint("logs in, in ", groups), products, func() { s.logIn(address, address, license.ClaimStated, groups...); s.told[address] = true }},
		{"is enabled", products, update(license.UpdateUser{Status: core.UserActive})},
		{"is disabled", nil, update(license.UpdateUser{Status: core.UserDisabled})},
		{"is unbound", nil, update(license.UpdateUser{DropIdentity: true})},
		{"is removed", nil, func() { try(w, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: id}) }},
		{"is invited", products, func() {
			try(w, license.OpPutUser, &license.PutUser{By: platform, ID: core.UserID(fmt.Sprint("user-", s.now)), Email: address, Name: "N", Role: core.RoleViewer})
		}},
		{"waits for a restart", nil, func() { w.restart(s.IntN(2) == 0) }},
	}
	if events = append(events, events[0]); w.format >= 3 {
		events = append(events, s.providersEvents(address, id)...)
	}
	e := pick(s.author, events...)
	e.text = address + " " + e.text
	return e
}

func (s *staff) providersEvents(address string, id core.UserID) []event {
	w, group := s.world, pick(s.author, "contractors", "engineers")
	provide := func(inactive bool) func() {
		return func() {
			p := &license.ProvideUser{By: platform, ID: id, Email: address, Name: "N", Profile: license.Profile{UserName: address, Inactive: inactive}}
			for _, u := range ask(w, license.QueryProvidedUsers, &license.FindProvided{Email: address, Count: 1}).Items {
				p.Profile.Revision = u.Profile.Revision
			}
			try(w, license.OpProvideUser, p)
			s.told[address] = true
		}
	}
	change := func(p license.ProvideGroup) func() {
		p.By, p.ID = platform, group
		return func() {
			try(w, license.OpProvideGroup, &p)
			s.told[address] = s.told[address] || p.Add != nil
		}
	}
	return []event{
		{"logs in without groups", products[1:], func() { s.logIn(address, address, pick(s.author, license.ClaimOmitted, license.ClaimWithheld)) }},
		{"gets another address", products[1:], func() { s.logIn(address, fmt.Sprint(s.now, "@acme.example"), license.ClaimWithheld) }},
		{"is offboarded", nil, func() { try(w, license.OpOffboard, &license.Offboard{By: platform, Names: []string{address}}) }},
		{"is provisioned", products, provide(false)},
		{"is deactivated", nil, provide(true)},
		{"is deleted", nil, func() { try(w, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: id, Bar: true}) }},
		{"joins " + group, products, change(license.ProvideGroup{Create: true, Stated: true, Name: group, Add: []core.UserID{id}})},
		{"sees " + group + " renamed", nil, change(license.ProvideGroup{Name: "other " + group})},
		{"sees " + group + " deleted", nil, change(license.ProvideGroup{Delete: true})},
		{"waits for a move", nil, w.move},
	}
}

// live returns the story up to where S5 is broken, or "".
func (s *staff) live() string {
	defer func() { check(s.home.Close()) }()
	var story []string
	for before := s.rights(); s.step < 40; s.step++ {
		e := s.next()
		e.act()
		story = append(story, e.text)
		after := s.rights()
		for _, right := range after {
			address, product, _ := strings.Cut(right, " ")
			switch {
			case !slices.Contains(before, right) && !slices.Contains(e.gives, core.ProductID(product)):
				return strings.Join(append(story, "and that gives: "+right), "\n")
			case s.strict && !s.told[address]:
				return strings.Join(append(story, "and somebody unknown has: "+right), "\n")
			}
		}
		before = after
	}
	return ""
}

// TestTakingAwayGivesNothing judges S5, and shows that format 2 broke both halves of it.
func TestTakingAwayGivesNothing(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds/5; seed++ {
		require.Empty(t, newStaff(seed, fsm.LatestFormat).live(), "seed %d", seed)
	}
	require.Contains(t, newStaff(1, 2).live(), "and that gives")
	require.Contains(t, newStaff(2, 2).live(), "and somebody unknown has")
}

package users

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A service account's token passes by the rules for logging in. So only a user who has just proved their identity
// may make one, rotate it or change what it allows, which a service account never has. Revoking takes only the role.

func init() {
	txn.Handle(&Part, license.OpPutServiceAccount, (*Txn).applyPutService)
	txn.Handle(&Part, license.OpChangeServiceAccount, (*Txn).applyChangeService)
	txn.Handle(&Part, license.OpRotateServiceAccount, (*Txn).applyRotateService)
	txn.Handle(&Part, license.OpRevokeServiceAccount, (*Txn).applyRevokeService)
	txn.Answer(&Part, license.QueryServiceAccounts, queryServices)
}

// Actions in audit records about service accounts. User is the one affected.
const (
	actionServiceCreate = "service_account.create"
	actionServiceUpdate = "service_account.update"
	actionServiceRotate = "service_account.rotate"
	actionServiceRevoke = "service_account.revoke"
)

// service is a service account. A tenant has so few that they need no index.
type service struct {
	license.ServiceAccount
	number uint32
}

func (t *Table) findService(is func(*license.Key) bool) *service {
	for _, s := range t.services {
		if is(&s.Key) {
			return s
		}
	}
	return nil
}

func (t *Table) serviceByID(id core.KeyID) *service {
	return t.findService(func(k *license.Key) bool { return k.ID == id })
}

// serviceWith returns the service account that has or had a token, or nil, and whether the token works.
func (t *Table) serviceWith(hash [32]byte, now int64) (s *service, live bool) {
	s = t.findService(func(k *license.Key) bool { return k.SecretUntil(&hash) != 0 })
	return s, s != nil && now < min(s.Key.ExpiresMillis, s.Key.SecretUntil(&hash))
}

// Service returns the service account of a token that works, or nil.
func (t *Table) Service(hash [32]byte, now int64) *license.ServiceAccount {
	if s, live := t.serviceWith(hash, now); live {
		return &s.ServiceAccount
	}
	return nil
}

// ActorOf returns the name in the audit log of a user or service account, or the id if there is none.
func (t *Table) ActorOf(id string) string {
	if u := t.ByID(core.UserID(id)); u != nil {
		return u.Email
	}
	if s := t.serviceByID(core.KeyID(id)); s != nil {
		return s.Actor()
	}
	return id
}

// Services yields the service accounts, each with the id of the user who was shown its token.
func (t *Table) Services(yield func(keeper string, a *license.ServiceAccount) bool) {
	for _, s := range t.services {
		if !yield(string(cmp.Or(s.RotatedBy, s.CreatedBy)), &s.ServiceAccount) {
			return
		}
	}
}

// Behind returns who was shown the token of the service account that an actor is, or "".
func (t *Table) Behind(actor string) string {
	for keeper, a := range t.Services {
		if a.Actor() == actor {
			return t.ActorOf(keeper)
		}
	}
	return ""
}

// serviceFacts answers QuerySession for a token that is no session's.
func (t *Table) serviceFacts(hash [32]byte, now int64) license.SessionFacts {
	s, live := t.serviceWith(hash, now)
	switch {
	case s == nil:
		return license.SessionFacts{Code: core.Unauthenticated}
	case !live:
		return license.SessionFacts{Code: core.KeyExpired}
	}
	return license.SessionFacts{
		User: license.User{
			ID: core.UserID(s.Key.ID), Email: s.Actor(), Name: s.Key.AppName, Role: s.Role, Status: core.UserActive,
			CreatedMillis: s.Key.CreatedMillis, NoWeeklyMail: true,
		},
		Session: license.Session{ExpiresMillis: min(s.Key.ExpiresMillis, s.Key.SecretUntil(&hash)), SeenMillis: s.UsedMillis},
		Service: true, Networks: s.Key.Restrictions.Networks, Scopes: s.Scopes,
	}
}

// touchService applies OpTouchSession for a token that is no session's.
func (t *Txn) touchService(hash [32]byte) *license.UserResult {
	s, live := t.Users.serviceWith(hash, t.Now)
	if !live {
		return refusedUser(core.Unauthenticated, "")
	}
	s.UsedMillis = t.Now
	t.Put(t.serviceKey(s), &s.ServiceAccount)
	return &license.UserResult{}
}

func (t *Txn) serviceKey(s *service) []byte {
	return layout.Key44(nil, layout.PrefixService, t.Number, s.number)
}

func (t *Table) listed(s *service) license.ListedServiceAccount {
	email := func(id core.UserID) string {
		if u := t.ByID(id); u != nil {
			return u.Email
		}
		return ""
	}
	return license.ListedServiceAccount{Account: s.ServiceAccount, Creator: email(s.CreatedBy), Rotator: email(s.RotatedBy)}
}

func (t *Txn) serviceResult(s *service) *license.ServiceAccountResult {
	return &license.ServiceAccountResult{Listed: t.Users.listed(s)}
}

func refusedService(code core.Code, detail string) *license.ServiceAccountResult {
	return &license.ServiceAccountResult{Code: code, Detail: detail}
}

// storeService stores a service account and records why.
func (t *Txn) storeService(s *service, action, actor string, by *license.By) *license.ServiceAccountResult {
	t.Put(t.serviceKey(s), &s.ServiceAccount)
	t.Audit(&license.Audit{Action: action, Result: audit.Success, User: s.Actor(), Actor: actor, Address: by.Address})
	return t.serviceResult(s)
}

// issuer returns who hands out or changes a service account, or the refusal.
func (t *Txn) issuer(by *license.By) (id core.UserID, actor string, refused *license.ServiceAccountResult) {
	u, actor, code := t.asker(by, core.ActManageUsers)
	switch {
	case code != core.OK:
		return "", "", refusedService(code, "")
	case t.stale(by):
		return "", "", refusedService(core.Unauthenticated, core.WhyProofMissing.Text())
	case u != nil:
		id = u.User.ID
	}
	return id, actor, nil
}

// checkService returns the Reason why a service account can't have a role, scopes or networks, or "".
func checkService(role core.Role, scopes, networks []string) string {
	switch {
	case !role.Valid() || role == core.RoleOwner:
		return core.WhyNotOneOf.In("role", core.RoleAdmin, core.RoleBilling, core.RoleViewer)
	case len(networks) > core.MaxKeyNetworks:
		return core.WhyTooMany.In("allowed_ip_ranges", core.MaxKeyNetworks)
	}
	for _, scope := range scopes {
		if !role.Covers(scope) {
			return core.WhyScopeBeyondRole.In("scopes", scope, role)
		}
	}
	for _, text := range networks {
		if _, err := netip.ParsePrefix(text); err != nil {
			return core.WhyNotANetwork.In("allowed_ip_ranges", text)
		}
	}
	return ""
}

func (t *Txn) applyPutService(p *license.PutServiceAccount) (*license.ServiceAccountResult, error) {
	maker, actor, refused := t.issuer(&p.By)
	same, wrong := t.Users.serviceByID(p.ID), checkService(p.Role, p.Scopes, p.Networks)
	switch {
	case refused != nil:
		return refused, nil
	case same != nil: // a repeated command
		return t.serviceResult(same), nil
	case core.ValidateID(p.Name) != nil:
		return refusedService(core.InvalidField, core.WhyNotAnID.In("name")), nil
	case wrong != "":
		return refusedService(core.InvalidField, wrong), nil
	case t.Users.findService(func(k *license.Key) bool { return core.EqualFold(k.AppName, p.Name) }) != nil:
		return refusedService(core.AlreadyExists, core.WhyServiceExists.Text()), nil
	case len(t.Users.services) >= core.MaxServiceAccounts:
		return refusedService(core.PlanLimitExceeded, core.WhyServicesFull.Text(core.MaxServiceAccounts)), nil
	}
	s := &service{number: t.Users.nextService(), Role: p.Role, Scopes: p.Scopes, CreatedBy: maker, Key: license.Key{
		ID: p.ID, Hash: p.Hash, AppName: p.Name, CreatedMillis: t.Now, ExpiresMillis: p.ExpiresMillis, Restrictions: license.Restrictions{Networks: p.Networks},
	}}
	t.Users.services = append(t.Users.services, s)
	return t.storeService(s, actionServiceCreate, actor, &p.By), nil
}

func (t *Table) nextService() uint32 {
	if n := len(t.services); n > 0 {
		return t.services[n-1].number + 1
	}
	return 1
}

func (t *Txn) applyChangeService(p *license.ChangeServiceAccount) (*license.ServiceAccountResult, error) {
	_, actor, refused := t.issuer(&p.By)
	s := t.Users.serviceByID(p.ID)
	switch {
	case refused != nil:
		return refused, nil
	case s == nil:
		return refusedService(core.NotFound, core.WhyServiceMissing.Text()), nil
	}
	role, expires, networks := cmp.Or(p.Role, s.Role), cmp.Or(p.ExpiresMillis, s.Key.ExpiresMillis), s.Key.Restrictions.Networks
	if p.SetNetworks {
		networks = p.Networks
	}
	scopes := s.Scopes
	if len(p.Scopes) > 0 {
		scopes = p.Scopes
	}
	if wrong := checkService(role, scopes, networks); wrong != "" {
		return refusedService(core.InvalidField, wrong), nil
	}
	if role == s.Role && slices.Equal(scopes, s.Scopes) && expires == s.Key.ExpiresMillis && slices.Equal(networks, s.Key.Restrictions.Networks) {
		return t.serviceResult(s), nil
	}
	s.Role, s.Scopes, s.Key.ExpiresMillis, s.Key.Restrictions.Networks = role, scopes, expires, networks
	return t.storeService(s, actionServiceUpdate, actor, &p.By), nil
}

func (t *Txn) applyRotateService(p *license.RotateKey) (*license.ServiceAccountResult, error) {
	rotator, actor, refused := t.issuer(&p.By)
	s := t.Users.serviceByID(p.ID)
	switch most := core.MaxKeyOverlap.Milliseconds(); {
	case refused != nil:
		return refused, nil
	case s == nil:
		return refusedService(core.NotFound, core.WhyServiceMissing.Text()), nil
	case s.Key.Hash == p.Hash: // a repeated command
		return t.serviceResult(s), nil
	case t.Now >= s.Key.ExpiresMillis:
		return refusedService(core.InvalidField, core.WhyServiceExpired.Text()), nil
	case p.OverlapMillis < 0 || p.OverlapMillis > most:
		return refusedService(core.InvalidField, core.WhyOutOfRange.In("overlap_seconds", 0, most/1000)), nil
	}
	s.Key.Rotate(p.Hash, t.Now, p.OverlapMillis)
	s.RotatedBy = rotator
	return t.storeService(s, actionServiceRotate, actor, &p.By), nil
}

func (t *Txn) applyRevokeService(p *license.RevokeServiceAccount) (*license.ServiceAccountResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageUsers)
	s := t.Users.serviceByID(p.ID)
	switch {
	case code != core.OK:
		return refusedService(code, ""), nil
	case s == nil:
		return refusedService(core.NotFound, core.WhyServiceMissing.Text()), nil
	}
	t.RevokeService(p.ID, actor, p.By.Address)
	return t.serviceResult(s), nil
}

// RevokeService removes a service account that exists.
func (t *Txn) RevokeService(id core.KeyID, actor, address string) {
	s := t.Users.serviceByID(id)
	t.Users.services = slices.DeleteFunc(t.Users.services, func(other *service) bool { return other == s })
	t.Store.Delete(t.serviceKey(s))
	t.Report(actor, address, roleChange(s.Actor(), s.Role, ""))
	t.Audit(&license.Audit{Action: actionServiceRevoke, Result: audit.Success, User: s.Actor(), Actor: actor, Address: address})
}

// demoteReaddressed makes a viewer of a user to whom a service account with scopes gives another address, unless a new user there
// would get the same role. Whoever reads that mailbox can set a password, and would have more rights than the token.
func (t *Txn) demoteReaddressed(u *user, p *license.ProvideUser) error {
	s := t.Users.Service(p.By.Session, t.Now)
	if s == nil || len(s.Scopes) == 0 || u.User.Email == p.Email || u.User.Role == t.Users.firstRole(p.Email) {
		return nil
	}
	_, err := t.applyUpdateUser(&license.UpdateUser{By: p.By, ID: u.User.ID, Role: core.RoleViewer})
	return err
}

// queryServices answers QueryServiceAccounts.
func queryServices(read txn.Reader[View], _ *license.ListServiceAccounts) (*license.ServiceAccountList, error) {
	list := &license.ServiceAccountList{}
	code, err := read(func(v View) error {
		for _, s := range v.Users.services {
			list.Items = append(list.Items, v.Users.listed(s))
		}
		return nil
	})
	list.Code = code
	return list, err
}

// LoadService loads a record of layout.PrefixService.
func (v View) LoadService(key, value []byte) error {
	s := &service{number: binary.BigEndian.Uint32(key[5:])}
	if err := txn.Decode(&s.ServiceAccount, value); err != nil {
		return err
	}
	if s.number < v.Users.nextService() || v.Users.serviceByID(s.Key.ID) != nil {
		return fmt.Errorf("service account %d makes no sense", s.number)
	}
	v.Users.services = append(v.Users.services, s)
	return nil
}

package tenant

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// inviteAgain sends a new link to u, who was invited but hasn't accepted yet, so that losing
// the mail or letting it expire doesn't require a new user. The new invitation's name and role
// replace the old ones, and earlier links become invalid. There must be InviteAgain between
// invitations, as the owner of the address never asked for any of them.
func (m *Machine) inviteAgain(t *tenant, u *user, p *license.PutUser) (*license.UserResult, error) {
	if t.users.byToken[sha256.Sum256([]byte(p.Mail.Token))] == u { // a repeated command
		return u.result(), nil
	}
	_, actor, code := m.asker(t, &p.By, manageRoles(u.User.Role, p.Role))
	switch {
	case code != core.OK:
		return refusedUser(code, ""), nil
	case u.owns() && p.Role != core.RoleOwner && !t.users.otherOwner(u):
		return refusedUser(core.ForbiddenRole, core.WhyLastOwner.Text()), nil
	case m.mustProve(t, &p.By, u.User.Role, p.Role):
		return refusedUser(core.Unauthenticated, core.WhyProofMissing.Text()), nil
	}
	if wait := max(u.tooSoon(&p.Mail, inviteAgain), m.invitedLately(t, p.Email, &p.Mail)); wait > 0 {
		return m.refusedInvitation(wait), nil
	}
	if u.User.Role != p.Role && m.store.Format() >= 2 { // somebody may have logged in by single sign-on
		without := u.User
		without.Passkeys = 0
		m.dropFactors(t, u, &without, actor, p.By.Address)
		t.users.dropSessions(u, everySession)
	}
	if u.User.Name != p.Name || u.User.Role != p.Role {
		u.User.Name, u.User.Role = p.Name, p.Role
		m.auditUser(t, actionUserUpdate, resultSuccess, actor, p.By.Address, u)
	}
	if !u.leads() {
		if err := m.withdrawProvisioned(t, u); err != nil {
			return nil, err
		}
	}
	u.User.Language = cmp.Or(p.Language, u.User.Language)
	t.users.dropTokens(u, everyToken)
	m.mail(t, u, &p.Mail, actor)
	m.storeUser(t, u)
	return u.result(), nil
}

// inviteAgain and inviteLife are in milliseconds.
const (
	inviteAgain = int64(core.InviteAgain / time.Millisecond)
	inviteLife  = int64(core.InviteLife / time.Millisecond)
)

func (m *Machine) refusedInvitation(wait int64) *license.UserResult {
	return &license.UserResult{Code: core.RateLimited, Detail: core.WhyInvitedLately.Text(), LockedMillis: m.state.clock + wait}
}

// invitation is the last invitation sent to an address.
type invitation struct {
	invitationRecord
	sequence uint64
}

// invitationTable holds the invitations sent within the last InviteAgain. Removing a user and
// inviting the address anew is thus no faster than inviting the user again.
type invitationTable struct {
	byEmail map[[32]byte]*invitation
	order   []*invitation // by sequence, which is the order of mailing
}

func (i *invitationTable) next() uint64 {
	if n := len(i.order); n > 0 {
		return i.order[n-1].sequence + 1
	}
	return 1
}

func (i *invitationTable) admit(one *invitation) {
	if i.byEmail == nil {
		i.byEmail = make(map[[32]byte]*invitation)
	}
	i.byEmail[one.Email] = one
	i.order = append(i.order, one)
}

// invitedLately returns how many ms an invitation has to wait, because of the last one to the
// same address or because the table is full, or 0 if it may be sent now.
func (m *Machine) invitedLately(t *tenant, email string, mail *license.Mail) int64 {
	table := &t.users.invitations
	if mail.Token == "" || mail.Purpose != core.TokenInvite {
		return 0
	}
	m.forgetInvitations(t, func(i *invitation) bool { return i.ExpiresMillis-inviteLife+inviteAgain <= m.state.clock })
	if last := table.byEmail[sha256.Sum256([]byte(email))]; last != nil {
		return max(0, last.ExpiresMillis+inviteAgain-mail.ExpiresMillis)
	}
	if len(table.order) >= core.MaxUsers {
		return table.order[0].ExpiresMillis - inviteLife + inviteAgain - m.state.clock
	}
	return 0
}

// invited records an invitation.
func (m *Machine) invited(t *tenant, email string, expires int64) {
	sum := sha256.Sum256([]byte(email))
	m.forgetInvitations(t, func(i *invitation) bool { return i.Email == sum })
	one := &invitation{invitationRecord{sum, expires}, t.users.invitations.next()}
	t.users.invitations.admit(one)
	m.put(key48(nil, prefixInvitation, t.number, one.sequence), &one.invitationRecord)
}

func (m *Machine) forgetInvitations(t *tenant, which func(*invitation) bool) {
	table := &t.users.invitations
	table.order = slices.DeleteFunc(table.order, func(i *invitation) bool {
		if !which(i) {
			return false
		}
		delete(table.byEmail, i.Email)
		m.store.Delete(key48(nil, prefixInvitation, t.number, i.sequence))
		return true
	})
}

package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// newPasskey adds one whose counter is 5.
func (d *desk) newPasskey(by license.By, name string) *license.AddPasskey {
	return &license.AddPasskey{By: by, Passkey: license.Passkey{Credential: []byte(name), Name: name, Count: 5}, Challenge: d.proof(name, 0).Challenge}
}

// proof is Ann's answer to a new challenge.
func (d *desk) proof(name string, count uint32) license.PasskeyProof {
	return license.PasskeyProof{
		UserID: "ann", Credential: []byte(name), Count: count, Challenge: license.Challenge{Hash: sum(fmt.Sprint(d.index)), UntilMillis: d.now + 5*minute},
	}
}

func TestPasskeyAnswersAreBounded(t *testing.T) {
	d := newDesk(t, "acme")
	ann := d.user("ann", core.RoleViewer)
	carryOut(d, license.OpAddPasskey, d.newPasskey(ann, "phone"))
	turnDown(d, license.OpAddPasskey, d.newPasskey(ann, "phone"), core.AlreadyExists, core.WhyPasskeyExists.Text())
	for i := range uint32(19) {
		carryOut(d, license.OpPasskeyConfirm, &license.PasskeyConfirm{By: ann, Proof: d.proof("phone", 6+i)})
	}
	d.now += 5*minute - 1
	turnDown(d, license.OpPasskeyConfirm, &license.PasskeyConfirm{By: ann, Proof: d.proof("phone", 99)}, core.RateLimited, core.WhyTooManyLogins.Text())
	d.now++
	confirm := &license.PasskeyConfirm{By: ann, Proof: d.proof("phone", 99)}
	require.Equal(t, d.now, carryOut(d, license.OpPasskeyConfirm, confirm).Session.ConfirmedMillis)
	d.now += 10 * minute
	turnDown(d, license.OpPasskeyConfirm, confirm, core.InvalidField, core.WhyPasskeyWrong.In("passkey"))
}

func TestPasskeyIsEnoughToBeActiveAgain(t *testing.T) {
	d := withProvider(t)
	carryOut(d, license.OpSSOLogin, d.providerLogin("ann", "ann"))
	carryOut(d, license.OpAddPasskey, d.newPasskey(d.session("ann"), "phone"))
	d.setStatus("ann", core.UserDisabled)
	require.Equal(t, core.UserActive, d.setStatus("ann", core.UserActive).Status)
	d.skip()
	carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: license.By{Platform: true, Address: "10.0.0.1"}, ID: "ann", DropFactor: true})
	require.Equal(t, []string{accountMailToAnn("passkey_removed", "phone")}, d.mails())
}

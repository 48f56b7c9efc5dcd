package tenant_test

import (
	"fmt"
	"strings"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func (s *session) challenge(a arguments) license.Challenge {
	return license.Challenge{Hash: sum(a.text("challenge", "")), UntilMillis: s.r.now + a.duration("life", 5*minute)}
}

func (s *session) passkeyProof(a arguments) license.PasskeyProof {
	return license.PasskeyProof{
		UserID: core.UserID("user-" + a.text("id", "1")), Credential: []byte(a.text("key", "")), Count: uint32(a.number("count", 0)),
		BackedUp: a.has("backed-up"), Challenge: s.challenge(a),
	}
}

// passkeyCommand builds the body of a command line about passkeys.
func (s *session) passkeyCommand(name string, a arguments) (op fsm.Op, body msgp.Marshaler, known bool) {
	switch name {
	case "add-passkey":
		return license.OpAddPasskey.Op, &license.AddPasskey{By: a.by(), Challenge: s.challenge(a), Passkey: license.Passkey{
			Credential: []byte(a.text("key", "")), PublicKey: []byte("public"), Host: "acme.localhost", Name: a.text("key", ""), Count: uint32(a.number("count", 0)),
		}}, true
	case "remove-passkey":
		return license.OpRemovePasskey.Op, &license.RemovePasskey{By: a.by(), ID: license.PasskeyID([]byte(a.text("key", "")))}, true
	case "passkey-login":
		return license.OpPasskeyLogin.Op, &license.PasskeyLogin{
			Proof: s.passkeyProof(a), Session: sum(a.text("session", "")), Address: a.text("address", "10.0.0.1"), Source: a.source(), Browser: "Firefox",
		}, true
	case "passkey-confirm":
		return license.OpPasskeyConfirm.Op, &license.PasskeyConfirm{Proof: s.passkeyProof(a), By: a.by()}, true
	}
	return 0, nil, false
}

func isPasskeyOp(op fsm.Op) bool {
	return op >= license.OpAddPasskey.Op && op <= license.OpPasskeyConfirm.Op
}

func init() {
	shows["passkeys"] = (*session).passkeys
	shows["passkey"] = (*session).passkey
}

func passkeyLine(k *license.Passkey) string {
	line := fmt.Sprintf("%s %s at %s count=%d added %s", license.PasskeyID(k.Credential), k.Name, k.Host, k.Count, clock(k.AddedMillis))
	if k.UsedMillis > 0 {
		line += " used " + clock(k.UsedMillis)
	}
	if k.BackedUp {
		line += " backed-up"
	}
	return line
}

func (s *session) passkeys(a arguments) string {
	var list license.PasskeyList
	ask(s.r.t, s.r.m, s.tenant, license.QueryPasskeys.Op, &license.ListPasskeys{Session: sum(a.text("session", "")), NowMillis: s.r.now}, &list)
	if list.Code != core.OK {
		return fmt.Sprintln(list.Code)
	}
	var out strings.Builder
	for i := range list.Items {
		fmt.Fprintln(&out, passkeyLine(&list.Items[i]))
	}
	return out.String()
}

func (s *session) passkey(a arguments) string {
	var facts license.PasskeyFacts
	ask(s.r.t, s.r.m, s.tenant, license.QueryPasskey.Op, &license.FindPasskey{Credential: []byte(a.text("key", ""))}, &facts)
	if facts.Code != core.OK {
		return fmt.Sprintln(facts.Code)
	}
	return fmt.Sprintln(facts.User.Email, passkeyLine(&facts.Passkey))
}

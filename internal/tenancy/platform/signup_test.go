package platform

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func sampleSignUp(id core.TenantID) SignUp {
	if vendor, ok := id.Vendor(); ok {
		return SignUp{
			Company: "Vector Informatik GmbH", Domain: string(vendor) + ".com", Country: "DE", ID: id, Region: "eu-central", Prefix: string(vendor),
			Email: "admin@" + string(vendor) + ".com", Name: "Vendor Administrator",
		}
	}
	return SignUp{
		Company: "Mercedes-Benz AG", Domain: string(id) + ".com", Country: "DE", ID: id, Region: "eu-central", Plan: "enterprise",
		Email: "admin@" + string(id) + ".com", Name: "License Administrator",
	}
}

// TestSignUpSurvivesTheLossOfANode lets the node that creates the tenant die after any
// step of the saga; the directory's next leader completes it.
func TestSignUpSurvivesTheLossOfANode(t *testing.T) {
	t.Parallel()
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dns.Close()) })
	c := shardtest.New(t)
	c.Start(0, 1, 2)

	// One saga is interrupted after each step.
	ids := []core.TenantID{"mercedes", "bmw", "tesla", "@vector", "@greenhills", "@mathworks"}
	tokens := map[core.TenantID]string{}
	lost := c.Leader(shard.DirectoryGroup)
	s := c.Shards[lost]
	for n, id := range ids {
		steps := n % 3
		registered, err := Register(t.Context(), s, sampleSignUp(id))
		require.NoError(t, err)
		require.NoError(t, dns.Set(registered.RecordName, registered.RecordValue))
		tokens[id] = strings.TrimPrefix(registered.RecordValue, VerificationPrefix)
		r, err := registration(t.Context(), s, id)
		require.NoError(t, err)
		admitted, _, err := shard.DoDirectory(t.Context(), s, directory.OpAdmit, &directory.AdmitTenant{ID: id, Intent: r.Intent})
		require.NoError(t, err)
		if steps >= 1 {
			_, _, err := shard.DoPlaced(t.Context(), s, &admitted.Tenant, license.OpTenant, &license.PutTenant{Epoch: admitted.Tenant.Epoch, URL: s.AccountURL(id)})
			require.NoError(t, err)
		}
		if steps >= 2 {
			_, err = activate(t.Context(), s, &admitted.Tenant)
			require.NoError(t, err)
		}
	}
	c.Stop(lost)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var other int
	for i := range c.Nodes {
		if i != lost {
			other = i
			go ResumeSignUps(ctx, c.Shards[i])
		}
	}
	for n, id := range ids {
		require.Eventually(t, func() bool {
			r, err := registration(t.Context(), c.Shards[other], id)
			return err == nil && r.Status == directory.RegistrationDone
		}, 20*time.Second, 50*time.Millisecond, "%s", id)
		tenant, _, err := Verify(t.Context(), c.Shards[other], dns.Addr(), id, tokens[id])
		require.NoError(t, err)
		require.Equal(t, []string{"CUST-00001", "CUST-00002", "CUST-00003", "", "", ""}[n], tenant.CustomerID)
		require.Equal(t, core.TenantActive, tenant.Status)
		_, _, err = shard.Read(t.Context(), c.Shards[other], id, license.QueryLicenses, &license.ListLicenses{}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		users, _, err := shard.Read(t.Context(), c.Shards[other], id, license.QueryUsers, &license.ListUsers{Limit: 10}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		require.Len(t, users.Items, 1)
		owner := users.Items[0]
		require.Equal(t, sampleSignUp(id).Email, owner.Email)
		require.Equal(t, sampleSignUp(id).Name, owner.Name)
		require.Equal(t, core.RoleOwner, owner.Role)
		var welcome struct {
			Expires time.Time `json:"expires_at"`
		}
		for _, o := range shardtest.Outbox(t, c.Shards[other], cluster.GroupID(tenant.Group)) {
			if o.TenantID == id && o.Kind == "mail.welcome" {
				require.NoError(t, json.Unmarshal(o.Payload, &welcome))
			}
		}
		require.WithinDuration(t, time.Now().Add(core.InviteLife), welcome.Expires, time.Minute)
	}
}

// deaf is an engine whose license groups take no commands.
type deaf struct{ shard.Engine }

func (d deaf) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if group != shard.DirectoryGroup {
		return cluster.Reply{}, cluster.ErrOverloaded
	}
	return d.Engine.Propose(ctx, group, command)
}

// TestFailedSignUpKeepsNoName checks that a name is free again if its applicant got no token for it.
func TestFailedSignUpKeepsNoName(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	failing := shard.New(shard.Config{Node: c.Nodes[0], Engine: deaf{c.Nodes[0]}, Domain: "example.test"})
	require.NoError(t, failing.Boot(t.Context(), c.Boot(0)))
	_, err := Register(t.Context(), failing, sampleSignUp("mercedes"))
	require.ErrorIs(t, err, cluster.ErrOverloaded)
	_, err = Register(t.Context(), c.Shards[1], sampleSignUp("mercedes"))
	require.NoError(t, err)
	_, err = Register(t.Context(), c.Shards[2], sampleSignUp("mercedes"))
	require.True(t, shard.RefusedWith(err, core.AlreadyExists))
}

func TestFailedSignUpIsUnregistered(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t)
	require.ErrorIs(t, errorOf(Register(t.Context(), s.Shard, sampleSignUp("mercedes"))), shard.ErrNoSecrets)
	s.Join()
	shardtest.DirectoryCommand(s, directory.OpRegister, func(c *directory.Register) directory.RegistrationResult {
		return directory.RegistrationResult{Registration: directory.Registration{ID: c.ID, Intent: [16]byte{7}, Group: 2}}
	})
	shardtest.Command(s, license.OpPutSignUp, func(core.TenantID, *license.PutSignUp) license.Ack {
		return license.Ack{Code: core.Overloaded}
	})
	for code, logged := range map[core.Code][]string{
		core.OK: nil, core.NotFound: {`WARN msg="a registration without a token stays until it expires" tenant=mercedes error=not_found`},
	} {
		shardtest.DirectoryCommand(s, directory.OpUnregister, func(*directory.Unregister) directory.Ack { return directory.Ack{Code: code} })
		require.True(t, shard.RefusedWith(errorOf(Register(t.Context(), s.Shard, sampleSignUp("mercedes"))), core.Overloaded))
		require.Equal(t, []any{&directory.Unregister{ID: "mercedes", Intent: [16]byte{7}}}, s.Commands()[2:])
		require.Equal(t, logged, s.Logged())
	}
}

func TestNormalizeDomain(t *testing.T) {
	longest := "." + strings.Repeat("a.", 100) + "com"
	longest = strings.Repeat("a", maxDomain-len(longest)) + longest
	for domain, want := range map[string]string{
		longest: longest, "a" + longest: "",
		"mercedes.com": "mercedes.com", "Mercedes.COM.": "mercedes.com", "bücher.de": "xn--bcher-kva.de", "eu.mercedes.co.uk": "eu.mercedes.co.uk",
		"co.uk": "", "com": "", "": "", ".": "", "a..com": "", "10.0.0.1": "", "mercedes.0x7f": "", "a_b.com": "", "-a.com": "", "github.io": "", "localhost": "",
	} {
		got, err := NormalizeDomain(domain)
		require.Equal(t, want, got, domain)
		require.Equal(t, want == "", err != nil, domain)
	}
}

// earlierToken has the form of a token, and belongs to no sign-up.
var earlierToken = strings.Repeat("e", verificationRandom)

// TestWatchedSignUp sets the DNS record of a sign-up after its applicant has left: the directory's
// leader finds it, whatever else the domain publishes, and invites the owner.
func TestWatchedSignUp(t *testing.T) {
	t.Parallel()
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dns.Close()) })
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s := c.Shards[c.Leader(shard.DirectoryGroup)]
	w := &watch{shard: s, resolver: dns.Addr()}
	status := func(id core.TenantID) directory.RegistrationStatus {
		r, err := registration(t.Context(), s, id)
		require.NoError(t, err)
		return r.Status
	}
	for _, id := range []core.TenantID{"mercedes", "@vector"} {
		registered, err := Register(t.Context(), s, sampleSignUp(id))
		require.NoError(t, err)
		now := s.Now()
		require.NoError(t, w.pass(t.Context(), now))
		require.Equal(t, directory.RegistrationPending, status(id))
		require.NoError(t, dns.Set(registered.RecordName, "v=spf1 -all", VerificationPrefix+earlierToken, registered.RecordValue))
		require.NoError(t, w.pass(t.Context(), now.Add(watchEvery)))
		require.Equal(t, directory.RegistrationDone, status(id))
		users, _, err := shard.Read(t.Context(), s, id, license.QueryUsers, &license.ListUsers{Limit: 10}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		require.Equal(t, sampleSignUp(id).Email, users.Items[0].Email)
	}

	// An old sign-up is not looked up in every pass.
	registered, err := Register(t.Context(), s, sampleSignUp("bmw"))
	require.NoError(t, err)
	later := s.Now().Add(10 * time.Hour)
	require.NoError(t, w.pass(t.Context(), later))
	require.NoError(t, dns.Set(registered.RecordName, registered.RecordValue))
	require.NoError(t, w.pass(t.Context(), later.Add(watchAtLeast-time.Second)))
	require.Equal(t, directory.RegistrationPending, status("bmw"))
	require.NoError(t, w.pass(t.Context(), later.Add(watchAtLeast)))
	require.Equal(t, directory.RegistrationDone, status("bmw"))

	// The younger it is, the more often.
	registered, err = Register(t.Context(), s, sampleSignUp("audi"))
	require.NoError(t, err)
	r, err := registration(t.Context(), s, "audi")
	require.NoError(t, err)
	young := time.UnixMilli(r.CreatedMillis).Add(10 * time.Minute)
	require.NoError(t, w.pass(t.Context(), young))
	require.NoError(t, dns.Set(registered.RecordName, registered.RecordValue))
	require.NoError(t, w.pass(t.Context(), young.Add(29*time.Second)))
	require.Equal(t, directory.RegistrationPending, status("audi"))
	require.NoError(t, w.pass(t.Context(), young.Add(30*time.Second)))
	require.Equal(t, directory.RegistrationDone, status("audi"))
}

// TestWatchPassesOverEarlierTokens leaves the record of an earlier sign-up in DNS for longer than
// there are wrong tries, and then adds the right one behind it.
func TestWatchPassesOverEarlierTokens(t *testing.T) {
	t.Parallel()
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dns.Close()) })
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s := c.Shards[c.Leader(shard.DirectoryGroup)]
	w := &watch{shard: s, resolver: dns.Addr()}
	registered, err := Register(t.Context(), s, sampleSignUp("mercedes"))
	require.NoError(t, err)
	require.NoError(t, dns.Set(registered.RecordName, VerificationPrefix+earlierToken))
	now := s.Now()
	for range core.MaxWrongTries + 5 {
		require.NoError(t, w.pass(t.Context(), now))
		now = now.Add(watchAtLeast)
	}
	r, err := registration(t.Context(), s, "mercedes")
	require.NoError(t, err)
	require.Equal(t, directory.RegistrationPending, r.Status)
	for range core.MaxWrongTries - 1 { // all but one are left for others
		require.True(t, shard.RefusedWith(tryToken(t.Context(), s, r, "wrong"), core.VerificationFailed))
	}
	require.True(t, shard.RefusedWith(tryToken(t.Context(), s, r, "wrong"), core.RateLimited))

	another := strings.Repeat("a", verificationRandom) // can't be tried any more
	require.NoError(t, dns.Set(registered.RecordName, VerificationPrefix+earlierToken, VerificationPrefix+another, registered.RecordValue))
	require.NoError(t, w.pass(t.Context(), now))
	r, err = registration(t.Context(), s, "mercedes")
	require.NoError(t, err)
	require.Equal(t, directory.RegistrationDone, r.Status)
}

// TestSilentNameServers lets more domains than are looked up at once give no answer: the latest
// sign-ups come first, a pass ends before all have been looked up, and the next one goes on with
// the others.
func TestSilentNameServers(t *testing.T) {
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, silent.Close()) })
	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dns.Close()) })
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	s := c.Shards[c.Leader(shard.DirectoryGroup)]
	var ids []core.TenantID
	for i := range watchedAtOnce + 2 {
		id := core.TenantID("plant-" + string(rune('a'+i/6)) + string(rune('a'+i%6)))
		registered, err := Register(t.Context(), s, sampleSignUp(id))
		require.NoError(t, err)
		require.NoError(t, dns.Set(registered.RecordName, registered.RecordValue))
		ids = append(ids, id)
	}
	done := func() (done []core.TenantID) {
		for _, id := range ids {
			r, err := registration(t.Context(), s, id)
			require.NoError(t, err)
			if r.Status == directory.RegistrationDone {
				done = append(done, id)
			}
		}
		return done
	}

	w := &watch{shard: s, resolver: silent.LocalAddr().String()}
	now := s.Now()
	require.NoError(t, w.pass(t.Context(), now))
	w.resolver = dns.Addr()
	require.NoError(t, w.pass(t.Context(), now.Add(watchEvery)))
	require.Equal(t, ids[:2], done(), "the others gave no answer")
	require.NoError(t, w.pass(t.Context(), now.Add(watchAtLeast)))
	require.Equal(t, ids, done())
}

// TestWhatASignUpLeavesWhere checks that the applicant's data goes to the group alone, and what a published token starts.
func TestWhatASignUpLeavesWhere(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	scriptOpening(t, s)
	r := directory.Registration{ID: "acme", Domain: "acme.com", Group: 1, Status: directory.RegistrationPending, CreatedMillis: s.Now.Add(-time.Hour).UnixMilli(), ExpiresMillis: 5}
	shardtest.DirectoryCommand(s, directory.OpRegister, func(c *directory.Register) directory.RegistrationResult {
		r.Intent = c.Intent
		return directory.RegistrationResult{Registration: r}
	})
	shardtest.Command(s, license.OpPutSignUp, nil)
	made, err := Register(ctx, s.Shard, SignUp{
		Company: "Acme", Domain: "acme.com", Country: "DE", TaxID: "DE1", ID: "acme", Region: "eu-central", Plan: "free", Prefix: "a", Email: "Ann@acme.com", Name: "Ann", Language: core.German,
	})
	require.NoError(t, err)
	require.Regexp(t, `^acme _cloudlicenses\.acme\.com cloudlicenses-verify=[0-9A-Za-z]{22} d:7$`, fmt.Sprintf("%s %s %s %s", made.ID, made.RecordName, made.RecordValue, made.Applied))
	hash := func(purpose string, parts ...string) [32]byte {
		sum, err := s.Shard.HashSecret(purpose, parts...)
		require.NoError(t, err)
		return sum
	}
	token := hash("verification token", "acme", strings.TrimPrefix(made.RecordValue, VerificationPrefix))
	require.NotZero(t, r.Intent)
	require.Equal(t, []any{
		&directory.Register{Intent: r.Intent, ID: "acme", Company: "Acme", Domain: "acme.com", Region: "eu-central", Plan: "free", Prefix: "a", EmailHash: hash("e-mail", "ann@acme.com"), Groups: []uint32{1, 2}},
		shardtest.To("acme", &license.PutSignUp{TokenHash: token, Country: "DE", TaxID: "DE1", Email: "Ann@acme.com", Name: "Ann", ExpiresMillis: 5, Language: core.German}),
	}, s.Commands())

	dns, err := dnstxt.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer dns.Close()
	require.NoError(t, dns.Set(made.RecordName, VerificationPrefix+"short", made.RecordValue))
	shardtest.Command(s, license.OpTrySignUp, nil)
	admitted := directory.TenantResult{Tenant: directory.Tenant{ID: "acme", Company: "Acme", Group: 1, Status: core.TenantSuspended}}
	shardtest.DirectoryCommand(s, directory.OpAdmit, func(*directory.AdmitTenant) directory.TenantResult { return admitted })
	shardtest.Command(s, license.OpOwnSignUp, func(_ core.TenantID, c *license.OwnSignUp) (ok license.Ack) {
		require.Regexp(t, `^user-\S+ \w{43}$`, c.UserID+" "+c.Token)
		c.UserID, c.Token = "", ""
		return ok
	})
	shardtest.DirectoryCommand(s, directory.OpAdmitted, nil)
	w, one := &watch{shard: s.Shard, resolver: dns.Addr()}, &watched{}
	look := func() error { return w.look(ctx, s.Now, &r, one) }
	steps := []any{
		shardtest.To("acme", &license.TrySignUp{TokenHash: token[:]}), &directory.AdmitTenant{ID: "acme", Intent: r.Intent},
		shardtest.To("acme", &license.PutTenant{URL: "https://acme.example.test", CheckoutsPerMinute: 6000}),
		shardtest.To("acme", &license.OwnSignUp{ExpiresMillis: s.Now.AddDate(0, 0, 7).UnixMilli(), Company: "Acme"}), &directory.TenantAdmitted{ID: "acme"},
	}
	require.Equal(t, steps, s.EachFailure(look), "it was suspended meanwhile, and stays so")
	require.Equal(t, s.Now.Add(3*time.Minute), one.next, "a twentieth of its age")
	shardtest.DirectoryQuery(s, directory.QueryPending, func(*fsm.Nothing) directory.PendingRegistrations {
		return directory.PendingRegistrations{Items: []directory.Registration{r}}
	})
	require.Equal(t, steps, s.EachFailure(func() error { w.watched = nil; return w.pass(ctx, s.Now) }))

	done := r
	done.Status = directory.RegistrationDone
	shardtest.DirectoryQuery(s, directory.QueryRegistration, func(*directory.GetTenant) directory.RegistrationResult {
		return directory.RegistrationResult{Registration: done}
	})
	verify := func() error { // without a resolver
		tenant, written, err := Verify(ctx, s.Shard, "", "acme", strings.TrimPrefix(made.RecordValue, VerificationPrefix))
		require.True(t, err != nil || tenant == admitted.Tenant && written.Applied == "d:7")
		return err
	}
	require.Equal(t, steps[:2], s.EachFailure(verify), "it is repeated")
	done.Status = directory.RegistrationVerified
	require.Equal(t, steps, s.EachFailure(verify), "it was interrupted")
	done.Status = directory.RegistrationPending
	require.ErrorIs(t, verify(), ErrResolver)
	require.Equal(t, steps[:1], s.Commands(), "nothing is admitted without its proof")

	admitted.Code, r.CreatedMillis = core.AlreadyExists, 0
	require.NoError(t, errors.Join(look(), look()))
	require.Equal(t, steps[:2], s.Commands(), "another one has proved the domain")
	require.Equal(t, s.Now.Add(10*time.Minute), one.next)

	require.NoError(t, dns.Set(made.RecordName, VerificationPrefix+earlierToken))
	require.NoError(t, look())
	require.Equal(t, []string{earlierToken}, one.refused, "one that is no longer published is forgotten")
}

func TestDomainEndsInAName(t *testing.T) {
	longest := strings.Repeat("abcdefg.", 29) + "ab.com"
	for domain, ok := range map[string]bool{"acme.9x": false, "acme.0x": false, "acme.com..": false, "9acme.com": true, longest: true, "a" + longest: false} {
		require.Equal(t, ok, errorOf(NormalizeDomain(domain)) == nil, domain)
	}
}

// TestSignUpsAreLookedAfter by the directory's leader: new ones every ten seconds, interrupted ones every second.
func TestSignUpsAreLookedAfter(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	s.Before = func(cluster.GroupID, bool) error { return errFailing }
	s.Run(29*time.Second, func(ctx context.Context) { WatchSignUps(ctx, s.Shard, "") })
	s.Run(1500*time.Millisecond, func(ctx context.Context) { ResumeSignUps(ctx, s.Shard) })
	const lost = ` sign-ups: read from group 0: the request was lost"`
	pending := `WARN msg="a sign-up can't be verified yet" error="read pending` + lost
	require.Equal(t, []string{pending, pending, `WARN msg="a sign-up can't be finished yet" error="read unfinished` + lost}, s.Logged())
}

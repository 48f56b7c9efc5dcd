// Driver uses the Go client as the conformance suite tells it to (clients/conformance/README.md).
package main

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log"
	"maps"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

type object = map[string]any

// command has the members of every op.
type command struct {
	ID     int
	Op, By string

	ServerURL            string `json:"server_url"`
	APIKey               string `json:"api_key"`
	LeaseDir             string `json:"lease_dir"`
	Endpoints            []string
	Hostname             string
	LibVersion           string `json:"lib_version"`
	Separate             bool
	TimeoutMillis        int64  `json:"timeout_ms"`
	AttemptTimeoutMillis int64  `json:"attempt_timeout_ms"`
	GraceMillis          int64  `json:"grace_ms"`
	CAFile               string `json:"ca_file"`
	ClientCert           string `json:"client_cert"`
	ClientKey            string `json:"client_key"`
	RootKey              string `json:"root_key"`
	SignedBatches        bool   `json:"signed_batches"`
	FromEnv              bool   `json:"from_env"`

	User, Version  string
	ProductID      string `json:"product_id"`
	VendorID       string `json:"vendor_id"`
	Count          int
	TTLSeconds     int64 `json:"ttl_seconds"`
	AllowOverage   *bool `json:"allow_overage"`
	Token          any   // true in a checkout, the token in verify
	Metadata       object
	IdempotencyKey string `json:"idempotency_key"`
	WaitMillis     int64  `json:"wait_ms"`
	Fallbacks      []string
	With           []licenseclient.Item
	Project        string
	Seconds        int64
	Idle           bool
	Batch          int
	NoBorrowed     bool `json:"no_borrowed"`

	Lease   int
	LeaseID string `json:"lease_id"`
	Issuer  string
	Keys    map[string]string
}

type application struct {
	client   *licenseclient.Client
	verifier *licenseclient.Verifier
	product  string

	mu     sync.Mutex // also of the standard output
	leases map[int]*licenseclient.Lease
}

func main() {
	app := &application{leases: map[int]*licenseclient.Lease{}}
	if by := app.serve(); by == "status" {
		os.Exit(3)
	}
}

// serve follows commands, and returns how the application is to end.
func (a *application) serve() (by string) {
	defer func() {
		for _, lease := range a.find(func(int, *licenseclient.Lease) bool { return true }) {
			_ = lease.Return(context.Background()) // the next start tries again
		}
	}()
	for in := json.NewDecoder(os.Stdin); in.More(); {
		c := command{User: licenseclient.LoginName()}
		if err := in.Decode(&c); err != nil {
			log.Fatal(err)
		}
		if c.By == "error" {
			panic("the application fails")
		} else if c.Op == "end" {
			return c.By
		}
		go func() {
			if ok, err := a.do(context.Background(), &c); err != nil {
				a.say(object{"id": c.ID, "error": describe(err)})
			} else {
				a.say(object{"id": c.ID, "ok": ok})
			}
		}()
	}
	return ""
}

func (a *application) say(line object) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

func (a *application) find(match func(int, *licenseclient.Lease) bool) (found []*licenseclient.Lease) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id, lease := range a.leases {
		if match(id, lease) {
			found = append(found, lease)
		}
	}
	return found
}

func (a *application) do(ctx context.Context, c *command) (object, error) {
	named := a.find(func(id int, lease *licenseclient.Lease) bool { return id == c.Lease || lease.CurrentID() == c.LeaseID })
	if c.ProductID == "" && c.Op != "open" {
		c.ProductID = a.product
	}
	switch {
	case c.Op == "open":
		return a.open(c)
	case c.Op == "checkout":
		return a.checkout(ctx, c)
	case c.Op == "verify":
		return a.verify(ctx, c)
	case c.Op == "borrow", c.Op == "borrowed", c.Op == "extend":
		return a.borrowed(ctx, c)
	case c.Op == "return_borrowed":
		return object{}, a.client.ReturnBorrowed(ctx, c.ProductID)
	case c.Op == "idle":
		return object{}, named[0].SetIdle(ctx, c.Idle)
	case c.Op == "state" && c.Batch > 0:
		if len(named) > 0 {
			c.LeaseID = named[0].CurrentID()
		}
		_, err := a.batch(ctx, licenseclient.HeartbeatOp(c.LeaseID, false), c.Batch)
		return object{}, err
	case c.Op == "state":
		return stateOf(named[0]), nil
	case len(named) > 0:
		return object{}, named[0].Return(ctx)
	default:
		_, err := a.client.Return(ctx, c.LeaseID)
		return object{}, err
	}
}

func (a *application) open(c *command) (object, error) {
	o := licenseclient.Options{
		ServerURL: c.ServerURL, APIKey: c.APIKey, LeaseDir: c.LeaseDir, Endpoints: c.Endpoints, Hostname: c.Hostname,
		LibVersion: c.LibVersion, Separate: c.Separate, ClientCert: c.ClientCert, ClientKey: c.ClientKey,
		Timeout: millis(c.TimeoutMillis), AttemptTimeout: millis(c.AttemptTimeoutMillis), Grace: millis(c.GraceMillis),
	}
	o.RootKey, o.VendorID, o.Version, o.SignedBatches = c.RootKey, c.VendorID, c.Version, c.SignedBatches
	if c.FromEnv {
		found, err := licenseclient.OptionsFromEnv()
		if err != nil {
			return nil, err
		}
		o.ServerURL, o.APIKey, o.ConfigFile = found.ServerURL, found.APIKey, found.ConfigFile
	}
	if c.CAFile != "" {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(must(os.ReadFile(c.CAFile)))
		o.HTTPClient = &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: roots}}}
	}
	o.Fingerprint, o.BinaryHash = must(licenseclient.ExecutableFingerprint(c.LibVersion)), must(licenseclient.ExecutableHash())
	client, err := licenseclient.New(o)
	if err != nil {
		return nil, err
	}
	a.client, a.verifier, a.product = client, client.Verifier(licenseclient.VerifierOptions{}), c.ProductID
	return object{"application": must(os.Executable())}, nil
}

func (a *application) checkout(ctx context.Context, c *command) (object, error) {
	places := []int{}
	lease, err := a.take(ctx, c.Batch, licenseclient.CheckoutRequest{
		ProductID: c.ProductID, User: c.User, VendorID: c.VendorID, Count: c.Count, Version: c.Version,
		TTL: millis(1000 * c.TTLSeconds), NoOverage: c.AllowOverage != nil && !*c.AllowOverage, Token: c.Token == true,
		Metadata: c.Metadata, IdempotencyKey: c.IdempotencyKey, Fallbacks: c.Fallbacks, With: c.With, Project: c.Project, NoBorrowed: c.NoBorrowed,
		Wait: millis(c.WaitMillis), AllowOverage: c.AllowOverage != nil && *c.AllowOverage,
		OnWait: func(t licenseclient.Ticket) { places = append(places, t.Place) },
	})
	if err != nil {
		return nil, err
	}
	lease.KeepAlive(ctx)
	a.mu.Lock()
	a.leases[c.ID] = lease
	a.mu.Unlock()
	go func() {
		<-lease.Lost()
		a.say(object{"lost": c.ID, "error": describe(lease.Err())})
	}()
	with := []object{}
	for _, l := range lease.With() {
		with = append(with, object{
			"id": l.ID, "license_id": l.LicenseID, "product_id": l.ProductID, "count": l.Count, "overage_count": l.OverageCount, "attributes": l.Attributes,
		})
	}
	return object{
		"id": lease.ID, "license_id": lease.LicenseID, "product_id": lease.ProductID, "user": lease.User, "type": lease.Type,
		"count": lease.Count, "overage_count": lease.OverageCount, "replayed": lease.Replayed, "token": lease.Token(),
		"shared_count": lease.SharedCount, "borrowed": lease.Borrowed, "borrowed_skipped": lease.BorrowedSkipped, "places": slices.Compact(places),
		"attributes": lease.Attributes(), "units": lease.Units, "pool_product_id": lease.PoolProductID, "with": with,
	}, nil
}

func (a *application) verify(ctx context.Context, c *command) (object, error) {
	verifier := a.verifier
	if c.Keys != nil || c.RootKey != "" {
		keys := map[string]ed25519.PublicKey{}
		for id, key := range c.Keys {
			keys[id] = must(base64.RawURLEncoding.DecodeString(key))
		}
		verifier = licenseclient.NewVerifier(licenseclient.VerifierOptions{Issuer: c.Issuer, Keys: keys, RootKey: c.RootKey, VendorID: c.VendorID})
	}
	token, _ := c.Token.(string)
	claims, err := verifier.Verify(ctx, token)
	if err != nil {
		return nil, err
	}
	with := []object{}
	for _, l := range claims.With() {
		attributes := map[string]string{}
		maps.Copy(attributes, l.Attributes)
		with = append(with, object{"lease_id": l.LeaseID, "product_id": l.ProductID, "count": l.Count, "attributes": attributes})
	}
	return object{
		"lease_id": claims.LeaseID, "user": claims.User, "issuer": claims.Issuer, "license_id": claims.LicenseID,
		"product_id": claims.ProductID, "type": claims.Type, "count": claims.Count, "fingerprint": claims.Fingerprint,
		"attributes": claims.Attributes(), "with": with,
	}, nil
}

func stateOf(l *licenseclient.Lease) object {
	state := object{"id": l.CurrentID(), "token": l.Token(), "attributes": l.Attributes(), "lost": l.Err() != nil, "refusal": "", "license_ends_at": "", "grace_ends_at": ""}
	if refusal, ok := errors.AsType[*licenseclient.Error](l.Refusal()); ok {
		state["refusal"] = refusal.Code
	}
	if end, _ := l.LicenseEnd(); !end.IsZero() {
		state["license_ends_at"], state["grace_ends_at"] = end.At, end.GraceEndsAt
	}
	return state
}

func describe(err error) object {
	if errors.Is(err, licenseclient.ErrNotBorrowed) { // which may wrap an error of the token
		return object{"kind": "not_borrowed", "message": err.Error()}
	}
	if errors.Is(err, licenseclient.ErrLeaseLapsed) { // likewise
		return object{"kind": "lapsed", "message": err.Error()}
	}
	for kind, target := range map[string]error{
		"config": licenseclient.ErrConfig, "token": licenseclient.ErrToken,
		"token_expired": licenseclient.ErrTokenExpired, "token_not_yet": licenseclient.ErrTokenNotYet, "token_issuer": licenseclient.ErrTokenIssuer,
	} {
		if errors.Is(err, target) {
			return object{"kind": kind, "message": err.Error()}
		}
	}
	if e, ok := errors.AsType[*licenseclient.UnfinishedError](err); ok {
		return object{"kind": "unfinished", "message": err.Error(), "unknown": e.Unknown, "idempotency_key": e.IdempotencyKey}
	}
	if e, ok := errors.AsType[*licenseclient.Error](err); ok {
		return object{
			"kind": "refused", "message": err.Error(), "type": codeName(e.Code), "code": e.Code, "status": e.Status,
			"detail": e.Detail, "request_id": e.RequestID, "retryable": e.Retryable,
		}
	}
	return object{"message": err.Error()}
}

func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

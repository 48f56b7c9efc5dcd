package acme

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/libdns/libdns"
	"github.com/miekg/dns"
)

const (
	// challengeTTL is that of the records of DNS-01, which live for seconds.
	challengeTTL = time.Minute
	// tsigFudge is how far the clocks of the node and the name server may differ (RFC 8945, 10).
	tsigFudge = 300
)

// DNS is a name server that takes dynamic updates (RFC 2136) signed by TSIG (RFC 8945). It proves
// the domain by DNS-01, which wildcards need.
type DNS struct {
	Server string // "host:port" of the zone's primary
	Key    TSIGKey
	// Wait is how long the zone's other name servers may take to fetch a change.
	Wait time.Duration
	// Alias is where a CNAME record of _acme-challenge.<domain> points, and the zone is its; empty: there is none.
	Alias string
}

// TSIGKey signs updates.
type TSIGKey struct {
	Name, Algorithm string // "acme.", "hmac-sha256."
	Secret          string // in base64
}

// ErrTSIGKey: not a key file.
var ErrTSIGKey = errors.New(`want the output of tsig-keygen: key "NAME" { algorithm hmac-sha256; secret "BASE64"; };`)

var (
	keyFile = regexp.MustCompile(`(?s)^\s*key\s+"?([^\s"{]+)"?\s*\{(.*)\}\s*;?\s*$`)
	keyPart = regexp.MustCompile(`(algorithm|secret)\s+"?([^\s";]+)"?\s*;`)
)

// ParseTSIGKey reads a key in the format that tsig-keygen writes, and nsupdate and BIND read.
func ParseTSIGKey(text string) (TSIGKey, error) {
	found := keyFile.FindStringSubmatch(text)
	if found == nil {
		return TSIGKey{}, ErrTSIGKey
	}
	key := TSIGKey{Name: dns.CanonicalName(found[1])}
	for _, part := range keyPart.FindAllStringSubmatch(found[2], -1) {
		if part[1] == "secret" {
			key.Secret = part[2]
		} else {
			key.Algorithm = dns.CanonicalName(part[2])
		}
	}
	// Signing anything shows whether the library knows the algorithm and can read the secret.
	probe := new(dns.Msg).SetUpdate("example.")
	probe.SetTsig(key.Name, key.Algorithm, tsigFudge, 0)
	if _, _, err := dns.TsigGenerate(probe, key.Secret, "", false); err != nil || key.Secret == "" {
		return TSIGKey{}, ErrTSIGKey
	}
	return key, nil
}

// solver answers DNS-01. The name server itself tells the zone, and whether it has the record, so
// that nothing depends on what resolvers remember.
func (d *DNS) solver() *certmagic.DNS01Solver {
	return &certmagic.DNS01Solver{
		DNSProvider: d, TTL: challengeTTL, PropagationDelay: d.Wait, Resolvers: []string{d.Server},
		OverrideDomain: strings.ToLower(strings.TrimSuffix(d.Alias, "."))}
}

// AppendRecords implements libdns.RecordAppender.
func (d *DNS) AppendRecords(ctx context.Context, zone string, records []libdns.Record) ([]libdns.Record, error) {
	return records, d.update(ctx, zone, records, (*dns.Msg).Insert)
}

// DeleteRecords implements libdns.RecordDeleter.
func (d *DNS) DeleteRecords(ctx context.Context, zone string, records []libdns.Record) ([]libdns.Record, error) {
	return records, d.update(ctx, zone, records, (*dns.Msg).Remove)
}

func (d *DNS) update(ctx context.Context, zone string, records []libdns.Record, change func(*dns.Msg, []dns.RR)) error {
	all := make([]dns.RR, len(records))
	for i, r := range records {
		rr := r.RR()
		if rr.Type != "TXT" {
			return fmt.Errorf("a record of type %s: DNS-01 needs TXT only", rr.Type)
		}
		all[i] = &dns.TXT{
			Hdr: dns.RR_Header{
				Name: libdns.AbsoluteName(rr.Name, zone), Rrtype: dns.TypeTXT, Class: dns.ClassINET, Ttl: uint32(rr.TTL / time.Second),
			},
			Txt: []string{rr.Data},
		}
	}
	m := new(dns.Msg).SetUpdate(zone)
	change(m, all)
	m.SetTsig(d.Key.Name, d.Key.Algorithm, tsigFudge, time.Now().Unix())
	client := dns.Client{Net: "tcp", TsigSecret: map[string]string{d.Key.Name: d.Key.Secret}}
	reply, _, err := client.ExchangeContext(ctx, m, d.Server)
	switch {
	case err != nil:
		return fmt.Errorf("update of zone %s at %s: %w", strings.TrimSuffix(zone, "."), d.Server, err)
	case reply.Rcode != dns.RcodeSuccess:
		return fmt.Errorf("update of zone %s at %s: %s", strings.TrimSuffix(zone, "."), d.Server, dns.RcodeToString[reply.Rcode])
	}
	return nil
}

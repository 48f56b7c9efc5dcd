package dnstxt

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

var (
	// ErrNoRecord: the name does not exist or has no TXT record (NXDOMAIN, or an empty
	// answer). Retrying only helps once a record has been set.
	ErrNoRecord = errors.New("no TXT record")
	// ErrTemporary: no conclusive answer (SERVFAIL, timeout, refusal, an answer to a different
	// question). Retry later.
	ErrTemporary = errors.New("DNS lookup failed")
	// ErrName: not a valid name for such a record. No query was sent.
	ErrName = errors.New("not a DNS name")
)

const (
	// maxAliases bounds a chain of CNAMEs, over all answers of a lookup.
	maxAliases = 8
	// udpSize fits into one packet on any path (DNS flag day 2020).
	udpSize = 1232
	// maxStrays bounds the unrelated packets that are ignored during one attempt.
	maxStrays = 1000
)

// Resolver is a recursive resolver to query.
type Resolver struct {
	Addr     string        // "host:port"
	Timeout  time.Duration // per attempt, over UDP or TCP; 0: 2 s
	Attempts int           // per name in a chain of aliases; 0: 3
}

// Lookup queries the resolver at "host:port" with the default timeout and number of attempts;
// see [Resolver.Lookup].
func Lookup(ctx context.Context, resolver, name string) ([]string, error) {
	return Resolver{Addr: resolver}.Lookup(ctx, name)
}

// Lookup returns the values of name's TXT records in the order of the answer; there is at
// least one. The strings of one record are concatenated without a separator (RFC 7208, 3.3),
// and all bytes are returned as received.
//
// It queries over UDP, falls back to TCP if the answer was truncated (RFC 7766), and follows
// aliases. ctx bounds the total duration. Errors: [ErrNoRecord], [ErrTemporary] (which
// includes the end of ctx and an invalid resolver address), [ErrName].
func (r Resolver) Lookup(ctx context.Context, name string) ([]string, error) {
	if !validName(name) {
		return nil, fmt.Errorf("%w: %q", ErrName, name)
	}
	if r.Timeout <= 0 {
		r.Timeout = 2 * time.Second
	}
	if r.Attempts <= 0 {
		r.Attempts = 3
	}
	current, aliases := dns.CanonicalName(name), 0
	for {
		reply, err := r.ask(ctx, current)
		if err != nil {
			return nil, fmt.Errorf("%w: TXT of %s: %w", ErrTemporary, current, err)
		}
		values, end, err := follow(reply, current, &aliases)
		if err != nil {
			return nil, fmt.Errorf("%w: TXT of %s: %w", ErrTemporary, current, err)
		}
		if len(values) > 0 {
			return values, nil
		}
		// NXDOMAIN applies to the last name in the chain (RFC 6604, 3). Otherwise the server
		// may just not have included the alias's target, so query that.
		if reply.Rcode == dns.RcodeNameError || end == current {
			return nil, fmt.Errorf("%w: %s", ErrNoRecord, end)
		}
		current = end
	}
}

// follow follows the aliases in the answer section from name on, and returns the last name of
// the chain and its TXT values. Records of other names are ignored.
func follow(reply *dns.Msg, name string, aliases *int) (values []string, end string, err error) {
	for {
		target := ""
		for _, rr := range reply.Answer {
			header := rr.Header()
			if header.Class != dns.ClassINET || dns.CanonicalName(header.Name) != name {
				continue
			}
			switch record := rr.(type) {
			case *dns.TXT:
				values = append(values, unescape(strings.Join(record.Txt, "")))
			case *dns.CNAME:
				target = dns.CanonicalName(record.Target)
			}
		}
		if len(values) > 0 || target == "" {
			return values, name, nil
		}
		if *aliases++; *aliases > maxAliases {
			return nil, name, fmt.Errorf("more than %d aliases", maxAliases)
		}
		name = target
	}
}

// ask queries name until the answer is either a success or NXDOMAIN.
func (r Resolver) ask(ctx context.Context, name string) (*dns.Msg, error) {
	var failure error
	edns := true
	for range r.Attempts {
		reply, err := r.exchange(ctx, "udp", name, edns)
		if err == nil && reply.Truncated {
			reply, err = r.exchange(ctx, "tcp", name, edns)
		}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil:
			failure = err
		case reply.Rcode == dns.RcodeSuccess && reply.Truncated:
			failure = errors.New("truncated over TCP")
		case reply.Rcode == dns.RcodeSuccess, reply.Rcode == dns.RcodeNameError:
			return reply, nil
		default:
			failure = errors.New(dns.RcodeToString[reply.Rcode])
			edns = edns && reply.Rcode != dns.RcodeFormatError // RFC 6891, 7
		}
	}
	return nil, failure
}

// exchange sends one query from a new socket. The system picks a random source port and the
// library a random id, which an off-path attacker would have to guess (RFC 5452, 9.2).
func (r Resolver) exchange(ctx context.Context, network, name string, edns bool) (*dns.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	raw, err := new(net.Dialer).DialContext(ctx, network, r.Addr)
	if err != nil {
		return nil, err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { _ = raw.SetDeadline(time.Unix(1, 0)) })()

	query := new(dns.Msg).SetQuestion(name, dns.TypeTXT) // a new random id
	query.RecursionDesired = true
	conn := &dns.Conn{Conn: raw, UDPSize: dns.MinMsgSize}
	if edns {
		query.SetEdns0(udpSize, false)
		conn.UDPSize = udpSize
	}
	if err := conn.WriteMsg(query); err != nil {
		return nil, err
	}
	for range maxStrays {
		reply, err := conn.ReadMsg()
		var broken net.Error
		switch {
		case reply != nil && answers(reply, query) && (err == nil || reply.Truncated):
			return reply, nil // a record cut off in the middle counts as truncation
		case network == "tcp" && err == nil:
			return nil, errors.New("an answer to another question")
		case network == "tcp", errors.As(err, &broken):
			return nil, err
		}
		// Unrelated or malformed: whoever sent it must not end the wait.
	}
	return nil, errors.New("nothing but stray packets")
}

// answers reports whether reply matches query: the same id and the same single question,
// ignoring case (RFC 5452, 9.1).
func answers(reply, query *dns.Msg) bool {
	if reply.Id != query.Id || !reply.Response || reply.Opcode != dns.OpcodeQuery || len(reply.Question) != 1 {
		return false
	}
	asked, got := query.Question[0], reply.Question[0]
	return got.Qtype == asked.Qtype && got.Qclass == asked.Qclass && strings.EqualFold(got.Name, asked.Name)
}

// validName reports whether name consists of labels of letters, digits, "-" and "_", 1–63
// characters each and 253 in total, with or without a trailing dot.
func validName(name string) bool {
	name = strings.TrimSuffix(name, ".")
	if name == "" || len(name) > 253 {
		return false
	}
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > 63 || slices.ContainsFunc([]byte(label), notOfLabel) {
			return false
		}
	}
	return true
}

func notOfLabel(b byte) bool {
	letter := b|0x20 >= 'a' && b|0x20 <= 'z'
	return !letter && (b < '0' || b > '9') && b != '-' && b != '_'
}

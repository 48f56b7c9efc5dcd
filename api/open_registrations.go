package api

import (
	"net/netip"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// window counts events per key over a sliding time window, on this node only.
type window[K comparable] struct {
	mu sync.Mutex
	// at holds the times for each key, oldest first. Expired ones are removed when the key is
	// used again, or by sweep.
	at    map[K][]time.Time
	swept time.Time
}

// maxInWindow bounds the number of keys; beyond it the oldest are dropped.
const maxInWindow = 100_000

// take counts one more event, or returns how long to wait until the next one is allowed.
func (w *window[K]) take(who K, most int, within time.Duration, now time.Time) (wait time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sweep(within, now)
	times := w.at[who]
	for len(times) > 0 && now.Sub(times[0]) >= within {
		times = times[1:]
	}
	if len(times) >= most {
		w.at[who] = times
		return within - now.Sub(times[0])
	}
	if w.at == nil || len(w.at) >= maxInWindow && times == nil {
		w.at = make(map[K][]time.Time)
	}
	w.at[who] = append(times, now)
	return 0
}

// sweep removes expired keys, once per window.
func (w *window[K]) sweep(within time.Duration, now time.Time) {
	if now.Sub(w.swept) < within {
		return
	}
	w.swept = now
	for who, times := range w.at {
		if now.Sub(times[len(times)-1]) >= within {
			delete(w.at, who)
		}
	}
}

// registrations counts sign-ups by client address. In addition, the directory limits the
// number of pending ones.
type registrations struct{ window[netip.Addr] }

func (r *registrations) take(address string, now time.Time) (wait time.Duration) {
	return r.window.take(secrets.ClientOf(address), core.MaxRegistrations, core.RegistrationWindow, now)
}

// contactMails counts mails to contacts by vendor, since vendors choose both the recipients
// and the text.
type contactMails struct{ window[core.VendorID] }

func (m *contactMails) take(vendor core.VendorID, now time.Time) (wait time.Duration) {
	return m.window.take(vendor, core.MaxContactMails, core.ContactMailWindow, now)
}

// proofs counts by user the attempts to confirm one's identity within a session.
type proofs struct{ window[prover] }

type prover struct {
	tenant core.TenantID
	user   core.UserID
}

func (p *proofs) take(tenant core.TenantID, user core.UserID, now time.Time) (wait time.Duration) {
	return p.window.take(prover{tenant, user}, core.LoginFailures, core.LoginWindow, now)
}

// wholeSeconds converts a wait to seconds for Retry-After, rounded up.
func wholeSeconds(wait time.Duration) int { return int((wait + time.Second - 1) / time.Second) }

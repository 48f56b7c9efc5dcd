package platform

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// hostsLife is how long the list of white-label hosts is used before the local directory
// replica is asked again, and also the timeout of that read. The whole list is read at
// once, so however many unknown hosts are requested, they cost one read per hostsLife.
const hostsLife = time.Second

// Hosts caches the verified white-label hosts of vendors. It is safe for concurrent use.
type Hosts struct {
	shard   *shard.Shard
	now     atomic.Pointer[hostList]
	reading sync.Mutex // held while the list is being read
}

// NewHosts returns a cache that reads the hosts through s.
func NewHosts(s *shard.Shard) *Hosts { return &Hosts{shard: s} }

type hostList struct {
	vendors map[string]core.VendorID
	until   time.Time
	// confirmed means that the list came from the leader, or that the leader did not
	// answer. Hosts missing from it are not looked up again until it expires, however
	// many requests name them.
	confirmed bool
}

// Forget makes the next call read the list again, after a vendor's host has changed.
func (h *Hosts) Forget() { h.now.Store(nil) }

// Vendor returns the vendor that a white-label host belongs to. The name must be in
// lower case, with A-labels and without a port.
func (h *Hosts) Vendor(ctx context.Context, name string) (core.VendorID, bool) {
	list := h.now.Load()
	switch {
	case h.shard.Secrets() == nil: // the node has not joined its cluster yet
		return "", false
	case list == nil:
		h.reading.Lock()
		list = h.readAndUnlock(ctx, false)
	case time.Now().After(list.until) && h.reading.TryLock():
		// others keep using the old list
		list = h.readAndUnlock(ctx, false)
	}
	vendor, ok := list.vendors[name]
	if !ok && !list.confirmed { // don't trust a lagging replica to deny a host
		h.reading.Lock()
		list = h.readAndUnlock(ctx, true)
		vendor, ok = list.vendors[name]
	}
	return vendor, ok
}

// readAndUnlock calls read and releases h.reading, also after a panic.
func (h *Hosts) readAndUnlock(ctx context.Context, confirmed bool) *hostList {
	defer h.reading.Unlock()
	return h.read(ctx, confirmed)
}

// read reads the list, from the leader if confirmed is set, unless another caller
// just has. If the directory does not answer, the old list stays in use.
func (h *Hosts) read(ctx context.Context, confirmed bool) *hostList {
	old := h.now.Load()
	if old != nil && time.Now().Before(old.until) && (old.confirmed || !confirmed) {
		return old
	}
	ctx, cancel := context.WithTimeout(ctx, hostsLife)
	defer cancel()
	next := &hostList{confirmed: confirmed}
	if result, _, err := shard.ReadDirectory(ctx, h.shard, directory.QueryVendorHosts, nil, shard.ReadOptions{Linearizable: confirmed}); err == nil {
		next.vendors = make(map[string]core.VendorID, len(result.Items))
		for _, item := range result.Items {
			next.vendors[item.Host] = item.VendorID
		}
	} else if old != nil {
		next.vendors = old.vendors
	}
	next.until = time.Now().Add(hostsLife)
	h.now.CompareAndSwap(old, next) // unless it was reset meanwhile
	return next
}

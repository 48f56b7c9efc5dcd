//go:build linux

package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// The bystander of an overloaded node is a process of its own, so that it waits only for the node.

// bystanderPause keeps it from taking much of a throttled node's time.
const bystanderPause = 250 * time.Millisecond

// StandBy checks a seat out and returns it, over one HTTP/2 connection, until ctx ends. For each checkout it writes a line:
// when it began and how long it took, in nanoseconds, and whether it succeeded.
func StandBy(ctx context.Context, url, key, caFile string, out io.Writer) error {
	roots, err := caPool(caFile)
	if err != nil {
		return err
	}
	t := licenseclient.DefaultTransport()
	t.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	client, err := clientWith(url, key, t)
	if err != nil {
		return err
	}
	defer client.Close()
	var all sync.WaitGroup
	defer all.Wait()
	for i := 0; pause(ctx, bystanderPause) == nil; i++ {
		all.Go(func() {
			begin := time.Now()
			took, ok := visitWith(context.WithoutCancel(ctx), i, client)
			_, _ = fmt.Fprintln(out, begin.UnixNano(), took.Nanoseconds(), ok) // its parent notices if none arrives
		})
	}
	return nil
}

// bystander is that process, for another tenant than the workstations'.
type bystander struct{ process }

// startBystander returns once it has its connection.
func (r *runner) startBystander(ctx context.Context, w *workstations) (*bystander, error) {
	tenant, err := w.rig.createTenant(ctx, "bystander", benchProduct, 1)
	if err != nil {
		return nil, err
	}
	b := new(bystander)
	b.argv = []string{r.own, "bench", "bystander", "--url", tenantURL(w.entries[0], tenant), "--ca-file", filepath.Join(w.rig.certDir(), "ca.crt")}
	b.env, b.logPath = []string{"LICENSE_API_KEY=" + tenant.Key}, filepath.Join(w.rig.cfg.dir, "bystander.log")
	if err := b.start(); err != nil {
		return nil, err
	}
	err = await(ctx, "checkout of a bystander", readyWithin, func() error {
		if last := b.lastLines(1); !strings.HasSuffix(last, " true") {
			return fmt.Errorf("it says %q", last)
		}
		return nil
	})
	if err != nil {
		return nil, errors.Join(err, b.Kill())
	}
	return b, nil
}

// leave waits for its last checkouts, and returns those that began after a time.
func (b *bystander) leave(since time.Time) (*visits, error) {
	if err := b.Terminate(3 * licenseclient.DefaultTimeout); err != nil {
		return nil, fmt.Errorf("bystander: %w: %s", err, b.lastLines(lastWords))
	}
	log, err := os.ReadFile(b.logPath)
	v := new(visits)
	for line := range strings.Lines(string(log)) {
		var begin, took int64
		var ok bool
		if _, err := fmt.Sscan(line, &begin, &took, &ok); err != nil {
			return nil, fmt.Errorf("bystander: %q: %w", line, err)
		}
		if begin >= since.UnixNano() {
			v.add(time.Duration(took), ok)
		}
	}
	return v, err
}

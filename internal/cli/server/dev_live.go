package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/demo"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

const (
	// liveDemoFile has the demo.Kept of a folder whose history is complete.
	liveDemoFile = "live-demo.json"
	// accessFile has what `dev` prints without --live-demo.
	accessFile = "access.txt"
)

// liveDemo is what --live-demo adds to a cluster of `dev`.
type liveDemo struct {
	demo.Demo
	// fresh means that the folder is new and its history is not complete yet. plain means that the folder was
	// made without a history. It can't get one, since a cluster's time never goes back.
	fresh, plain bool

	printed  demo.Links
	stopWork context.CancelFunc // nil: no traffic runs
	working  sync.WaitGroup
}

// prepareLive sets the clock to where the demo begins or continues.
func (d *devCluster) prepareLive() error {
	l := &liveDemo{Clock: &demo.Clock{Offset: d.cfg.clockOffset}, Log: d.log}
	d.live = l
	from := l.Clock.Present().Add(-demo.Past)
	l.fresh = true
	for i := range d.cfg.nodes {
		l.fresh = l.fresh && !files.Exists(d.nodeDir(i))
	}
	switch err := files.ReadJSON(filepath.Join(d.cfg.dataDir, liveDemoFile), &l.Kept); {
	case l.fresh:
		l.Clock.Set(from)
	case errors.Is(err, os.ErrNotExist):
		l.plain = true
	case err != nil:
		return fmt.Errorf("data folder %s is damaged: %w; remove it to start over", d.cfg.dataDir, err)
	case d.info.Paused.After(from):
		l.Clock.Set(d.info.Paused)
	case !d.info.Paused.IsZero():
		l.Clock.Set(from)
	}
	return nil
}

// wire gives a node the demo's clock. All nodes share it, so its jumps need not be doubted.
func (l *liveDemo) wire(w *node.Config) {
	w.Now = l.Clock.Now
	w.Tuning.ClockPatience, w.Tuning.MaxClockOffset = -1, math.MaxInt64
}

// beginLive does what comes before the plain demo.
func (d *devCluster) beginLive(ctx context.Context, stdout io.Writer) error {
	l := d.live
	l.Node = d.nodes[0]
	if !l.fresh {
		return nil
	}
	if _, err := fmt.Fprintf(stdout, "cloudlicenses: making %.0f days of demo data…\n", demo.Past.Hours()/24); err != nil {
		return err
	}
	return l.CreateCompanies(ctx)
}

// runLive brings the demo to the present, and starts its traffic.
func (d *devCluster) runLive(ctx context.Context, plain *cmdutil.ReadyDemo) error {
	l := d.live
	l.Customer = demo.Owner{Email: plain.AdminEmail, Password: plain.AdminPassword}
	l.Vendor = demo.Owner{Email: plain.VendorEmail, Password: plain.VendorPassword}
	host, port, err := cmdutil.SplitAddress(d.cfg.http)
	if err != nil {
		return err
	}
	if port != 0 {
		port += 2 * d.cfg.nodes
	}
	ln, err := listenNear("address of the demo's links", host, port)
	if err != nil {
		return err
	}
	l.printed = l.Serve(ln)
	switch {
	case l.plain:
		return nil
	case l.fresh:
		if err = l.MakePast(ctx); err == nil {
			err = files.WriteJSON(filepath.Join(d.cfg.dataDir, liveDemoFile), l.Kept, files.ModeSecret)
		}
		l.fresh = err != nil
	default:
		err = l.Resume(ctx)
	}
	if err == nil {
		err = l.Arrive(ctx)
	}
	if err == nil {
		ctx, l.stopWork = context.WithCancel(ctx)
		l.working.Go(func() { l.Work(ctx) })
	}
	return err
}

// stopLive ends the traffic and stops the nodes. It notes where the next start continues, or removes a history that is incomplete.
func (d *devCluster) stopLive() error {
	l := d.live
	if l.stopWork != nil {
		l.stopWork()
		l.working.Wait()
	}
	if l.Node != nil && !l.fresh {
		ctx, cancel := context.WithTimeout(context.Background(), core.RequestTimeout)
		defer cancel()
		if err := l.GoHome(ctx); err != nil {
			d.log.Warn("the demo's leases are left to expire", "error", err)
		}
	}
	err := errors.Join(l.Close(), d.stop())
	if !l.fresh {
		return errors.Join(err, d.writeInfo(l.Clock.Now()))
	}
	for i := range d.nodes {
		err = errors.Join(err, os.RemoveAll(d.nodeDir(i)))
	}
	return err
}

// welcomeLive prints the links and a checkout, and leaves the rest of the welcome to accessFile.
func (d *devCluster) welcomeLive(w io.Writer, plain *cmdutil.ReadyDemo, took time.Duration) error {
	p, links := &printer{w: w}, d.live.printed
	p.printf("cloudlicenses: the demo is ready after %.1f s. These links log you in:\n\n", took.Seconds())
	p.printf("  customer  %s\n  vendor    %s\n  operator  %s\n", links.Customer, links.Vendor, links.Operator)
	p.printf("\nCheck a seat out (the 21st is refused):\n\n%s\n", curlLine(plain))
	p.printf("\nFor the command line and the libraries:\n\nexport LICENSE_SERVER_URL=%s LICENSE_API_KEY=%s\n\n", plain.TenantURL, plain.APIKey)
	if d.live.plain {
		p.printf("%s was made without the demo's history and traffic. To get them, remove it or use another --data-dir.\n", d.cfg.dataDir)
	}
	p.printf("Passwords, keys and addresses are in %s. Ctrl-C stops it; the data stays.\n", filepath.Join(d.cfg.dataDir, accessFile))
	return p.err
}

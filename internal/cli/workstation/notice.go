package workstation

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func utc(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// TellEnd prints a line if the license of a product ends soon, or has ended.
func TellEnd(stderr io.Writer, product string, end licenseclient.LicenseEnd) {
	if end.IsZero() {
		return
	}
	verb, grace := "ends", "it has no grace period"
	if !end.At.After(time.Now()) {
		verb = "ended"
	}
	if end.GraceEndsAt.After(end.At) {
		grace = "its grace period lasts until " + utc(end.GraceEndsAt)
	}
	_, _ = fmt.Fprintf(stderr, "cloudlicenses: the license of %s %s at %s; %s\n", product, verb, utc(end.At), grace)
}

// TellShortened prints that a lease is borrowed for less time than was asked for.
func TellShortened(stderr io.Writer, leaseID, product string, until time.Time) {
	_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s is borrowed only until %s: no license of %s lends its seats after that\n", leaseID, utc(until), product)
}

func seatsText(n int) string {
	if n == 1 {
		return "1 seat"
	}
	return fmt.Sprintf("%d seats", n)
}

// tellOverage prints a line for each product of which a lease has overage seats.
func tellOverage(stderr io.Writer, lease *licenseclient.Lease) {
	for _, l := range leasesOf(lease) {
		if l.OverageCount == 0 {
			continue
		}
		taken := seatsText(l.OverageCount) + " of"
		if l.Units > 0 {
			taken = strings.Replace(taken, "seat", "unit", 1) + " " + l.PoolProductID + " for"
		}
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: %s takes %s %s as overage, which can cost extra; --no-overage declines it\n", l.ID, taken, l.ProductID)
	}
}

// announce tells what a program's new lease costs, how long it is borrowed, and when its license ends. It returns what tellEnd does.
func (r *licensedRun) announce(lease *licenseclient.Lease) <-chan struct{} {
	if lease.ID != r.announced { // a lease that is resumed costs nothing more
		r.announced = lease.ID
		tellOverage(r.stderr, lease)
		if lease.Borrowed {
			_, _ = fmt.Fprintf(r.stderr, "cloudlicenses: %s is borrowed for %s more\n", lease.ProductID, roughSpan(time.Until(lease.ExpiresAt())))
		}
	}
	return r.tellEnd(lease)
}

// tellEnd tells of the end of a lease's license, unless the user knows of it. The channel is closed when there is news.
func (r *licensedRun) tellEnd(lease *licenseclient.Lease) <-chan struct{} {
	end, changed := lease.LicenseEnd()
	if !end.IsZero() && !end.Equal(r.toldEnd) {
		r.toldEnd = end
		TellEnd(r.stderr, anyProductOf(lease), end)
	}
	return changed
}

// tellHostBound warns where a borrowed seat would not be found after a restart.
func tellHostBound(stderr io.Writer) {
	if host, _ := os.Hostname(); !cmdutil.HasMachineID() {
		_, _ = fmt.Fprintf(stderr, "cloudlicenses: warning: this machine has no ID, so a borrowed seat works, and can be returned, only under the host name that borrowed it (now %s). "+
			"Restart a container with the same host name and home folder, or mount /etc/machine-id before you borrow\n", host)
	}
}

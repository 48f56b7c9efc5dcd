package deal

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestRecordInThePackageComment(t *testing.T) {
	doc, err := os.ReadFile("doc.go")
	require.NoError(t, err)
	y := tell(t)
	require.Contains(t, string(doc), y.price(3, 600).table())
	require.Contains(t, string(doc), y.on("02-12").price(8, 1600).table())
	require.Contains(t, string(doc), y.on("02-14").price(10, 2000, from("02-12")).table())
	require.Contains(t, string(doc), y.on("02-20").refuse("seats-2027-02-12", true).table())
}

// table has the license as a whole block of a comment.
func (y *story) table() string {
	l, block := y.license(), "//\n"
	row := func(name, text string) { block += fmt.Sprintf("//\t%-14s%s\n", name, text) }
	sum := func(c *license.Contract) string { return fmt.Sprint(c.CommitQty, " for ", c.CommitFeeMinor/100) }
	row("Terms", sum(&l.Terms))
	if t := &l.Terms; Waits(l, y.now) {
		row("Terms.Former", fmt.Sprint(t.Former.CommitFeeMinor/100, " until ", short(t.Former.UntilMillis)))
		row("Terms.Raise", fmt.Sprint(t.Raise.FormerQty, " seats, then ", t.Raise.NextQty))
		row("Deal.Kept", sum(l.Deal.Kept))
	}
	row("Prices", listed(l.Prices))
	for _, item := range l.Deal.Items {
		text := "noted " + short(item.NotedMillis)
		if item.FirstNotedMillis != 0 {
			text += ", first " + short(item.FirstNotedMillis)
		}
		text += "; Before " + sum(&item.Before)
		if item.Replaced != nil {
			text += "; Replaced " + sum(item.Replaced) + " from " + short(item.Replaced.Former.UntilMillis)
		}
		if item.Prices != nil {
			text += "; Prices " + listed(item.Prices)
		}
		if item.RefusedMillis != 0 {
			text = "refused " + short(item.RefusedMillis)
		}
		row(strings.Replace(Name(&item), "2027-", "", 1), text)
	}
	return block + "//\n"
}

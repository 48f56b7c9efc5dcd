package notify

import (
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// germanNewNames are the words for what was new, after "mit".
var germanNewNames = map[string]string{"ip_address": "neuer IP-Adresse", "hostname": "neuem Hostnamen", "fingerprint": "neuem Fingerabdruck"}

// germanTitle is title in German.
func (a *Alert) germanTitle() string {
	if a.MoreHeldBack {
		return "Weitere solche Warnungen stehen bis zu eine Stunde lang nur im Portal: " + a.germanCause()
	}
	return a.germanCause()
}

func (a *Alert) germanCause() string {
	key, product := a.subjects()
	switch a.Rule {
	case core.AlertNewSource:
		var fresh []string
		for _, member := range a.New {
			fresh = append(fresh, either(germanNewNames[member], member))
		}
		return fmt.Sprintf("API-Schlüssel %s wird mit %s verwendet", key, strings.Join(fresh, " und "))
	case core.AlertUnusualRate:
		return fmt.Sprintf("Ungewöhnlich viele Belegungen mit API-Schlüssel %s: %d in einer Stunde, zuvor höchstens %d", key, a.Value, a.Usual)
	case core.AlertOffHours:
		return fmt.Sprintf("API-Schlüssel %s wird außerhalb der Geschäftszeiten verwendet", key)
	case core.AlertLockOut:
		return fmt.Sprintf("%s ist nach falschen Passwörtern gesperrt", Line(a.User))
	case core.AlertNewLogin:
		return fmt.Sprintf("%s hat sich von einer neuen IP-Adresse angemeldet", Line(a.User))
	case core.AlertOverage:
		return fmt.Sprintf("%d %% der Mehrnutzung von %s sind ausgeschöpft", a.Value, product)
	case core.AlertLicenseEnds:
		when := fmt.Sprintf("in %d Tagen", a.Value)
		if a.Value == 1 {
			when = "in einem Tag"
		}
		if a.Count > 1 {
			return fmt.Sprintf("%d Lizenzen enden %s, darunter %s", a.Count, when, product)
		}
		return fmt.Sprintf("Die Lizenz für %s endet %s", product, when)
	case core.AlertSeatsRefused:
		if a.Value > 0 {
			return fmt.Sprintf("Für %s war kein Platz von %s frei, und die kostenpflichtige Mehrnutzung hat %d %% ihrer Grenze erreicht", Line(a.User), product, a.Value)
		}
		return fmt.Sprintf("Für %s war kein Platz von %s frei", Line(a.User), product)
	case core.AlertSeatWanted:
		return fmt.Sprintf("%s bittet um den Platz von %s, den %s belegt", Line(a.Asker), product, Line(a.User))
	case core.AlertVendorWaits:
		return fmt.Sprintf("Der Hersteller %s möchte Ihnen Lizenzen bereitstellen", Line(a.Asker))
	}
	return "Warnung " + Line(string(a.Rule))
}

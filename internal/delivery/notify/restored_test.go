package notify

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRestoredLetter(t *testing.T) {
	const period = `"tenant_url":"https://acme.example","as_of":"2027-01-02T03:04:05Z","at":"2027-01-02T09:00:00Z"`
	for payload, says := range map[string]string{`{` + period + `}`: "Borrowed seats", `{"vendor_id":"vector",` + period + `}`: "contract.billed_until if you have already billed them. They get new IDs."} {
		l, err := Compose("mail.restored", []byte(payload), "", core.English)
		require.NoError(t, err)
		require.Contains(t, l.Text, "state of Jan 2, 2027, 03:04 UTC. What changed between then and Jan 2, 2027, 09:00 UTC is lost")
		require.Contains(t, l.Text, says)
		l, err = Compose("mail.restored", []byte(payload), "", core.German)
		require.NoError(t, err)
		require.Contains(t, l.Text, "Widerrufen Sie sie erneut. Neu angelegte fehlen.")
	}
	for lang, says := range map[core.Language]string{core.English: "(?s)repeat these erasures and offboardings.*SCIM", core.German: "(?s)Wiederholen Sie diese Löschungen.*SCIM"} {
		l, err := Compose("mail.restored", []byte(`{`+period+`}`), "", lang)
		require.NoError(t, err)
		require.Regexp(t, says, l.Text)
	}
}

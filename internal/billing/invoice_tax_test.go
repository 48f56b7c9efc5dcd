package billing

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTaxAbroad(t *testing.T) {
	for _, c := range []struct {
		seller, buyer, vatID string
		want                 TaxCategory // unstated: that of home
	}{
		{"DE", "DE", "DE123456789", TaxUnstated},
		{"DE", "", "", TaxUnstated},
		{"", "US", "", TaxUnstated},
		{"DE", "FR", "FR", TaxUnstated},
		{"DE", "FR", "GB123456789", TaxUnstated},
		{"DE", "MC", "FR40303265045", TaxReverseCharge},
		{"FR", "MC", "FR40303265045", TaxUnstated},
		{"DE", "FR", "FR40303265045", TaxReverseCharge},
		{"DE", "GR", "EL123456789", TaxReverseCharge},
		{"DE", "FR", "", TaxUnstated},
		{"DE", "FR", "DE123456789", TaxUnstated},
		{"DE", "GB", "GB123456789", TaxOutsideScope},
		{"DE", "US", "", TaxOutsideScope},
		{"CH", "DE", "DE123456789", TaxOutsideScope},
		{"CH", "CH", "", TaxUnstated},
		{"GR", "DE", "DE123456789", TaxReverseCharge},
		{"GR", "DE", "EL123456789", TaxUnstated},
	} {
		got, abroad := TaxAbroad(&Party{Country: c.seller}, &Party{Country: c.buyer, VATID: c.vatID})
		require.Equal(t, c.want, got, c)
		require.Equal(t, c.want != TaxUnstated, abroad, c)
	}
}

func TestTaxOn(t *testing.T) {
	for net, want := range map[int64]int64{27_000_00: 5_130_00, 50: 10, -50: -10, 2: 0, 3: 1, 3 * 3: 2} {
		got, err := TaxOn(net, 19_00)
		require.NoError(t, err)
		require.Equal(t, want, got, net)
	}
	_, err := TaxOn(math.MaxInt64-1, 19_00)
	require.ErrorIs(t, err, ErrOverflow)
	for rate, want := range map[BasisPoints]string{0: "0", 10_00: "10", 8_10: "8.1", 5: "0.05"} {
		require.Equal(t, want, rate.Percent())
	}
}

func TestIdentifiersAsTyped(t *testing.T) {
	for _, c := range [][3]string{
		{"de 123.456.789", "", "DE123456789"},
		{"123\u00a0456\u00a0789", "DE", "DE123456789"},
		{"U12345678", "AT", "ATU12345678"},
		{"GR 123456789", "GR", "EL123456789"},
		{"BE 0123.456.749", "BE", "BE0123456749"},
		{"NL123456789B01", "NL", "NL123456789B01"},
		{"B-12345678", "ES", "ESB12345678"},
		{"IE 1234567WA", "IE", "IE1234567WA"},
		{"CHE-123.456.789 MWST", "CH", "CHE123456789MWST"},
		{"DE 123/456/789", "DE", "DE123456789"},
		{"XI123456789", "GB", "XI123456789"},
		{"EL123456789", "", "EL123456789"},
		{"FR__123456789", "FR", ""},
		{"DE12345678", "DE", ""},
		{"123456789", "", ""},
		{"12/345/67890", "DE", ""},
		{"-", "DE", ""},
		{"ü", "US", ""},
		{"\u200bDE123456789", "", "DE123456789"},
		{"123456789", "GR", "EL123456789"},
		{"LT123456789", "", "LT123456789"},
		{"RO12", "", "RO12"},
		{"RO1", "", ""},
		{"BE2123456749", "", ""},
		{"12", "US", "US12"},
		{"1", "US", ""},
		{"12345678901234567890", "US", "US12345678901234567890"},
		{"123456789012345678901", "US", ""},
	} {
		got, err := ParseVATID(c[0], c[1])
		require.Equal(t, c[2], got, c[0])
		require.Equal(t, c[2] == "", err != nil, c[0])
	}
	for typed, want := range map[string]string{
		"IBAN: de89 3704 0044 0532 0130 00": "DE89370400440532013000", "GB82-WEST-1234-5698-7654-32": "GB82WEST12345698765432",
		"DE89 3704 0044 0532 0130 01": "", "DE89": "",
		"NL91 ABNA 0417 1643 00": "NL91ABNA0417164300", "NO93 8601 1117 947": "NO9386011117947",
		"DE36": "", // its check digits are right
	} {
		got, err := ParseIBAN(typed)
		require.Equal(t, want, got, typed)
		require.Equal(t, want == "", err != nil, typed)
	}
}

// TestVATIDsOfMemberStates has a VAT ID of each, which is none with three more digits.
func TestVATIDsOfMemberStates(t *testing.T) {
	for id := range strings.FieldsSeq(`ATU12345678 BE1234567890 BG123456789 BG1234567890 CY12345678X CZ12345678 CZ1234567890 DE123456789
		DK12345678 EE123456789 EL123456789 ESX1234567X FI12345678 FRXX123456789 HR12345678901 HU12345678 IE1234567X IT12345678901
		LT123456789012 LU12345678 LV12345678901 MT12345678 NL123456789B01 PL1234567890 PT123456789 RO1234567890 SE123456789012
		SI12345678 SK1234567890`) {
		got, err := ParseVATID(id, "")
		require.NoError(t, err, id)
		require.Equal(t, id, got)
		_, err = ParseVATID(id+"123", "")
		require.ErrorIs(t, err, ErrVATID, id)
	}
}

func TestParseBIC(t *testing.T) {
	for typed, want := range map[string]string{"coba de ff": "COBADEFF", "COBADEFFXXX": "COBADEFFXXX", "COBADEFFX": "", "COBA12FF": "", "COBADEF": ""} {
		got, err := ParseBIC(typed)
		require.Equal(t, want, got, typed)
		require.Equal(t, want == "", err != nil, typed)
	}
}

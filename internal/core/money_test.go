package core_test

import (
	"math"
	"math/big"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestParseMoney(t *testing.T) {
	for _, c := range []struct {
		text     string
		currency core.Currency
		minor    int64
		err      error
		shown    string
	}{
		{"22000.00", "EUR", 2_200_000, nil, "22000.00"},
		{"22000", "EUR", 2_200_000, nil, "22000.00"},
		{"500.5", "EUR", 50_050, nil, "500.50"},
		{"500.000", "EUR", 50_000, nil, "500.00"},
		{"0", "EUR", 0, nil, "0.00"},
		{"0.01", "EUR", 1, nil, "0.01"},
		{"0.29", "EUR", 29, nil, "0.29"}, // 28.999… if parsed as a float
		{"1200", "JPY", 1200, nil, "1200"},
		{"1200.0", "JPY", 1200, nil, "1200"},
		{"1.234", "KWD", 1234, nil, "1.234"},
		{"1.2345", "CLF", 12345, nil, "1.2345"},
		{"1.2E+3", "EUR", 120_000, nil, "1200.00"},
		{"1e3", "JPY", 1000, nil, "1000"},
		{"1.255E1", "EUR", 1255, nil, "12.55"},
		{"1250e-2", "EUR", 1250, nil, "12.50"},
		{"5E-2", "EUR", 5, nil, "0.05"},
		{"0E+2", "EUR", 0, nil, "0.00"},
		{"999999999999999.99", "EUR", 99_999_999_999_999_999, nil, "999999999999999.99"},
		{"0.00000000000000000001e20", "EUR", 100, nil, "1.00"},
		{"100000000000000000000e-20", "EUR", 100, nil, "1.00"},
		{"99999999999999.9999", "CLF", 999_999_999_999_999_999, nil, "99999999999999.9999"},

		{"100000000000000", "CLF", 0, core.ErrAmount, ""},
		{"0e21", "EUR", 0, core.ErrAmount, ""},
		{"0e-21", "EUR", 0, core.ErrAmount, ""},
		{"0.999", "EUR", 0, core.ErrDecimals, ""},
		{"500.001", "EUR", 0, core.ErrDecimals, ""},
		{"0.5", "JPY", 0, core.ErrDecimals, ""},
		{"1.00a", "EUR", 0, core.ErrAmount, ""},
		{"1.00/", "EUR", 0, core.ErrAmount, ""},
		{"1.00:", "EUR", 0, core.ErrAmount, ""},
		{"1:", "EUR", 0, core.ErrAmount, ""},
		{"1/", "EUR", 0, core.ErrAmount, ""},
		{"1.0a0", "EUR", 0, core.ErrAmount, ""},
		{"-1", "EUR", 0, core.ErrAmount, ""},
		{"+1", "EUR", 0, core.ErrAmount, ""},
		{"", "EUR", 0, core.ErrAmount, ""},
		{".", "EUR", 0, core.ErrAmount, ""},
		{".5", "EUR", 0, core.ErrAmount, ""},
		{"5.", "EUR", 0, core.ErrAmount, ""},
		{"05", "EUR", 0, core.ErrAmount, ""},
		{"1e", "EUR", 0, core.ErrAmount, ""},
		{"e3", "EUR", 0, core.ErrAmount, ""},
		{"-1e3", "EUR", 0, core.ErrAmount, ""},
		{"1e400", "EUR", 0, core.ErrAmount, ""},
		{"1e15", "EUR", 0, core.ErrAmount, ""},
		{"1e-3", "EUR", 0, core.ErrDecimals, ""},
		{"1.5.5", "EUR", 0, core.ErrAmount, ""},
		{" 1", "EUR", 0, core.ErrAmount, ""},
		{"NaN", "EUR", 0, core.ErrAmount, ""},
		{"1000000000000000", "EUR", 0, core.ErrAmount, ""},
		{"1000000000000000.00", "EUR", 0, core.ErrAmount, ""},
		{"999999999999999.9999", "CLF", 0, core.ErrAmount, ""},

		{"1", "eur", 0, core.ErrCurrency, ""},
		{"1", "EU", 0, core.ErrCurrency, ""},
		{"1", "", 0, core.ErrCurrency, ""},
		{"1", "XYZ", 0, core.ErrCurrency, ""},
		{"1", "AED AFN", 0, core.ErrCurrency, ""},
		{"1", "D A", 0, core.ErrCurrency, ""},
	} {
		m, err := core.ParseMoney(c.text, c.currency)
		require.ErrorIs(t, err, c.err, "%q %s", c.text, c.currency)
		if c.err == nil {
			require.NoError(t, err, "%q %s", c.text, c.currency)
			require.Equal(t, core.Money{Minor: c.minor, Currency: c.currency}, m, "%q", c.text)
			require.Equal(t, c.shown, m.String())
		}
	}
	require.Equal(t, "-0.01", core.Money{Minor: -1, Currency: "EUR"}.String())
	require.Equal(t, "-0.05", core.Money{Minor: -5, Currency: "EUR"}.String())
	require.Equal(t, "12.00", core.Money{Minor: 1200}.String(), "without a currency")
	require.Equal(t, "-1200", core.Money{Minor: -1200, Currency: "JPY"}.String())
}

// TestMoneyRoundTrip: a formatted amount parses to the same amount.
func TestMoneyRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		currency := rapid.SampledFrom([]core.Currency{"EUR", "USD", "JPY", "KWD", "CLF"}).Draw(t, "currency")
		m := core.Money{Minor: rapid.Int64Range(0, 1e15-1).Draw(t, "minor"), Currency: currency}
		again, err := core.ParseMoney(m.String(), currency)
		require.NoError(t, err)
		require.Equal(t, m, again)
	})
}

// FuzzParseMoney checks every accepted text against exact rational arithmetic.
func FuzzParseMoney(f *testing.F) {
	for _, s := range []string{"22000.00", "0.29", "1e3", "12.5E-1", "-1", "00", "1.", "999999999999999.99", "0.000", "1٣"} {
		f.Add(s, "EUR")
	}
	f.Add("1200", "JPY")
	f.Add("1.2345", "CLF")
	f.Fuzz(func(t *testing.T, text, currency string) {
		m, err := core.ParseMoney(text, core.Currency(currency))
		if err != nil {
			require.Zero(t, m)
			return
		}
		decimals, err := m.Currency.Decimals()
		require.NoError(t, err)
		require.False(t, strings.ContainsAny(text, "/ ") || strings.ContainsAny(text[:1], "+-"))
		exact, ok := new(big.Rat).SetString(text)
		require.True(t, ok, "%q accepted", text)
		scale := new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(decimals)), nil))
		require.Zero(t, exact.Mul(exact, scale).Cmp(new(big.Rat).SetInt64(m.Minor)), "%q %s → %d", text, currency, m.Minor)
	})
}

// TestDecimals compares the exponents with those of ISO 4217, list one.
func TestSmallestAmountIsANumber(t *testing.T) {
	require.Equal(t, "-92233720368547758.08", core.Money{Minor: math.MinInt64, Currency: "EUR"}.String())
}

func TestDecimals(t *testing.T) {
	for decimals, currencies := range map[int]string{
		0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF",
		2: "AUD CAD CHF CNY CZK DKK EUR GBP HKD HUF INR MXN NOK NZD PLN RON SEK SGD TRY USD ZAR",
		3: "BHD IQD JOD KWD LYD OMR TND",
		4: "CLF UYW",
	} {
		for code := range strings.FieldsSeq(currencies) {
			got, err := core.Currency(code).Decimals()
			require.NoError(t, err, code)
			require.Equal(t, decimals, got, code)
		}
	}
}

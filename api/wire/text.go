package wire

import (
	"encoding/json"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// MoneyText writes an amount of minor units as an exact decimal number.
func MoneyText(minor int64, c core.Currency) json.Number {
	return json.Number(core.Money{Minor: minor, Currency: c}.String())
}

// TimeText returns an RFC 3339 time in UTC, or nil for 0.
func TimeText(millis int64) *string {
	if millis == 0 {
		return nil
	}
	quoted := AppendTime(nil, millis)
	text := string(quoted[1 : len(quoted)-1])
	return &text
}

// Visible reports whether a text consists of characters that RFC 6749 permits in client ids
// and secrets.
func Visible(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

// Millis converts nanoseconds.
func Millis(nanos int64) float64 { return float64(nanos/1000) / 1000 }

// MillisPerDay is the length of a UTC day.
const MillisPerDay = 24 * 60 * 60 * 1000

// DateText returns the UTC day of a time, or nil for 0.
func DateText(millis int64) *string {
	quoted := appendDate(nil, millis)
	if millis == 0 {
		return nil
	}
	text := string(quoted[1 : len(quoted)-1])
	return &text
}

// maxErrorText bounds how much of a provider's answer goes into logs and replies, in bytes,
// since anyone can trigger them.
const maxErrorText = 300

// Shorten cuts a text from outside to what a reply or a log line may repeat of it.
func Shorten(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), maxErrorText)], "")
}

package report

import (
	"fmt"
	"strings"
)

// signed formats an amount in a unit with its sign. An amount that rounds to zero has none.
func signed(amount, unit int64) string {
	text := fmt.Sprintf("%+.2f", float64(amount)/float64(unit))
	if strings.Trim(text, "+-0.") == "" {
		return "0"
	}
	return text
}

// trimmed formats an amount in a unit without trailing zeros.
func trimmed(amount, unit int64) string {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.2f", float64(amount)/float64(unit)), "0"), ".")
}

// maxTextLength keeps one long message from crowding out the rest of a size-limited report.
const maxTextLength = 400

func truncate(text string) string {
	if runes := []rune(text); len(runes) > maxTextLength {
		return strings.TrimSpace(string(runes[:maxTextLength])) + " …"
	}
	return text
}

package units

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	leadingDays    = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?) ?(days?|d|weeks?|w|y)`)
	numberWithUnit = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?) ?([A-Za-z]*)$`)
	byteUnit       = regexp.MustCompile(`^([KMGTP])(I?)B?$`)
)

// ParseDuration is like [time.ParseDuration], but also accepts leading years, weeks and days, as in 7d or 1w2d12h.
// A day is 24 hours and a year is 365 days.
func ParseDuration(text string) (time.Duration, error) {
	invalid := fmt.Errorf("invalid duration %q: use a number and a unit, such as 90s, 15m, 6h or 7d", text)
	var days float64
	rest := text
	for m := leadingDays.FindStringSubmatch(rest); m != nil; m = leadingDays.FindStringSubmatch(rest) {
		n, err := strconv.ParseFloat(m[1], 64)
		if err != nil {
			return 0, invalid
		}
		days += n * map[byte]float64{'d': 1, 'w': 7, 'y': 365}[m[2][0]] // by the first letter of the unit
		rest = rest[len(m[0]):]
	}
	if rest == "" && text != "" {
		rest = "0"
	}
	d, err := time.ParseDuration(rest)
	whole := days * float64(24*time.Hour)
	if err != nil || days > 0 && (d < 0 || whole+float64(d) >= math.MaxInt64) {
		return 0, invalid
	}
	return time.Duration(whole) + d, nil
}

// DurationHint returns the remedy for text that is not a Kubernetes duration.
func DurationHint(text string) string {
	d, err := ParseDuration(strings.ToLower(strings.TrimSpace(text)))
	if err != nil || strings.Contains(text, "M") { // M could mean months.
		return "must be a duration with the unit s, m or h, such as 90s, 15m or 6h"
	}
	short := d.String()
	if strings.HasSuffix(short, "m0s") {
		short = strings.TrimSuffix(short, "0s")
	}
	if strings.HasSuffix(short, "h0m") {
		short = strings.TrimSuffix(short, "0m")
	}
	return "the units of a duration are s, m and h; write " + short
}

// QuantityHint returns the remedy for text that is not a Kubernetes quantity.
func QuantityHint(text string) string {
	const general = "must be a quantity, such as 500m or 2 for CPU and 512Mi or 4Gi for memory"
	m := numberWithUnit.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return general
	}
	number, suffix := m[1], m[2]
	unit := byteUnit.FindStringSubmatch(strings.ToUpper(suffix)) // unit[1] is K, M, G, T or P
	switch {
	case suffix == "" || suffix == "m":
		return "not a valid quantity; write " + number + suffix
	case unit == nil:
		return general
	case unit[2] != "": // a binary unit, such as GiB
		return fmt.Sprintf("not a valid quantity; write %s%si", number, unit[1])
	}
	return fmt.Sprintf("not a valid quantity; write %s%si or %[1]s%[3]s", number, unit[1], strings.Replace(unit[1], "K", "k", 1))
}

// Abridge joins the first items, and counts the others.
func Abridge(items []string, shown int, separator string) string {
	if len(items) <= shown {
		return strings.Join(items, separator)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:shown], separator), len(items)-shown)
}

package render

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"
)

// Integer is the integer types that the formatting functions accept.
type Integer interface{ ~int | ~int32 | ~int64 }

// Thousands formats a number with thousands separators.
func Thousands[N Integer](n N) string {
	text := strconv.FormatInt(int64(n), 10)
	for i := len(text) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// Plural returns the singular if n is 1, and otherwise the plural.
func Plural[N Integer](n N, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// Count formats a number with a noun that has a regular plural, as in "1 pod" and "1,200 pods".
func Count[N Integer](n N, noun string) string { return Thousands(n) + " " + Plural(n, noun, noun+"s") }

// More describes omitted items. It is empty if there are none.
func More[N Integer](omitted N) string {
	if omitted <= 0 {
		return ""
	}
	return "and " + Thousands(omitted) + " more"
}

// OrDash returns the text, or a dash if it is empty.
func OrDash(text string) string { return cmp.Or(text, "-") }

// Sanitize replaces line breaks, control characters and other unprintable characters with spaces.
func Sanitize(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, text)
}

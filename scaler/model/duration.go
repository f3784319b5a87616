package model

import (
	"strings"
	"time"
)

// ShortDuration formats a duration for messages: 12h instead of 12h0m0s, 5m instead of 5m0s.
func ShortDuration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

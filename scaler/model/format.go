package model

import (
	"fmt"
	"strconv"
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

// FormatAmount formats an amount for messages, such as 250m or 512Mi.
func FormatAmount(r Resource, amount int64) string {
	switch {
	case r == Replicas:
		return strconv.FormatInt(amount, 10)
	case r == CPU:
		return strconv.FormatInt(amount, 10) + "m"
	case amount >= 10<<30:
		return fmt.Sprintf("%.1fGi", float64(amount)/(1<<30))
	}
	return strconv.FormatInt(amount>>20, 10) + "Mi"
}

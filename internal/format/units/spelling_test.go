package units

import (
	"strings"
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90s": 90 * time.Second, "-1h": -time.Hour, "0": 0, "3d": 72 * time.Hour, "1.5d": 36 * time.Hour,
		"1w2d30m": 216*time.Hour + 30*time.Minute, "2 days": 48 * time.Hour,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: got %s, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", "5", "1d-1h", "1h1d", "999y", "soon"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q: got %s, want an error", text, got)
		}
	}
}

func TestHints(t *testing.T) {
	for _, tc := range [][2]string{
		{DurationHint("3d"), "write 72h"}, {DurationHint("1d30m"), "write 24h30m"}, {DurationHint("6H"), "write 6h"},
		{DurationHint("1M"), "15m or 6h"}, {QuantityHint("256MB"), "write 256Mi or 256M"},
		{QuantityHint("64kb"), "write 64Ki or 64k"}, {QuantityHint("2 GiB"), "write 2Gi"},
		{QuantityHint("250 m"), "write 250m"}, {QuantityHint("2 cores"), "4Gi for memory"},
	} {
		if !strings.HasSuffix(tc[0], tc[1]) {
			t.Errorf("got %q, want it to end in %q", tc[0], tc[1])
		}
	}
}

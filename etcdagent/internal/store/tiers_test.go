package store

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestTiersAfterTwoMonths(t *testing.T) {
	for name, tc := range map[string]struct {
		Retention
		want []string
	}{
		"none":                    {},
		"daily":                   {Retention{Daily: 2}, []string{"02-27 06", "02-28 00", "03-01 00"}},
		"both":                    {Retention{Daily: 1, Weekly: 2}, []string{"02-09 00", "02-16 00", "02-23 00", "02-28 00", "03-01 00"}},
		"maxAge takes precedence": {Retention{Weekly: 4, MaxAge: 14 * day}, []string{"02-16 00", "02-23 00"}},
	} {
		var stored []Snapshot
		var got []string
		for now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC); now.Month() < 3 || now.Hour() < 12; now = now.Add(6 * time.Hour) {
			next := Snapshot{ID: now.Format("01-02 15"), Time: now}
			if next.ID == "02-27 00" {
				next.StoredBytes = -1
			}
			stored = append(stored, next)
			got = tc.archiveIDs(stored, now)
			stored = slices.DeleteFunc(stored, func(s Snapshot) bool { return s.ID != next.ID && !slices.Contains(got, s.ID) })
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

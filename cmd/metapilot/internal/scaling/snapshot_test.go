package scaling

import (
	"testing"
	"time"
)

func TestSnapshotOfAnEarlierTime(t *testing.T) {
	so := snapshotOptions{since: 2 * time.Hour}
	if err := so.setUntil("2020-03-01T11:40:00+01:00"); err != nil {
		t.Fatal(err)
	}
	if h := so.header(time.Now()); h.From.Format(time.RFC3339) != "2020-03-01T08:30:00Z" || h.To.Sub(h.From) != so.since {
		t.Errorf("it is of %s to %s", h.From, h.To)
	}
}

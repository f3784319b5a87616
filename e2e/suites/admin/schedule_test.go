package admin

import (
	"fmt"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A window hibernates the tenant, metapilot wake interrupts it, and its end wakes the tenant.
func TestHibernationSchedule(t *testing.T) {
	tc := tenant{hosted.New(scenario.New(t), "nightly", "")}
	tc.ApplyInside(`{apiVersion: v1, kind: ConfigMap, metadata: {name: kept, namespace: default}}`)
	zone, err := time.LoadLocation("Asia/Kolkata")
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now().In(zone).Truncate(time.Minute)
	openUntil := func(end time.Time) {
		tc.patch(fmt.Sprintf(`{"hibernationSchedule": {"windows": [{"schedule": "%d %d * * *", "duration": %q, "timeZone": %q}]}}`,
			start.Minute(), start.Hour(), max(end.Sub(start).Round(time.Second), time.Minute), zone))
	}
	openUntil(start.Add(time.Hour))
	tc.awaitCondition("Ready=True Hibernated")

	tc.metapilot("wake", tc.Name)
	tc.awaitCondition("Available=True")
	tc.metapilot("wake", tc.Name, "--for", "5s")
	tc.awaitCondition("Ready=True Hibernated")

	openUntil(time.Now().Add(10 * time.Second))
	tc.awaitCondition("Available=True")
	tc.AwaitReady()
}

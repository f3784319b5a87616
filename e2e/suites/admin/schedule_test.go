package admin

import (
	"context"
	"fmt"
	"testing"
	"time"
	_ "time/tzdata"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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

// Requests keep the tenant awake, Metapilot's own do not, and metapilot wake ends the hibernation.
func TestIdleHibernation(t *testing.T) {
	tc := tenant{hosted.New(scenario.New(t), "dozy", "  replicas: 2\n  hibernationSchedule: {idleAfter: 1m}")}
	tc.Apply(`{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: dozy}, spec: {}}`)
	tc.CreateMarker("kept")
	for range 4 {
		time.Sleep(20 * time.Second)
		tc.AwaitMarker("kept")
	}
	if state := tc.Get("{.status.hibernation}{.status.idle.hibernationTime}"); state != "" {
		t.Fatalf("the tenant hibernates while it is used: %s", state)
	}
	tc.awaitCondition("Ready=True Hibernated")

	tc.metapilot("wake", tc.Name)
	tc.awaitCondition("Available=True")
	tc.AwaitMarker("kept")
	tc.patch(`{"hibernationSchedule": null}`)
	tc.Eventually("nothing is left of idleAfter", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		_, err := tc.API.FlowcontrolV1().FlowSchemas().Get(ctx, "metapilot-housekeeping", metav1.GetOptions{})
		state, _ := tc.Field(ctx, "{.status.idle}")
		return state == "" && apierrors.IsNotFound(err), fmt.Sprint(state, err)
	})
}

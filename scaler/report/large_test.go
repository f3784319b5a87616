package report

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// largeFleet returns a Builder that has seen ten thousand tenants.
func largeFleet(t testing.TB) *Builder {
	now := time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)
	b, err := New(Options{From: now.Add(-24 * time.Hour), To: now, By: []string{"owner", "component"}, Top: 20})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 10_000 {
		cs := troubled(i, now)
		b.Scaler(cs, cs.Name)
		for j := range cs.Status.Components {
			b.Record(&v1alpha1.ScalingRecord{
				Namespace: cs.Namespace, Name: fmt.Sprint(cs.Name, "-", j),
				Spec:   v1alpha1.ScalingRecordSpec{Scaler: cs.Name, Component: cs.Status.Components[j].Name, Decision: v1alpha1.DecisionUp, Source: "oom", DecidedAt: metav1.NewMicroTime(now), Pods: 3},
				Status: v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseEscalated, Message: wordy},
			})
		}
	}
	return b
}

// A report is stored in etcd, which takes 1.5 MiB.
func TestReportOfALargeFleetIsSmall(t *testing.T) {
	raw, err := json.Marshal(largeFleet(t).Report())
	if err != nil {
		t.Fatal(err)
	}
	if len(raw) > 512<<10 {
		t.Errorf("the report has %d bytes", len(raw))
	}
}

func BenchmarkHeapOfALargeReport(b *testing.B) {
	for b.Loop() {
		before := heap()
		builder := largeFleet(b)
		b.ReportMetric(float64(heap()-before)/(1<<20), "MiB")
		runtime.KeepAlive(builder)
	}
}

// A large fleet keeps fewer records than its ClusterScalers specify. A report on a part of it does not know the fleet's size.
func TestReportWarnsOfPrunedRecords(t *testing.T) {
	now := time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		tenants, records int
		since, maxAge    time.Duration
		namespace        string
		gone             bool
	}{
		"a small fleet":                      {tenants: 500, records: 49},
		"as many as are kept":                {tenants: 500, records: 50, gone: true},
		"a large fleet":                      {tenants: 10_000, records: 2, gone: true},
		"one that has changed once":          {tenants: 10_000, records: 1},
		"a part of a fleet":                  {tenants: 1, records: 2, namespace: "shop", gone: true},
		"longer ago than records are kept":   {tenants: 1, records: 1, since: 1000 * time.Hour, gone: true},
		"or than its ClusterScaler has them": {tenants: 1, records: 1, maxAge: time.Hour, gone: true},
	} {
		t.Run(name, func(t *testing.T) {
			b, err := New(Options{Namespace: tc.namespace, From: now.Add(-max(tc.since, 24*time.Hour)), To: now, Top: 1})
			if err != nil {
				t.Fatal(err)
			}
			for i := range tc.tenants {
				cs := &v1alpha1.ClusterScaler{Namespace: "shop", Name: fmt.Sprint("tenant-", i)}
				if tc.maxAge > 0 {
					cs.Spec.Records.MaxAge = &metav1.Duration{Duration: tc.maxAge}
				}
				b.Scaler(cs, cs.Name)
			}
			for i := range tc.records {
				b.Record(&v1alpha1.ScalingRecord{
					Namespace: "shop", Name: fmt.Sprint("record-", i),
					Spec:   v1alpha1.ScalingRecordSpec{Scaler: "tenant-0", Component: "etcd", Decision: v1alpha1.DecisionUp, DecidedAt: metav1.NewMicroTime(now), Pods: 3},
					Status: v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseVerified},
				})
			}
			unknown := strings.Join(b.Report().Status.Unknown, "; ")
			if gone := strings.Contains(unknown, "components whose applied changes may be undercounted"); gone != tc.gone {
				t.Errorf("not known are %q", unknown)
			}
		})
	}
}

// heap that is in use.
func heap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

var wordy = strings.Repeat("it was not enough and ", 45)

// troubled is a ClusterScaler with the largest possible status; each namespace has one.
func troubled(i int, now time.Time) *v1alpha1.ClusterScaler {
	have, wants := resource.MustParse("1Gi"), resource.MustParse("2Gi")
	cs := &v1alpha1.ClusterScaler{Namespace: fmt.Sprintf("owner-%05d", i), Name: fmt.Sprintf("tenant-%05d", i)}
	for _, name := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
		to := v1alpha1.Size{Limits: v1alpha1.Quantities{Memory: &wants}}
		cs.Status.Components = append(cs.Status.Components, v1alpha1.ScaledComponent{
			Name: name, Replicas: 3, Size: v1alpha1.Size{Limits: v1alpha1.Quantities{Memory: &have}}, Waits: wordy, UsageUnknown: wordy,
			Held:   &v1alpha1.HeldChange{Guard: fmt.Sprint("guard-", i%16), Reason: wordy, Wants: to, Since: metav1.NewTime(now)},
			Would:  &v1alpha1.Rehearsal{Decision: v1alpha1.DecisionHold, To: to, Guard: fmt.Sprint("guard-", i%16)},
			Causes: []v1alpha1.Cause{{Type: "SeatsFull", Says: wordy, Helps: wordy}},
		})
	}
	return cs
}

package kubelets

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/internal/feed/feedtest"
)

// struggling returns the nth scrape of a container that is throttled and thrashing, at intervals of 30 seconds.
func struggling(n int) string {
	const labels = `container="kube-apiserver",id="/kubepods/a",namespace="tc-demo",pod="kube-apiserver-1"`
	var text strings.Builder
	for series, value := range map[string]int{
		startTime + "{": int(noon.Unix()) - 3600, workingSet + "{": 500 << 20,
		periods + "{": 300 * n, throttled + "{": 120 * n, limitHits + "{": 0, stallTime + "{": 6 * n, cpuWaitTime + "{": 9 * n,
		pageFaults + `{failure_type="pgmajfault",scope="container",`: 6000 * n,
		pageFaults + `{failure_type="pgmajfault",scope="hierarchy",`: 6000 * n,
		pageFaults + `{failure_type="pgfault",scope="container",`:    90000 * n,
	} {
		fmt.Fprintf(&text, "%s%s} %d\n", series, labels, value)
	}
	return text.String()
}

func observe(st *stage) model.Pod {
	pod := &corev1.Pod{Namespace: "tc-demo", Name: "kube-apiserver-1"}
	o := model.Observed{Now: st.clock.Now(), Pods: []model.Pod{{Running: true, Ready: true, Node: "node-1", Throttled: -1}}}
	o.Pods[0].Actual.Limits = model.Amounts{CPU: 400, Memory: 512 << 20}
	st.Look(source.Component{Container: "kube-apiserver", Pods: []*corev1.Pod{pod}, NearLimitPercent: 90}, &o)
	return o.Pods[0]
}

// round takes 30 seconds, with a round of queries after ten.
func round(t *testing.T, st *stage) {
	t.Helper()
	st.clock.Step(10 * time.Second)
	if err := st.feed.Round(t.Context(), func() {}); err != nil {
		t.Fatal(err)
	}
	st.clock.Step(20 * time.Second)
}

func TestPrometheusGivesTheSameSignals(t *testing.T) {
	direct, queried, prometheus := newStage(t), newStage(t), feedtest.Start(t)
	alarm := queried.WithPrometheus(prometheus.Polling).(source.Alarm)
	for n := 1; n <= 4; n++ {
		if want, got := observe(direct), observe(queried); !reflect.DeepEqual(got, want) {
			t.Fatalf("before scrape %d:\n got %+v\nwant %+v", n, got, want)
		}
		direct.asked(t, struggling(n))
		direct.clock.Step(30 * time.Second)
		prometheus.Add(t, queried.clock.Now(), struggling(n))
		round(t, queried)
	}
	got := observe(queried)
	if got.Throttled != 40 || len(got.Throttling) != 3 || got.CPUWait != 30 || got.Reclaim.MajorFaults != 200 {
		t.Errorf("got %+v", got)
	}
	if pods, _ := alarm.Pressing(); len(pods) == 0 {
		t.Error("the pod is not reconciled")
	}
}

func TestStaleSeriesFallBackToTheKubelet(t *testing.T) {
	st, prometheus := newStage(t), feedtest.Start(t)
	st.WithPrometheus(prometheus.Polling)
	observe(st)
	for n := 1; n <= 4; n++ {
		if n <= 2 { // Prometheus goes on returning the last samples for five minutes.
			prometheus.Add(t, st.clock.Now(), struggling(n))
		}
		round(t, st)
	}
	if got := observe(st); !got.Reclaim.At.IsZero() {
		t.Errorf("old samples are current: %+v", got.Reclaim)
	}
	for n := 5; n <= 6; n++ {
		st.asked(t, struggling(n))
		round(t, st)
	}
	if got := observe(st); got.Reclaim.MajorFaults != 200 || got.Throttled != 40 || len(got.Throttling) != 2 {
		t.Errorf("after two direct scrapes: %+v", got)
	}
}

func TestDroppedThrottlingSeriesAreNotZero(t *testing.T) {
	st, prometheus := newStage(t), feedtest.Start(t)
	st.WithPrometheus(prometheus.Polling)
	observe(st)
	for n := 1; n <= 2; n++ {
		prometheus.Add(t, st.clock.Now(), strings.ReplaceAll(struggling(n), throttled, "dropped"))
		round(t, st)
	}
	if got := observe(st); got.Throttled >= 0 || st.feed.Covers(key{"tc-demo", "kube-apiserver-1", "kube-apiserver"}.target()) {
		t.Errorf("the container counts as covered: %+v", got)
	}
}

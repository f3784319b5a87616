package utilization

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// usage is what is known of a pod that has run for an hour or longer.
func (st *stage) usage(name string) []model.Sample {
	o := &model.Observed{Now: st.clock.Now(), Pods: make([]model.Pod, 1)}
	st.Look(source.Component{Container: "etcd", Pods: []*corev1.Pod{pod(name, noon.Add(-time.Hour))}}, o)
	return o.Pods[0].Usage
}

// More pods than are noted at a time are all noted.
func TestEveryPodOfAManyIsNoted(t *testing.T) {
	st := newStage()
	for i := range 2*batchSize + 1 {
		st.told = append(st.told, reading(fmt.Sprint("etcd-", i), noon, "10m", fmt.Sprint(i+1)+"Mi"))
	}
	st.refreshPods(t.Context())
	for i := range st.told {
		if got := st.usage(fmt.Sprint("etcd-", i)); len(got) != 1 || got[0].Memory != int64(i+1)<<20 {
			t.Errorf("of pod %d it says %v", i, got)
		}
	}
}

// A quarter of an hour is kept, and what was given out is never changed: decisions are made of it while others are asked for.
func TestOldestSampleGoesAndWhatWasGivenOutStays(t *testing.T) {
	st := newStage()
	var given, copied [][]model.Sample
	for i := range 101 {
		st.told = []Reading{reading("etcd-0", st.clock.Now(), "10m", fmt.Sprint(i+1)+"Mi")}
		st.refreshPods(t.Context())
		usage := st.usage("etcd-0")
		given, copied = append(given, usage), append(copied, slices.Clone(usage))
		st.clock.Step(period)
	}
	if last := given[100]; len(last) != 64 || last[0].Memory != 38<<20 || last[63].Memory != 101<<20 {
		t.Errorf("kept are %d samples: %v", len(last), last)
	}
	for i := range given {
		if !slices.Equal(given[i], copied[i]) {
			t.Fatalf("the samples that were given out at look %d have changed since", i)
		}
	}
}

func TestContainerThatIsGoneIsForgotten(t *testing.T) {
	st := newStage()
	st.told = []Reading{reading("etcd-0", noon, "10m", "100Mi")}
	st.refreshPods(t.Context())
	for range 70 {
		st.clock.Step(period)
		st.told = []Reading{reading("etcd-1", st.clock.Now(), "10m", "100Mi")}
		st.refreshPods(t.Context())
	}
	if _, kept := st.histories[key{"tc-one", "etcd-0", "etcd"}]; kept || len(st.histories) != 2 {
		t.Errorf("samples of %d containers are kept, want those of the two of etcd-1", len(st.histories))
	}
}

// An API that hangs is given up after a period, and asked again.
func TestHangingRequestTimesOut(t *testing.T) {
	woken := make(chan struct{})
	clock := clocktesting.NewFakeClock(noon)
	s := New(hanging{}, clock, 10*time.Millisecond)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Start(ctx, func() { woken <- struct{}{} }) }()
	<-woken
	o := &model.Observed{Now: noon}
	s.Look(source.Component{Container: "etcd"}, o)
	if !strings.Contains(o.Metrics, "request failed") {
		t.Errorf("it says %q", o.Metrics)
	}
	clock.Step(10 * time.Millisecond)
	<-woken
	cancel()
	if err := <-ended; err != nil {
		t.Errorf("it ended with %v", err)
	}
}

type hanging struct{}

func (hanging) Read(ctx context.Context, _ func(*Reading)) error {
	<-ctx.Done()
	return ctx.Err()
}

// cutOff is an API whose answers end too early.
type cutOff struct{ first Reading }

func (c cutOff) Read(_ context.Context, each func(*Reading)) error {
	each(&c.first)
	return context.DeadlineExceeded
}

func TestContainersAreForgottenWhileResponsesAreTruncated(t *testing.T) {
	clock := clocktesting.NewFakeClock(noon)
	s := New(nil, clock, period)
	for i := range 70 {
		s.api = cutOff{reading(fmt.Sprint("etcd-", i), clock.Now(), "10m", "100Mi")}
		s.refreshPods(t.Context())
		clock.Step(period)
	}
	if s.histories[key{"tc-one", "etcd-0", "etcd"}] != nil || s.histories[key{"tc-one", "etcd-69", "etcd"}] == nil {
		t.Errorf("samples of %d containers are kept, want those of the last quarter of an hour", len(s.histories))
	}
}

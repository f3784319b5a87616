package utilization

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

const period = 15 * time.Second

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// stage is a source, and the metrics API that it polls on the scenario's command.
type stage struct {
	*Source
	clock *clocktesting.FakeClock
	told  []Reading
	cut   error // why the response ends early
}

func newStage() *stage {
	st := &stage{clock: clocktesting.NewFakeClock(noon)}
	st.Source = New(st, st.clock, period)
	return st
}

func (st *stage) Read(_ context.Context, take func(*Reading)) error {
	for i := range st.told {
		take(&st.told[i])
	}
	return st.cut
}

// reading of etcd in a pod, and of a neighbour of which nobody asked.
func reading(pod string, at time.Time, cpu, memory string) Reading {
	use := func(name, cpu, memory string) (c Container) {
		c.Name, c.Usage.CPU, c.Usage.Memory = name, resource.MustParse(cpu), resource.MustParse(memory)
		return c
	}
	r := Reading{Timestamp: at, Containers: []Container{use("neighbour", "999m", "999Mi"), use("etcd", cpu, memory)}}
	r.Metadata.Namespace, r.Metadata.Name = "tc-one", pod
	return r
}

// commands of the scenario files.
var commands = map[string]func(*testing.T, *stage, *datadriven.TestData) string{
	// tells: the metrics API's current response: lines POD CPU MEMORY [AGO]. A line "error: WHY" ends it early.
	"tells": func(t *testing.T, st *stage, d *datadriven.TestData) string {
		st.told, st.cut = nil, nil
		for line := range strings.Lines(d.Input) {
			if why, failed := strings.CutPrefix(line, "error: "); failed {
				st.cut = errors.New(strings.TrimSpace(why))
				continue
			}
			f := append(strings.Fields(line), "0s")
			st.told = append(st.told, reading(f[0], st.clock.Now().Add(-span(t, f[3])), f[1], f[2]))
		}
		st.refreshPods(t.Context())
		return ""
	},
	"after": func(t *testing.T, st *stage, d *datadriven.TestData) string {
		st.clock.Step(span(t, d.CmdArgs[0].Key))
		return ""
	},
	// look POD... [in=NAMESPACE] [started=1h] [created=AGO] [bears=(CPU, MEMORY)]: what is known of pods that may use so many thousandths of a core and
	// MiB. Those with a creation time have not started their containers yet.
	"look": look,
	// pressing: pods that should be reconciled at once.
	"pressing": func(_ *testing.T, st *stage, _ *datadriven.TestData) string {
		pods, _ := st.Pressing()
		return fmt.Sprint(pods)
	},
}

func look(t *testing.T, st *stage, d *datadriven.TestData) string {
	namespace, started, created := "tc-one", time.Hour, time.Duration(0)
	d.MaybeScanArgs(t, "in", &namespace)
	d.MaybeScanArgs(t, "started", &started)
	c := source.Component{Container: "etcd"}
	d.MaybeScanArgs(t, "bears", &c.Bears.CPU, &c.Bears.Memory)
	c.Bears.Memory <<= 20
	for _, a := range d.CmdArgs {
		if len(a.Vals) > 0 {
			continue
		}
		p := pod(a.Key, st.clock.Now().Add(-started))
		p.Namespace = namespace
		if d.MaybeScanArgs(t, "created", &created) {
			p.CreationTimestamp, p.Status.ContainerStatuses = metav1.NewTime(st.clock.Now().Add(-created)), nil
		}
		c.Pods = append(c.Pods, p)
	}
	o := &model.Observed{Now: st.clock.Now(), Pods: make([]model.Pod, len(c.Pods))}
	st.Look(c, o)
	return describe(c.Pods, o)
}

// pod whose container runs since then.
func pod(name string, since time.Time) *corev1.Pod {
	return &corev1.Pod{
		Namespace: "tc-one", Name: name, CreationTimestamp: metav1.NewTime(noon.Add(-time.Hour)),
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
			{Name: "neighbour", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(noon)}}},
			{Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(since)}}},
		}},
	}
}

func describe(pods []*corev1.Pod, o *model.Observed) string {
	var out strings.Builder
	for i := range pods {
		var some []string
		for _, s := range o.Pods[i].Usage {
			some = append(some, fmt.Sprintf("%dm %dMi at %s", s.CPU, s.Memory>>20, s.At.Sub(noon)))
		}
		fmt.Fprintf(&out, "%s: %s\n", pods[i].Name, cmp.Or(strings.Join(some, ", "), "nothing"))
	}
	if o.Metrics != "" {
		fmt.Fprintf(&out, "unknown: %s\n", o.Metrics)
	}
	return out.String()
}

func span(t *testing.T, text string) time.Duration {
	t.Helper()
	d, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		st := newStage()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			command, ok := commands[d.Cmd]
			if !ok {
				d.Fatalf(t, "there is no such command")
			}
			return command(t, st, d)
		})
	})
}

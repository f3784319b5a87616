package forecast

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/cockroachdb/datadriven"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/recommender/estimator"
	learned "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

func weekHeader() *snapshot.Header {
	return &snapshot.Header{From: monday, To: monday.Add(7 * 24 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800}
}

// A week of one container, as snapshots have it.
func BenchmarkAdvise(b *testing.B) {
	h := weekHeader()
	cpu, memory := make([]int32, h.Steps()), make([]int32, h.Steps())
	for i := range cpu {
		cpu[i], memory[i] = int32(100+i%288), int32(300+i%288)
	}
	for _, name := range estimator.Names() {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Recommender{}.Advise(h, "etcd", &v1alpha1.WorkloadProfileSpec{}, name, cpu, memory)
			}
		})
	}
}

func TestLongStepsKeepShortPeaks(t *testing.T) {
	c := learned.NewContainer()
	for i := range 14 {
		at, used := monday.Add(time.Duration(i)*learned.Slot), 128.0
		if i == 3 {
			used = 1024
		}
		c.Add(at, learned.Memory, learned.Sample{Replica: "x", At: at, Amount: used * mi})
	}
	got := resample(&snapshot.Header{From: monday, To: monday.Add(time.Hour), StepSeconds: 1800}, c, learned.Memory)
	if got[0] < 1024 || slices.Max(got[1:]) > 140 {
		t.Errorf("the half hours used %v MiB, want about 1024 and 128", got)
	}
}

// steadyComponent is oversized: it uses 1 core and 400 MiB of its 2 cores and 16 GiB.
func steadyComponent(h *snapshot.Header, bounds ...v1alpha1.ContainerBounds) snapshot.Component {
	size := v1alpha1.Size{
		Requests: v1alpha1.Quantities{CPU: quantity("2"), Memory: quantity("16Gi")},
		Limits:   v1alpha1.Quantities{Memory: quantity("16Gi")},
	}
	c := snapshot.Component{Name: "kube-scheduler", Replicas: 1, Size: size, Began: size}
	c.Initial.Limits.Memory = quantity("256Mi")
	c.CPU, c.Memory = slices.Repeat([]int32{1000}, h.Steps()), slices.Repeat([]int32{400}, h.Steps())
	c.Advice = Recommender{}.Advise(h, c.Name, &v1alpha1.WorkloadProfileSpec{Containers: bounds}, "peak-trend", c.CPU, c.Memory)
	return c
}

func TestAdviceHonoursMemoryPerCore(t *testing.T) {
	for name, tc := range map[string]struct {
		bounds                 string
		minPerCore, maxPerCore float64 // In MiB.
	}{
		"no bounds":        {"name: kube-scheduler", 300, 500},
		"minimum":          {"{name: kube-scheduler, memoryPerCore: {min: 4Gi}}", 4096, 4600},
		"maximum":          {"{name: kube-scheduler, memoryPerCore: {max: 128Mi}}", 110, 128},
		"wildcard":         {"{name: '*', memoryPerCore: {min: 4Gi}}", 4096, 4600},
		"other container":  {"{name: sidecar, memoryPerCore: {min: 4Gi}}", 300, 500},
		"max memory binds": {"{name: '*', max: {memory: 1Gi}, memoryPerCore: {min: 4Gi}}", 700, 1024},
	} {
		var bounds v1alpha1.ContainerBounds
		must(t, yaml.UnmarshalStrict([]byte(tc.bounds), &bounds))
		advice := steadyComponent(weekHeader(), bounds).Advice
		last := len(advice.CPU.Target) - 1
		perCore := 1000 * float64(advice.Memory.Target[last]) / float64(advice.CPU.Target[last])
		if perCore < tc.minPerCore || perCore > tc.maxPerCore {
			t.Errorf("%s: %.0f MiB per core, want %.0f to %.0f", name, perCore, tc.minPerCore, tc.maxPerCore)
		}
	}
}

// forecastScaleDown forecasts setting mode.down to Auto for the only tenant of a snapshot.
func forecastScaleDown(t *testing.T, s *snapshot.Scaler, newFields ...string) *report.Report {
	t.Helper()
	s.Namespace, s.Name, s.Tenant = "eu-1-general", "shop", "shop"
	var file bytes.Buffer
	out, err := snapshot.NewWriter(&file, *weekHeader())
	must(t, err)
	must(t, errors.Join(out.Scaler(s), out.Close()))
	w := newWorld()
	w.snapshots["eu-1.snapshot"] = &fstest.MapFile{Data: file.Bytes()}
	newSpec := strings.Join(append(newFields, "mode: {down: Auto}"), ", ")
	for revision, spec := range map[string]string{"old": "mode: {down: DryRun}", "new": newSpec} {
		cell(t, w, &datadriven.TestData{
			Cmd: revision, CmdArgs: []datadriven.CmdArg{{Key: "eu-1/general"}},
			Input: "kind: ClusterScaler\nmetadata: {name: shop}\nspec: {" + spec + "}",
		})
	}
	return w.report(t)
}

func TestForecastHonoursMemoryPerCore(t *testing.T) {
	finalMemory := func(bounds v1alpha1.ContainerBounds) int64 {
		r := forecastScaleDown(t, &snapshot.Scaler{Components: []snapshot.Component{steadyComponent(weekHeader(), bounds)}})
		return 16<<30 + r.Adds().Bytes
	}
	bounds := v1alpha1.ContainerBounds{Name: "*"}
	unbounded := finalMemory(bounds)
	bounds.MemoryPerCore.Min = quantity("4Gi")
	if bounded := finalMemory(bounds); unbounded >= 2<<30 || bounded < 4<<30 || bounded == 16<<30 {
		t.Errorf("memory ends at %d MiB without memoryPerCore and at %d MiB with 4Gi per core", unbounded>>20, bounded>>20)
	}
}

func TestForecastLowersCPUFurtherOnPackedNodes(t *testing.T) {
	h := weekHeader()
	c := steadyComponent(h)
	for i := range c.CPU {
		if i%10 != 0 {
			c.CPU[i] = 100
		}
	}
	c.Advice = Recommender{}.Advise(h, c.Name, &v1alpha1.WorkloadProfileSpec{}, "peak-trend", c.CPU, c.Memory)
	finalCPU := func(packed bool) int64 {
		c.Packed = packed
		r := forecastScaleDown(t, &snapshot.Scaler{Components: []snapshot.Component{c}})
		if r.Risky() {
			t.Errorf("packed=%t is reported as a risk: %+v", packed, r.Effects)
		}
		return 2000 + r.Adds().MilliCPU
	}
	if unpacked, packed := finalCPU(false), finalCPU(true); unpacked < 1000 || packed >= 1000 {
		t.Errorf("with peaks of 1000m, the request ends at %dm on packed nodes and at %dm on others", packed, unpacked)
	}
}

func TestCPUBoundBelowUsageIsARiskOnPackedNodes(t *testing.T) {
	for _, packed := range []bool{false, true} {
		c := steadyComponent(weekHeader())
		c.Packed, c.Began.Requests.CPU, c.Size.Requests.CPU = packed, quantity("300m"), quantity("300m")
		r := forecastScaleDown(t, &snapshot.Scaler{Components: []snapshot.Component{c}}, "defaults: {bounds: {max: {cpu: 300m}}}")
		if !r.Risky() {
			t.Errorf("packed=%t is no risk: %+v", packed, r.Effects)
		}
	}
}

func TestForecastWarnsOfPartialUsage(t *testing.T) {
	r := forecastScaleDown(t, &snapshot.Scaler{Partial: true, Components: []snapshot.Component{steadyComponent(weekHeader())}})
	if want := "snapshots/eu-1.snapshot: " + snapshot.PartialWarning(1); !slices.Contains(r.Warnings, want) {
		t.Errorf("got warnings %q, want %q", r.Warnings, want)
	}
}

// The workload-recommender keeps a day by five minutes, and a week by three hours.
func TestUsageThatIsRemembered(t *testing.T) {
	h := weekHeader()
	c := learned.NewContainer()
	for i := range h.Steps() {
		at := h.From.Add(time.Duration(i)*h.Step() + time.Minute)
		if i > 1000 && i < 1100 {
			continue // nobody looked for 8 hours
		}
		c.Add(at, learned.CPU, learned.Sample{Replica: "a", At: at, Amount: float64(100 + i%36)})
		c.Add(at, learned.Memory, learned.Sample{Replica: "a", At: at, Amount: float64(i+1) * mi})
	}
	cpu, memory, err := Recommender{}.Remembered(h, c.Save())
	must(t, err)
	for i := 36; i < h.Steps(); i++ { // the first three hours are of the week before
		if wantCPU, wantMemory := remembered(i, h.Steps()); !near(cpu[i], wantCPU) || !near(memory[i], wantMemory) {
			t.Fatalf("step %d: got %d and %d, want %d and %d", i, cpu[i], memory[i], wantCPU, wantMemory)
		}
	}
	if _, _, err := (Recommender{}).Remembered(h, []byte("none of ours")); err == nil {
		t.Error("what is no checkpoint is taken for one")
	}
}

// remembered is what is known of a step: of the last day itself, before that the peak of its three hours.
func remembered(i, steps int) (cpu, memory int) {
	switch {
	case i >= steps-288:
		return 100 + i%36, i + 1
	case i >= 1008 && i < 1080:
		return -1, -1
	case i >= 972 && i < 1008:
		return 128, 1001
	}
	return 135, i/36*36 + 36
}

// near is within the fiftieth to which the workload-recommender keeps peaks.
func near(got int32, want int) bool {
	if want < 0 {
		return got < 0
	}
	return int(got)*100 >= want*98 && int(got)*98 <= want*100+100
}

func TestCheckpointHasNoUsageBeforeItsFirstSample(t *testing.T) {
	c, first := learned.NewContainer(), monday.Add(170*time.Minute) // Late in a 3-hour slot.
	for _, r := range []learned.Resource{learned.CPU, learned.Memory} {
		c.Add(first, r, learned.Sample{Replica: "a", At: first, Amount: 1 << 20})
	}
	h := weekHeader()
	cpu, memory, err := Recommender{}.Remembered(h, c.Save())
	for _, usage := range [][]int32{cpu, memory} {
		if got := slices.IndexFunc(usage, func(used int32) bool { return used >= 0 }); err != nil || got != 170/5 {
			t.Errorf("usage starts in step %d (%v), want %d", got, err, 170/5)
		}
	}
}

func TestAdviceHasTheStatisticsForRequests(t *testing.T) {
	h := weekHeader()
	cpu, memory := slices.Repeat([]int32{100, 300}, h.Steps()/2), slices.Repeat([]int32{400}, h.Steps())
	memory[1000] = 2000
	advice := Recommender{}.Advise(h, "etcd", &v1alpha1.WorkloadProfileSpec{}, "auto", cpu, memory)
	last := len(advice.CPU.Target) - 1
	mean, deviation, usual := advice.CPU.Mean[last], advice.CPU.StdDev[last], advice.Memory.Usual[last]
	if !near(mean, 200) || !near(deviation, 100) || !near(usual, 400) {
		t.Errorf("got %dm, %dm and %dMi, want 200m, 100m and 400Mi", mean, deviation, usual)
	}
}

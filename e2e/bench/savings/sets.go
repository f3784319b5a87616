package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/savings/synthetic"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/replay"
	"github.com/metapilot/metapilot/scaler/sizetable"
)

const (
	mi           = 1 << 20
	syntheticSet = "synthetic"
	// idleMemory is the constant memory usage of a trace that has only CPU: that of an idle API server.
	idleMemory = 200 * mi
)

var setNames = []string{"google", "azure", "nab", "crane", syntheticSet}

// traceFolders are the subfolders of -traces that each set is read from.
var traceFolders = map[string]struct{ cpu, memory string }{
	"google": {"google-cpu", "google-memory"},
	"azure":  {cpu: "azure-cpu"},
	"nab":    {cpu: "nab"},
	"crane":  {cpu: "crane"},
}

// meanMemory lists the means that successive memory traces are scaled to. With the preset's limit of 1Gi, the first
// leads to a scale-down, and the last is OOM-killed by a burst of 30%.
var meanMemory = []float64{idleMemory, 400 * mi, 800 * mi}

// workload is one component and its demand. Both series have the same timestamps.
type workload struct {
	name        string
	component   replay.Component
	cpu, memory trace.Series
	rollout     time.Time // the sample that begins with new pods, if any
}

// minHibernation is the shortest gap in a series that is a hibernation. Shorter ones are lost samples.
const minHibernation = 2 * time.Hour

// wakes reports whether the i-th sample is the first after a hibernation.
func (w *workload) wakes(i int, interval time.Duration) bool {
	return i > 0 && w.cpu.Points[i].At.Sub(w.cpu.Points[i-1].At) >= interval+minHibernation
}

// starts reports whether the i-th sample begins with the start of the containers.
func (w *workload) starts(i int, interval time.Duration) bool {
	return i == 0 || w.wakes(i, interval) || w.cpu.Points[i].At.Equal(w.rollout)
}

// set is a group of workloads that are scored together.
type set struct {
	name      string
	workloads []workload
	missing   string // why it has no workloads
	hasMemory bool   // false if memory usage is constant
}

func loadSet(name string, o *options) (s *set, err error) {
	if name == syntheticSet {
		s, err = generateSet(o)
	} else {
		s, err = readSet(name, o)
	}
	if err != nil {
		return nil, err
	}
	if o.series > 0 {
		s.workloads = s.workloads[:min(o.series, len(s.workloads))]
	}
	for _, w := range s.workloads {
		if span := w.cpu.Span(); span <= o.warmUp {
			return nil, fmt.Errorf("%s covers %s, which is not longer than the warm-up of %s; lower -warmup", w.name, span, o.warmUp)
		}
	}
	return s, nil
}

func readSet(name string, o *options) (*set, error) {
	folders := traceFolders[name]
	if o.traces == "" {
		return &set{name: name, missing: fmt.Sprintf("TRACES is not set; it names a folder with %s/*.csv", folders.cpu)}, nil
	}
	all, err := trace.Read(filepath.Join(o.traces, folders.cpu))
	if errors.Is(err, fs.ErrNotExist) {
		return &set{name: name, missing: err.Error()}, nil
	}
	if err != nil {
		return nil, err
	}
	s := &set{name: name}
	for _, cpu := range all {
		s.workloads = append(s.workloads, workload{
			name: name + "/" + cpu.Name, component: presetComponent(tenantplan.APIServer),
			cpu: cpu.Times(float64(o.peakCPU) / cpu.Peak()), memory: constant(cpu, idleMemory),
		})
	}
	if folders.memory == "" {
		return s, nil
	}
	return s, s.readMemory(filepath.Join(o.traces, folders.memory))
}

// readMemory gives each workload the memory trace with the same file name. Without the folder, memory stays constant.
func (s *set) readMemory(folder string) error {
	all, err := trace.Read(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for i := range s.workloads {
		w := &s.workloads[i]
		match := slices.IndexFunc(all, func(memory trace.Series) bool { return memory.Name == w.cpu.Name })
		if match < 0 {
			return fmt.Errorf("%s has no %s.csv; every CPU trace of this set needs a memory trace", folder, w.cpu.Name)
		}
		memory := all[match]
		if !slices.EqualFunc(memory.Points, w.cpu.Points, func(a, b trace.Point) bool { return a.At.Equal(b.At) }) {
			return fmt.Errorf("%s.csv has other timestamps than its CPU trace", filepath.Join(folder, memory.Name))
		}
		w.memory = memory.Times(meanMemory[i%len(meanMemory)] / memory.Mean())
	}
	s.hasMemory = true
	return nil
}

// constant returns a series with the timestamps of s and one amount.
func constant(s trace.Series, amount float64) trace.Series {
	s.Points = slices.Clone(s.Points)
	for i := range s.Points {
		s.Points[i].Amount = amount
	}
	return s
}

// generateSet returns the components of synthetic tenants. Their cluster size is known, so the size table applies.
func generateSet(o *options) (*set, error) {
	table, err := sizetable.Default()
	if err != nil {
		return nil, err
	}
	s := &set{name: syntheticSet, hasMemory: true}
	for number := range o.tenants {
		tenant := synthetic.Generate(o.seed, number, o.days)
		for _, usage := range tenant.Components {
			c := sizedComponent(&table, usage.Name, tenant.Nodes)
			name := fmt.Sprintf("%s/%d-%s", syntheticSet, number, c.Name)
			s.workloads = append(s.workloads, workload{name: name, component: c, cpu: usage.CPU, memory: usage.Memory})
		}
	}
	return s, nil
}

// sizedComponent returns a component of a tenant with this many nodes.
func sizedComponent(table *sizetable.Table, name string, nodes int) replay.Component {
	c := presetComponent(name)
	c.Scale = model.Scale{At: synthetic.Start, Nodes: int64(nodes)}
	c.BySize.Floor, c.BySize.Row = table.Floor(c.Name, &c.Scale)
	return c
}

// presetComponent returns a component of a new tenant of preset S. Only API servers have a GOMEMLIMIT.
func presetComponent(name string) replay.Component {
	preset := tenantplan.PresetSize(name)
	amounts := func(a *tenantplan.Amounts) model.Amounts {
		return model.Amounts{CPU: a.CPU.MilliValue(), Memory: a.Memory.Value()}
	}
	c := replay.Component{
		Name: name, Replicas: 1, GoMemLimit: name == tenantplan.APIServer,
		Size: model.Size{Requests: amounts(&preset.Requests), Limits: amounts(&preset.Limits)},
	}
	if name == tenantplan.Etcd {
		c.Quorum, c.Replicas = true, 3
	}
	return c
}

package forecast

import (
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
	scalermodel "github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/simulate"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

const mi = 1 << 20

// snapshotUnits converts the model's amounts to a snapshot's, which are millicores and MiB.
var snapshotUnits = [model.Resources]float64{model.CPU: 1, model.Memory: mi}

// replica is the pod name used for all samples of a replay. Snapshots hold only the maximum across replicas.
const replica = "x"

// Recommender runs the workload-recommender's algorithms on recorded usage. It is safe for concurrent use.
type Recommender struct{}

var _ snapshot.Recommender = Recommender{}

// Remembered returns the usage stored in a checkpoint: 5-minute peaks for a day and 3-hour peaks for a week.
func (Recommender) Remembered(h *snapshot.Header, checkpoint []byte) (cpu, memory []int32, err error) {
	c, err := model.Restore(checkpoint)
	if err != nil {
		return nil, nil, err
	}
	return resample(h, c, model.CPU), resample(h, c, model.Memory), nil
}

// resample returns the peak usage in each step of the snapshot, or -1 where it is unknown.
func resample(h *snapshot.Header, c *model.Container, r model.Resource) []int32 {
	const shortSlot = int64(model.Slot / time.Second)
	usage := c.Usage(r)
	steps := make([]int32, h.Steps())
	for i := range steps {
		start := h.From.Add(time.Duration(i) * h.Step()).Unix()
		peak := -1.0
		for slot := start / shortSlot; slot*shortSlot < start+int64(h.StepSeconds); slot++ {
			peak = max(peak, c.PeakAt(r, model.Slot, slot*shortSlot))
		}
		// A 3-hour peak says nothing about the part of its slot before the first sample.
		if peak < 0 && start >= usage.First() {
			peak = c.PeakAt(r, model.LongSlot, start)
		}
		steps[i] = -1
		if peak >= 0 {
			steps[i] = toSnapshotUnit(r, peak)
		}
	}
	return steps
}

func toSnapshotUnit(r model.Resource, amount float64) int32 {
	return int32(min(math.Ceil(amount/snapshotUnits[r]), math.MaxInt32))
}

// Advise feeds the usage to an algorithm and records its recommendation at every advice interval. As in the
// workload-recommender, the profile's bounds and memoryPerCore apply.
func (Recommender) Advise(
	h *snapshot.Header, container string, spec *v1alpha1.WorkloadProfileSpec, algorithmName string, cpu, memory []int32,
) snapshot.Advice {
	algorithm, known := estimator.Named(algorithmName)
	if !known {
		algorithmName = algorithm.Name
	}
	history, settings := model.NewContainer(), estimator.SettingsFor(spec)
	settings.SkipBacktest = true
	var published [model.Resources]estimator.Published
	var series [model.Resources]snapshot.AdviceSeries
	for i := range cpu {
		now := h.From.Add(time.Duration(i+1) * h.Step())
		addSample(history, now, model.CPU, cpu[i])
		addSample(history, now, model.Memory, memory[i])
		if algorithm.Name == "auto" {
			settings.Learn(history)
		}
		if (i+1)%(h.AdviceSeconds/h.StepSeconds) != 0 {
			continue
		}
		advice := estimator.Advise(history, algorithm, spec, container, now, published)
		for r := range model.Resources {
			published[r].Target = advice[r].Target
			appendAdvice(&series[r], r, &advice[r], history.Summary(r, now))
		}
	}
	return snapshot.Advice{Algorithm: algorithmName, CPU: compact(series[model.CPU]), Memory: compact(series[model.Memory])}
}

func addSample(c *model.Container, now time.Time, r model.Resource, used int32) {
	if used >= 0 {
		c.Add(now, r, model.Sample{Replica: replica, At: now, Amount: float64(used) * snapshotUnits[r]})
	}
}

func appendAdvice(series *snapshot.AdviceSeries, r model.Resource, advice *estimator.BoundedRecommendation, summary model.Summary) {
	series.Target = append(series.Target, toSnapshotUnit(r, advice.Target))
	series.Upper = append(series.Upper, toSnapshotUnit(r, advice.Upper))
	series.Uncapped = append(series.Uncapped, toSnapshotUnit(r, advice.Uncapped))
	series.Peak = append(series.Peak, toSnapshotUnit(r, summary.Peak))
	series.Gaps = append(series.Gaps, summary.GapsPercent)
	if r == model.Memory {
		series.Usual = append(series.Usual, toSnapshotUnit(r, summary.Usual))
		return
	}
	series.Mean = append(series.Mean, toSnapshotUnit(r, summary.Mean))
	series.StdDev = append(series.StdDev, toSnapshotUnit(r, summary.StdDev))
}

// compact drops the optional series that add no information.
func compact(series snapshot.AdviceSeries) snapshot.AdviceSeries {
	if slices.Equal(series.Uncapped, series.Target) {
		series.Uncapped = nil
	}
	if !slices.ContainsFunc(series.Gaps, func(gaps int32) bool { return gaps != 0 }) {
		series.Gaps = nil
	}
	return series
}

// NewOOMFloor tracks one component's simulated OOM kills. The returned function records a kill, and returns the memory
// that the workload-recommender would not go below from then on. Use it as [simulate.Simulation.Lessons].
func NewOOMFloor() simulate.OOMFloor {
	c := model.NewContainer()
	return func(now time.Time, k scalermodel.Kill) int64 {
		c.OOM(now, model.Kill{Replica: replica, At: k.At, Limit: k.Limit})
		return int64(c.Floor().Need)
	}
}

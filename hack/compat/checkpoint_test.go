package compat

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/metapilot/metapilot/recommender/model"
)

const checkpointFile = "format2.checkpoint"

// recordCheckpoint saves two days of two replicas, an OOM kill, a rejected sample and algorithm scores.
func recordCheckpoint(t *testing.T, r release) {
	c, now, random := model.NewContainer(), recordedAt, rand.New(rand.NewPCG(1, 1))
	for range 2 * model.Day {
		now = now.Add(model.Slot)
		for _, pod := range []string{"pod-0", "pod-1"} {
			c.Add(now, model.CPU, model.Sample{Replica: pod, At: now, Amount: 500 * random.ExpFloat64()})
			c.Add(now, model.Memory, model.Sample{Replica: pod, At: now, Amount: 1e9 * (1 + random.Float64())})
		}
	}
	c.OOM(now, model.Kill{Replica: "pod-1", At: now, Limit: 2 << 30})
	c.Add(now, model.CPU, model.Sample{Replica: "pod-0", At: now, Amount: 1})
	c.Learned[model.CPU] = model.Learned{Held: 130, Slot: 77, Raised: 9, Chosen: 2, Slots: 5}
	c.Learned[model.CPU].Scores[2] = model.Score{Held: 100, Over: 0.5, Under: 0.25, Changes: 0.125}
	r.write(t, checkpointFile, c.Save())
}

func checkpointFacts(t *testing.T, r release) []string {
	return restoredFacts(t, r.read(t, checkpointFile))
}

// restoredFacts rounds floats, whose last bits depend on the architecture.
func restoredFacts(t *testing.T, state []byte) []string {
	c, err := model.Restore(state)
	if err != nil {
		t.Log("restoring the checkpoint:", err)
		return nil
	}
	facts := jsonFacts(t, "container", map[string]any{
		"floor": c.Floor(), "learned": c.Learned[model.CPU], "replicas": c.Replicas(), "duplicates": c.Faults(model.Duplicate),
		"lasting": fmt.Sprintf("%.4g", c.SustainedCPU()), "lastMemory": fmt.Sprintf("%.4g", c.LastMemory("pod-0").Amount),
	})
	for name, u := range map[string]*model.Usage{"cpu": c.Usage(model.CPU), "memory": c.Usage(model.Memory)} {
		facts = append(facts,
			fmt.Sprintf("%s: %d samples from %d to %d", name, u.Samples(), u.First(), u.End()),
			fmt.Sprintf("%s: percentiles %.4g", name, []float64{u.Percentile(0.1), u.Percentile(0.5), u.Percentile(0.99)}),
			fmt.Sprintf("%s: day %.3g", name, u.Recent(model.Day, nil)),
			fmt.Sprintf("%s: week %.3g", name, u.Weekly(model.Week, nil)))
	}
	return facts
}

func TestCheckpointBreaksAreReported(t *testing.T) {
	r := newest(t)
	released := lines(r.read(t, "checkpoint.txt"))
	mustReport(t, lost(released, restoredFacts(t, []byte("unreadable"))), "samples")
	c, err := model.Restore(r.read(t, checkpointFile))
	must(t, err)
	c.Learned[model.CPU].Chosen = 0
	mustReport(t, lost(released, restoredFacts(t, c.Save())), "learned.Chosen")
}

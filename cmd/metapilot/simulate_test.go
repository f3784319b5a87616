package main

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	learned "github.com/metapilot/metapilot/recommender/model"
)

// What is wrong with the flags or a file is said before anything is read.
func TestRefusedSimulations(t *testing.T) {
	folder := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(folder, name)
		must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	good := file("good.yaml", tried)
	var fleet bytes.Buffer
	fleetOf(t, &fleet, *weekHeader(), 1)
	snap := file("fleet.snapshot", fleet.String())
	for name, tc := range map[string]struct {
		args []string
		want string
	}{
		"no snapshot":      {[]string{"--policy", good}, "--from is missing"},
		"no policy":        {[]string{"--from", snap}, "--policy is missing"},
		"another output":   {[]string{"--from", snap, "--policy", good, "-o", "xml"}, "give one of json, markdown, table"},
		"too many":         {[]string{"--from", snap, "--policy", good, "--top", "0"}, "from 1 to 1000"},
		"end of a file":    {[]string{"--from", snap, "--policy", good, "--until", "2020-01-01T00:00:00Z"}, "a snapshot has its own time"},
		"end to come":      {[]string{"--until", "2999-01-01T00:00:00Z"}, "give a time in the past"},
		"end in words":     {[]string{"--until", "yesterday"}, "such as 2026-12-07T10:30:00Z"},
		"time of a file":   {[]string{"--from", snap, "--policy", good, "--since", "1h"}, "a snapshot has its own time"},
		"no such file":     {[]string{"--from", "nowhere", "--policy", good}, "nowhere"},
		"a foreign file":   {[]string{"--from", good, "--policy", good}, good + ": it is no snapshot"},
		"a cut-off file":   {[]string{"--from", file("half", fleet.String()[:fleet.Len()/2]), "--policy", good}, "it was cut off"},
		"unknown field":    {[]string{"--from", snap, "--policy", file("field.yaml", strings.Replace(tried, "window:", "windows:", 1))}, "field.yaml:7: spec.components[0].scaleDown.windows: there is no such field: write one of belowPercent, history"},
		"wrong value":      {[]string{"--from", snap, "--policy", file("value.yaml", strings.Replace(tried, "60", "6000", 1))}, "write percent, a number from 1 to 1000"},
		"the same twice":   {[]string{"--from", snap, "--policy", good, "--policy", file("twice.yaml", tried)}, "take one of them out"},
		"without a home":   {[]string{"--from", snap, "--policy", file("home.yaml", strings.Replace(tried, ", namespace: metapilot-system", "", 1))}, "has no metadata.namespace"},
		"for nobody":       {[]string{"--from", snap, "--policy", file("lost.yaml", strings.Replace(tried, "metapilot-system", "elsewhere", 1))}, "for nobody in the snapshot"},
		"snapshot nowhere": {nil, "--output is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			verb := "simulate"
			if tc.args == nil {
				verb = "snapshot"
			}
			if _, _, err := metapilot(t, append([]string{verb}, tc.args...)...); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %s", err, tc.want)
			}
		})
	}
}

// How many work on it makes no difference.
func TestSimulationIsTheSameEachTime(t *testing.T) {
	h := weekHeader()
	h.To = h.From.Add(48 * time.Hour)
	var fleet bytes.Buffer
	fleetOf(t, &fleet, *h, 12)
	path := filepath.Join(t.TempDir(), "new.yaml")
	must(t, os.WriteFile(path, []byte(tried), 0o600))
	snap := filepath.Join(t.TempDir(), "fleet.snapshot")
	must(t, os.WriteFile(snap, fleet.Bytes(), 0o600))
	want, _, err := metapilot(t, "simulate", "--from", snap, "--policy", path, "-o", "json")
	must(t, err)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	got, _, err := metapilot(t, "simulate", "--from", snap, "--policy", path, "-o", "json")
	must(t, err)
	if got != want || !strings.Contains(want, `"clusterScalers": 12`) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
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
	cpu, memory, err := recommender{}.Remembered(h, c.Save())
	must(t, err)
	for i := 36; i < h.Steps(); i++ { // the first three hours are of the week before
		if wantCPU, wantMemory := remembered(i, h.Steps()); !near(cpu[i], wantCPU) || !near(memory[i], wantMemory) {
			t.Fatalf("step %d: got %d and %d, want %d and %d", i, cpu[i], memory[i], wantCPU, wantMemory)
		}
	}
	if _, _, err := (recommender{}).Remembered(h, []byte("none of ours")); err == nil {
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

package replay

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/testing/testseed"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

const mi = 1 << 20

// randomLife is a component, a policy and some days of needs.
func randomLife(seed uint64) (Component, Config, time.Duration, []Demand) {
	d := rand.New(rand.NewPCG(seed, 5))
	one := func(of int) bool { return d.IntN(of) == 0 }
	c := Component{
		Name: "x", Quorum: one(2), Replaced: one(4), GoMemLimit: one(2), Replicas: 1 + d.IntN(3),
		Size: model.Size{Requests: model.Amounts{CPU: 10 + d.Int64N(2000), Memory: 64 * mi}, Limits: model.Amounts{Memory: 128*mi + d.Int64N(4096*mi)}},
	}
	if one(2) { // much too large
		c.Size = model.Size{Requests: model.Amounts{CPU: 4000 + d.Int64N(9000), Memory: 2048 * mi}, Limits: model.Amounts{Memory: 4096*mi + d.Int64N(9000*mi)}}
	}
	if one(4) {
		c.Size.Limits.CPU = 2 * c.Size.Requests.CPU
	}
	if one(5) {
		c.Size.Limits.Memory = 0
	}
	if one(4) {
		c.BySize = model.BySize{Floor: model.Amounts{CPU: d.Int64N(500), Memory: d.Int64N(512 * mi)}, Row: "row 1"}
	}
	p := randomPolicy(d)
	varySizingRules(rand.New(rand.NewPCG(seed, 6)), &c, &p)
	config := Config{From: start, Policy: Always(p)}
	if !one(8) {
		config.Profile = &dayPeak{}
	}
	if one(2) {
		config.Windows = func(now time.Time) model.Maintenance { return model.Maintenance{Open: now.Hour() < 6} }
	}
	if one(4) {
		config.Freeze = func(now time.Time) (f model.Freeze) {
			if until := start.Add(40 * time.Hour); now.Before(until) && now.After(start.Add(20*time.Hour)) {
				f.Choices = model.Wait{Says: "a sale", Until: until}
			}
			return f
		}
	}
	if one(4) {
		config.Turn = func(now time.Time) model.QueueState {
			return model.QueueState{Open: now.Hour()%2 == 0, Says: "others are safer"}
		}
	}
	return c, config, []time.Duration{time.Minute, 5 * time.Minute, 5 * time.Minute, 30 * time.Minute}[d.IntN(4)], randomNeeds(d)
}

// varySizingRules covers unset thresholds, CPU boosts, and the two floors of a memory limit.
func varySizingRules(d *rand.Rand, c *Component, p *model.Policy) {
	if d.IntN(2) == 0 {
		p.Below = 0
	}
	if d.IntN(3) == 0 { // the only cause of a boost on a replay's idle node, apart from a CPU limit
		p.CPU.Above, p.BoostCooldown = 80, time.Duration(d.IntN(60))*time.Minute
	}
	if d.IntN(2) == 0 {
		c.Initial = c.Size
		c.Initial.Limits.Memory /= 2 + d.Int64N(8)
	}
	if d.IntN(2) == 0 {
		c.Name = "kube-apiserver" // has headroom for lists
	}
}

func randomPolicy(d *rand.Rand) model.Policy {
	p := plan.Defaults()
	modes := []model.Mode{model.Auto, model.Auto, model.DryRun, model.Off}
	p.Up, p.Down = modes[d.IntN(4)], modes[d.IntN(4)]
	p.DownWindow, p.History = time.Duration(1+d.IntN(12))*time.Hour, time.Duration(d.IntN(24))*time.Hour
	p.Below, p.DownStep, p.Tolerance = 20+d.Int64N(60), 5+d.Int64N(60), d.Int64N(60)
	p.DownCooldown, p.Watch = time.Duration(d.IntN(6))*time.Hour, time.Duration(d.IntN(180))*time.Minute
	if d.IntN(3) == 0 {
		p.Min, p.Max = model.Amounts{CPU: 100, Memory: 256 * mi}, model.Amounts{CPU: 2000, Memory: 1024 * mi}
	}
	p.Follow, p.FollowBelow, p.FollowWindow, p.ListRoom = d.IntN(2) == 0, 30+d.Int64N(69), time.Duration(d.IntN(300))*time.Minute, 100+d.Int64N(500)
	p.Estimate, p.Memory.Enabled = d.IntN(8) > 0, d.IntN(8) > 0
	if d.IntN(8) == 0 {
		p.Paused, p.PausedUntil = "moving", start.Add(30*time.Hour)
	}
	return p
}

// randomNeeds wander, jump and leak, and are not seen now and then.
func randomNeeds(d *rand.Rand) []Demand {
	needs := make([]Demand, 1500)
	cpu, memory, leak := 10+d.Int64N(1000), 64*mi+d.Int64N(1024*mi), int64(0)
	for i := range needs {
		switch d.IntN(200) {
		case 0:
			cpu, memory = 10+d.Int64N(1000), 64*mi+d.Int64N(1024*mi)
		case 1:
			memory *= 2
		case 2:
			memory /= 3
		case 3:
			leak = d.Int64N(16 * mi)
		case 4:
			leak = 0
		case 5:
			for j := range min(d.IntN(30), len(needs)-i) {
				needs[i+j].Unknown = true
			}
		}
		memory += leak
		needs[i].CPU, needs[i].Memory = cpu+d.Int64N(1+cpu/10), memory+d.Int64N(1+memory/20)
	}
	return needs
}

// What is left out because nothing calls for it changes nothing.
func TestFastPathChangesNoResult(t *testing.T) {
	// With these seeds the history becomes long enough for a new memory request, or its dry run is recorded again.
	memoryRequestSeeds := []uint64{1041, 1228, 1382, 1684}
	for _, seed := range append(testseed.Corpus(t, 40), memoryRequestSeeds...) {
		c, config, length, needs := randomLife(seed)
		quick := New(c, config)
		config.Thorough = true
		if config.Profile != nil {
			config.Profile = &dayPeak{}
		}
		thorough := New(c, config)
		for i, need := range needs {
			got, want := quick.Advance(length, need), thorough.Advance(length, need)
			if got != want || quick.observed.Idle != thorough.observed.Idle {
				t.Fatalf("seed %d, step %d, %+v:\ngot  %+v %+v\nwant %+v %+v", seed, i, need, got, quick.observed.Idle, want, thorough.observed.Idle)
			}
		}
		if got, want := quick.Totals(), thorough.Totals(); !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d: got %+v, want %+v", seed, got, want)
		}
	}
}

// counted are the fields of totals that steps also have.
func counted(t *Totals) [5]int { return [...]int{t.Kills, t.Up, t.Down, t.Restarts, t.Regrets} }

// Totals are the sum of the steps, and the totals of parts add up to those of the whole.
func TestTotalsAreTheSumOfSteps(t *testing.T) {
	var all, sum Totals
	for seed := range uint64(10) {
		c, config, length, needs := randomLife(seed)
		run, steps := New(c, config), Totals{}
		for _, need := range needs {
			s := run.Advance(length, need)
			steps.Add(&Totals{Time: length, Kills: s.Kills, Up: s.Up, Down: s.Down, Restarts: s.Restarts, Regrets: s.Regrets})
		}
		got := run.Totals()
		if got.Time != steps.Time || counted(&got) != counted(&steps) {
			t.Errorf("seed %d: got %+v, want %+v", seed, got, steps)
		}
		if most := c.Size.Requests.CPU * int64(c.Replicas) * int64(got.Time/time.Second); got.Up == 0 && got.Requests.MilliSeconds > most {
			t.Errorf("seed %d: more was requested than without any growth", seed)
		}
		all.Add(&got)
		sum.Kills, sum.Up, sum.Requests.MilliSeconds = sum.Kills+got.Kills, sum.Up+got.Up, sum.Requests.MilliSeconds+got.Requests.MilliSeconds
	}
	if all.Kills != sum.Kills || all.Up != sum.Up || all.Requests.MilliSeconds != sum.Requests.MilliSeconds || all.Kills*all.Up*all.Down == 0 {
		t.Errorf("got %+v, want %+v", all, sum)
	}
}

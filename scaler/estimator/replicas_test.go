package estimator

import (
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// three API servers of a whole core, each of which uses so much of it, takes so many of its 10 seats, and needs so much by its profile.
func three(cpu int64, seats float64, needs int64) *model.Observed {
	o := &model.Observed{Now: now, Size: model.Size{Requests: model.Amounts{CPU: 1000, Memory: 1 << 30}, Limits: model.Amounts{Memory: 2 << 30}, Replicas: 3}}
	o.Profile = model.Profile{Name: "x", LastSample: now, CPU: model.Recommendation{Target: needs}}
	for _, name := range []string{"a", "b", "c"} {
		pod := model.Pod{Name: name, Size: o.Size.Pod(), Actual: o.Size.Pod(), Running: true, Ready: true, Placed: true, Reading: model.Reading{At: now, APIServer: &model.APIServer{
			Levels: []model.PriorityLevel{{Name: "exempt", Executing: 50}, {Name: "tenants", Seats: 10, Executing: seats}},
		}}}
		for k := range 9 {
			pod.Usage = append(pod.Usage, model.Sample{At: now.Add(time.Duration(k-8) * 15 * time.Second), CPU: cpu, Memory: 512 << 20})
		}
		o.Pods = append(o.Pods, pod)
	}
	return o
}

// remembering is one of three that uses so many MiB of its 2 GiB, and is idle but for that.
func remembering(mib int64) *model.Observed {
	o := three(1, 0, 1)
	o.Pods[1].Usage[3].Memory = mib << 20
	return o
}

func TestHowManyServersAreEnough(t *testing.T) {
	p := policy()
	p.Replicas = model.ReplicaRange{Min: 1, Max: 5}
	for name, tc := range map[string]struct {
		of   *model.Observed
		want int64 // nothing if all are needed
	}{
		"nothing is used":                           {three(1, 0, 1), 1},
		"two would use 60% of their CPU":            {three(400, 0, 1), 2},
		"two would use more":                        {three(401, 0, 1), 0},
		"two are as large as the profile wants":     {three(1, 0, 666), 2},
		"two would be too small for it":             {three(1, 0, 667), 0},
		"two would have a fifth more than is taken": {three(1, 5, 1), 2},
		"two would not have a fifth more":           {three(1, 5.1, 1), 0},
		"two have memory for the clients of three":  {remembering(1160), 2},
		"two have not":                              {remembering(1161), 0},
	} {
		t.Run(name, func(t *testing.T) {
			var next model.IdlePeriods
			TrackReplicas(tc.of, p, nil, &next)
			if got := next.Replicas.Highest; got != tc.want || next.Needed.IsZero() != (tc.want > 0) {
				t.Errorf("%d are enough, want %d; all were needed at %s", got, tc.want, next.Needed)
			}
		})
	}
}

// The others have its clients now, and what those want of memory.
func TestReplicaRemovalIsRolledBackForMemoryToo(t *testing.T) {
	o, p := three(100, 1, 100), policy()
	before := o.Size
	before.Replicas = 4
	o.Lowered = model.PastDecision{Decision: model.Down, From: before, To: o.Size, At: now.Add(-2 * time.Minute), Had: now.Add(-2 * time.Minute)}
	if all := Rollback(o, p, &model.IdlePeriods{}); len(all) != 0 {
		t.Errorf("without a sign it proposes %+v", all)
	}
	for i := range o.Pods[0].Usage {
		o.Pods[0].Usage[i].Memory = 1900 << 20
	}
	all := Rollback(o, p, &model.IdlePeriods{})
	if len(all) != 1 || all[0].Resource != model.Replicas || all[0].Value != 4 || all[0].Source != "memory" || !all[0].Urgent {
		t.Errorf("it proposes %+v", all)
	}
}

// What others have taken of a node is not there for a server that calls for 1583m of CPU and has 1000m.
func TestServerOnAFullNodeIsHelpedByAnotherOne(t *testing.T) {
	p := policy()
	p.Replicas = model.ReplicaRange{Min: 1, Max: 5}
	for name, tc := range map[string]struct {
		nodes      string // of the three servers
		free, most int64
		size       int64 // that others of its scale have
		want       int64 // nothing if a server can still get more
	}{
		"there is room":                       {"x y z", 590, 0, 0, 0},
		"there is none":                       {"x y z", 0, 0, 0, 4},
		"there is some":                       {"x y z", 589, 0, 0, 4},
		"there is none for one of its scale":  {"x y z", 700, 0, 2000, 4},
		"two of them share the room":          {"x x z", 600, 0, 0, 4},
		"there is all that a server may have": {"x y z", 200, 1200, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			o := three(950, 1, 1000)
			p.Max.CPU = tc.most
			for i, node := range strings.Fields(tc.nodes) {
				o.Pods[i].Node = node
				o.Nodes = append(o.Nodes, model.Node{Name: string(rune('x' + i)), Allocatable: model.Amounts{CPU: 16000}, Free: model.Amounts{CPU: tc.free}})
			}
			calls := []model.Proposal{{Resource: model.CPU, Value: 1583, Source: "cpu", Says: "a uses 950m"}, {Resource: model.CPU, Value: tc.size, Source: "size"}}
			if got := Replicas(o, p, &model.IdlePeriods{}, calls); got.Value != tc.want {
				t.Errorf("it proposes %d, want %d: %s", got.Value, tc.want, got.Says)
			}
		})
	}
}

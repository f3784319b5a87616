package plan

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		w := newWorld()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			command, ok := commands[d.Cmd]
			if !ok {
				d.Fatalf(t, "there is no such command")
			}
			return command(t, w, d)
		})
	})
}

// commands of the scenario files. Amounts are written request/limit.
var commands = map[string]func(*testing.T, *world, *datadriven.TestData) string{
	// component NAME [pods=N] [quorum] [replaced] cpu=50m memory=96Mi/512Mi [initial=512Mi] [initial-cpu=50m]: what it is all about, with all its pods well.
	// Without initial, its memory limit counts as an emergency size.
	"component": func(t *testing.T, w *world, d *datadriven.TestData) string {
		pods := 1
		d.MaybeScanArgs(t, "pods", &pods)
		w.build(d.CmdArgs[0].Key, pods, d.HasArg("quorum"), size(t, d))
		d.MaybeScanArgs(t, "desired", &w.replicas)
		w.o.Initial.Limits.Memory = amount(t, d, model.Memory, cmp.Or(value(d, "initial"), "32Mi"))
		w.o.Initial.Requests.CPU = amount(t, d, model.CPU, value(d, "initial-cpu"))
		w.o.Replaced = d.HasArg("replaced")
		return ""
	},
	// size cpu= memory= [pods]: decided by somebody else; with pods, carried out as well.
	"size": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.o.Size = size(t, d)
		if d.HasArg("pods") {
			resize(&w.o, w.o.Size)
			w.kubelet()
		}
		return ""
	},
	// policy: YAML that is merged into the ClusterScaler's spec. A new-policy starts from an empty one.
	"policy": func(t *testing.T, w *world, d *datadriven.TestData) string { return merge(t, w, d) },
	"new-policy": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.spec = v1alpha1.ClusterScalerSpec{}
		return merge(t, w, d)
	},
	// fixed-thresholds: a ScalingPolicy of the fleet sets sources.cpu.abovePercent to 80 and scaleDown.belowPercent to 40.
	"fixed-thresholds": func(_ *testing.T, w *world, _ *datadriven.TestData) string {
		fleet := v1alpha1.ScalingPolicy{}
		fleet.Namespace, fleet.Name = v1alpha1.SystemNamespace, "fleet"
		fleet.Spec.Defaults.Sources.CPU.AbovePercent = new(v1alpha1.Percent(80))
		fleet.Spec.Defaults.ScaleDown.BelowPercent = new(v1alpha1.Percent(40))
		w.policies = []v1alpha1.ScalingPolicy{fleet}
		return ""
	},
	// after: time passes.
	"after": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.o.Now = w.o.Now.Add(duration(t, d, d.CmdArgs[0].Key))
		return ""
	},
	// use for=5m [looks], then lines POD cpu=90m memory=400Mi..480Mi: time passes, with a reading every 15 s; "all" stands for every pod. With looks, it
	// is decided every minute, and nothing is done.
	"use": use,
	// kill POD [limit=237Mi]: an OOM kill now, at the limit that the container has.
	"kill": func(t *testing.T, w *world, d *datadriven.TestData) string {
		pod := podOf(t, w, d)
		limit := pod.Actual.Limits.Memory
		if d.HasArg("limit") {
			limit = amount(t, d, model.Memory, value(d, "limit"))
		}
		w.kill(pod, limit)
		return ""
	},
	// pod NAME [not-ready] [unplaced] [evicted] [well] [terminating] [recreated] [node=N] [gomemlimit=460Mi] [refuses=Deferred|Infeasible] [cpu= memory=]
	"pod": changePod,
	// ended POD cause=ExitAtLimit|Evicted|NodeOOM used=500Mi: a termination that is no OOM kill at the container's limit.
	"ended": func(t *testing.T, w *world, d *datadriven.TestData) string {
		pod := podOf(t, w, d)
		w.kill(pod, pod.Actual.Limits.Memory)
		last := &w.o.Kills[len(w.o.Kills)-1]
		last.Cause, last.Used = model.KillCause(value(d, "cause")), amount(t, d, model.Memory, value(d, "used"))
		return ""
	},
	// reclaim POD memory=500Mi [faults=N] [hits=N] [stalled=PERCENT]: the kubelet's sample of now.
	"reclaim": func(t *testing.T, w *world, d *datadriven.TestData) string {
		r := model.Reclaim{At: w.o.Now, WorkingSet: amount(t, d, model.Memory, value(d, "memory"))}
		d.MaybeScanArgs(t, "faults", &r.MajorFaults)
		d.MaybeScanArgs(t, "hits", &r.LimitHits)
		d.MaybeScanArgs(t, "stalled", &r.StalledPercent)
		podOf(t, w, d).Reclaim = r
		return ""
	},
	// blocked: what the last decision says about a rescue that bounds.max or the nodes hold.
	"blocked": func(_ *testing.T, w *world, _ *datadriven.TestData) string { return w.plan.Blocked },
	// lagging POD cpu= memory=: the size that its container still has, because the kubelet applies no resize.
	"lagging": func(t *testing.T, w *world, d *datadriven.TestData) string {
		podOf(t, w, d).Actual = size(t, d)
		return ""
	},
	// contention POD [node=PERCENT] [wait=PERCENT] [started]: CPU usage of its node, its own wait for CPU, and a start now.
	"contention": func(t *testing.T, w *world, d *datadriven.TestData) string {
		pod := podOf(t, w, d)
		pod.NodeCPU, pod.CPUWait = model.NodeCPU{Allocatable: 100}, 0
		d.MaybeScanArgs(t, "node", &pod.NodeCPU.Used)
		d.MaybeScanArgs(t, "wait", &pod.CPUWait)
		if d.HasArg("started") {
			pod.Started = w.o.Now
		}
		return ""
	},
	// peer NAME percent=300: that component was rescued now, and has so much of its initial limit.
	"peer": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.o.Peer = model.Peer{Name: d.CmdArgs[0].Key, Rescued: w.o.Now}
		d.ScanArgs(t, "percent", &w.o.Peer.LimitPercent)
		return ""
	},
	// requests-wait, and why: the fleet's budget for larger memory requests is used up. Without words it is not.
	"requests-wait": func(_ *testing.T, w *world, d *datadriven.TestData) string { w.o.RequestsWait = d.Input; return "" },
	// throttled POD percent=40 over=30s: the kubelet reports this now.
	"throttled": throttled,
	// metrics [FAULT]: the metrics API fails, or answers again.
	"metrics": func(_ *testing.T, w *world, d *datadriven.TestData) string { w.fault = d.Input; return "" },
	// profile [age=72h] [gaps=3] [silent=11m] [frozen] [cpu=TARGET/UPPER] [memory=TARGET/UPPER] [peak=MEMORY]
	// [usual=MEMORY] [mean=CPU] [deviation=CPU]: of the workload, by the algorithm peak-trend.
	"profile": profile,
	// reading POD: its metrics from now on, as YAML of a model.Reading; empty input clears them.
	"reading": func(t *testing.T, w *world, d *datadriven.TestData) string {
		r := &model.Reading{Over: 30 * time.Second}
		if err := yaml.UnmarshalStrict([]byte(d.Input), r); err != nil {
			d.Fatalf(t, "%v", err)
		}
		w.says[podOf(t, w, d).Name] = r
		if d.Input == "" {
			delete(w.says, d.CmdArgs[0].Key)
		}
		return ""
	},
	// windows [open] [next=2h]: of maintenance.
	"windows": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.o.Windows = model.Maintenance{Open: d.HasArg("open")}
		if next := value(d, "next"); next != "" {
			w.o.Windows.Next = w.o.Now.Add(duration(t, d, next))
		}
		return ""
	},
	// freeze [rescues] [doubt] [next=2h], and why: by ScalingPolicies. Without words there is none.
	"freeze": func(t *testing.T, w *world, d *datadriven.TestData) string {
		wait := model.Wait{Says: d.Input}
		if next := value(d, "next"); next != "" {
			wait.Until = w.o.Now.Add(duration(t, d, next))
		}
		w.o.Freeze = model.Freeze{Choices: wait}
		switch {
		case d.HasArg("rescues"):
			w.o.Freeze.Rescues = wait
		case d.HasArg("doubt"):
			w.o.Freeze = model.Freeze{Doubt: d.Input}
		}
		return ""
	},
	// probe answers|failing|unknown|off [for=70s]: what asking the tenant from outside shows now, and has for so long; in words.
	"probe": probe,
	// fleet tenants=100 failing=10 [unknown=3]: how many of the fleet fail now, and whether that stops anything.
	"fleet": func(t *testing.T, w *world, d *datadriven.TestData) string {
		var tenants, failing, unknown int
		d.ScanArgs(t, "tenants", &tenants)
		d.MaybeScanArgs(t, "failing", &failing)
		d.MaybeScanArgs(t, "unknown", &unknown)
		w.o.Fleet = w.o.Fleet.Next(w.o.Now, tenants, failing, unknown)
		return w.o.Fleet.ScaleDownBlockedReason()
	},
	// scale nodes=N pods=N objects=N [floor=CPU/MEMORY] [fleet=CPU/MEMORY] [error=18]: of the cluster, and what others of its scale need.
	"scale":   scale,
	"foreign": func(_ *testing.T, w *world, d *datadriven.TestData) string { w.o.Foreign = d.Input; return "" },
	"stuck":   func(_ *testing.T, w *world, d *datadriven.TestData) string { w.o.Stuck = d.Input; return "" },
	// nodes: lines NAME allocatable=CPU,MEMORY free=CPU,MEMORY [closed]
	"nodes": nodes,
	// moves: how long ago the fleet's last disruptive moves were.
	"moves": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.o.Moves = nil
		for _, ago := range d.CmdArgs {
			w.o.Moves = append(w.o.Moves, w.o.Now.Add(-duration(t, d, ago.Key)))
		}
		return ""
	},
	// group-moves GROUP COUNT WITHIN AGO...: the budget of the component's group, and how long ago its last moves were.
	"group-moves": groupMoves,
	// scaled N: the user asks for so many API servers, and has them.
	"scaled": func(t *testing.T, w *world, d *datadriven.TestData) string {
		n, err := strconv.Atoi(d.CmdArgs[0].Key)
		if err != nil {
			d.Fatalf(t, "%v", err)
		}
		w.o.Asked = n
		if int64(n) > w.o.Size.Replicas {
			next := w.o.Size
			next.Replicas = int64(n)
			resize(&w.o, next)
		}
		return ""
	},
	// checked good|vain: the early check of the API server that was added last has found that.
	"checked": func(_ *testing.T, w *world, d *datadriven.TestData) string {
		w.o.Added.Checked, w.o.Added.Good = true, d.CmdArgs[0].Key == "good"
		return ""
	},
	// owed, and why: another API server that replicas.min alone asks for has to wait. Without words it has not.
	"owed": func(_ *testing.T, w *world, d *datadriven.TestData) string { w.o.Owed = d.Input; return "" },
	// turn [open] [dry-run] [unknown] [next=2h], and why it has to wait: the component's place in the fleet's scale-down queue.
	"turn": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.o.Turn = model.QueueState{Open: d.HasArg("open"), DryRun: d.HasArg("dry-run"), Says: d.Input}
		if next := value(d, "next"); next != "" {
			w.o.Turn.Until = w.o.Now.Add(duration(t, d, next))
		}
		return ""
	},
	"decide": func(_ *testing.T, w *world, _ *datadriven.TestData) string {
		plan := w.decide()
		return describe(plan) + describeBoosts(&w.o)
	},
	// packed: all pods run on nodes of a NodeGroup with packing.
	"packed": func(_ *testing.T, w *world, _ *datadriven.TestData) string { w.o.Packed = true; return "" },
	// least: the requests with scale-down and packing.
	"least": func(_ *testing.T, w *world, _ *datadriven.TestData) string {
		return words(model.Size{Requests: estimator.MinRequests(w.look(), new(w.policy()))})
	},
	// hibernate DURATION: the component has no pods for so long.
	"hibernate": func(t *testing.T, w *world, d *datadriven.TestData) string {
		asleep := duration(t, d, d.CmdArgs[0].Key)
		w.o.Now = w.o.Now.Add(asleep)
		w.o.Profile.CPU.Asleep += asleep
		w.o.Profile.Memory.Asleep += asleep
		w.o.Idle.Resume(w.o.Now)
		clear(w.usage)
		return ""
	},
	// stored-boost from=200m: release 0.2 has recorded the present size as a boost.
	"stored-boost": func(t *testing.T, w *world, d *datadriven.TestData) string {
		from := amount(t, d, model.CPU, value(d, "from"))
		w.o.Remember(model.PastDecision{
			Decision: model.Up, From: w.o.Size.With(model.CPU, from, 0), To: w.o.Size, At: w.o.Now, BoostedFrom: from,
		})
		return ""
	},
	// explain: the last decision with all that was proposed.
	"explain": func(_ *testing.T, w *world, _ *datadriven.TestData) string { return explain(&w.plan) },
	"apply":   func(_ *testing.T, w *world, _ *datadriven.TestData) string { w.apply(); return "" },
	// effective: the policy that holds for the component.
	"effective": func(_ *testing.T, w *world, _ *datadriven.TestData) string {
		return effective(w.policy())
	},
}

func probe(t *testing.T, w *world, d *datadriven.TestData) string {
	since := w.o.Now
	if d.HasArg("for") {
		since = since.Add(-duration(t, d, value(d, "for")))
	}
	w.o.Probe = model.Probe{Asked: true, At: w.o.Now, Since: since}
	switch d.CmdArgs[0].Key {
	case "answers":
	case "slow":
		w.o.Probe.Slow = true
	case "failing":
		w.o.Probe.Failing, w.o.Probe.Says = true, d.Input
	case "unknown":
		w.o.Probe.Unknown = d.Input
	case "off":
		w.o.Probe = model.Probe{}
	default:
		d.Fatalf(t, "a probe is not %q", d.CmdArgs[0].Key)
	}
	return ""
}

func throttled(t *testing.T, w *world, d *datadriven.TestData) string {
	pod, percent := podOf(t, w, d), int64(0)
	d.ScanArgs(t, "percent", &percent)
	pod.Throttling = append(pod.Throttling, model.Throttle{At: w.o.Now, Over: duration(t, d, value(d, "over")), Percent: percent})
	pod.Throttled = percent
	return ""
}

func groupMoves(t *testing.T, w *world, d *datadriven.TestData) string {
	w.o.Group, w.o.GroupMoves = d.CmdArgs[0].Key, nil
	n, err := strconv.Atoi(d.CmdArgs[1].Key)
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	w.groupMoves, w.groupWithin = n, duration(t, d, d.CmdArgs[2].Key)
	for _, ago := range d.CmdArgs[3:] {
		w.o.GroupMoves = append(w.o.GroupMoves, w.o.Now.Add(-duration(t, d, ago.Key)))
	}
	return ""
}

func merge(t *testing.T, w *world, d *datadriven.TestData) string {
	if err := yaml.UnmarshalStrict([]byte(d.Input), &w.spec); err != nil {
		d.Fatalf(t, "%v", err)
	}
	return ""
}

func use(t *testing.T, w *world, d *datadriven.TestData) string {
	n := int(duration(t, d, value(d, "for")) / samplePeriod)
	for k := 1; k <= n; k++ {
		w.o.Now = w.o.Now.Add(samplePeriod)
		for line := range strings.Lines(d.Input) {
			name, cpu, memory := usageLine(t, d, line)
			w.reads(name, model.Sample{At: w.o.Now, CPU: between(cpu, k, n), Memory: between(memory, k, n)})
		}
		if d.HasArg("looks") && k%4 == 0 {
			w.decide()
		}
	}
	return ""
}

// reads gives one pod or all a reading.
func (w *world) reads(name string, s model.Sample) {
	for i := range w.o.Pods {
		if pod := w.o.Pods[i].Name; name == "all" || name == pod {
			w.usage[pod] = append(w.usage[pod], s)
		}
	}
}

func profile(t *testing.T, w *world, d *datadriven.TestData) string {
	p := model.Profile{Name: w.o.Component, Algorithm: "peak-trend"}
	age, gaps := "72h", int64(0)
	d.MaybeScanArgs(t, "age", &age)
	d.MaybeScanArgs(t, "gaps", &gaps)
	w.silent = 0
	if d.HasArg("silent") {
		w.silent = duration(t, d, value(d, "silent"))
	}
	if d.HasArg("frozen") {
		p.Frozen = "NotFound: its workload is away"
	}
	var recent []int64
	for peak := range strings.FieldsSeq(strings.ReplaceAll(value(d, "recent"), "/", " ")) {
		recent = append(recent, amount(t, d, model.CPU, peak))
	}
	for _, r := range [...]model.Resource{model.CPU, model.Memory} {
		target, upper, _ := strings.Cut(value(d, string(r)), "/")
		*p.Of(r) = model.Recommendation{
			Target: amount(t, d, r, target), Upper: amount(t, d, r, upper), Since: w.o.Now.Add(-duration(t, d, age)), Gaps: gaps,
		}
	}
	p.CPU.Recent, p.Memory.Peak = recent, amount(t, d, model.Memory, value(d, "peak"))
	p.Memory.Usual = amount(t, d, model.Memory, value(d, "usual"))
	p.CPU.Mean, p.CPU.StdDev = amount(t, d, model.CPU, value(d, "mean")), amount(t, d, model.CPU, value(d, "deviation"))
	w.o.Profile = p
	return ""
}

func scale(t *testing.T, w *world, d *datadriven.TestData) string {
	s, off := model.Scale{At: w.o.Now, Bytes: 64 << 20, Requests: 10}, int64(18)
	for name, into := range map[string]*int64{"nodes": &s.Nodes, "pods": &s.Pods, "objects": &s.Objects, "error": &off} {
		d.MaybeScanArgs(t, name, into)
	}
	w.o.Scale, w.o.BySize = s, model.BySize{Floor: pair(t, d, joinedArg(d, "floor")), Row: "row 2 of 5"}
	for _, r := range [...]model.Resource{model.CPU, model.Memory} {
		*w.o.BySize.Fleet.Of(r) = model.Estimate{Amount: pair(t, d, joinedArg(d, "fleet")).Of(r), Error: off, Tenants: 312}
	}
	return ""
}

// joinedArg is an argument with a comma in it.
func joinedArg(d *datadriven.TestData, key string) string {
	return strings.ReplaceAll(value(d, key), "/", ",")
}

func usageLine(t *testing.T, d *datadriven.TestData, line string) (pod string, cpu, memory [2]int64) {
	for i, field := range strings.Fields(line) {
		name, text, _ := strings.Cut(field, "=")
		switch {
		case i == 0:
			pod = field
		case name == "cpu":
			cpu = fromTo(t, d, model.CPU, text)
		case name == "memory":
			memory = fromTo(t, d, model.Memory, text)
		default:
			d.Fatalf(t, "%q is neither cpu nor memory", field)
		}
	}
	return pod, cpu, memory
}

func fromTo(t *testing.T, d *datadriven.TestData, r model.Resource, text string) [2]int64 {
	from, to, rises := strings.Cut(text, "..")
	if !rises {
		to = from
	}
	return [2]int64{amount(t, d, r, from), amount(t, d, r, to)}
}

func between(ends [2]int64, k, n int) int64 { return ends[0] + (ends[1]-ends[0])*int64(k)/int64(n) }

// place applies an argument about a pod's placement, and reports whether it was one.
func place(w *world, pod *model.Pod, word string) bool {
	switch word {
	case "placed":
		pod.Placed, pod.Running, pod.Ready, pod.Pending, pod.Says = true, true, true, "", ""
	case "unplaced", "evicted":
		pod.Placed, pod.Running, pod.Ready, pod.Pending, pod.Says = false, false, false, "Unschedulable", "0/2 nodes are available"
		if word == "unplaced" { // so nobody has seen it run
			w.o.Carried.Had, w.o.Added.Had = time.Time{}, time.Time{}
		}
	default:
		return false
	}
	return true
}

func changePod(t *testing.T, w *world, d *datadriven.TestData) string {
	pod := podOf(t, w, d)
	for _, arg := range d.CmdArgs[1:] {
		if place(w, pod, arg.Key) {
			continue
		}
		switch arg.Key {
		case "not-ready":
			pod.Ready, pod.Turned = false, w.o.Now
		case "terminating":
			pod.Ready, pod.Terminating = false, true
		case "well":
			pod.Ready, pod.Terminating, pod.Pending, pod.Says = true, false, "", ""
			delete(w.refuses, pod.Name)
		case "recreated":
			pod.UID += "+"
			delete(w.usage, pod.Name)
		case "node":
			pod.Node = arg.Vals[0]
		case "throttled":
			if _, err := fmt.Sscan(arg.Vals[0], &pod.Throttled); err != nil {
				d.Fatalf(t, "%v", err)
			}
		case "gomemlimit":
			pod.GoMemLimit = amount(t, d, model.Memory, arg.Vals[0])
		case "refuses":
			w.refuses[pod.Name] = arg.Vals[0]
		default:
			d.Fatalf(t, "a pod has no %q", arg.Key)
		}
	}
	return ""
}

func nodes(t *testing.T, w *world, d *datadriven.TestData) string {
	w.o.Nodes = nil
	for line := range strings.Lines(d.Input) {
		node := model.Node{}
		for i, field := range strings.Fields(line) {
			name, text, _ := strings.Cut(field, "=")
			switch {
			case i == 0:
				node.Name = field
			case name == "allocatable":
				node.Allocatable = pair(t, d, text)
			case name == "free":
				node.Free = pair(t, d, text)
			case name == "closed":
				node.Closed = true
			}
		}
		w.o.Nodes = append(w.o.Nodes, node)
	}
	return ""
}

func podOf(t *testing.T, w *world, d *datadriven.TestData) *model.Pod {
	pod := w.pod(d.CmdArgs[0].Key)
	if pod == nil {
		d.Fatalf(t, "there is no pod %s", d.CmdArgs[0].Key)
	}
	return pod
}

func duration(t *testing.T, d *datadriven.TestData, text string) time.Duration {
	parsed, err := time.ParseDuration(text)
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	return parsed
}

func value(d *datadriven.TestData, key string) string {
	for _, arg := range d.CmdArgs {
		if arg.Key == key && len(arg.Vals) > 0 {
			return arg.Vals[0]
		}
	}
	return ""
}

// size reads cpu=REQUEST[/LIMIT] and memory=REQUEST[/LIMIT].
func size(t *testing.T, d *datadriven.TestData) (s model.Size) {
	request, limit, _ := strings.Cut(value(d, "cpu"), "/")
	s.Requests.CPU, s.Limits.CPU = amount(t, d, model.CPU, request), amount(t, d, model.CPU, limit)
	request, limit, _ = strings.Cut(value(d, "memory"), "/")
	s.Requests.Memory, s.Limits.Memory = amount(t, d, model.Memory, request), amount(t, d, model.Memory, limit)
	return s
}

func pair(t *testing.T, d *datadriven.TestData, text string) model.Amounts {
	cpu, memory, _ := strings.Cut(text, ",")
	return model.Amounts{CPU: amount(t, d, model.CPU, cpu), Memory: amount(t, d, model.Memory, memory)}
}

func amount(t *testing.T, d *datadriven.TestData, r model.Resource, text string) int64 {
	if text == "" {
		return 0
	}
	q, err := resource.ParseQuantity(text)
	if err != nil {
		d.Fatalf(t, "%q: %v", text, err)
	}
	if r == model.CPU {
		return q.MilliValue()
	}
	return q.Value()
}

// describe prints a plan for people.
func describe(p *model.Plan) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s: %s\n", verb(p), Explain(p))
	if p.To != p.From {
		fmt.Fprintf(&out, "size %s -> %s\n", words(p.From), words(p.To))
	}
	if p.Wants != p.To {
		fmt.Fprintf(&out, "wants %s\n", words(p.Wants))
	}
	for _, v := range p.Verdicts {
		switch {
		case !v.Held && v.Says != "":
			fmt.Fprintf(&out, "%s: %s\n", v.Guard, v.Says)
		case v.Held && v.Until.IsZero():
			fmt.Fprintf(&out, "held by %s, recheck %s\n", v.Guard, p.Recheck)
		case v.Held:
			fmt.Fprintf(&out, "held by %s until %s, recheck %s\n", v.Guard, v.Until.Format(time.TimeOnly), p.Recheck)
		}
	}
	if p.Decision != model.NoChange && !p.Record() {
		out.WriteString("no news\n")
	}
	return out.String()
}

func describeBoosts(o *model.Observed) string {
	var out strings.Builder
	for _, b := range o.Boosts {
		if b.DryRun {
			out.WriteString("(dry run) ")
		}
		fmt.Fprintf(&out, "boost to %dm for %s: %s\n", b.CPU, model.ShortDuration(b.Until.Sub(o.Now)), b.Reason)
	}
	return out.String()
}

func verb(p *model.Plan) string {
	switch {
	case p.Decision == model.NoChange:
		return "Stay"
	case p.DryRun:
		return string(p.Decision) + " (dry run)"
	}
	return string(p.Decision)
}

// quiet estimators are left out when they abstain.
var quiet = map[string]bool{"memory-peer": true}

func explain(p *model.Plan) string {
	var out strings.Builder
	for _, one := range p.Proposals {
		if one.Value == 0 && quiet[one.Estimator] {
			continue
		}
		if one.Value == 0 {
			fmt.Fprintf(&out, "%s abstains: %s\n", one.Estimator, one.Says)
			continue
		}
		fmt.Fprintf(&out, "%s proposes %s (proven %s, urgent %t, source %s, signal %s): %s\n", one.Estimator,
			model.FormatAmount(one.Resource, one.Value), model.FormatAmount(one.Resource, one.Proven), one.Urgent, one.Source, one.Signal.Format(time.TimeOnly), one.Says)
	}
	for i := range p.Causes {
		fmt.Fprintf(&out, "%d%% %s: %s\n", p.Causes[i].Confidence, p.Causes[i].Type, p.Causes[i].Says)
	}
	fmt.Fprintf(&out, "not smaller: %s\n", p.Smaller)
	if p.Lower != (model.Size{}) {
		fmt.Fprintf(&out, "at its turn: %s\n", words(p.Lower))
	}
	if p.Debt != "" {
		fmt.Fprintf(&out, "debt: %s\n", p.Debt)
	}
	return out.String()
}

func effective(p model.Policy) string {
	var out strings.Builder
	fmt.Fprintf(&out, "up %s, down %s, paused %q until %s\n", p.Up, p.Down, p.Paused, p.PausedUntil.Format(time.DateTime))
	fmt.Fprintf(&out, "oom %t, cpu %+v, memory %+v\n", p.OOM, p.CPU, p.Memory)
	fmt.Fprintf(&out, "factors %d%%, repeated within %s\n", p.Factors, p.RepeatWithin)
	fmt.Fprintf(&out, "by use %t: cpu to %d%%, memory to %d%%, step %d%%\n", p.Estimate, p.CPUTarget, p.MemoryTarget, p.MaxStep)
	fmt.Fprintf(&out, "by profile %t: below %d%% for %s, step %d%%, watched for %s\n", p.Profile, p.Below, p.DownWindow, p.DownStep, p.Watch)
	fmt.Fprintf(&out, "min %+v, max %+v\n", p.Min, p.Max)
	fmt.Fprintf(&out, "cool-down %s, %s; tolerance %d%%; checks %s, %s\n", p.UpCooldown, p.DownCooldown, p.Tolerance, p.EarlyCheck, p.LateCheck)
	fmt.Fprintf(&out, "restarts after %s, %d in %s; causes %t\n", p.QuietBeforeDebts, p.FleetMoves, p.FleetWithin, p.Causes)
	return out.String()
}

// words are a size as it is written in a scenario.
func words(s model.Size) string {
	text := fmt.Sprintf("cpu=%s memory=%s", both(model.CPU, s.Requests.CPU, s.Limits.CPU), both(model.Memory, s.Requests.Memory, s.Limits.Memory))
	if s.Replicas > 0 {
		text += fmt.Sprintf(" replicas=%d", s.Replicas)
	}
	return text
}

func both(r model.Resource, request, limit int64) string {
	if limit == 0 {
		return model.FormatAmount(r, request)
	}
	return model.FormatAmount(r, request) + "/" + model.FormatAmount(r, limit)
}

package assign

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
)

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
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

// commands of the scenario files. Names of targets are their keys, and so of up to eight letters.
var commands = map[string]func(*testing.T, *world, *datadriven.TestData) string{
	// policy [min= max= moves=] [high= low= shrink= budget=] [cool= hold=] [view=single]
	"policy": policy,
	// shards N series= [samples= bytes=] [zone=] [replicas=] [saved]: some more.
	"shards": func(t *testing.T, w *world, d *datadriven.TestData) string {
		s := Shard{Cap: load(t, d), Zone: text(d, "zone"), Saved: d.HasArg("saved")}
		for range whole(t, d, d.CmdArgs[0].Key) {
			s.Name = strconv.Itoa(len(w.shards))
			replicas := 1
			d.MaybeScanArgs(t, "replicas", &replicas)
			w.add(s, replicas, w.now)
		}
		w.births = s
		return ""
	},
	// targets NAME... series= [samples= bytes=] [tenant= zone= interval=] [on=SHARD]: new ones, or what they are from now on.
	"targets": targets,
	// gone NAME...: not discovered any more.
	"gone": func(_ *testing.T, w *world, d *datadriven.TestData) string {
		for _, a := range d.CmdArgs {
			w.targets = slices.DeleteFunc(w.targets, func(t Target) bool { return t.Key == key(a.Key) })
		}
		return ""
	},
	// after 1m: time passes, and shards scrape.
	"after": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.pass(span(t, d, d.CmdArgs[0].Key))
		return ""
	},
	// kill, cut, heal SHARD[/REPLICA]: it exits, is unreachable, or recovers. In a single view it then waits for an order.
	"kill": func(t *testing.T, w *world, d *datadriven.TestData) string { return change(t, w, d, true, false) },
	"cut":  func(t *testing.T, w *world, d *datadriven.TestData) string { return change(t, w, d, false, true) },
	"heal": func(t *testing.T, w *world, d *datadriven.TestData) string { return change(t, w, d, false, false) },
	// busy SHARD: it responds, but does not apply its order until heal.
	"busy": func(t *testing.T, w *world, d *datadriven.TestData) string {
		for _, r := range replicas(t, w, d) {
			r.busy = true
		}
		return ""
	},
	// blind SHARD[/REPLICA] NAME: it cannot reach the target.
	"blind": func(t *testing.T, w *world, d *datadriven.TestData) string {
		for n := range replicas(t, w, d) {
			shard, _, _ := strings.Cut(d.CmdArgs[0].Key, "/")
			w.blind[blindness{whole(t, d, shard), n, key(d.CmdArgs[1].Key)}] = true
		}
		return ""
	},
	// restart: the coordinator forgets what it knew.
	"restart": func(_ *testing.T, w *world, _ *datadriven.TestData) string { w.restart(); return "" },
	// look [scale]: what is planned and why, and what each replica holds then. With scale, shards start and end as planned.
	"look": func(_ *testing.T, w *world, d *datadriven.TestData) string {
		f, plan, _ := w.look()
		if d.HasArg("scale") {
			w.scale(plan)
		}
		return describe(w, f, plan)
	},
}

func policy(t *testing.T, w *world, d *datadriven.TestData) string {
	p := &w.policy
	for _, a := range d.CmdArgs {
		v := a.Vals[0]
		numbers := map[string]*int{"min": &p.Min, "max": &p.Max, "moves": &p.Moves}
		shares := map[string]*float64{"high": &p.High, "low": &p.Low, "shrink": &p.Shrink, "budget": &p.Budget}
		spans := map[string]*time.Duration{"cool": &p.Cool, "hold": &p.Hold}
		switch {
		case numbers[a.Key] != nil:
			*numbers[a.Key] = whole(t, d, v)
		case shares[a.Key] != nil:
			*shares[a.Key] = number(t, d, v)
		case spans[a.Key] != nil:
			*spans[a.Key] = span(t, d, v)
		case a.Key == "view":
			w.view = StorageMode(v)
		default:
			d.Fatalf(t, "there is no such policy: %s", a.Key)
		}
	}
	return ""
}

func targets(t *testing.T, w *world, d *datadriven.TestData) string {
	one := Target{Load: load(t, d), Tenant: text(d, "tenant"), Zone: text(d, "zone"), Interval: 10 * time.Second}
	if d.HasArg("interval") {
		one.Interval = span(t, d, text(d, "interval"))
	}
	for _, a := range d.CmdArgs {
		if len(a.Vals) > 0 {
			continue
		}
		one.Key = key(a.Key)
		i, found := w.find(one.Key)
		if !found {
			w.targets = slices.Insert(w.targets, i, one)
		}
		w.targets[i] = one
		if d.HasArg("on") {
			for _, r := range w.shards[whole(t, d, text(d, "on"))].replicas {
				r.holds = append(r.holds, ReplicaTarget{Key: one.Key, Since: w.now.Add(-time.Hour), Scraped: w.now, Up: true})
				slices.SortFunc(r.holds, func(a, b ReplicaTarget) int { return cmp.Compare(a.Key, b.Key) })
			}
		}
	}
	return ""
}

func change(t *testing.T, w *world, d *datadriven.TestData, off, cut bool) string {
	for _, r := range replicas(t, w, d) {
		r.idle = r.off && !off && w.view == Single
		r.off, r.cut, r.busy = off, cut, false
	}
	return ""
}

// replicas that a command is about, by number: all of a shard, or one.
func replicas(t *testing.T, w *world, d *datadriven.TestData) map[int]*replica {
	shard, only, one := strings.Cut(d.CmdArgs[0].Key, "/")
	all := map[int]*replica{}
	for n, r := range w.shards[whole(t, d, shard)].replicas {
		if !one || only == strconv.Itoa(n) {
			all[n] = r
		}
	}
	return all
}

// describe prints a pass: moves, each shard's targets, the planned ones where they differ, the desired shards, and notes.
func describe(w *world, f *Fleet, plan *Plan) string {
	var b strings.Builder
	for _, m := range plan.Moves {
		fmt.Fprintf(&b, "move %s %d -> %d %s\n", name(f.Targets[m.Target].Key), m.From, m.To, m.Why)
	}
	for n, m := range w.shards {
		for r, one := range m.replicas {
			who := strconv.Itoa(n)
			if len(m.replicas) > 1 {
				who += "/" + strconv.Itoa(r)
			}
			fmt.Fprintf(&b, "%s:%s", who, w.holds(one, n, plan))
			if n < len(f.Shards) && f.Shards[n].State != Responding {
				fmt.Fprintf(&b, " %s", [...]string{Suspected: "suspected", Lost: "lost", Starting: "starting"}[f.Shards[n].State])
			}
			b.WriteString("\n")
		}
	}
	if plan.Shards != len(f.Shards) {
		fmt.Fprintf(&b, "shards: %d instead of %d\n", plan.Shards, len(f.Shards))
	}
	if !plan.Spare.Since.IsZero() {
		fmt.Fprintf(&b, "%d would do for %s\n", plan.Spare.Shards, f.Now.Sub(plan.Spare.Since))
	}
	for _, n := range plan.Notes {
		fmt.Fprintf(&b, "%s: %s\n", n.Why, n.Says)
	}
	return b.String()
}

func (w *world) holds(r *replica, shard int, plan *Plan) string {
	var b strings.Builder
	for _, h := range r.holds {
		b.WriteString(" " + name(h.Key))
		if i, ok := w.find(h.Key); ok && plan.On[i] != shard {
			b.WriteString("(leaves)")
		}
	}
	return b.String()
}

func load(t *testing.T, d *datadriven.TestData) (l Load) {
	for name, v := range map[string]*float64{"series": &l.Series, "samples": &l.Samples, "bytes": &l.Bytes} {
		if s := text(d, name); s != "" {
			*v = number(t, d, s)
		}
	}
	return l
}

func text(d *datadriven.TestData, arg string) string {
	for _, a := range d.CmdArgs {
		if a.Key == arg && len(a.Vals) > 0 {
			return a.Vals[0]
		}
	}
	return ""
}

// key of a name: its letters in their order.
func key(name string) (k uint64) {
	for n := range 8 {
		if k <<= 8; n < len(name) {
			k |= uint64(name[n])
		}
	}
	return k
}

func name(key uint64) string {
	var letters []byte
	for ; key != 0; key <<= 8 {
		letters = append(letters, byte(key>>56))
	}
	return string(letters)
}

func whole(t *testing.T, d *datadriven.TestData, s string) int {
	n, err := strconv.Atoi(s)
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	return n
}

func number(t *testing.T, d *datadriven.TestData, s string) float64 {
	n, err := strconv.ParseFloat(s, 64)
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	return n
}

func span(t *testing.T, d *datadriven.TestData, s string) time.Duration {
	n, err := time.ParseDuration(s)
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	return n
}

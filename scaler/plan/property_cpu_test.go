package plan

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/metapilot/metapilot/scaler/model"
)

// Added CPU that mode.down Auto would take is also taken under DryRun, but not in the turn of a dry run.
func checkNoRatchet(t *testing.T, seed uint64) {
	o, p := randomCase(seed)
	p.Up, p.Down = model.Auto, model.Auto
	auto, declared := Decide(o, p), o.Initial.Requests.CPU
	if auto.To.Requests.CPU >= auto.From.Requests.CPU || declared == 0 || roundUp(model.CPU, declared) >= auto.From.Requests.CPU {
		return
	}
	p.Down = model.DryRun
	if dry := Decide(o, p); !dry.Acts() || dry.To.Requests.CPU >= dry.From.Requests.CPU {
		t.Errorf("Auto decides %s, but DryRun keeps the CPU above %dm: %s", Explain(&auto), declared, Explain(&dry))
	}
	o.Turn.DryRun = true
	if dry := Decide(o, p); dry.Acts() && dry.Decision == model.Down {
		t.Errorf("in the turn of a dry run: %s", Explain(&dry))
	}
}

// A boost is within what the user and the node allow, is stable, and ends.
func checkBoosts(t *testing.T, seed uint64) {
	o, p := randomCase(seed)
	random := rand.New(rand.NewPCG(seed, 5))
	for i := range o.Pods {
		o.Pods[i].Name, o.Pods[i].BoostRoom = strconv.Itoa(i), random.Int64N(2000)
	}
	boosts := Boosts(o, p, nil)
	if len(boosts) == 0 {
		return
	}
	if p.Up == model.Off || o.Now.Before(p.PausedUntil) || o.Size.Limits.CPU > 0 || !NeedsBoosts(o, p) {
		t.Errorf("%s is boosted under %+v", words(o.Size), p)
	}
	for i := range boosts {
		checkBoost(t, o, p, &boosts[i])
	}
	o.Boosts = boosts
	if again := Boosts(o, p, nil); !slices.Equal(again, boosts) {
		t.Errorf("the same need changes the boosts from %+v to %+v", boosts, again)
	}
	checkBoostsEnd(t, o, p)
}

func checkBoost(t *testing.T, o *model.Observed, p *model.Policy, b *model.Boost) {
	pod := &o.Pods[slices.IndexFunc(o.Pods, func(pod model.Pod) bool { return pod.Name == b.Pod })]
	if !pod.Running || pod.Terminating || b.Reason == "" || b.DryRun != (p.Up == model.DryRun) {
		t.Errorf("%+v for pod %+v under mode.up %s", b, pod, p.Up)
	}
	if added := b.CPU - o.Size.Requests.CPU; added <= 0 || added > pod.BoostRoom || p.Max.CPU > 0 && b.CPU > p.Max.CPU {
		t.Errorf("%+v adds %dm; the node lends %dm, and the bound is %dm", b, added, pod.BoostRoom, p.Max.CPU)
	}
}

// Without a need, boosts keep their amounts for cooldown.boost and are then gone. No other pod of the same name gets them.
func checkBoostsEnd(t *testing.T, o *model.Observed, p *model.Policy) {
	recreated := *o
	recreated.Pods = nil
	for i := range o.Pods {
		pod := model.Pod{Name: o.Pods[i].Name, Running: true, Ready: true, BoostRoom: o.Pods[i].BoostRoom}
		o.Pods[i] = pod
		pod.UID = "new"
		recreated.Pods = append(recreated.Pods, pod)
	}
	if inherited := Boosts(&recreated, p, nil); len(inherited) > 0 {
		t.Errorf("new pods inherit %+v", inherited)
	}
	ending := Boosts(o, p, nil)
	if !slices.EqualFunc(ending, o.Boosts, func(a, b model.Boost) bool { return a.CPU == b.CPU }) {
		t.Errorf("within cooldown.boost, %+v become %+v", o.Boosts, ending)
	}
	o.Boosts, o.Now = ending, o.Now.Add(p.BoostCooldown)
	if left := Boosts(o, p, nil); len(left) > 0 {
		t.Errorf("after cooldown.boost, %+v are left", left)
	}
}

package scaler

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/record"
)

// beside tells each component of a target about the pods of the others: an API server may wait for etcd.
func beside(views []view) {
	for i := range views {
		o := &views[i].observed
		o.Beside = map[string][]model.Pod{}
		for j := range views {
			if i != j {
				o.Beside[views[j].component.name] = views[j].observed.Pods
			}
		}
	}
}

func toldSince(causes []v1alpha1.Cause) map[string]time.Time {
	all := make(map[string]time.Time, len(causes))
	for i := range causes {
		all[causes[i].Type] = timeOf(causes[i].Since)
	}
	return all
}

const (
	mostCauses = 4  // as many as the status takes
	noise      = 20 // percent of confidence by which a cause is still as sure as it was
)

// saysCauses is what the status says of causes: what it said before, if that says the same.
func (v *view) saysCauses() []v1alpha1.Cause {
	now := record.Causes(v.plan.Causes)
	now = now[:min(len(now), mostCauses)]
	for i := range now {
		now[i].Evidence = nil // which is another one at every look
		now[i].Since = told(v.observed.Now)
		if was := slices.IndexFunc(v.before.Causes, func(b v1alpha1.Cause) bool { return b.Type == now[i].Type && b.Since != nil }); was >= 0 {
			now[i].Since = v.before.Causes[was].Since
		}
	}
	if before := v.before.Causes; sameCauses(before, now) {
		return before
	}
	return now
}

// sameCauses tells whether both tell of the same ones, in any order and about as sure.
func sameCauses(before, now []v1alpha1.Cause) bool {
	if len(before) != len(now) {
		return false
	}
	for i := range now {
		n := &now[i]
		if !slices.ContainsFunc(before, func(b v1alpha1.Cause) bool {
			return b.Type == n.Type && b.Since.Equal(n.Since) && b.Says == n.Says && b.Helps == n.Helps && b.Mends == n.Mends && max(b.ConfidencePercent-n.ConfidencePercent, n.ConfidencePercent-b.ConfidencePercent) < noise
		}) {
			return false
		}
	}
	return true
}

const (
	sameCause   = time.Hour // in which nobody is told a second time
	announcings = 10_000    // that are kept in mind
)

func announced() *lru.Cache { return lru.New(announcings) }

// announceCauses tells people of causes that the status did not tell of before; what comes and goes is told once an hour.
func (r *Reconciler) announceCauses(cs *v1alpha1.ClusterScaler, t target, views []view) {
	for i := range views {
		v := &views[i]
		now := v.observed.Now
		for _, c := range v.saysCauses() {
			key := [3]string{string(cs.UID), v.component.name, c.Type}
			if last, told := r.announced.Get(key); v.observed.Told(c.Type) || told && now.Sub(last.(time.Time)) < sameCause {
				continue
			}
			r.announced.Add(key, now)
			r.event(cs, t, nil, v.component.name, kindOfCause(&c), c.Type, c.Says+". What would help: "+c.Helps)
		}
	}
}

// kindOfCause is a warning, unless the scaler helps.
func kindOfCause(c *v1alpha1.Cause) string {
	if c.Mends {
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

package scaler

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// begins: the tenant was not asked yet since the program began, or was and is as it was before, but most of the fleet was not. The program knows less then than
// the one before it, which wrote the status. A tenant that has begun to fail or to answer is told of at once.
func begins(views []view, was, now *v1alpha1.ProbeStatus) bool {
	if len(views) == 0 {
		return false
	}
	o := &views[0].observed
	return o.Probe.New || o.Fleet.New && (was == nil) == (now == nil) && (was == nil || was.State == now.State)
}

// remembered is the status that was, if all that is new rests on probes that were not made yet. Else each start would write ten thousand statuses three times
// over, to say what is not known, and turns would be forgotten.
func remembered(was, now *v1alpha1.ClusterScalerStatus) v1alpha1.ClusterScalerStatus {
	if !equality.Semantic.DeepEqual(facts(*was), facts(*now)) {
		return *now
	}
	s := *was.DeepCopy()
	for i := range s.Components {
		s.Components[i].Idle = now.Components[i].Idle // it ends where nobody notes that it goes on
	}
	return s
}

// facts are what a status says but for what is thought of it, and for how long it was so.
func facts(s v1alpha1.ClusterScalerStatus) v1alpha1.ClusterScalerStatus {
	s.Probe, s.Components = nil, slices.Clone(s.Components)
	for i := range s.Components {
		c := &s.Components[i]
		c.Says, c.Held, c.Would, c.WhyNotSmaller, c.Turn, c.Idle = "", nil, nil, "", nil, nil
	}
	return s
}

// Statuses in which only words are new are written so many a second, and at once as long as there are few: what is said of one tenant is often said of all,
// such as that usage is not known, and an API server that answers late because it has too much to do must not get ten thousand writes that say so.
const (
	wordsEach  = 5
	wordsBurst = 200
)

// news: the status is another one, and is written now.
func (r *Reconciler) news(was, now *v1alpha1.ClusterScalerStatus) bool {
	switch {
	case equality.Semantic.DeepEqual(was, now):
		return false
	case sameButWords(was, now) && !r.words.AllowN(r.Clock.Now(), 1):
		wordsLate.Inc()
		return false
	}
	return true
}

// sameButWords: nothing has happened, and nobody waits for more than there is. What is left out has no effect on anything before it is written.
func sameButWords(was, now *v1alpha1.ClusterScalerStatus) bool {
	return equality.Semantic.DeepEqual(wordless(was), wordless(now))
}

func wordless(s *v1alpha1.ClusterScalerStatus) *v1alpha1.ClusterScalerStatus {
	w := *s // what follows replaces parts, and changes none that both have
	w.Components, w.Conditions = slices.Clone(s.Components), slices.Clone(s.Conditions)
	apimeta.RemoveStatusCondition(&w.Conditions, v1alpha1.UsageKnownCondition)
	if fit := apimeta.FindStatusCondition(w.Conditions, v1alpha1.NodesFitCondition); fit != nil {
		fit.Message = "" // the CPU that it asks for is another amount with each reading
	}
	for i := range w.Components {
		c := &w.Components[i]
		if denied(c) {
			c.Held = &v1alpha1.HeldChange{Guard: c.Held.Guard, Wants: c.Held.Wants}
		} else {
			c.Held = nil
		}
		c.Says, c.Would, c.WhyNotSmaller, c.Turn, c.UsageUnknown = "", nil, "", nil, ""
	}
	return &w
}

package simulate

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/policy"
)

// messageSet holds unique messages in the order of insertion.
type messageSet struct {
	messages []string
	known    map[string]bool
}

func (s *messageSet) add(messages ...string) {
	if s.known == nil {
		s.known = map[string]bool{}
	}
	for _, message := range messages {
		if !s.known[message] {
			s.known[message] = true
			s.messages = append(s.messages, message)
		}
	}
}

// list returns at most limit messages, starting with those that are not in before.
func (s *messageSet) list(before *messageSet, limit int) []string {
	var introduced, existing []string
	for _, message := range s.messages {
		if before.known[message] {
			existing = append(existing, message+" (also in the old policy)")
		} else {
			introduced = append(introduced, message)
		}
	}
	all := append(introduced, existing...)
	if more := len(all) - limit; more > 0 {
		all = append(all[:limit:limit], fmt.Sprintf("and %d more", more))
	}
	return all
}

// policyProblems returns the problems that the status of each ScalingPolicy would report.
func policyProblems(all []v1alpha1.ScalingPolicy, now time.Time) (messages []string) {
	cal := calendar.New()
	for i := range all {
		p := &all[i]
		_, ignored := policy.Validate(p)
		for _, problem := range [...]string{ignored, cal.PolicyProblems(p, now)} {
			if problem != "" {
				messages = append(messages, policy.Name(p)+": "+problem)
			}
		}
	}
	return messages
}

// scalerProblems returns a ClusterScaler's invalid maintenance windows, and the contradictions in its merged policy.
func scalerProblems(cs *v1alpha1.ClusterScaler, l *policy.Layers, now time.Time) (messages []string) {
	for _, problem := range calendar.New().WindowProblems(cs.Spec.Maintenance, now) {
		messages = append(messages, "ClusterScaler "+cs.Namespace+"/"+cs.Name+": "+problem)
	}
	for _, c := range l.Contradictions() {
		messages = append(messages, c.Says)
	}
	return messages
}

// notes collects the policy problems of both revisions, and the caveats of a simulation.
type notes struct{ oldProblems, newProblems, caveats messageSet }

func (n *notes) addPolicies(before, after []v1alpha1.ScalingPolicy, now time.Time) {
	n.oldProblems.add(policyProblems(before, now)...)
	n.newProblems.add(policyProblems(after, now)...)
}

func (n *notes) addScaler(old, next *v1alpha1.ClusterScaler, oldLayers, newLayers *policy.Layers, now time.Time) {
	n.oldProblems.add(scalerProblems(old, oldLayers, now)...)
	n.newProblems.add(scalerProblems(next, newLayers, now)...)
	n.caveats.add(pauseCaveats(now, oldLayers, newLayers)...)
}

func (n *notes) merge(other *notes) {
	n.oldProblems.add(other.oldProblems.messages...)
	n.newProblems.add(other.newProblems.messages...)
	n.caveats.add(other.caveats.messages...)
}

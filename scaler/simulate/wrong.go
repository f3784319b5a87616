package simulate

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/policy"
)

// sayings are told once each, in the order in which they were found.
type sayings struct {
	says  []string
	known map[string]bool
}

func (s *sayings) add(says ...string) {
	if s.known == nil {
		s.known = map[string]bool{}
	}
	for _, one := range says {
		if !s.known[one] {
			s.known[one] = true
			s.says = append(s.says, one)
		}
	}
}

// since tells what is wrong now, so much of it at most: first what was not before.
func (s *sayings) since(before *sayings, most int) []string {
	var now, old []string
	for _, one := range s.says {
		if before.known[one] {
			old = append(old, one+" (also in the old policy)")
		} else {
			now = append(now, one)
		}
	}
	all := append(now, old...)
	if more := len(all) - most; more > 0 {
		all = append(all[:most:most], fmt.Sprintf("and %d more", more))
	}
	return all
}

// wrongAlone is what is wrong with ScalingPolicies by themselves, in the words of their status in a meta cluster.
func wrongAlone(all []v1alpha1.ScalingPolicy, now time.Time) (says []string) {
	when := calendar.New()
	for i := range all {
		p := &all[i]
		_, unheard := policy.Unheard(p)
		for _, wrong := range [...]string{unheard, when.Wrong(p, now)} {
			if wrong != "" {
				says = append(says, policy.Name(p)+": "+wrong)
			}
		}
	}
	return says
}

// wrongTogether is what is wrong with a ClusterScaler's own windows, and what does not go together in all that is said about it.
func wrongTogether(cs *v1alpha1.ClusterScaler, l *policy.Layers, now time.Time) (says []string) {
	for _, wrong := range calendar.New().Unread(cs.Spec.Maintenance, now) {
		says = append(says, "ClusterScaler "+cs.Namespace+"/"+cs.Name+": "+wrong)
	}
	for _, c := range l.Contradictions() {
		says = append(says, c.Says)
	}
	return says
}

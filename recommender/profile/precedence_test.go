package profile

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestPrecedenceOfTargetExceedances(t *testing.T) {
	for _, tc := range []struct{ own, policy, flag, want string }{
		{"1%", "2%", "3%", "1%"},
		{"", "2%", "3%", "2%"},
		{"", "", "3%", "3%"},
		{"", "", "", "0.25%"},
	} {
		var r Recommender
		r.Options.TargetExceedance = tc.flag
		p := &v1alpha1.WorkloadProfile{Spec: v1alpha1.WorkloadProfileSpec{TargetExceedance: tc.own, PolicyTargetExceedance: tc.policy}}
		if got := r.targetExceedance(p); got != tc.want {
			t.Errorf("%+v: got %s", tc, got)
		}
	}
}

package phase_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/operators/internal/phase"
)

func TestRunMakesAtMostOneTransition(t *testing.T) {
	for _, c := range []struct {
		stored  string
		outcome phase.Outcome
		want    string
	}{
		{"", phase.Fail("No", ""), "ran [], One: Ready=False/One Reconciling=True/One"},
		{"One", phase.Proceed(), "ran [One], Two: Ready=False/Two Reconciling=True/Two"},
		{"Two", phase.Proceed(), "ran [Two], Succeeded: Ready=True/Succeeded"},
		{"One", phase.Wait("Busy", ""), "ran [One], One: Ready=False/Busy Reconciling=True/Busy"},
		{"One", phase.Stall("Stuck", ""), "ran [One], One: Ready=False/Stuck Stalled=True/Stuck"},
		{"One", phase.Succeed("DryRun", ""), "ran [One], Succeeded: Ready=True/DryRun"},
		{"One", phase.Fail("No", ""), "ran [One], Failed: Ready=False/No Stalled=True/No"},
		{"Succeeded", phase.Proceed(), "ran [], Succeeded: "},
		{"Failed", phase.Proceed(), "ran [], Failed: "},
		{"Three", phase.Proceed(), "ran [], Three: Ready=False/UnknownPhase Stalled=True/UnknownPhase"},
	} {
		var ran, conditions []string
		step := func(name string) phase.Step {
			return phase.Step{Phase: name, Run: func() phase.Outcome {
				ran = append(ran, name)
				return c.outcome
			}}
		}
		result := phase.Machine{step("One"), step("Two")}.Run(c.stored)
		for _, c := range result.Conditions {
			conditions = append(conditions, fmt.Sprintf("%s=%s/%s", c.Type, c.Status, c.Reason))
		}
		if got := fmt.Sprintf("ran %v, %s: %s", ran, result.Phase, strings.Join(conditions, " ")); got != c.want {
			t.Errorf("from phase %q:\n got %s\nwant %s", c.stored, got, c.want)
		}
	}
}

func TestFirstStopsAtTheFirstObjection(t *testing.T) {
	stall := phase.Stall("Stuck", "")
	got := phase.First(phase.Proceed, func() phase.Outcome { return stall }, func() phase.Outcome {
		t.Error("a check ran after an objection")
		return phase.Proceed()
	})
	if got != stall {
		t.Errorf("got %+v, want %+v", got, stall)
	}
}

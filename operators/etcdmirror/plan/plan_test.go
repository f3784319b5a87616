package plan_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
)

// scenarios is testdata/scenarios.yaml. A case is the base, then the layers that it names, then what it gives.
type scenarios struct {
	Layers map[string]json.RawMessage
	Cases  []struct {
		Name  string
		With  []string
		Given json.RawMessage
		// Want is "PHASE CONDITION/REASON ACTIONS". Status is a part of the JSON status.
		Want, Status string
	}
}

func TestScenarios(t *testing.T) {
	var all scenarios
	text, err := os.ReadFile("testdata/scenarios.yaml")
	if err == nil {
		err = yaml.UnmarshalStrict(text, &all)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all.Cases {
		t.Run(c.Name, func(t *testing.T) {
			var o plan.Observed
			for _, name := range append([]string{"base"}, c.With...) {
				overlay(t, &o, all.Layers[name])
			}
			if c.Given != nil {
				overlay(t, &o, c.Given)
			}
			p := plan.Decide(o)
			o.Mirror.Status = p.Status
			o.Mirror.Status.ObservedGeneration = o.Mirror.Generation
			if conditions.Set(o.Mirror, o.Now, p.Conditions...); o.Mirror.DeletionTimestamp == nil {
				conditionstest.Check(t, o.Mirror)
			}
			status, _ := json.Marshal(o.Mirror.Status)
			if got := describe(o, p); got != c.Want || !strings.Contains(string(status), c.Status) {
				t.Errorf("\n got %s, %s\nwant %s, %s", got, status, c.Want, c.Status)
			}
		})
	}
}

func overlay(t *testing.T, o *plan.Observed, layer json.RawMessage) {
	t.Helper()
	decoder := json.NewDecoder(bytes.NewReader(layer))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(o); err != nil {
		t.Fatal(err)
	}
}

func describe(o plan.Observed, p plan.Plan) string {
	words := []string{p.Status.Phase}
	for _, conditionType := range []string{"Stalled", "Reconciling", "Ready"} {
		if c := apimeta.FindStatusCondition(o.Mirror.Status.Conditions, conditionType); c != nil && c.Status == "True" {
			words = append(words, c.Type+"/"+c.Reason)
		}
	}
	add := func(applies bool, word string) {
		if applies {
			words = append(words, word)
		}
	}
	add(p.Workload != "", string(p.Workload))
	add(p.Promote != "", "promote="+p.Promote)
	add(p.Check != "", "check="+p.Check)
	add(p.RemoveLearner, "remove-learner")
	add(p.GiveUp, "give-up")
	if r := p.Restore; r != nil {
		words = append(words, fmt.Sprintf("restore(empty=%v,replace=%s,above=%d)", r.Empty, r.ReplaceClusterID, r.MinRevision))
	}
	return strings.Join(words, " ")
}

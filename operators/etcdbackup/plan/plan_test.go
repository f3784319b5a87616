package plan_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
)

// scenarios is testdata/scenarios.yaml. Each case is laid over the base.
type scenarios struct {
	Base  json.RawMessage
	Cases []struct {
		Name  string
		Given json.RawMessage
		// Want is "CONDITION/REASON agent=CHANGE drill=CHANGE". Status is a part of the JSON status.
		Want, Status string
		Request      bool
	}
}

func load(t *testing.T) (all scenarios) {
	t.Helper()
	text, err := os.ReadFile("testdata/scenarios.yaml")
	if err == nil {
		err = yaml.UnmarshalStrict(text, &all)
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func observed(t *testing.T, layers ...json.RawMessage) (o plan.Observed) {
	t.Helper()
	for _, layer := range layers {
		decoder := json.NewDecoder(bytes.NewReader(layer))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&o); err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// reconcile stores the plan's status as the controller does, and reports whether that is a write.
func reconcile(o plan.Observed) (p plan.Plan, written bool) {
	before := o.Backup.DeepCopy()
	p = plan.Decide(o)
	o.Backup.Status = p.Status
	o.Backup.Status.ObservedGeneration = o.Backup.Generation
	conditions.Set(o.Backup, o.Now, p.Conditions...)
	return p, !equality.Semantic.DeepEqual(before.Status, o.Backup.Status)
}

func TestScenarios(t *testing.T) {
	all := load(t)
	for _, c := range all.Cases {
		t.Run(c.Name, func(t *testing.T) {
			o := observed(t, all.Base, c.Given)
			p, _ := reconcile(o)
			conditionstest.Check(t, o.Backup)
			state := p.Conditions[0]
			if state.Status != "True" {
				state = p.Conditions[1]
			}
			got := fmt.Sprintf("%s/%s agent=%s drill=%s", state.Type, state.Reason, p.Agent, p.Drill)
			status, _ := json.Marshal(o.Backup.Status)
			if got != c.Want || p.RequestSnapshot != c.Request || !strings.Contains(string(status), c.Status) {
				t.Errorf("\n got %s, request %v, %s\nwant %s, request %v, %s", got, p.RequestSnapshot, status, c.Want, c.Request, c.Status)
			}
		})
	}
}

func TestStatusIsWrittenEveryFiveMinutesAtRest(t *testing.T) {
	o := observed(t, load(t).Base)
	reconcile(o)
	writes := 0
	for range 120 {
		o.Now = o.Now.Add(30 * time.Second)
		o.Agent.Report.Revision++
		o.Agent.Report.BackedUpUntil = o.Now
		p, written := reconcile(o)
		if p.Latest.Revision != o.Agent.Report.Revision {
			t.Fatalf("the metrics have revision %d, want %d", p.Latest.Revision, o.Agent.Report.Revision)
		}
		if written {
			writes++
		}
	}
	if writes != 12 {
		t.Errorf("%d status writes in an hour, want 12", writes)
	}
}

func TestRepeatedRefusalIsWrittenOnce(t *testing.T) {
	o := observed(t, load(t).Base)
	for i := range 5 {
		o.Agent.Report.Refusal.Reason = "AccessDenied"
		o.Agent.Report.Refusal.Message = fmt.Sprintf("request 4F%dA was denied", i)
		if _, written := reconcile(o); written != (i == 0) {
			t.Errorf("attempt %d: written is %v", i, written)
		}
	}
}

package plan_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
)

// scenarios is a file in testdata. Each case is laid over the file's base, and that over testdata/base.yaml.
type scenarios struct {
	Base  json.RawMessage
	Cases []struct {
		Name  string
		Given json.RawMessage
		// Want is "PHASE CONDITION/REASON [ACTIONS]". Message and Status are parts of the message and of the JSON status.
		Want, Message, Status string
	}
}

func load(t *testing.T, path string, into any) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = yaml.UnmarshalStrict(text, into)
	}
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
}

func observed(t *testing.T, layers ...json.RawMessage) (o plan.Observed) {
	t.Helper()
	load(t, "testdata/base.yaml", &o)
	for _, layer := range layers {
		decoder := json.NewDecoder(strings.NewReader(string(layer)))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&o); err != nil && len(layer) > 0 {
			t.Fatal(err)
		}
	}
	return o
}

func summarize(p plan.Plan) (summary, message string) {
	var actions []string
	for _, a := range p.Actions {
		actions = append(actions, strings.TrimSuffix(fmt.Sprintf("%s:%d", a.Verb, a.Ordinal), ":0"))
	}
	state := "-"
	for _, c := range p.Conditions {
		if c.Status == "True" {
			state, message = c.Type+"/"+c.Reason, c.Message
		}
	}
	return fmt.Sprintf("%s %s %v", p.Status.Phase, state, actions), message
}

func TestScenarios(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.cases.yaml")
	if len(files) == 0 {
		t.Fatal("no scenario files")
	}
	for _, file := range files {
		var all scenarios
		load(t, file, &all)
		for _, c := range all.Cases {
			t.Run(filepath.Base(file)+"/"+c.Name, func(t *testing.T) {
				p := plan.Decide(observed(t, all.Base, c.Given))
				got, message := summarize(p)
				status, _ := json.Marshal(p.Status)
				if got != c.Want || !strings.Contains(message, c.Message) || !strings.Contains(string(status), c.Status) {
					t.Errorf("\n got %s: %s\n     %s\nwant %s: %s\n     %s", got, message, status, c.Want, c.Message, c.Status)
				}
			})
		}
	}
}

func TestRevisionFloorCoversAnEarlierRestoreWhenTheRecordIsLost(t *testing.T) {
	o := observed(t, []byte(`{"restore": {"status": {"revision": 90, "previous": {"clusterID": "a1", "revision": 120}}}}`))
	status := o.Restore.Status
	if got := plan.RevisionFloor(status); got != 120 {
		t.Errorf("the floor with a recorded identity is %d, want 120", got)
	}
	status.Previous.ClusterID = ""
	if got := plan.RevisionFloor(status); got < 1e15 || got >= 1<<53 {
		t.Errorf("the floor without an identity is %d, want one above many bumps that a float64 holds exactly", got)
	}
}

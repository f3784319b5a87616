package conditions_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
)

var (
	start       = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	ready       = conditions.Is("Ready", "Usable", "100% of %s")
	notReady    = conditions.IsNot("Ready", "Starting", "")
	reconciling = conditions.Is("Reconciling", "RollingOut", "")
	stalled     = conditions.Is("Stalled", "BadFlag", "")
	notStalled  = conditions.IsNot("Stalled", "NotStalled", "")
)

func object(stored ...metav1.Condition) *v1alpha1.TenantCluster {
	return &v1alpha1.TenantCluster{
		Name: "one", Generation: 2,
		Status: v1alpha1.TenantClusterStatus{ObservedGeneration: 2, Conditions: stored},
	}
}

func TestRulesBetweenConditions(t *testing.T) {
	type list = []metav1.Condition
	for name, tc := range map[string]struct {
		stored, desired list
		want            string
	}{
		"ready":                     {nil, list{ready, notStalled}, "Ready=True/Usable"},
		"rolling out":               {nil, list{ready, reconciling}, "Reconciling=True/RollingOut Ready=True/Usable"},
		"stalled overrides":         {nil, list{ready, stalled, reconciling}, "Stalled=True/BadFlag Ready=False/BadFlag"},
		"stalled alone":             {list{ready}, list{stalled}, "Stalled=True/BadFlag Ready=False/BadFlag"},
		"not ready keeps its cause": {nil, list{notReady, stalled}, "Stalled=True/BadFlag Ready=False/Starting"},
		"recovered":                 {list{stalled, notReady}, list{ready}, "Ready=True/Usable"},
		"later one wins":            {nil, list{stalled, notStalled, ready}, "Ready=True/Usable"},
		"stored as False": {
			list{notStalled, conditions.IsNot("Reconciling", "Done", ""), ready}, list{ready}, "Ready=True/Usable",
		},
	} {
		t.Run(name, func(t *testing.T) {
			obj := object(tc.stored...)
			conditions.Set(obj, start, tc.desired...)
			var got []string
			for _, c := range obj.Status.Conditions {
				got = append(got, fmt.Sprintf("%s=%s/%s", c.Type, c.Status, c.Reason))
			}
			if strings.Join(got, " ") != tc.want {
				t.Errorf("got %v, want %s", got, tc.want)
			}
			conditionstest.Check(t, obj)

			before := obj.DeepCopy()
			conditions.Set(obj, start.Add(time.Hour), tc.desired...)
			if !reflect.DeepEqual(before, obj) {
				t.Errorf("setting the same conditions changed %v to %v", before.Status.Conditions, obj.Status.Conditions)
			}
		})
	}
}

func TestTransitionTimeFollowsStatusAndGivenClock(t *testing.T) {
	obj := object()
	conditions.Set(obj, start, notReady)
	shared := obj.Status.Conditions
	conditions.Set(obj, start.Add(time.Minute), conditions.IsNot("Ready", "Other", "another message"))
	if got := obj.Status.Conditions[0]; !got.LastTransitionTime.Time.Equal(start) || got.Reason != "Other" {
		t.Errorf("after a new reason: %v", got)
	}
	conditions.Set(obj, start.Add(time.Hour), ready)
	got := obj.Status.Conditions[0]
	if !got.LastTransitionTime.Time.Equal(start.Add(time.Hour)) || got.Message != ready.Message {
		t.Errorf("after a new status: %v", got)
	}
	if shared[0].Reason != notReady.Reason {
		t.Errorf("the stored slice was modified: %v", shared)
	}
}

func TestLongMessageStaysValid(t *testing.T) {
	obj := object()
	conditions.Set(obj, start, conditions.IsNot("Ready", "Failed", "\xff"+strings.Repeat("€", 20000)))
	if got := obj.Status.Conditions[0].Message; len(got) > 32768 || !utf8.ValidString(got) {
		t.Errorf("message has %d bytes, valid UTF-8: %t", len(got), utf8.ValidString(got))
	}
}

func TestOnlyReadyTrueKeepsAnEarlierGeneration(t *testing.T) {
	for want, c := range map[int64]metav1.Condition{1: ready, 2: notReady} {
		obj := object()
		conditions.Set(obj, start, c, reconciling)
		conditions.KeepReadyGeneration(obj, 1)
		if got := obj.Status.Conditions; got[0].ObservedGeneration != 2 || got[1].ObservedGeneration != want {
			t.Errorf("got %v, want Reconciling at generation 2 and Ready at %d", got, want)
		}
	}
}

type recordingT struct {
	testing.TB
	failed bool
}

func (r *recordingT) Errorf(string, ...any) { r.failed = true }

func TestCheckerRejectsViolations(t *testing.T) {
	for _, stored := range [][]metav1.Condition{{ready, stalled}, {ready, notStalled}, {notReady, stalled, reconciling}} {
		for i := range stored {
			stored[i].ObservedGeneration = 2
		}
		recorder := &recordingT{TB: t}
		if conditionstest.Check(recorder, object(stored...)); !recorder.failed {
			t.Errorf("the checker accepted %v", stored)
		}
	}
}

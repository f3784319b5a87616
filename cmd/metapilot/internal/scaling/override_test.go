package scaling

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestOverrideWarnsAboutAnotherFieldManager(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{}
	cs.Spec.Overrides = []v1alpha1.SizeOverride{{Name: "etcd"}}
	cs.Status.Mode.Up = v1alpha1.ModeAuto
	cs.Status.Components = []v1alpha1.ScaledComponent{{Name: "etcd"}}
	cs.Status.Conditions = []metav1.Condition{{Type: "Stalled", Status: "True", Reason: "ForeignWriter"}}
	if notes := overrideNotes(cs, &cs.Spec.Overrides[0]); !strings.Contains(notes, "another field manager") {
		t.Errorf("notes are %q", notes)
	}
	cs.Status.Conditions = nil
	if notes := overrideNotes(cs, &cs.Spec.Overrides[0]); notes != "" {
		t.Errorf("without another field manager, notes are %q", notes)
	}
}

func TestSizesAreNotCurrentBeforeTheFirstStatus(t *testing.T) {
	if sizesAreCurrent(&v1alpha1.TenantCluster{ObjectMeta: metav1.ObjectMeta{Generation: 1}}) {
		t.Error("sizes count as current before the master-operator has reported any")
	}
}

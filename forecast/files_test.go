package forecast

import (
	"slices"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
)

func TestFilesFollowTheirComponentWhenTheListIsReordered(t *testing.T) {
	old := &v1alpha1.TenantCluster{}
	old.Spec.ExtraComponents = []v1alpha1.ExtraComponent{{Name: "ccm"}}
	var next map[string]any
	must(t, yaml.Unmarshal([]byte(`extraComponents:
- {name: added, files: [{secret: {name: other, key: a}}]}
- {name: ccm, files: [{secret: {name: cloud, key: b}}]}`), &next))
	got := fileRefsByWorkload(old, next)[auxiliary.Extra(old.Spec.ExtraComponents[0]).Deployment]
	if want := []fileRef{{"Secret", "cloud", "b"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

package plan

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Other bytes would restart the members of dedicated etcds when Metapilot is upgraded.
func TestDedicatedEtcdsKeepTheirStatefulSets(t *testing.T) {
	sum := sha256.New()
	for _, preset := range []v1alpha1.Preset{"", v1alpha1.PresetXL} {
		for _, sizeInTemplate := range []bool{false, true} {
			w := servingWithPodsEtcd(v1alpha1.DedicatedEtcd{Initialized: true, Routed: true})
			s := &w.o.Tenant.Spec
			s.Preset, s.Etcd.Storage.Size, w.c.SizeInTemplate = preset, resource.MustParse("64Gi"), sizeInTemplate
			s.Placement = &v1alpha1.Placement{ZoneSpread: v1alpha1.SpreadRequired}
			s.Sizing.EtcdPods = &v1alpha1.EtcdSizing{Resources: v1alpha1.Resources{Limits: v1alpha1.Amounts{Memory: new(resource.MustParse("3Gi"))}}}
			for _, object := range Decide(w.o, w.c).Objects {
				if set, isSet := object.(*appsv1.StatefulSet); isSet && set.Name == "etcd-pods" {
					if err := json.NewEncoder(sum).Encode(set); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
	}
	if got := fmt.Sprintf("%.8x", sum.Sum(nil)); got != "410dccd8bc49464e" {
		t.Errorf("the StatefulSets have the digest %s", got)
	}
}

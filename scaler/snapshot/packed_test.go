package snapshot

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestPackingIsRecorded(t *testing.T) {
	for _, packed := range []bool{false, true} {
		c := newComponent(&Header{}, &v1alpha1.ClusterScaler{}, &v1alpha1.ScaledComponent{Name: "etcd", Packed: packed}, nil)
		if c.Packed != packed {
			t.Errorf("packed is %t, want %t", c.Packed, packed)
		}
	}
}

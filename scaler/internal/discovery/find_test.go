package discovery

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/validation"
)

func TestScalerNamesAreValidAndDistinct(t *testing.T) {
	long, seen := strings.Repeat("a", 60), sets.New[string]()
	for _, group := range []string{"a-b", "a.b", "A_b", long + "1", long + "2"} {
		name := scalerName(group)
		if len(name) > maxNameLength || len(validation.IsDNS1123Label(name)) > 0 || seen.Has(name) {
			t.Errorf("%s gets the name %s", group, name)
		}
		seen.Insert(name)
	}
}

package simulate

import (
	"slices"
	"testing"
)

// Ten thousand ClusterScalers with the same mistake do not hide the difference.
func TestReportedProblemsAreLimited(t *testing.T) {
	var before, now messageSet
	before.add("b")
	now.add("a", "b", "c", "a", "d")
	for most, want := range map[int][]string{
		2: {"a", "c", "and 2 more"}, 4: {"a", "c", "d", "b (also in the old policy)"}, 9: {"a", "c", "d", "b (also in the old policy)"},
	} {
		if got := now.list(&before, most); !slices.Equal(got, want) {
			t.Errorf("of %d it says %q, want %q", most, got, want)
		}
	}
}

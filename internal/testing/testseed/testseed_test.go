package testseed

import (
	"slices"
	"testing"
)

func TestCorpusIncludesTheSeedOfTheRun(t *testing.T) {
	for env, want := range map[string][]uint64{"": {0, 1, 2}, "2": {0, 1, 2}, "977": {0, 1, 2, 977}} {
		t.Setenv("SEED", env)
		if got := Corpus(t, 3); !slices.Equal(got, want) {
			t.Errorf("SEED=%s: got %v, want %v", env, got, want)
		}
	}
}

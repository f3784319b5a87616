package boost

import "testing"

func TestLendable(t *testing.T) {
	for name, tc := range map[string]struct {
		free     int64
		requests []int64
		want     int64
	}{
		"half of the free CPU":            {4000, []int64{100}, 2000},
		"a new tenant still fits":         {700, nil, 200},
		"a nearly full node":              {400, nil, 0},
		"an overcommitted node":           {-100, nil, 0},
		"a large request still fits":      {4000, []int64{100, 3500}, 500},
		"a request that would not fit in": {4000, []int64{4001}, 2000},
	} {
		if got := Lendable(tc.free, tc.requests); got != tc.want {
			t.Errorf("%s: got %dm, want %dm", name, got, tc.want)
		}
	}
}

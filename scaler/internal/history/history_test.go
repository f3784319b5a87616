package history

import "testing"

func TestLargeFleetsKeepFewerRecordsPerComponent(t *testing.T) {
	for scalers, want := range map[int]int{0: 25_000, 500: 50, 5000: 5, 10_000: 2} {
		store := NewStore(nil, nil, 100_000, func() int { return scalers })
		if got := store.limitPerComponent(); got != want {
			t.Errorf("with %d ClusterScalers each component keeps %d records, want %d", scalers, got, want)
		}
	}
}

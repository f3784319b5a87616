package tenant

import "testing"

func TestMissingRequestsAreDashes(t *testing.T) {
	for want, r := range map[string]resources{
		"-": {0, 0, true}, "- 300Mi": {0, 300 << 20, true}, "50m -": {50, 0, true}, "50m 300Mi": {50, 300 << 20, true},
	} {
		if got := r.formatRequests(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package timeout_test

import (
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
)

func TestScale(t *testing.T) {
	for value, want := range map[string]time.Duration{"": time.Second, "1": time.Second, "4": 4 * time.Second, "50": 50 * time.Second} {
		t.Setenv("PATIENCE", value)
		if got, err := timeout.Scale(time.Second), timeout.Check(); got != want || err != nil {
			t.Errorf("PATIENCE=%s: got %s, %v; want %s", value, got, err, want)
		}
	}
}

func TestInvalidFactorIsReportedAndIgnored(t *testing.T) {
	for _, value := range []string{"0", "-2", "51", "1.5", "slow"} {
		t.Setenv("PATIENCE", value)
		if err := timeout.Check(); err == nil || !strings.Contains(err.Error(), value) {
			t.Errorf("PATIENCE=%s: got error %v, want one that names the value", value, err)
		}
		if got := timeout.Factor(); got != 1 {
			t.Errorf("PATIENCE=%s: got factor %d, want 1", value, got)
		}
	}
}

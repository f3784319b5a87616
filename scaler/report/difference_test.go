package report

import "testing"

func TestPackedCPUUsageRanksBelowARestart(t *testing.T) {
	packed, restarted := &ComponentDifference{Packed: true}, &ComponentDifference{}
	packed.New.ShortCPUSeconds, restarted.New.Restarts = 3600, 1
	if Riskier(restarted, packed) >= 0 {
		t.Error("intended usage above the request ranks first")
	}
}

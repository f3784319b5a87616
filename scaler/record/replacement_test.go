package record

import (
	"testing"

	"github.com/metapilot/metapilot/scaler/model"
)

func TestOnlyABestEffortPodAwaitsReplacement(t *testing.T) {
	size := model.Size{Requests: model.Amounts{Memory: 300 << 20}}
	o := &model.Observed{PodsOnly: true, Size: size, Pods: []model.Pod{{Name: "peer-1", Placed: true, Running: true}}}
	if why := PendingReason(o); !AwaitsReplacement(why) {
		t.Errorf("without any requests: got %q", why)
	}
	o.Beside = map[string][]model.Pod{"kube-apiserver": {{Name: "peer-1", Size: size}}}
	if why := PendingReason(o); AwaitsReplacement(why) {
		t.Errorf("beside a container with requests: got %q", why)
	}
}

package recommender

import (
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
)

const replicaSetWithProfile = `
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: plain}
spec:
  selector: {matchLabels: {app: plain}}
  template:
    metadata: {labels: {app: plain}}
    spec:
      containers:
      - name: app
        image: {{ image "workload" }}
        args: [hog, "20"]
        resources: {requests: {cpu: 10m, memory: 32Mi}}
---
apiVersion: metapilot.io/v1alpha1
kind: WorkloadProfile
metadata: {name: plain}
spec:
  targetRef: {kind: ReplicaSet, name: plain}
  targetExceedance: 1%
`

// The installed chart lets the recommender read only the scale subresource of a ReplicaSet.
func TestProfileThroughTheScaleSubresource(t *testing.T) {
	t.Parallel()
	s := scenario.New(t)
	s.Apply(replicaSetWithProfile)
	p := await(s, s.Namespace, "plain", "has real usage", ready)
	if c := p.Status.Containers[0]; c.Memory.Samples == 0 || c.CPU.MarginPercent == nil || p.Status.TargetExceedance != "1%" {
		t.Errorf("status: %+v", p.Status)
	}
}

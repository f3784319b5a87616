package release

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

const policy = `
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: fleet, namespace: metapilot-system}
spec: {mode: {down: Auto}}
`

// simulate replays a generated day of usage, because a workload that the test has just created has no history.
func simulate(s *scenario.Scenario, metapilot cli) {
	s.Helper()
	from := time.Date(2026, time.January, 5, 0, 0, 0, 0, time.UTC)
	header := snapshot.Header{From: from, To: from.Add(24 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800}
	var size v1alpha1.Size
	size.Requests.CPU, size.Requests.Memory = new(resource.MustParse("1")), new(resource.MustParse("1Gi"))
	size.Limits.Memory = new(resource.MustParse("2Gi"))
	var day bytes.Buffer
	w, err := snapshot.NewWriter(&day, header)
	if err != nil {
		s.Fatal(err)
	}
	usage := slices.Repeat([]int32{200}, header.Steps())
	amounts := slices.Repeat([]int32{250}, header.Steps()*header.StepSeconds/header.AdviceSeconds)
	advised := snapshot.AdviceSeries{Target: amounts, Upper: amounts, Peak: amounts}
	advice := snapshot.Advice{Algorithm: "peak-trend", CPU: advised, Memory: advised}
	dir := filepath.Dir(string(metapilot))
	if err := errors.Join(
		w.Scaler(&snapshot.Scaler{Namespace: s.Namespace, Name: "first", Tenant: "first", Components: []snapshot.Component{
			{Name: "kube-apiserver", Replicas: 1, Size: size, Began: size, CPU: usage, Memory: usage, Advice: advice},
		}}),
		w.Close(),
		os.WriteFile(filepath.Join(dir, "day.snapshot"), day.Bytes(), 0o644),
		os.WriteFile(filepath.Join(dir, "policy.yaml"), []byte(policy), 0o644),
	); err != nil {
		s.Fatal(err)
	}
	metapilot.expect(s, `"clusterScalers": 1`, "simulate", "--from", "day.snapshot", "--policy", "policy.yaml", "-o", "json")
}

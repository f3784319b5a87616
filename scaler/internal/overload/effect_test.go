package overload

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestOnlyAFallOfTheLoadIsASuccess(t *testing.T) {
	const before = "before: {apiServer: {cpu: 500m}, etcdBytesPerSecond: 19M}"
	for after, want := range map[string]string{
		"{apiServer: {cpu: 200m}, etcdBytesPerSecond: 2M}":  "Verified: API server CPU 0.50 -> 0.20 cores",
		"{apiServer: {cpu: 200m}, etcdBytesPerSecond: 45M}": "Degraded: etcd traffic rose",
		"{apiServer: {cpu: 490m}, etcdBytesPerSecond: 18M}": "Degraded: the load did not fall",
		"{etcdBytesPerSecond: 0}":                           "Degraded: the effect is unknown",
	} {
		var s v1alpha1.ScalingRecordStatus
		check(t, yaml.UnmarshalStrict([]byte(before+"\nafter: "+after), &s.Effect))
		conclude(&s, s.Effect.After, time.Now(), true)
		if got := string(s.Phase) + ": " + s.Message; !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", after, got, want)
		}
	}
}

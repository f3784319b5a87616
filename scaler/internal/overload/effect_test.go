package overload

import (
	"strings"
	"testing"
	"time"

	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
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
		must(t, yaml.UnmarshalStrict([]byte(before+"\nafter: "+after), &s.Effect))
		recordEffect(&s, s.Effect.After, time.Now(), true)
		if got := string(s.Phase) + ": " + s.Message; !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", after, got, want)
		}
	}
}

func TestNoCredentialsAreReadFromAnUnverifiedNamespace(t *testing.T) {
	tenant := &v1alpha1.TenantCluster{}
	tenant.Status.Namespace = "tc-neighbor"
	withoutSecrets := &podReader{secrets: fake.NewFakeClient(), clients: utilcache.NewLRUExpireCache(1)}
	_, err := withoutSecrets.snapshot(t.Context(), &target.Target{Tenant: tenant}, time.Now())
	must(t, err)
}

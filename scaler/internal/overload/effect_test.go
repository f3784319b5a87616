package overload

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// effectOf returns the verdict on the first of the rules in force.
func effectOf(t *testing.T, after string, rules ...string) string {
	o := &observed{now: time.Now(), policy: &model.Policy{ListStorms: model.Auto}, tenant: &v1alpha1.TenantCluster{}}
	gateway := &v1alpha1.APIGateway{}
	for _, name := range rules {
		gateway.AutomaticRules = append(gateway.AutomaticRules,
			v1alpha1.APIGatewayRule{Name: name, Action: v1alpha1.ActionLimit, ExpiresAt: new(metav1.NewTime(o.now.Add(time.Hour)))})
	}
	o.tenant.Spec.APIGateway = gateway
	r := &v1alpha1.ScalingRecord{Spec: v1alpha1.ScalingRecordSpec{Rule: &gateway.AutomaticRules[0]}}
	must(t, yaml.UnmarshalStrict([]byte("before: {apiServer: {cpu: 500m}, etcdBytesPerSecond: 19M}\nafter: "+after), &r.Status.Effect))
	o.recordEffect(r, &r.Status, r.Status.Effect.After)
	return string(r.Status.Phase) + ": " + r.Status.Message
}

func TestOnlyAFallOfTheLoadIsASuccess(t *testing.T) {
	for after, want := range map[string]string{
		"{apiServer: {cpu: 200m}, etcdBytesPerSecond: 2M}":  "Verified: API server CPU 0.50 -> 0.20 cores",
		"{apiServer: {cpu: 200m}, etcdBytesPerSecond: 45M}": "Degraded: etcd traffic rose",
		"{apiServer: {cpu: 490m}, etcdBytesPerSecond: 18M}": "Degraded: the load did not fall",
		"{etcdBytesPerSecond: 0}":                           "Degraded: the effect is unknown",
	} {
		if got := effectOf(t, after, "only"); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", after, got, want)
		}
	}
}

func TestARuleIsNotBlamedForAnotherLimitedClient(t *testing.T) {
	for after, want := range map[string]string{
		"{apiServer: {cpu: 200m}, etcdBytesPerSecond: 45M}": "Verified",
		"{apiServer: {cpu: 600m}, etcdBytesPerSecond: 45M}": "Degraded: the load did not fall",
	} {
		if got := effectOf(t, after, "second", "first"); !strings.HasPrefix(got, want) {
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

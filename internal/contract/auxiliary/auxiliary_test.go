package auxiliary

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

func TestParse(t *testing.T) {
	for name, want := range map[string]string{
		"api-gateway": "kube-apiserver/api-gateway", "konnectivity-server": "kube-apiserver/konnectivity-server",
		"etcd-gateway": "etcd-gateway/etcd-gateway", "etcd-events-gateway": "etcd-events-gateway/etcd-gateway",
		"etcd-gateway-backup": "etcd-gateway-backup/agent",
		"etcd":                "/", "etcd-events": "/", "kube-apiserver": "/", "web-gateway": "/", "-backup": "/",
	} {
		if c, found := Parse(name); c.Deployment+"/"+c.Container != want || found != (c.Name == name) {
			t.Errorf("%s: got %+v, %v; want %s", name, c, found, want)
		}
	}
}

func TestTenantsOfABackupAgent(t *testing.T) {
	for cluster, want := range map[string][]string{"a-b": {"a-b"}, "a-b-events": {"a-b-events", "a-b"}} {
		l := BackupAgent("nightly").Selector("")
		l[v1alpha1.EtcdClusterLabel] = cluster
		if got := TenantsOf(l); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", cluster, got, want)
		}
	}
	if got := TenantsOf(EtcdGateway("").Selector("a")); got != nil {
		t.Errorf("a gateway is taken for a backup agent of %q", got)
	}
}

func TestSize(t *testing.T) {
	agent := BackupAgent("b")
	for _, c := range []struct{ memoryLimit, decided, want string }{
		{"48Mi", `{}`, "requests.cpu=20m, requests.memory=48Mi, limits.memory=48Mi"},
		{"256Mi", `{requests: {cpu: 80m}, limits: {memory: 384Mi}}`, "requests.cpu=80m, requests.memory=64Mi, limits.memory=384Mi"},
		{"1Gi", `{limits: {memory: 384Mi}}`, "requests.cpu=20m, requests.memory=64Mi, limits.memory=1Gi"},
		{"256Mi", `{requests: {memory: 1Gi}}`, "requests.cpu=20m, requests.memory=1Gi, limits.memory=1Gi"},
		{"256Mi", `{requests: {memory: 1Gi}, limits: {memory: 512Mi}}`, "requests.cpu=20m, requests.memory=512Mi, limits.memory=512Mi"},
		{"256Mi", `{requests: {cpu: -1, memory: 0}, limits: {memory: 0}}`, "requests.cpu=20m, requests.memory=64Mi, limits.memory=256Mi"},
	} {
		var tc v1alpha1.TenantCluster
		if err := yaml.UnmarshalStrict([]byte(`auxiliary: {b-backup: {resources: `+c.decided+`}}`), &tc.Spec.Sizing); err != nil {
			t.Fatal(err)
		}
		if got := podresize.Describe(agent.Size(&tc, agent.InitialSize(new(resource.MustParse(c.memoryLimit))))); got != c.want {
			t.Errorf("memoryLimit %s with %s: got %s, want %s", c.memoryLimit, c.decided, got, c.want)
		}
	}
}

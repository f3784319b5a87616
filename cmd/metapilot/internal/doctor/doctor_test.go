package doctor

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	storagev1 "k8s.io/api/storage/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/controller/shardlease"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

const system = "metapilot-system"

// fixture is a real API server. It has no controllers, so the test writes the status that they would.
type fixture struct {
	*testing.T
	config *rest.Config
	client client.Client
}

func (f fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// apply applies one object, and its status if it has one.
func (f fixture) apply(format string, args ...any) {
	f.Helper()
	object := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal(fmt.Appendf(nil, format, args...), object))
	owner := client.FieldOwner("test")
	f.must(f.client.Apply(f.Context(), client.ApplyConfigurationFromUnstructured(object.DeepCopy()), owner, client.ForceOwnership))
	if object.Object["status"] != nil {
		f.must(f.client.Status().Apply(f.Context(), client.ApplyConfigurationFromUnstructured(object), owner, client.ForceOwnership))
	}
}

// expect waits for a result, because discovery and RBAC follow writes asynchronously.
func (f fixture) expect(name string, status Status, message string) {
	f.Helper()
	var got Result
	err := wait.PollUntilContextTimeout(f.Context(), 100*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		got = find(Run(f.Context(), f.config, system), name)
		return got.Status == status && strings.Contains(got.Message, message), nil
	})
	if err != nil || (got.Remedy == "") != (status == Pass || status == Skip) {
		f.Fatalf("%s: got %+v; want %s with %q, and a remedy unless it passes", name, got, status, message)
	}
}

func find(report Report, name string) Result {
	for _, result := range report.Checks {
		if result.Name == name {
			return result
		}
	}
	return Result{}
}

func TestChecksFollowAClusterThroughInstallation(t *testing.T) {
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{"disable-admission-plugins": "ServiceAccount,TaintNodesByCondition"}})
	c, err := connect(t.Context(), env.Config, system)
	if err != nil {
		t.Fatal(err)
	}
	for _, stage := range []struct {
		name string
		run  func(fixture)
	}{
		{"empty cluster", emptyCluster}, {"prerequisites", prerequisites}, {"credentials", credentials},
		{"storage drivers", storageDrivers}, {"kubeadm", kubeadm}, {"CPU quota", cpuQuota},
		{"controllers", controllers}, {"CRDs", crds}, {"namespaces", namespaces}, {"Secret access", secretAccess},
		{"production", production}, {"safeguards", safeguards}, {"authors", authors},
		{"OpenShift", openShift}, {"shards", shards}, {"read-only", readOnly},
	} {
		if !t.Run(stage.name, func(t *testing.T) { stage.run(fixture{t, env.Config, c.client}) }) {
			return // Each stage builds on the one before.
		}
	}
}

func emptyCluster(f fixture) {
	for _, name := range []string{
		"api-server", "kubernetes-version", "pod-resize", "admission-policy", "openshift", "install-permissions",
		"shards",
	} {
		f.expect(name, Pass, "")
	}
	for _, name := range []string{
		"etcd-agent", "production", "leases", "workload-permissions", "resource-quotas", "limit-ranges", "tenant-policy", "network-policies",
	} {
		f.expect(name, Skip, "")
	}
	f.expect("metrics-api", Fail, "not served")
	f.expect("storage-class", Fail, "no StorageClass")
	f.expect("nodes", Fail, "no nodes")
	f.expect("crds", Warn, "not installed")
	f.expect("controllers", Warn, "not installed")
}

func prerequisites(f fixture) {
	const class = `{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: example.org/disk,
  metadata: {name: fast, annotations: {storageclass.kubernetes.io/is-default-class: "%t"}}}`
	f.apply(class, false)
	f.expect("storage-class", Warn, "found fast")
	f.apply(class, true)
	f.expect("storage-class", Skip, "not confirmed")
	f.apply(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: a},
  spec: {storageClassName: fast, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /a}}}`)
	f.expect("storage-class", Pass, "fast")

	const node = `{apiVersion: v1, kind: Node, metadata: {name: %s}, spec: {%s}, status: {
  conditions: [{type: Ready, status: "%s"}], nodeInfo: {operatingSystem: %s, architecture: arm64, kubeletVersion: %s}}}`
	f.apply(node, "a", "", "False", "linux", "v1.36.3")
	f.apply(node, "b", "taints: [{key: gpu, effect: NoSchedule}]", "True", "linux", "v1.36.3")
	f.apply(node, "c", "", "True", "windows", "v1.36.3")
	f.apply(node, "d", "unschedulable: true", "True", "linux", "v1.36.3")
	f.expect("nodes", Fail, "a is not Ready; b has the taint gpu:NoSchedule; c is windows/arm64; d is cordoned")
	f.apply(node, "e", "", "True", "linux", "v1.33.4-eks-1")
	f.expect("nodes", Warn, "e v1.33.4-eks-1")
	f.apply(node, "e", "", "True", "linux", "v1.36.3")
	f.expect("nodes", Warn, "quorum")
	f.apply(node, "f", "", "True", "linux", "v1.36.3")
	f.apply(node, "g", "", "True", "linux", "v1.36.3")
	f.expect("nodes", Pass, "3 of 7")

	f.apply(`{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1beta1.metrics.k8s.io}, spec: {group: metrics.k8s.io,
  version: v1beta1, groupPriorityMinimum: 100, versionPriority: 100, service: {namespace: kube-system, name: metrics-server}}}`)
	f.expect("metrics-api", Fail, "unavailable")
}

func storageDrivers(f fixture) {
	// The provisioner is immutable, so the class is recreated.
	withClass := func(provisioner string, isDefault bool, check func()) {
		f.must(f.client.DeleteAllOf(f.Context(), &storagev1.StorageClass{}))
		f.apply(`{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: %s,
  metadata: {name: gp2, annotations: {storageclass.kubernetes.io/is-default-class: "%t"}}}`, provisioner, isDefault)
		check()
	}
	withClass("kubernetes.io/no-provisioner", true, func() { f.expect("storage-class", Warn, "does not provision volumes") })
	withClass("kubernetes.io/aws-ebs", false, func() { f.expect("storage-class", Fail, "the only StorageClass") })
	withClass("kubernetes.io/aws-ebs", true, func() { f.expect("storage-class", Fail, "needs the CSI driver ebs.csi.aws.com") })
	f.apply(`{apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: e}, spec: {drivers: [{name: ebs.csi.aws.com, nodeID: i-1}]}}`)
	f.expect("storage-class", Pass, "gp2")
}

func kubeadm(f fixture) {
	const config = `{apiVersion: v1, kind: ConfigMap, metadata: {name: kubelet-config, namespace: kube-system},
  data: {kubelet: "{kind: KubeletConfiguration, %s}"}}`
	f.expect("kubelet-certificates", Skip, "not confirmed")
	f.apply(config, "rotateCertificates: true")
	f.expect("kubelet-certificates", Warn, "self-signed")
	f.apply(config, "serverTLSBootstrap: true")
	f.expect("kubelet-certificates", Skip, "")
}

func cpuQuota(f fixture) {
	const quota = `{apiVersion: v1, kind: ResourceQuota, metadata: {name: cpu, namespace: strict}, spec: {hard: {limits.cpu: 8}}}`
	const limits = `{apiVersion: v1, kind: LimitRange, metadata: {name: cpu, namespace: strict}, spec: {limits: [{type: Container, %s}]}}`
	f.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: strict, labels: {metapilot.io/tenant: strict}}}`)
	f.apply(quota)
	f.apply(limits, "min: {cpu: 200m}")
	f.expect("resource-quotas", Warn, "limits.cpu quotas reject them: strict/cpu")
	f.expect("limit-ranges", Warn, "strict/cpu sets Container min.cpu to 200m")
	f.apply(limits, "default: {cpu: 2}")
	f.expect("resource-quotas", Pass, "")
	f.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: strict}}`) // Later stages do not count it as a tenant's.
}

func credentials(f fixture) {
	admin := f.config
	f.config = rest.CopyConfig(admin)
	f.config.Impersonate.UserName = "developer"
	f.expect("kubernetes-version", Pass, "")
	f.expect("nodes", Fail, `could not check: nodes is forbidden: User "developer" cannot list`)
	f.expect("metrics-api", Fail, `User "developer" cannot list`)
	f.expect("resource-quotas", Warn, "could not check")
	f.expect("install-permissions", Warn, "cannot create customresourcedefinitions")

	f.config = rest.AnonymousClientConfig(admin)
	f.config.BearerToken = "expired"
	if got := find(Run(f.Context(), f.config, system), "api-server"); got.Status != Fail || !strings.Contains(got.Remedy, "log in again") {
		f.Errorf("with a bad token: %+v", got)
	}
	f.config.CAData = nil
	if got := find(Run(f.Context(), f.config, system), "api-server"); got.Status != Fail || !strings.Contains(got.Remedy, "CA") {
		f.Errorf("with an unknown CA: %+v", got)
	}
}

func (f fixture) deploy(name, security string, available int, args ...string) {
	f.Helper()
	f.apply(`{apiVersion: apps/v1, kind: Deployment,
  metadata: {name: %[1]s, namespace: metapilot-system, labels: {app.kubernetes.io/part-of: metapilot}},
  spec: {replicas: 2, selector: {matchLabels: {app: %[1]s}},
    template: {metadata: {labels: {app: %[1]s}}, spec: {securityContext: {%[2]s}, containers: [{name: main, image: main, args: [%[4]s]}]}}},
  status: {replicas: 2, readyReplicas: %[3]d, availableReplicas: %[3]d}}`, name, security, available, strings.Join(args, ", "))
}

func (f fixture) lease(name, holder string, renewed time.Time) {
	f.Helper()
	f.apply(`{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: %s, namespace: metapilot-system},
  spec: {holderIdentity: %q, leaseDurationSeconds: 600, renewTime: %q}}`, name, holder, renewed.UTC().Format("2006-01-02T15:04:05.000000Z"))
}

func controllers(f fixture) {
	f.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: metapilot-system}}`)
	f.deploy(masterOperator, "", 0)
	f.apply(`{apiVersion: v1, kind: Pod, metadata: {name: operator, namespace: metapilot-system, labels: {app: master-operator}},
  spec: {containers: [{name: main, image: main}]},
  status: {containerStatuses: [{name: main, state: {waiting: {reason: ImagePullBackOff, message: manifest unknown}}}]}}`)
	f.expect("controllers", Fail, "master-operator 0/2 available: pod operator: ImagePullBackOff: manifest unknown")
	f.expect("crds", Fail, "is missing")
	f.expect("admission-policy", Fail, `"sizing.metapilot.io" not found`)
	if got := find(Run(f.Context(), f.config, "other"), "controllers"); !strings.HasSuffix(got.Remedy, "--system-namespace "+system) {
		f.Errorf("with the wrong namespace: %+v", got)
	}
	f.deploy(masterOperator, "", 1)
	f.expect("controllers", Warn, "1/2")
	f.deploy(masterOperator, "", 2)
	f.expect("controllers", Warn, "not installed: workload-recommender, cluster-scaler")
	f.deploy(workloadRecommender, "", 2)
	f.deploy(clusterScaler, "", 2)
	f.expect("controllers", Pass, "cluster-scaler 2/2")
	f.expect("etcd-agent", Warn, "no etcd-agent image")
	f.deploy(masterOperator, "", 2, "--etcd-agent-image=agent")
	f.expect("etcd-agent", Pass, "run agent")

	f.lease(masterOperator, "", time.Now())
	f.lease(workloadRecommender, "pod", time.Now().Add(-time.Hour))
	f.expect("leases", Fail, "master-operator has no leader: its Lease has no holder")
	f.expect("leases", Fail, "workload-recommender has no leader: its Lease was last renewed")
	f.expect("leases", Fail, "cluster-scaler has no leader: its Lease does not exist")
	for _, name := range []string{masterOperator, workloadRecommender, clusterScaler} {
		f.lease(name, "pod", time.Now())
	}
	f.expect("leases", Pass, "cluster-scaler")
}

func shards(f fixture) {
	f.deploy(clusterScaler, "", 2, `"--watch-label-selector=!metapilot.io/shard"`)
	f.apply(`{apiVersion: apps/v1, kind: Deployment,
  metadata: {name: cluster-scaler-shard-a, namespace: metapilot-system, labels: {app.kubernetes.io/part-of: metapilot}},
  spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a, app.kubernetes.io/component: cluster-scaler}},
    spec: {containers: [{name: main, image: main, args: [--watch-label-selector=metapilot.io/shard=a]}]}}}}`)
	f.expect("leases", Fail, "cluster-scaler-shard-a has no leader: its Lease does not exist")
	f.lease(shardlease.ForShard(clusterScaler, "a"), "pod", time.Now())
	f.expect("leases", Pass, "cluster-scaler, cluster-scaler-shard-a")

	const tenant = `{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster,
  metadata: {name: moved, namespace: default, labels: {metapilot.io/shard: %s}}, spec: {version: v1.36.3}}`
	f.apply(tenant, "b")
	f.expect("shards", Fail, "no shard of the cluster-scaler selects 1 tenant(s), such as default/moved")
	f.apply(tenant, "a")
	f.expect("shards", Pass, "has a shard")
}

func crds(f fixture) {
	_, err := envtest.InstallCRDs(f.config, envtest.CRDInstallOptions{Paths: []string{"../../../../charts/metapilot-crds/templates"}})
	f.must(err)
	f.expect("crds", Pass, "current")

	var crd apiextensionsv1.CustomResourceDefinition
	f.must(f.client.Get(f.Context(), client.ObjectKey{Name: "tenantclusters.metapilot.io"}, &crd))
	delete(crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["status"].Properties["certificates"].Items.Schema.Properties, "notAfter")
	f.must(f.client.Update(f.Context(), &crd))
	f.expect("crds", Fail, "tenantclusters.metapilot.io is outdated: it lacks .status.certificates[].notAfter")
}

func namespaces(f fixture) {
	const quota = `{apiVersion: v1, kind: ResourceQuota, metadata: {name: cap, namespace: %s},
  spec: {hard: {limits.memory: 4Gi}}, status: {used: {limits.memory: %s}}}`
	const limits = `{apiVersion: v1, kind: LimitRange, metadata: {name: cap, namespace: %s}, spec: {limits: [{type: Container, max: {memory: 1Gi}}]}}`
	f.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: tenant, labels: {metapilot.io/tenant: first}}}`)
	f.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: shop}}`)
	f.apply(quota, "tenant", "1Gi")
	f.apply(quota, "shop", "4Gi")
	f.apply(limits, "shop")
	f.expect("resource-quotas", Pass, "1 tenant or workload")
	f.expect("limit-ranges", Pass, "1 tenant or workload")
	f.apply(quota, "tenant", "3584Mi")
	f.expect("resource-quotas", Warn, "tenant/cap uses 3584Mi of 4Gi limits.memory")

	f.apply(`{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: web, namespace: shop},
  spec: {workloads: [{kind: Deployment, name: web}]}}`)
	f.expect("resource-quotas", Warn, "shop/cap uses 4Gi of 4Gi")
	f.expect("limit-ranges", Warn, "shop/cap sets Container max.memory to 1Gi")
	f.expect("workload-permissions", Warn, "in shop")
	f.apply(`{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: resize, namespace: shop},
  rules: [{apiGroups: [""], resources: [pods/resize], verbs: [patch]}]}`)
	f.apply(`{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: resize, namespace: shop},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: resize},
  subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]}`)
	f.expect("workload-permissions", Pass, "1 namespace")
}

func openShift(f fixture) {
	f.apply(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
  metadata: {name: securitycontextconstraints.security.openshift.io},
  spec: {group: security.openshift.io, scope: Cluster, names: {kind: SecurityContextConstraints, plural: securitycontextconstraints},
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`)
	f.expect("openshift", Pass, "OpenShift assigns")
	f.deploy(clusterScaler, "runAsUser: 65532", 0)
	f.expect("openshift", Fail, "cluster-scaler sets runAsUser")
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func readOnly(f fixture) {
	var requests sync.Map
	config := rest.CopyConfig(f.config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			requests.Store(r.Method+" "+r.URL.Path, true)
			if r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, "subjectaccessreviews") {
				f.Errorf("sent %s %s", r.Method, r.URL.Path)
			}
			return next.RoundTrip(r)
		})
	})
	Run(f.Context(), config, system)
	if _, seen := requests.Load("GET /api/v1/limitranges"); !seen {
		f.Error("the last check's request was not observed")
	}
}

// The server stands in for an older Kubernetes, and for a metrics-server that cannot scrape every kubelet.
func TestOlderClusterWithIncompleteMetrics(t *testing.T) {
	const ready = `"status": {"conditions": [{"type": "Ready", "status": "True"}]}`
	responses := map[string]string{
		"/version":      `{"gitVersion": "v1.32.4"}`,
		"/api":          `{"versions": ["v1"]}`,
		"/apis":         `{"groups": [{"name": "apps", "versions": [{"groupVersion": "apps/v1", "version": "v1"}]}]}`,
		"/api/v1":       `{"groupVersion": "v1", "resources": [{"name": "pods", "kind": "Pod"}, {"name": "nodes", "kind": "Node"}]}`,
		"/api/v1/nodes": `{"items": [{"metadata": {"name": "a"}, ` + ready + `}, {"metadata": {"name": "b"}, ` + ready + `}]}`,
		"/apis/apps/v1": `{"groupVersion": "apps/v1", "resources": [{"name": "deployments", "kind": "Deployment", "namespaced": true}]}`,
		"/apis/apps/v1/namespaces/metapilot-system/deployments": `{"items": []}`,
		"/apis/metrics.k8s.io/v1beta1/nodes":                    `{"items": [{"metadata": {"name": "a"}}]}`,
	}
	f := serve(t, responses)
	f.expect("pod-resize", Fail, "does not serve pods/resize")
	f.expect("admission-policy", Warn, "not served as v1")
	f.expect("metrics-api", Warn, "Ready node(s) b")
}

// serve stands in for an API server with fixed responses, by path.
func serve(t *testing.T, responses map[string]string) fixture {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if responses[r.URL.Path] == "" {
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprint(w, responses[r.URL.Path])
	}))
	t.Cleanup(server.Close)
	return fixture{T: t, config: &rest.Config{Host: server.URL}}
}

// A test API server runs no pods to proxy to, so the server here stands in for it.
func TestKubeletScrapesOfTheScaler(t *testing.T) {
	for untrusted, want := range map[int]Status{0: Pass, 3: Warn} {
		serve(t, map[string]string{
			"/version":      `{"gitVersion": "v1.36.3"}`,
			"/api":          `{"versions": ["v1"]}`,
			"/apis":         `{"groups": [{"name": "apps", "versions": [{"groupVersion": "apps/v1", "version": "v1"}]}]}`,
			"/api/v1":       `{"groupVersion": "v1", "resources": [{"name": "pods", "kind": "Pod", "namespaced": true}]}`,
			"/apis/apps/v1": `{"groupVersion": "apps/v1", "resources": [{"name": "deployments", "kind": "Deployment", "namespaced": true}]}`,
			"/apis/apps/v1/namespaces/metapilot-system/deployments": `{"items": [{
				"metadata": {"name": "cluster-scaler", "namespace": "metapilot-system"},
				"spec": {"selector": {}, "template": {"spec": {"containers": [{}]}}}}]}`,
			"/api/v1/namespaces/metapilot-system/pods": `{"items": [{"metadata": {"name": "a", "namespace": "metapilot-system"},
				"spec": {"containers": [{"ports": [{"name": "metrics", "containerPort": 8080}]}]}}]}`,
			"/api/v1/namespaces/metapilot-system/pods/a:8080/proxy/metrics": fmt.Sprintf(`
metapilot_scaler_questions_total{result="answered",source="kubelets"} 9
metapilot_scaler_questions_total{result="untrusted",source="kubelets"} %d
metapilot_scaler_questions_total{result="untrusted",source="programs"} 5
`, untrusted),
		}).expect("kubelet-certificates", want, map[Status]string{Pass: "trusts the kubelets", Warn: "3 kubelet scrape(s)"}[want])
	}
}

func TestVersions(t *testing.T) {
	for version, want := range map[string]Status{
		"v1.34.9": Fail, "v1.35.0-eks-4096722": Warn, "v1.36.0-rc.1": Pass, "v1.36.1+k3s1": Pass, "v1.40.2-gke.100": Pass, "": Warn,
	} {
		if got, err := (&cluster{version: version}).checkVersion(t.Context()); err != nil || got.Status != want {
			t.Errorf("%q: got %+v, %v; want %s", version, got, err, want)
		}
	}
}

func TestUnreachableClusterIsTheOnlyResult(t *testing.T) {
	for name, handler := range map[string]http.HandlerFunc{
		"web page":    func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") },
		"no response": func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
	} {
		server := httptest.NewServer(handler)
		report := Run(t.Context(), &rest.Config{Host: server.URL, Timeout: 200 * time.Millisecond}, system)
		server.Close()
		if report.Status != Fail || len(report.Checks) != 1 || !strings.Contains(report.Checks[0].Message, server.URL) {
			t.Errorf("%s: %+v", name, report)
		}
	}
}

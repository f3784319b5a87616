package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// cloudTenant has the cloud controller of the example, with the roles of its guide, and KMS plugins.
type cloudTenant struct {
	*hosted.Tenant
	controller, pluginImage string
}

const cloudObject = "tenantcluster/cloudy"

func TestCloudTenantWithKMS(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	tc := newCloudTenant(s)
	e := etcdOf(tc.Tenant)
	newKey(s, "backup-key")
	storage := strings.Replace(newVolume(s), "{", "{encryptionSecretRef: {name: backup-key}, ", 1)
	e.backUpTo(storage, "")
	tc.awaitRotated("")
	tc.ApplyInside("{apiVersion: v1, kind: Secret, metadata: {name: token, namespace: default}, stringData: {token: hunter2}}")
	tc.mustWork("created")
	tc.CreateMarker("first-key")
	beforeKeyChange := revisionOf(tc.Tenant, "first-key")
	e.awaitBackedUp(beforeKeyChange)

	e.patch(cloudObject, `{"spec":{"version":"v1.36.3"}}`)
	await(s, cloudObject, "is upgraded", func(o v1alpha1.TenantCluster) bool {
		return o.Status.Version == "v1.36.3" && !o.Status.Upgrade.Pending()
	})
	tc.mustWork("upgraded")

	e.patch(cloudObject, fmt.Sprintf(`{"spec":{"encryption":{"kms":{"component":"b"}},"extraComponents":%s,
		"rotation":{"requests":[{"name":"encryption-key","id":"to-b"}]}}}`, tc.components("a=first", "b=second")))
	tc.awaitRotated("to-b")
	clusterID := e.awaitHealthy(1).Identity.ClusterID
	tc.mustRefuseRestoreWithoutKey(clusterID, beforeKeyChange)

	e.patch(cloudObject, `{"spec":{"hibernate":true,
		"sizing":{"auxiliary":{"extra-cloud-controller":{"resources":{"limits":{"memory":"300Mi"}}},
		"sidecar-b":{"resources":{"limits":{"memory":"310Mi"}}}}}}}`)
	awaitCondition(s, cloudObject, v1alpha1.ReadyCondition, metav1.ConditionTrue, string(v1alpha1.PhaseHibernated))
	limits := func() string {
		return s.Kubectl("--namespace", tc.Home, "get", "pods", "-l", v1alpha1.ComponentLabel, "--field-selector=status.phase=Running",
			"-o", "jsonpath={.items[*].spec..limits.memory}")
	}
	if running := limits(); running != "" {
		t.Errorf("the hibernated tenant has containers with the limits %s", running)
	}
	// The stopped API servers still have the right key, but would wake from a restore with that of the spec.
	e.patch(cloudObject, fmt.Sprintf(`{"spec":{"extraComponents":%s}}`, tc.components("a=wrong", "b=wrong")))
	tc.mustRefuseRestore("asleep", "b", fmt.Sprintf("replaceClusterID: %q\n  backup: {name: cloudy}", clusterID))
	e.patch(cloudObject, fmt.Sprintf(`{"spec":{"hibernate":false,"extraComponents":%s}}`, tc.components("a=wrong", "b=second")))
	tc.mustWork("woken")
	s.Eventually("the extra components have their memory limits", limit, func(context.Context) (bool, string) {
		running := limits()
		return strings.Contains(running, "300Mi") && strings.Contains(running, "310Mi"), running
	})

	endpoint := tc.Get("{.spec.controlPlaneEndpoint}")
	s.Kubectl("delete", cloudObject, "--timeout=5m")
	s.Kubectl("delete", e.backup())
	s.Apply(tenantManifest(tc.Tenant, "initialData: Restore\n  controlPlaneEndpoint: "+endpoint+tc.spec("b", "second")))
	e.startRestore("rebuild", fmt.Sprintf("backup: {storage: %s}", storage))
	e.awaitRestored("rebuild")
	tc.mustWork("rebuilt")
}

// mustRefuseRestoreWithoutKey destroys the first key, and then tries to restore a revision that it has encrypted.
func (tc cloudTenant) mustRefuseRestoreWithoutKey(clusterID string, revision int64) {
	s, e := tc.Scenario, etcdOf(tc.Tenant)
	e.patch(cloudObject, fmt.Sprintf(`{"spec":{"extraComponents":%s}}`, tc.components("a=wrong", "b=second")))
	await(s, cloudObject, "is rolled out", func(o v1alpha1.TenantCluster) bool {
		return o.Status.ObservedGeneration == o.Generation && apimeta.IsStatusConditionFalse(o.Status.Conditions, v1alpha1.RollingOutCondition)
	})
	member := e.pod(0).UID
	for _, name := range []string{"dry-run", "too-old"} {
		tc.mustRefuseRestore(name, "a", fmt.Sprintf("dryRun: %t\n  replaceClusterID: %q\n  backup: {name: cloudy, revision: %d}",
			name == "dry-run", clusterID, revision))
	}
	if pod := e.pod(0); pod == nil || pod.UID != member {
		s.Fatal("the refused restore has stopped etcd")
	}
}

func (tc cloudTenant) mustRefuseRestore(name, plugin, spec string) {
	s := tc.Scenario
	etcdOf(tc.Tenant).startRestore(name, spec)
	mustContain(s, "the refusal of "+name, awaitStalled(s, "etcdrestore/"+name, ""), "KMS plugin "+plugin+" cannot decrypt", "unknown key")
	s.Kubectl("delete", "etcdrestore", name, "--timeout=1m")
}

func newCloudTenant(s *scenario.Scenario) (tc cloudTenant) {
	s.Helper()
	must := func(err error) {
		s.Helper()
		if err != nil {
			s.Fatal(err)
		}
	}
	image := func(name string) string {
		built := s.Build(name, "")
		must(s.Cluster.Load(s.Context(), progress.New(s.Output()), built))
		return built.ImageRef()
	}
	var example v1alpha1.TenantCluster
	text, err := os.ReadFile("../../../examples/cloud-controller.yaml")
	must(err)
	must(yaml.UnmarshalStrict(text, &example))
	example.Spec.ExtraComponents[0].Image = image(component.CloudController)
	controller, err := json.Marshal(example.Spec.ExtraComponents[0])
	must(err)
	guide, err := os.ReadFile("../../../docs/guides/extra-components.md")
	must(err)
	_, roles, _ := strings.Cut(string(guide), "```yaml\n")
	roles, _, _ = strings.Cut(roles, "```")
	s.Kubectl("create", "configmap", "cloud-controller-rbac", "--from-literal=rbac.yaml="+roles)
	s.Kubectl("create", "secret", "generic", "cloud", "--from-literal=cloud.conf=north")
	s.Kubectl("create", "secret", "generic", "kms", "--from-literal=first=1", "--from-literal=second=2", "--from-literal=wrong=3")
	tc.controller, tc.pluginImage = string(controller), image(component.KMSPlugin)
	tc.Tenant = hosted.NewOf(s, "cloudy", "v1.35.4", "  deletionPolicy: BackupAndDelete"+tc.spec("a", "first"))
	return tc
}

// spec leaves out the tunnel and shortens the API servers' shutdown, because they are replaced six times.
func (tc cloudTenant) spec(plugin, key string) string {
	return fmt.Sprintf(`
  encryption: {kms: {component: %s}}
  extraComponents: %s
  apiServer: {extraArgs: [{name: shutdown-delay-duration, value: 1s}]}
  controllerManager: {extraArgs: [{name: cloud-provider, value: external}]}
  workers:
    konnectivity: {disabled: true}
    coreDNS: {disabled: true}
    kubeProxy: {disabled: true}
    addons: [{name: cloud-controller-rbac, configMap: cloud-controller-rbac}]`, plugin, tc.components(plugin+"="+key))
}

// components returns the cloud controller and a plugin for each NAME=KEY, in JSON.
func (tc cloudTenant) components(plugins ...string) string {
	all := []string{tc.controller}
	for _, plugin := range plugins {
		name, key, _ := strings.Cut(plugin, "=")
		all = append(all, fmt.Sprintf(`{"name":%q,"sidecar":true,"image":%q,`+
			`"args":["--listen=/run/metapilot/%s.sock","--key-file=/etc/kms/key"],`+
			`"files":[{"path":"/etc/kms/key","secret":{"name":"kms","key":%q}}]}`, name, tc.pluginImage, name, key))
	}
	return "[" + strings.Join(all, ",") + "]"
}

func (tc cloudTenant) awaitRotated(id string) {
	tc.Helper()
	// This has its own timeout, because the kubelet takes a minute or two to pass the keyring to the backup agent.
	await(tc.Scenario, cloudObject, "has backed up its keyring", func(o v1alpha1.TenantCluster) bool {
		return slices.ContainsFunc(o.Status.Rotations, func(r v1alpha1.RotationStatus) bool {
			return r.ID == id && r.Phase != v1alpha1.RotationPreparing
		})
	})
	await(tc.Scenario, cloudObject, "has rewritten its Secrets", func(o v1alpha1.TenantCluster) bool {
		return slices.ContainsFunc(o.Status.Rotations, func(r v1alpha1.RotationStatus) bool {
			return r.ID == id && r.Phase == v1alpha1.RotationCompleted
		})
	})
}

// mustWork reads the Secret, and has the cloud controller initialize a Node that is named after the step.
func (tc cloudTenant) mustWork(step string) {
	tc.Helper()
	awaitCondition(tc.Scenario, cloudObject, v1alpha1.ReadyCondition, metav1.ConditionTrue, "Usable")
	awaitCondition(tc.Scenario, cloudObject, v1alpha1.KMSReadyCondition, metav1.ConditionTrue, "Healthy")
	awaitCondition(tc.Scenario, cloudObject, v1alpha1.ExtraComponentsReadyCondition, metav1.ConditionTrue, "Healthy")
	tc.Eventually("the "+step+" tenant has its Secret", limit, func(ctx context.Context) (bool, string) {
		secret, err := tc.API.CoreV1().Secrets("default").Get(ctx, "token", metav1.GetOptions{})
		return err == nil && string(secret.Data["token"]) == "hunter2", fmt.Sprint(err)
	})
	nodes := tc.API.CoreV1().Nodes()
	tc.Eventually("the cloud controller initializes Node "+step, limit, func(ctx context.Context) (bool, string) {
		node, err := nodes.Get(ctx, step, metav1.GetOptions{})
		if err != nil {
			taint := corev1.Taint{Key: "node.cloudprovider.kubernetes.io/uninitialized", Value: "true", Effect: corev1.TaintEffectNoSchedule}
			node = &corev1.Node{Name: step, Spec: corev1.NodeSpec{Taints: []corev1.Taint{taint}}}
			_, err = nodes.Create(ctx, node, metav1.CreateOptions{})
		}
		initialized := node.Spec.ProviderID == "example://north/"+step
		return initialized && nodes.Delete(ctx, step, metav1.DeleteOptions{}) == nil, fmt.Sprint(node.Spec, err)
	})
}

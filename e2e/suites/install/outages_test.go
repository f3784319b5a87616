package install

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/installpage"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
)

const safeguardFailing = "MetapilotTenantSafeguardFailing"

// outages is the production guide's tenant, and the Prometheus that watches it.
type outages struct {
	*hosted.Tenant
	alerts prometheus
	s3     *s3server.Server
}

func TestProductionOutagesAlert(t *testing.T) {
	s := scenario.NewOwn(t)
	if len(s.Cluster.Nodes) < 3 {
		t.Skip("etcd survives the loss of a node only on three; start the meta cluster with NODES=3")
	}
	checkout, err := component.Checkout()
	must(s, err)
	guide, s3 := readProductionGuide(s, checkout)
	guide.Env = append(guide.Env, "spread=Required")
	o := outages{Tenant: followProductionGuide(s, guide), s3: s3}
	o.alerts = startPrometheus(s)

	o.alerts.awaitFiring(safeguardFailing, `reason="NotEnforced"`)
	s.EnforceNetworkPolicies()
	o.alerts.awaitRest()
	o.suspendBackup()
	o.blockEndpoint()
	o.rotateAndDropKey(guide)
	o.alerts.awaitRest()
	// The alerts of these two stay.
	o.deleteSnapshots()
	o.loseNode()
}

func (o outages) awaitField(object, path, want string) {
	o.Helper()
	o.Eventually(object+" has "+want+" in "+path, hosted.Usable, func(ctx context.Context) (bool, string) {
		out, err := o.TryKubectl(ctx, "get", object, "-o=jsonpath={"+path+"}")
		return err == nil && strings.Contains(out, want), fmt.Sprint(out, err)
	})
}

func (o outages) awaitCondition(object, condition, want string) {
	o.Helper()
	o.awaitField(object, fmt.Sprintf(".status.conditions[?(@.type==%q)]", condition), want)
}

func (o outages) suspendBackup() {
	o.Kubectl("patch", "etcdbackup/shop", "--type=merge", `--patch={"spec": {"suspend": true}}`)
	o.alerts.awaitFiring(safeguardFailing, `reason="BackupSuspended"`)
	o.Kubectl("patch", "etcdbackup/shop", "--type=merge", `--patch={"spec": {"suspend": null}}`)
}

func (o outages) blockEndpoint() {
	o.awaitCondition("tenantcluster/shop", v1alpha1.EndpointReachableCondition, `"True"`)
	address := strings.TrimPrefix(o.Config.Host, "https://")
	must(o.Scenario, o.BlockNodePort(address, true))
	defer func() { must(o.Scenario, o.BlockNodePort(address, false)) }()
	o.alerts.awaitFiring("MetapilotTenantEndpointDown", "")
	o.awaitCondition("tenantcluster/shop", v1alpha1.ReadyCondition, "not at the endpoint "+address)
	o.awaitCondition("tenantcluster/shop", v1alpha1.EvictionsPausedCondition, `"True"`)
}

func (o outages) rotateAndDropKey(guide installpage.Page) {
	keys := installpage.ReadPage(o.T, "docs/guides/backup-keys.md", o.Cluster.Kubeconfig(), nil)
	keys.Dir, keys.Env = guide.Dir, guide.Env
	keys.Run(o.T, "Rotate the key")
	o.awaitField("etcdbackup/shop", ".status.previousKeyNeeded", "true")
	o.awaitCondition("etcdbackup/shop", v1alpha1.HistoryIntactCondition, `"True"`)
	keys.Run(o.T, "Drills")

	both, err := os.ReadFile(guide.Dir + "/prod.pub")
	must(o.Scenario, err)
	const patch = `--patch={"stringData": {"recipient": %q}}`
	o.Kubectl("patch", "secret/backup-key", fmt.Sprintf(patch, strings.Fields(string(both))[0]))
	o.alerts.awaitFiring("MetapilotEtcdBackupHistoryLost", "")
	o.awaitCondition("etcdbackup/shop", v1alpha1.HistoryIntactCondition, "KeyMissing")
	o.Kubectl("patch", "secret/backup-key", fmt.Sprintf(patch, both))
}

func (o outages) deleteSnapshots() {
	for object := range o.s3.Client.ListObjects(o.Context(), s3server.Bucket, minio.ListObjectsOptions{Prefix: "prod/shop/snapshots/"}) {
		if must(o.Scenario, object.Err); strings.HasSuffix(object.Key, ".snapshot") {
			must(o.Scenario, o.s3.Client.RemoveObject(o.Context(), s3server.Bucket, object.Key, minio.RemoveObjectOptions{}))
		}
	}
	o.alerts.awaitFiring("MetapilotEtcdBackupHistoryLost", "")
	o.awaitCondition("etcdbackup/shop", v1alpha1.HistoryIntactCondition, "ObjectsMissing")
}

// leadersNode returns the node of the leading controller manager, after moving the lead off the endpoint's node.
func (o outages) leadersNode() (node string) {
	o.Eventually("the controller manager leads from another node than the first", hosted.Usable, func(ctx context.Context) (bool, string) {
		lease, err := o.API.CoordinationV1().Leases("kube-system").Get(ctx, "kube-controller-manager", metav1.GetOptions{})
		if err != nil || lease.Spec.HolderIdentity == nil || o.Ready(ctx, lease.Name) < 2 {
			return false, fmt.Sprint("no leader with a standby: ", err)
		}
		for _, pod := range o.Pods(ctx, lease.Name) {
			if strings.HasPrefix(*lease.Spec.HolderIdentity, pod.Name+"_") && pod.DeletionTimestamp == nil {
				if node = pod.Spec.NodeName; node != o.Cluster.Nodes[0].Name {
					return true, ""
				}
				o.Kill(pod)
			}
		}
		return false, "the leader is " + *lease.Spec.HolderIdentity
	})
	return node
}

const probeDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: probe, namespace: default}
spec:
  replicas: 0
  selector: {matchLabels: {app: probe}}
  template: {metadata: {labels: {app: probe}}, spec: {containers: [{name: main, image: unused}]}}`

func (o outages) loseNode() {
	o.ApplyInside(probeDeployment)
	node := o.leadersNode()
	defer o.Kubectl("uncordon", node)
	must(o.Scenario, o.MoveSystemPods(o.Context(), node))
	must(o.Scenario, o.Cluster.Stop(node))
	defer func() {
		must(o.Scenario, o.Cluster.Start(node))
		o.Kubectl("wait", "node/"+node, "--for=condition=Ready", "--timeout=5m")
	}()
	lost := time.Now()
	// Each kubectl has a new connection. The limit is well below Kubernetes' default toleration of five minutes.
	kubeconfig := o.KubeconfigFile()
	o.Eventually("the controller manager acts", 3*time.Minute, func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, timeout.Scale(5*time.Second))
		defer cancel()
		out, err := o.Cluster.KubectlFor(ctx, kubeconfig, "patch", "deployment/probe", `--patch={"spec": {"minReadySeconds": 1}}`,
			"-o=jsonpath={.metadata.generation} {.status.observedGeneration}").Output()
		generation, observed, _ := strings.Cut(string(out), " ")
		return err == nil && generation == observed, fmt.Sprint(string(out), err)
	})
	o.Logf("the controller manager acted %s after the loss of %s", time.Since(lost).Round(time.Second), node)
	o.alerts.awaitFiring(safeguardFailing, `reason="NodeNotReady"`)
	o.awaitCondition("tenantcluster/shop", v1alpha1.HostNodesReadyCondition, "node "+node)
}

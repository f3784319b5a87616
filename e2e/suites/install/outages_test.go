package install

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/installpage"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

const (
	safeguardFailing = "MetapilotTenantSafeguardFailing"
	endpointDown     = "MetapilotTenantEndpointDown"
	historyLost      = "MetapilotEtcdBackupHistoryLost"
	notSpread        = "MetapilotEtcdNotSpread"
	operatorDown     = "MetapilotOperatorDown"
	scalerDown       = "MetapilotScalerDown"
)

// Each subtest can also run alone.
func TestProductionOutagesAlert(t *testing.T) {
	s := scenario.NewOwn(t)
	if len(s.Cluster.Nodes) < 3 {
		t.Skip("etcd survives the loss of a node only on three; start the meta cluster with NODES=3")
	}
	checkout, err := component.Checkout()
	must(s, err)
	guide, s3 := readProductionGuide(s, checkout)
	guide.Env = append(guide.Env, "spread=Required")
	o := &outage{started: time.Now(), Tenant: followProductionGuide(s, guide), guide: guide, s3: s3}
	o.prometheus = startPrometheus(s, safeguardFailing, endpointDown, historyLost, notSpread, operatorDown, scalerDown)
	o.ApplyInside(`{apiVersion: v1, kind: Namespace, metadata: {name: ` + check.Namespace + `}}`)

	o.run("AtRest", (*outage).awaitRest)
	o.run("EtcdNotSpread", (*outage).shareZone)
	o.run("BackupSuspended", (*outage).suspendBackup)
	o.run("EndpointDown", (*outage).blockEndpoint)
	o.run("KeyDropped", (*outage).rotateAndDropKey)
	o.run("AlertsResolve", (*outage).awaitRest)
	o.run("SnapshotsDeleted", (*outage).deleteSnapshots) // Its alert stays for a day.
	o.run("NodeLost", (*outage).loseNode)
	o.run("PoliciesNotEnforced", (*outage).enforcePolicies)
	o.run("MetaAPIDown", (*outage).stopMetaAPI)
}

// awaitRest allows the one alert that is true here: the meta cluster enforces no NetworkPolicies. An alert about the
// tenant must not even be pending, unless a busy machine can cause it.
func (o *outage) awaitRest() {
	o.awaitSeries(`count_over_time(metapilot_tenant_ready{namespace="prod"}[1m]) >= 3`) // The rules have seen the tenant.
	o.awaitNoSeries(`up == 0 or ALERTS{alertstate="firing", reason!="NotEnforced"} or ` +
		`ALERTS{alertstate="pending", namespace="prod", alertname!~"MetapilotGrowthHeld|MetapilotEtcd(.*Finding|ChecksNotRunning)"}`)
	o.logAlerts()
}

func (o *outage) enforcePolicies() {
	o.awaitSeries(firing(safeguardFailing, "NotEnforced"))
	o.EnforceNetworkPolicies()
	o.awaitCondition("tenantclusters", v1alpha1.NetworkPolicyEnforcedCondition, "True")
	o.awaitNoSeries(firing(safeguardFailing, "NotEnforced"))
}

func (o *outage) shareZone() {
	label := func(change string) {
		o.Kubectl("label", "nodes", "--all", "--overwrite", corev1.LabelTopologyZone+change)
		// The operator does not watch the nodes of a cluster at rest.
		o.Kubectl("annotate", "etcdcluster/shop", "--overwrite", "reconcile.fluxcd.io/requestedAt="+time.Now().Format(time.RFC3339Nano))
	}
	o.awaitCondition("etcdclusters", v1alpha1.QuorumSpreadCondition, "True")
	o.repair = func() { label("-") }
	label("=shared")
	o.awaitCondition("etcdclusters", v1alpha1.QuorumSpreadCondition, "False SharedZone")
	o.awaitSeries(firing(notSpread, ""))
}

func (o *outage) suspendBackup() {
	o.repair = func() { o.Kubectl("patch", "etcdbackup/shop", "--type=merge", `--patch={"spec": {"suspend": null}}`) }
	o.Kubectl("patch", "etcdbackup/shop", "--type=merge", `--patch={"spec": {"suspend": true}}`)
	o.awaitSeries(firing(safeguardFailing, "BackupSuspended"))
}

func (o *outage) blockEndpoint() {
	o.awaitCondition("tenantclusters", v1alpha1.EndpointReachableCondition, "True")
	address := strings.TrimPrefix(o.Config.Host, "https://")
	o.repair = func() { must(o.Scenario, o.BlockNodePort(address, false)) }
	must(o.Scenario, o.BlockNodePort(address, true))
	o.awaitCondition("tenantclusters", v1alpha1.ReadyCondition,
		"False EndpointUnreachable: the API servers work, but not at the endpoint "+address)
	o.awaitCondition("tenantclusters", v1alpha1.EvictionsPausedCondition, "True")
	o.awaitSeries(firing(endpointDown, v1alpha1.EndpointUnreachableReason))
}

func (o *outage) awaitIntactBackup() {
	o.Helper()
	o.awaitCondition("etcdbackups", v1alpha1.ReadyCondition, "True BackedUp")
	o.awaitCondition("etcdbackups", v1alpha1.HistoryIntactCondition, "True")
	o.awaitNoSeries(firing(historyLost, ""))
}

func (o *outage) rotateAndDropKey() {
	o.awaitIntactBackup()
	keys := installpage.ReadPage(o.T, "docs/guides/backup-keys.md", o.Cluster.Kubeconfig(), nil)
	keys.Dir, keys.Env = o.guide.Dir, o.guide.Env
	rotated := time.Now()
	keys.Run(o.T, "Rotate the key")
	o.await("a snapshot has the new key", func(ctx context.Context) error {
		var backup v1alpha1.EtcdBackup
		err := o.read(ctx, "etcdbackups", &backup)
		last := backup.Status.LastSnapshot
		return errors.Join(err, expect(backup.Status.PreviousKeyNeeded, "status.previousKeyNeeded is not set"),
			expect(last != nil && last.Time.After(rotated), "there is no new snapshot"))
	})
	o.awaitIntactBackup()
	o.guide.Run(o.T, "Test the backup")

	both, err := os.ReadFile(o.guide.Dir + "/prod.pub")
	must(o.Scenario, err)
	const patch = `--patch={"stringData": {"recipient": %q}}`
	o.repair = func() { o.Kubectl("patch", "secret/backup-key", fmt.Sprintf(patch, both)) }
	o.Kubectl("patch", "secret/backup-key", fmt.Sprintf(patch, strings.Fields(string(both))[0]))
	o.awaitCondition("etcdbackups", v1alpha1.HistoryIntactCondition, "False KeyMissing")
	o.awaitSeries(firing(historyLost, ""))
}

func (o *outage) deleteSnapshots() {
	o.awaitIntactBackup()
	for object := range o.s3.Client.ListObjects(o.Context(), s3server.Bucket, minio.ListObjectsOptions{Prefix: "prod/shop/snapshots/"}) {
		must(o.Scenario, object.Err)
		if strings.HasSuffix(object.Key, ".snapshot") {
			o.Log("deleting", object.Key)
			must(o.Scenario, o.s3.Client.RemoveObject(o.Context(), s3server.Bucket, object.Key, minio.RemoveObjectOptions{}))
		}
	}
	o.awaitCondition("etcdbackups", v1alpha1.HistoryIntactCondition, "False ObjectsMissing")
	o.awaitSeries(firing(historyLost, ""))
}

func (o *outage) leaderNode() (node string) {
	o.await("the controller manager leads from a node that can be stopped", func(ctx context.Context) (err error) {
		node, err = o.LeaderNode(ctx, o.API)
		return err
	})
	return node
}

func (o *outage) loseNode() {
	o.awaitCondition("etcdclusters", v1alpha1.MembersHealthyCondition, "True")
	node := o.leaderNode()
	o.repair = func() {
		must(o.Scenario, o.Cluster.Start(node))
		o.Kubectl("uncordon", node)
		o.Kubectl("wait", "node/"+node, "--for=condition=Ready", "--timeout=5m")
		o.await(node+" reaches S3", func(context.Context) error { return o.LetPodsReachFrom(node, strings.TrimPrefix(o.s3.URL, "http://")) })
	}
	must(o.Scenario, o.MoveSystemPods(o.Context(), node))
	o.Logf("stopping %s; the leader is on %s\n%s", node, o.leaderNode(), o.Kubectl("get", "pods", "--namespace", o.Home, "-o=wide"))
	must(o.Scenario, o.StopAndWait(o.Context(), node))
	o.started = time.Now()
	o.awaitControllers("failover")
	o.awaitCondition("tenantclusters", v1alpha1.HostNodesReadyCondition, "False NodeNotReady: node "+node)
	o.awaitSeries(firing(safeguardFailing, "NodeNotReady"))
	o.await("failover: the stateless pods have moved", func(context.Context) (err error) {
		for _, name := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
			err = errors.Join(err, expect(o.Ready(o.Context(), name) >= 2, "%s lacks a ready pod", name))
		}
		return err
	})
}

const (
	// metaOutage is long enough for a controller to lose its Lease, and then to crash three times if it did not wait.
	metaOutage = 90 * time.Second
	// allowedRestarts are one for the lost Lease, and one because a starting API server denies requests for a moment.
	allowedRestarts = 2
)

// The scrapes go through the meta API, so the alerts fire a little before the controllers stop serving metrics.
func (o *outage) stopMetaAPI() {
	const down = `ALERTS{alertstate="firing", alertname=~"` + operatorDown + "|" + scalerDown + `"}`
	o.awaitCondition("etcdclusters", v1alpha1.AvailableCondition, "True")
	o.awaitNoSeries(down + " or up == 0")
	before := o.controllerRestarts()
	o.repair = func() {
		must(o.Scenario, o.Cluster.Start("kube-apiserver"))
		o.await("the meta API is ready", func(ctx context.Context) error {
			return o.Client.RESTClient().Get().AbsPath("/readyz").Do(ctx).Error()
		})
	}
	must(o.Scenario, o.StopAndWait(o.Context(), "kube-apiserver"))
	time.Sleep(metaOutage)
	o.awaitSeries("count(" + down + ") == 2")
	o.awaitControllers("without-meta-api")

	o.repair()
	o.started = time.Now()
	o.awaitNoSeries(down + " or up == 0")
	o.awaitCondition("tenantclusters", v1alpha1.ReadyCondition, "True")
	for pod, total := range o.controllerRestarts() {
		o.Logf("%s has restarted %d times", pod, total-before[pod])
		if total-before[pod] > allowedRestarts {
			o.Errorf("%s has not waited for the meta API", pod)
		}
	}
}

func (o *outage) controllerRestarts() map[string]int32 {
	pods, err := o.Client.CoreV1().Pods(install.Namespace).List(o.Context(), metav1.ListOptions{})
	must(o.Scenario, err)
	restarts := map[string]int32{}
	for _, pod := range pods.Items {
		for _, container := range pod.Status.ContainerStatuses {
			restarts[pod.Name] += container.RestartCount
		}
	}
	return restarts
}

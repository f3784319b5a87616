package migration

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// busyTenant has simulated nodes, pods that are replaced all the time, and clients that are never restarted.
type busyTenant struct {
	*hosted.Tenant
	nodes     int
	followers []*follower
	leaders   string

	stopChurn func()
	// acknowledged are the names of the ConfigMaps whose creation has succeeded, and deleted those of the deleted pods.
	acknowledged, deleted []string
	slowest               time.Duration
}

// busySpec has a pod range for 2,048 nodes. kwok renews four Leases at a time, which can take over a minute for all
// nodes on a saturated machine. With the default grace period they would flap, and that load would keep them flapping.
const busySpec = `
  etcd: {splitSoak: 0s}
  networkPolicy: {}
  network: {podCIDRs: [10.128.0.0/13]}
  controllerManager: {extraArgs: [{name: node-monitor-grace-period, value: 5m}]}`

func newBusyTenant(s *scenario.Scenario, nodes int) *busyTenant {
	s.Helper()
	b := &busyTenant{Tenant: hosted.New(s, "busy", busySpec), nodes: nodes}
	startNodes(b.Tenant, nodes)
	b.ApplyInside(fmt.Sprintf(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: churn, namespace: default}
spec:
  replicas: %d
  selector: {matchLabels: {app: churn}}
  template:
    metadata: {labels: {app: churn}}
    spec: {containers: [{name: app, image: simulated}]}`, nodes))
	b.awaitRunningPods()
	b.followers = []*follower{
		follow(b.Tenant, "", "pods"), follow(b.Tenant, "", "nodes"), follow(b.Tenant, "", "configmaps"),
		follow(b.Tenant, "coordination.k8s.io", "leases"),
	}
	b.leaders = b.currentLeaders()
	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	running.Go(func() { b.churn(ctx) })
	b.stopChurn = func() { cancel(); running.Wait() }
	s.Cleanup(b.stopChurn)
	return b
}

// churn tolerates failed requests, which promise nothing.
func (b *busyTenant) churn(ctx context.Context) {
	core := b.API.CoreV1()
	for i := 0; ctx.Err() == nil; i++ {
		start, name := time.Now(), fmt.Sprint("written-", i)
		configMap := &corev1.ConfigMap{Name: name}
		if _, err := core.ConfigMaps("default").Create(ctx, configMap, metav1.CreateOptions{}); err == nil {
			b.acknowledged = append(b.acknowledged, name)
		}
		if pods := b.followers[0].informer.GetStore().List(); len(pods) > 0 {
			name = pods[i%len(pods)].(*metav1.PartialObjectMetadata).Name
			if core.Pods("default").Delete(ctx, name, metav1.DeleteOptions{}) == nil {
				b.deleted = append(b.deleted, name)
			}
		}
		b.slowest = max(b.slowest, time.Since(start))
		_, _ = b.followers[i%len(b.followers)].list(ctx, 1) // It checks the resource version.
		time.Sleep(250 * time.Millisecond)
	}
}

// currentLeaders describes the leaders' Leases. A leader that loses its Lease exits, and returns under another identity.
func (b *busyTenant) currentLeaders() (all string) {
	b.Helper()
	for _, name := range []string{"kube-controller-manager", "kube-scheduler"} {
		lease, err := b.API.CoordinationV1().Leases(metav1.NamespaceSystem).Get(b.Context(), name, metav1.GetOptions{})
		noError(b.Tenant, err)
		all += fmt.Sprintf("%s since %s; ", *lease.Spec.HolderIdentity, lease.Spec.AcquireTime)
	}
	return all
}

func (b *busyTenant) mustHaveKeptLeaders() {
	b.Helper()
	if now := b.currentLeaders(); now != b.leaders {
		b.Errorf("the leaders were %s and are %s", b.leaders, now)
	}
}

// awaitRunningPods waits until every deleted pod has been replaced by one that was scheduled and started.
func (b *busyTenant) awaitRunningPods() {
	b.Helper()
	b.Eventually("all pods run", patience, func(ctx context.Context) (bool, string) {
		pods, err := b.API.CoreV1().Pods("default").List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err.Error()
		}
		for _, pod := range pods.Items {
			if pod.Spec.NodeName == "" || pod.Status.Phase != corev1.PodRunning || slices.Contains(b.deleted, pod.Name) {
				return false, fmt.Sprintf("pod %s is %s on node %q, or was deleted", pod.Name, pod.Status.Phase, pod.Spec.NodeName)
			}
		}
		return len(pods.Items) == b.nodes, fmt.Sprintf("%d of %d", len(pods.Items), b.nodes)
	})
}

// mustBeIntact ends the churn, and checks what the clients have seen.
func (b *busyTenant) mustBeIntact() {
	b.Helper()
	time.Sleep(3 * time.Second) // Some churn follows the last cutover.
	b.stopChurn()
	b.awaitRunningPods()
	awaitRenewedLeases(b.Tenant, b.nodes)
	awaitReadyNodes(b.Tenant, b.nodes)
	for _, f := range b.followers {
		f.awaitEqual()
	}
	configMaps := b.followers[2].informer.GetStore().ListKeys()
	for _, name := range b.acknowledged {
		if !slices.Contains(configMaps, "default/"+name) {
			b.Errorf("ConfigMap %s was created, and is gone", name)
		}
	}
	if len(b.acknowledged) < 10 || len(b.deleted) < 10 {
		b.Error("there was hardly any churn")
	}
	b.Logf("%d nodes, %d ConfigMaps created, %d pods replaced; the slowest pair of writes took %s",
		b.nodes, len(b.acknowledged), len(b.deleted), b.slowest)
	b.AwaitReady()
}

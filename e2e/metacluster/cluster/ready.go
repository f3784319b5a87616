package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// maxLeaseAge is how recently a live leader must have renewed its Lease. client-go renews every 2 seconds.
const maxLeaseAge = 5 * time.Second

// awaitReady is the step of "metacluster up" that waits until all readiness checks pass.
func (u *upping) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, startLimit, fmt.Errorf("not ready after %s; see metacluster status and the logs in %s", startLimit, u.cluster.Logs()))
	defer cancel()
	client, err := u.cluster.Client()
	if err != nil {
		return err
	}
	for _, wait := range u.cluster.checks() {
		err := u.r.Step(wait.name, "", func() (string, error) {
			return "", Poll(ctx, func(ctx context.Context) (bool, string) { return wait.ready(ctx, client) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// check is one readiness condition of the meta cluster.
type check struct {
	name  string
	ready func(context.Context, *kubernetes.Clientset) (ok bool, why string)
}

func (c *Cluster) checks() []check {
	return []check{
		{"controllers and scheduler running", c.leadersFresh},
		{"nodes Ready", c.nodesReady},
		{"DNS and volumes Ready", c.podsReady},
		{"node metrics available", c.metricsReady},
	}
}

// leadersFresh reports whether the running controller manager and scheduler have recently renewed their Leases. After a
// crash, they create and schedule no pods until the previous leader's Lease has expired.
func (c *Cluster) leadersFresh(ctx context.Context, client *kubernetes.Clientset) (bool, string) {
	started, err := c.startTimes()
	if err != nil {
		return false, err.Error()
	}
	for _, name := range []string{"kube-controller-manager", "kube-scheduler"} {
		lease, err := client.CoordinationV1().Leases("kube-system").Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return false, err.Error()
		}
		if lease.Spec.RenewTime == nil {
			return false, name + " has no leader"
		}
		renewed := lease.Spec.RenewTime.Time
		if age := time.Since(renewed); age > maxLeaseAge*time.Duration(c.timeoutFactor) || renewed.Before(started[name]) {
			return false, fmt.Sprintf("the leader of %s last renewed its lease %s ago", name, age.Round(time.Second))
		}
	}
	return true, ""
}

// nodesReady reports whether each node's running kubelet has reported Ready. An older status may predate a crash.
func (c *Cluster) nodesReady(ctx context.Context, client *kubernetes.Clientset) (bool, string) {
	nodes, err := client.CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 500})
	if err != nil {
		return false, err.Error()
	}
	started, err := c.startTimes()
	if err != nil {
		return false, err.Error()
	}
	ready := 0
	for _, n := range nodes.Items {
		if reportedReadySince(n, started[n.Name+"/kubelet"]) {
			ready++
		}
	}
	return ready == len(c.Nodes), fmt.Sprintf("%d of %d nodes are Ready", ready, len(c.Nodes))
}

// startTimes returns the start time of each running process of the meta cluster, by name.
func (c *Cluster) startTimes() (map[string]time.Time, error) {
	status, err := c.files.ReadStatus()
	started := map[string]time.Time{}
	for _, s := range status {
		if s.PID != 0 {
			started[s.Name] = s.StartedAt
		}
	}
	return started, err
}

// reportedReadySince reports whether the node is Ready with a heartbeat at or after since, which must be non-zero.
func reportedReadySince(n corev1.Node, since time.Time) bool {
	for _, condition := range n.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition.Status == corev1.ConditionTrue && notBefore(condition.LastHeartbeatTime, since)
		}
	}
	return false
}

// notBefore reports whether since is set and t is not before it. API timestamps have only whole seconds.
func notBefore(t metav1.Time, since time.Time) bool {
	return !since.IsZero() && !t.Time.Before(since.Truncate(time.Second))
}

// podsReady reports whether the add-ons are available, and no pod in kube-system has a status from before a reboot.
func (c *Cluster) podsReady(ctx context.Context, client *kubernetes.Clientset) (bool, string) {
	if ok, why := c.addonsAvailable(ctx, client); !ok {
		return false, why
	}
	pods, err := client.CoreV1().Pods("kube-system").List(ctx, metav1.ListOptions{Limit: 500})
	if err != nil {
		return false, err.Error()
	}
	started, err := c.startTimes()
	if err != nil {
		return false, err.Error()
	}
	for _, p := range pods.Items {
		if since := started[p.Spec.NodeName]; !startedSince(p, since) {
			return false, fmt.Sprintf("pod %s has not started since its node started at %s",
				p.Name, since.Format(time.TimeOnly))
		}
	}
	return true, ""
}

// startedSince reports whether all of the pod's running containers started at or after since.
func startedSince(p corev1.Pod, since time.Time) bool {
	for _, container := range p.Status.ContainerStatuses {
		if running := container.State.Running; running != nil && !notBefore(running.StartedAt, since) {
			return false
		}
	}
	return true
}

func (c *Cluster) addonsAvailable(ctx context.Context, client *kubernetes.Clientset) (bool, string) {
	dns, err := client.AppsV1().Deployments("kube-system").Get(ctx, "coredns", metav1.GetOptions{})
	if err != nil {
		return false, err.Error()
	}
	volumes, err := client.AppsV1().DaemonSets("kube-system").Get(ctx, "volume-provisioner", metav1.GetOptions{})
	if err != nil {
		return false, err.Error()
	}
	// A status that is older than the spec says nothing about it.
	fresh := dns.Status.ObservedGeneration == dns.Generation && volumes.Status.ObservedGeneration == volumes.Generation
	ready := fresh && dns.Status.AvailableReplicas == *dns.Spec.Replicas && int(volumes.Status.NumberReady) == len(c.Nodes)
	return ready, fmt.Sprintf("coredns %d/%d, volume-provisioner %d/%d",
		dns.Status.AvailableReplicas, *dns.Spec.Replicas, volumes.Status.NumberReady, len(c.Nodes))
}

// metricsReady reports whether the metrics API, which kubectl top uses, has the usage of every node.
func (c *Cluster) metricsReady(ctx context.Context, client *kubernetes.Clientset) (bool, string) {
	raw, err := client.RESTClient().Get().AbsPath("/apis/metrics.k8s.io/v1beta1/nodes").DoRaw(ctx)
	if err != nil {
		return false, err.Error()
	}
	got := strings.Count(string(raw), `"usage"`)
	return got == len(c.Nodes), fmt.Sprintf("%d of %d nodes report metrics", got, len(c.Nodes))
}

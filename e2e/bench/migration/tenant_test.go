package migration

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/e2e/migration/rig"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const (
	podPrefix = "/registry/pods/"
	namespace = metav1.NamespaceDefault
	// Each writer pauses for thinkTime between its writes.
	podWriters, nodeWriters, listers = 4, 2, 2
	thinkTime                        = 50 * time.Millisecond
)

// tenant is a kube-apiserver behind the gateways, with writers and informers that are never restarted.
type tenant struct {
	*kubernetes.Clientset
	t           *testing.T
	pods, nodes cache.SharedIndexInformer
	stopWriters func()

	mu sync.Mutex
	// longest is the longest write of each resource since the last call of takeLongest, with its retries.
	longest map[string]time.Duration
	// exists has what the writers were told about their pods, and patched the last value of their nodes.
	exists                      map[string]bool
	patched                     map[string]string
	writes, retries, regression int
	lists, staleLists           int
}

func startTenant(t *testing.T, etcdURLs []string, nodes, pods int) *tenant {
	c := &tenant{
		Clientset: rig.StartAPIServer(t, etcdURLs), t: t,
		longest: map[string]time.Duration{}, exists: map[string]bool{}, patched: map[string]string{},
	}
	var group errgroup.Group
	group.SetLimit(16)
	for i := range nodes + pods {
		group.Go(func() (err error) {
			if i < nodes {
				node := &corev1.Node{Name: fmt.Sprint("node-", i)}
				_, err = c.CoreV1().Nodes().Create(t.Context(), node, metav1.CreateOptions{})
			} else {
				_, err = c.CoreV1().Pods(namespace).Create(t.Context(), rig.NewPod(fmt.Sprint("pod-", i)), metav1.CreateOptions{})
			}
			return err
		})
	}
	rig.Must(t, group.Wait())
	c.pods, c.nodes = c.inform("pods", &corev1.Pod{}), c.inform("nodes", &corev1.Node{})
	c.startWriters()
	return c
}

func versionOf(object any) int64 {
	version, _ := strconv.ParseInt(object.(metav1.Object).GetResourceVersion(), 10, 64)
	return version
}

func (c *tenant) listWatch(resource string) *cache.ListWatch {
	return cache.NewFilteredListWatchFromClient(c.CoreV1().RESTClient(), resource, "", func(*metav1.ListOptions) {})
}

func (c *tenant) inform(resource string, example runtime.Object) cache.SharedIndexInformer {
	informer := cache.NewSharedIndexInformer(c.listWatch(resource), example, 0, nil)
	_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{UpdateFunc: func(old, current any) {
		if versionOf(current) < versionOf(old) {
			c.mu.Lock()
			c.regression++
			c.mu.Unlock()
		}
	}})
	rig.Must(c.t, err)
	go informer.RunWithContext(c.t.Context())
	cache.WaitForCacheSync(c.t.Context().Done(), informer.HasSynced)
	return informer
}

func (c *tenant) startWriters() {
	ctx, cancel := context.WithCancel(c.t.Context())
	var writers sync.WaitGroup
	for id := range podWriters + nodeWriters + listers {
		writers.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				switch {
				case id < podWriters:
					c.churn(id, n)
				case id < podWriters+nodeWriters:
					c.patchNode(id, n)
				default:
					c.listAfterWrite(id, n)
				}
				time.Sleep(thinkTime)
			}
		})
	}
	c.stopWriters = func() {
		cancel()
		writers.Wait()
	}
	c.t.Cleanup(c.stopWriters)
}

// churn creates two pods and deletes the first of them.
func (c *tenant) churn(id, n int) {
	pods, create := c.CoreV1().Pods(namespace), n%3 != 2
	if !create {
		n -= 2
	}
	name := fmt.Sprint("churn-", id, "-", n)
	c.write("pods", func() { c.exists[name] = create }, func(ctx context.Context, repeated bool) (err error) {
		if create {
			_, err = pods.Create(ctx, rig.NewPod(name), metav1.CreateOptions{})
		} else {
			err = pods.Delete(ctx, name, metav1.DeleteOptions{})
		}
		if repeated && (apierrors.IsAlreadyExists(err) || apierrors.IsNotFound(err)) {
			return nil
		}
		return err
	})
}

// listAfterWrite creates a pod, checks that the next consistent list has it, and deletes it.
func (c *tenant) listAfterWrite(id, n int) {
	ctx, pods := c.t.Context(), c.CoreV1().Pods(namespace)
	pod, err := pods.Create(ctx, rig.NewPod(fmt.Sprint("listed-", id, "-", n)), metav1.CreateOptions{})
	listed := false
	if err == nil {
		listed, err = rig.IsListed(ctx, c.Clientset, pod)
		_ = pods.Delete(ctx, pod.Name, metav1.DeleteOptions{}) // A pod that stays changes no result.
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.retries++
		return
	}
	c.lists++
	if !listed {
		c.staleLists++
	}
}

func (c *tenant) patchNode(id, n int) {
	name, value := fmt.Sprint("node-", id), fmt.Sprint(n)
	c.write("nodes", func() { c.patched[name] = value }, func(ctx context.Context, _ bool) error {
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{"count":%q}}}`, value)
		_, err := c.CoreV1().Nodes().Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		return err
	})
}

// write repeats a request until it succeeds. Each failure is counted.
func (c *tenant) write(resource string, record func(), request func(ctx context.Context, repeated bool) error) {
	start, ctx, retries := time.Now(), c.t.Context(), 0
	for ; ctx.Err() == nil; retries++ {
		err := request(ctx, retries > 0)
		if err == nil {
			break
		}
		if retries == 100 {
			c.t.Errorf("a write of %s keeps failing: %v", resource, err)
			return
		}
		time.Sleep(thinkTime)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	record()
	c.longest[resource], c.writes, c.retries = max(c.longest[resource], time.Since(start)), c.writes+1, c.retries+retries
}

func (c *tenant) takeLongest() (longest map[string]time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	longest, c.longest = c.longest, map[string]time.Duration{}
	return longest
}

// awaitInformer returns when the pod informer has seen a pod that is created now.
func (c *tenant) awaitInformer() {
	pod := rig.NewPod(fmt.Sprint("probe-", time.Now().UnixNano()))
	pod, err := c.CoreV1().Pods(namespace).Create(c.t.Context(), pod, metav1.CreateOptions{})
	rig.Must(c.t, err)
	etcdtest.Eventually(c.t, func(context.Context) error {
		if _, found, _ := c.pods.GetStore().Get(pod); !found {
			return fmt.Errorf("the informer has not seen %s", pod.Name)
		}
		return nil
	})
}

// finish stops the writers, and compares what they and the informers know with the API server's lists.
func (c *tenant) finish() (lost, stale int) {
	c.stopWriters()
	pods, podErr := c.CoreV1().Pods(namespace).List(c.t.Context(), metav1.ListOptions{})
	nodes, nodeErr := c.CoreV1().Nodes().List(c.t.Context(), metav1.ListOptions{})
	rig.Must(c.t, podErr, nodeErr)
	podVersions, nodeVersions := map[string]int64{}, map[string]int64{}
	for i, pod := range pods.Items {
		podVersions[pod.Name] = versionOf(&pods.Items[i])
	}
	for i, node := range nodes.Items {
		nodeVersions[node.Name] = versionOf(&nodes.Items[i])
		if node.Labels["count"] != c.patched[node.Name] {
			lost++
		}
	}
	for name, want := range c.exists {
		if (podVersions[name] != 0) != want {
			lost++
		}
	}
	for informer, want := range map[cache.SharedIndexInformer]map[string]int64{c.pods: podVersions, c.nodes: nodeVersions} {
		if !converges(informer, want) {
			stale++
		}
	}
	return lost, stale
}

func converges(informer cache.SharedIndexInformer, want map[string]int64) bool {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		got := map[string]int64{}
		for _, object := range informer.GetStore().List() {
			got[object.(metav1.Object).GetName()] = versionOf(object)
		}
		if maps.Equal(got, want) {
			return true
		}
	}
	return false
}

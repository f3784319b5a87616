package migration

import (
	"context"
	"fmt"
	"maps"
	"path"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/diff"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/e2e/migration/rig"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// One kube-apiserver and one informer run through all kinds of cutover.
func TestKubernetesReadGuarantees(t *testing.T) {
	r := rig.New(t, false)
	home := r.StartEtcd(etcdtest.Options{})
	r.StartGateways(home)
	k := &kubernetesChecker{t: t, rig: r, client: rig.StartAPIServer(t, r.GatewayURLs())}
	k.running = k.startInformer(t.Context())

	hot := &rig.Migration{From: home, To: r.StartEtcd(etcdtest.Options{}), Options: kinds["Hot"]}
	k.check("migration", hot)
	split := &rig.Migration{From: hot.To, To: r.StartEtcd(etcdtest.Options{}), Options: kinds["Split"]}
	k.check("split", split)
	k.check("split-rollback", split.Rollback())
	imported := &rig.Migration{From: hot.To, To: r.StartEtcd(etcdtest.Options{}), Options: agentapi.MigrateOptions{}}
	k.check("import", imported)
	k.check("import-rollback", imported.Rollback())
}

// kubernetesChecker judges only by what clients of the API server see, and by the keys in etcd.
type kubernetesChecker struct {
	t       *testing.T
	rig     *rig.Rig
	client  *kubernetes.Clientset
	running *podInformer
	lists   atomic.Int64
}

type podInformer struct {
	cache.SharedIndexInformer
	// listCount counts plain and streaming lists.
	listCount atomic.Int64
}

func (k *kubernetesChecker) startInformer(ctx context.Context) *podInformer {
	i := &podInformer{}
	source := cache.NewFilteredListWatchFromClient(k.client.CoreV1().RESTClient(), "pods", "", func(o *metav1.ListOptions) {
		if !o.Watch || o.SendInitialEvents != nil {
			i.listCount.Add(1)
		}
	})
	i.SharedIndexInformer = cache.NewSharedIndexInformer(source, &corev1.Pod{}, 0, nil)
	go i.RunWithContext(ctx)
	return i
}

func (k *kubernetesChecker) check(name string, m *rig.Migration) {
	ctx, cancel := context.WithCancel(k.t.Context())
	defer cancel()
	stopWriters := k.startWriters(name)
	defer stopWriters()
	k.awaitProbe(name + "-before")
	listsBefore := k.running.listCount.Load()
	informers := map[rig.Step]*podInformer{"Running": k.running}
	m.After = func(step rig.Step) { informers[step] = k.startInformer(ctx) }
	k.rig.Start(m)
	k.awaitLists()
	m.Cutover()
	lag := k.awaitProbe(name + "-after")
	k.awaitLists()
	if m.Options.Prefix != "" && !m.Options.Overwrite {
		k.overtake(m.From, m.To)
		informers["Overtaken"] = k.startInformer(ctx)
		k.awaitLists()
	}
	stopWriters()
	for step, informer := range informers {
		k.awaitCurrent(fmt.Sprint(name, "/", step), informer, m.To)
	}
	if k.running.listCount.Load() != listsBefore {
		k.t.Errorf("%s: the informer had to list again", name)
	}
	k.t.Logf("%s: the informer was current %s after the cutover; %d lists", name, lag, k.lists.Swap(0))
	m.Agent.Kill()
}

func (k *kubernetesChecker) startWriters(name string) (stop func()) {
	ctx, cancel := context.WithCancel(k.t.Context())
	var writers sync.WaitGroup
	for id := range clientCount {
		writers.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				if err := k.createAndList(fmt.Sprint(name, "-", id, "-", n), n%4 != 0); err != nil {
					k.t.Error(err)
					return
				}
				time.Sleep(thinkTime)
			}
		})
	}
	return func() { cancel(); writers.Wait() }
}

// createAndList requires that the list right after a write shows it.
func (k *kubernetesChecker) createAndList(name string, thenDelete bool) error {
	ctx, api := k.t.Context(), k.client.CoreV1().Pods(metav1.NamespaceDefault)
	pod, err := api.Create(ctx, rig.NewPod(name), metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("creating pod %s: %w", name, err)
	}
	if err := k.expectListed(pod, true); err != nil || !thenDelete {
		return err
	}
	if err := api.Delete(ctx, name, metav1.DeleteOptions{}); err != nil {
		return fmt.Errorf("deleting pod %s: %w", name, err)
	}
	return k.expectListed(pod, false)
}

func (k *kubernetesChecker) expectListed(pod *corev1.Pod, want bool) error {
	listed, err := rig.IsListed(k.t.Context(), k.client, pod)
	if err != nil {
		return fmt.Errorf("listing pod %s: %w", pod.Name, err)
	}
	if k.lists.Add(1); listed != want {
		return fmt.Errorf("a consistent list is stale: pod %s is listed: %t", pod.Name, listed)
	}
	return nil
}

// awaitLists lets the writers run in the current phase.
func (k *kubernetesChecker) awaitLists() {
	goal := k.lists.Load() + 40
	etcdtest.Eventually(k.t, func(context.Context) error {
		if k.lists.Load() < goal {
			return fmt.Errorf("the writers have made %d of %d lists", k.lists.Load(), goal)
		}
		return nil
	})
}

// awaitProbe returns how long the running informer takes to get a pod that is created now.
func (k *kubernetesChecker) awaitProbe(name string) time.Duration {
	start := time.Now()
	pod, err := k.client.CoreV1().Pods(metav1.NamespaceDefault).Create(k.t.Context(), rig.NewPod(name), metav1.CreateOptions{})
	rig.Must(k.t, err)
	etcdtest.Eventually(k.t, func(context.Context) error {
		if _, found, _ := k.running.GetStore().Get(pod); !found {
			return fmt.Errorf("the informer has not seen pod %s", name)
		}
		return nil
	})
	return time.Since(start).Round(time.Millisecond)
}

// overtake raises the main etcd's revision above that of the split resource.
func (k *kubernetesChecker) overtake(main, dedicated *rig.Etcd) {
	revision := func(e *rig.Etcd) int64 {
		response, err := e.Client.Get(k.t.Context(), "/filler")
		rig.Must(k.t, err)
		return response.Header.Revision
	}
	var group errgroup.Group
	group.SetLimit(64)
	for range revision(dedicated) - revision(main) + 3000 {
		group.Go(func() error {
			_, err := main.Client.Put(k.t.Context(), "/filler", "")
			return err
		})
	}
	rig.Must(k.t, group.Wait())
}

// awaitCurrent compares with etcd, because the API server would list from its cache. An informer that has another
// resource version than etcd could never update that object.
func (k *kubernetesChecker) awaitCurrent(name string, informer *podInformer, home *rig.Etcd) {
	etcdtest.Eventually(k.t, func(ctx context.Context) error {
		response, err := home.Client.Get(ctx, pods, clientv3.WithPrefix(), clientv3.WithKeysOnly())
		if err != nil {
			return err
		}
		stored, cached := map[string]string{}, map[string]string{}
		for _, kv := range response.Kvs {
			stored[path.Base(string(kv.Key))] = fmt.Sprint(kv.ModRevision)
		}
		for _, object := range informer.GetStore().List() {
			cached[object.(*corev1.Pod).Name] = object.(*corev1.Pod).ResourceVersion
		}
		if !informer.HasSynced() || !maps.Equal(stored, cached) {
			return fmt.Errorf("informer %s has not synced, or differs from etcd (-etcd +informer):\n%.2000s",
				name, diff.Diff(stored, cached))
		}
		return nil
	})
}

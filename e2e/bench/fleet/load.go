package main

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"uuid"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sleep"
)

// storedObject is an object of the first tenant as it is stored in etcd. All tenants' names have the same length, so
// replacing names and UIDs in the bytes gives a valid copy. That loads 270,000 objects in a minute or two.
type storedObject struct {
	key   string
	value []byte
}

// load fills the API server with tenants and the nodes that they run on.
func (p *metaCluster) load(ctx context.Context, tenants, records int, o endpoints) error {
	start := time.Now()
	if err := p.CreateManifests(ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+fleetNamespace+"}"); err != nil {
		return err
	}
	for i := range (tenants + tenantsPerNode - 1) / tenantsPerNode {
		if err := p.createNode(ctx, nodeOf(i)); err != nil {
			return err
		}
	}
	uids, err := p.createTenant(ctx, firstTenantData(start, records, o))
	if err != nil {
		return err
	}
	storedObjects, err := p.storedObjects(ctx)
	if err != nil {
		return err
	}
	if err := p.writeCopies(ctx, tenants, storedObjects, uids); err != nil {
		return err
	}
	if err := p.awaitLoaded(ctx, tenants); err != nil {
		return err
	}
	fmt.Printf("%d tenants, %d objects: loaded in %.0f s\n", tenants, tenants*len(storedObjects), time.Since(start).Seconds())
	return nil
}

func (p *metaCluster) createNode(ctx context.Context, name string) error {
	node := &corev1.Node{Name: name}
	if err := p.Create(ctx, node); err != nil {
		return err
	}
	node.Status.Allocatable = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("64"), corev1.ResourceMemory: resource.MustParse("256Gi"), corev1.ResourcePods: resource.MustParse("250")}
	node.Status.Capacity = node.Status.Allocatable
	for i := range 50 { // the kubelet's default maximum
		image := fmt.Sprintf("registry.example.org/some-folder/image-%d", i)
		node.Status.Images = append(node.Status.Images, corev1.ContainerImage{Names: []string{image + "@sha256:" + strings.Repeat("0", 64), image + ":v1.0.0"}, SizeBytes: 1 << 26})
	}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastHeartbeatTime: metav1.Now(), LastTransitionTime: metav1.Now()}}
	return p.Status().Update(ctx, node)
}

// creationTimestamp matches that field in a stored custom resource.
var creationTimestamp = regexp.MustCompile(`"creationTimestamp":"[^"]*"`)

// storedObjects returns the first tenant's objects, backdated because new tenants are reconciled more often.
func (p *metaCluster) storedObjects(ctx context.Context) (all []storedObject, err error) {
	found, err := p.Etcd.Get(ctx, "/registry/", clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	backdated := fmt.Appendf(nil, `"creationTimestamp":%q`, lastWeek(time.Now()))
	for _, kv := range found.Kvs {
		if strings.Contains(string(kv.Key), nameOf(0)) {
			all = append(all, storedObject{string(kv.Key), creationTimestamp.ReplaceAll(kv.Value, backdated)})
		}
	}
	return all, nil
}

// copyFor returns the object with the names, node and UIDs of tenant i.
func (s storedObject) copyFor(i int, uids, newUIDs []string) (key, value string) {
	raw := bytes.ReplaceAll(s.value, []byte(nameOf(0)), []byte(nameOf(i)))
	raw = bytes.ReplaceAll(raw, []byte(nodeOf(0)), []byte(nodeOf(i/tenantsPerNode)))
	for j, uid := range uids {
		raw = bytes.ReplaceAll(raw, []byte(uid), []byte(newUIDs[j]))
	}
	return strings.ReplaceAll(s.key, nameOf(0), nameOf(i)), string(raw)
}

// writeCopies writes all tenants to etcd. It rewrites the first one too, to backdate it.
func (p *metaCluster) writeCopies(ctx context.Context, tenants int, storedObjects []storedObject, uids []string) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(8)
	for i := range tenants {
		if i%1000 == 999 {
			fmt.Printf("%d of %d tenants written\n", i+1, tenants)
		}
		g.Go(func() error {
			newUIDs := make([]string, len(uids))
			for j := range newUIDs {
				newUIDs[j] = uuid.NewV4().String()
			}
			var puts []clientv3.Op
			for _, s := range storedObjects {
				puts = append(puts, clientv3.OpPut(s.copyFor(i, uids, newUIDs)))
			}
			_, err := p.Etcd.Txn(ctx).Then(puts...).Commit()
			return err
		})
	}
	return g.Wait()
}

// loadTimeout limits the wait for the API server to serve the copies.
const loadTimeout = 5 * time.Minute

// awaitLoaded waits until the API server lists all copies, which shows that they can be decoded.
func (p *metaCluster) awaitLoaded(ctx context.Context, tenants int) error {
	deadline := time.Now().Add(loadTimeout)
	for _, kind := range []struct {
		list client.ObjectList
		want int
	}{
		{&v1alpha1.TenantClusterList{}, tenants}, {&v1alpha1.ClusterScalerList{}, tenants}, {&corev1.PodList{}, tenants * len(components)},
		{&v1alpha1.WorkloadProfileList{}, tenants * len(components)}, {&appsv1.DeploymentList{}, tenants * (len(components) - 1)},
	} {
		for {
			n, err := p.count(ctx, kind.list)
			if err != nil && !apierrors.IsTimeout(err) { // A timeout means that the watch cache is still catching up.
				return err
			}
			if n == kind.want {
				break
			}
			if time.Now().After(deadline) {
				return fmt.Errorf("the API server has %d objects in a %T, want %d", n, kind.list, kind.want)
			}
			if err := sleep.For(ctx, time.Second); err != nil {
				return err
			}
		}
	}
	return nil
}

// count reads all objects of a kind.
func (p *metaCluster) count(ctx context.Context, list client.ObjectList) (n int, err error) {
	for next := ""; ; {
		if err := p.List(ctx, list, client.Limit(1000), client.Continue(next)); err != nil {
			return 0, err
		}
		n += apimeta.LenList(list)
		next = list.GetContinue()
		if next == "" {
			return n, nil
		}
	}
}

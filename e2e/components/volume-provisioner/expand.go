package main

import (
	"context"
	"fmt"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
)

// expandRetry is the informer's resync period, which retries failed expansions.
const expandRetry = 10 * time.Second

// watchExpansions grants every expansion of a claim on this node. A directory has no size, so only the objects change.
func (f localProvisioner) watchExpansions(ctx context.Context, client kubernetes.Interface) error {
	factory := informers.NewSharedInformerFactory(client, expandRetry)
	handle := func(o any) {
		claim := o.(*corev1.PersistentVolumeClaim)
		if err := f.expand(ctx, client, claim); err != nil {
			fmt.Fprintf(os.Stderr, "expanding claim %s/%s: %v\n", claim.Namespace, claim.Name, err)
		}
	}
	_, err := factory.Core().V1().PersistentVolumeClaims().Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: handle, UpdateFunc: func(_, o any) { handle(o) },
	})
	factory.Start(ctx.Done())
	return err
}

func (f localProvisioner) expand(ctx context.Context, client kubernetes.Interface, claim *corev1.PersistentVolumeClaim) error {
	size := claim.Spec.Resources.Requests.Storage()
	if claim.Status.Phase != corev1.ClaimBound || size.Cmp(*claim.Status.Capacity.Storage()) <= 0 {
		return nil
	}
	volumes := client.CoreV1().PersistentVolumes()
	volume, err := volumes.Get(ctx, claim.Spec.VolumeName, metav1.GetOptions{})
	if err != nil || volume.Annotations[ownerNode] != f.node {
		return err
	}
	capacity := func(part string) []byte { return fmt.Appendf(nil, `{%q: {"capacity": {"storage": %q}}}`, part, size) }
	if _, err := volumes.Patch(ctx, volume.Name, types.MergePatchType, capacity("spec"), metav1.PatchOptions{}); err != nil {
		return err
	}
	_, err = client.CoreV1().PersistentVolumeClaims(claim.Namespace).
		Patch(ctx, claim.Name, types.MergePatchType, capacity("status"), metav1.PatchOptions{}, "status")
	return err
}

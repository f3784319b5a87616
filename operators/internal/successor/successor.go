// Package successor finds out whether admission would let an etcd member be recreated, before it is given up. All writes
// are dry runs.
package successor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// LearnerAnnotation on the join ConfigMap is the ID of the learner that it was made for, in hexadecimal.
const LearnerAnnotation = "metapilot.io/learner-id"

// errPodRejected stands for the API server's error, of which podresize returns only the text.
var errPodRejected = errors.New("a new pod would be rejected")

// IsRejection reports whether admission has rejected a write or could not decide on it, or a claim would get no volume.
func IsRejection(err error) bool {
	return agentrun.IsRefused(err) || errors.Is(err, errPodRejected) || errors.Is(err, ErrNoClass) || IsWebhookDown(err)
}

// IsWebhookDown reports whether a write has failed because the API server could not call a webhook.
func IsWebhookDown(err error) bool {
	return err != nil && strings.Contains(err.Error(), "failed calling webhook")
}

// Checker tries writes for the members of one StatefulSet. Each method returns the first error, and names the object in it.
type Checker struct {
	Client client.Client
	// Direct reads from the API server.
	Direct      client.Reader
	Names       etcdnames.Cluster
	StatefulSet *appsv1.StatefulSet
}

// JoinConfigMap returns the ConfigMap that lets one empty member start as a learner. The StatefulSet owns it.
func JoinConfigMap(names etcdnames.Cluster, owner *appsv1.StatefulSet, learnerID uint64, initialCluster string) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		Namespace: names.Namespace, Name: names.JoinConfigMap(), Labels: owner.Labels,
		Annotations:     map[string]string{LearnerAnnotation: fmt.Sprintf("%x", learnerID)},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: owner.Name, UID: owner.UID}},
		Data:            map[string]string{etcdnames.InitialClusterKey: initialCluster, etcdnames.InitialClusterStateKey: "existing"},
	}
}

// Replace tries all that it takes to replace a member with one that joins on a new volume.
func (c Checker) Replace(ctx context.Context, ordinal int32) error {
	if err := c.Join(ctx); err != nil {
		return err
	}
	for _, check := range []func(context.Context, int32) error{c.AnnotateClaim, c.DeleteClaim, c.DeletePod, c.createClaim, c.RecreatePod} {
		if err := check(ctx, ordinal); err != nil {
			return err
		}
	}
	return nil
}

// Join tries to create the join ConfigMap.
func (c Checker) Join(ctx context.Context) error {
	err := c.Client.Create(ctx, JoinConfigMap(c.Names, c.StatefulSet, 0, ""), client.DryRunAll)
	return describe(client.IgnoreAlreadyExists(err), "ConfigMap %s would be rejected", c.Names.JoinConfigMap())
}

// AnnotateClaim tries to update a member's claim. Without updates, a deleted claim keeps its finalizer too.
func (c Checker) AnnotateClaim(ctx context.Context, ordinal int32) error {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: c.meta(c.Names.ClaimName(ordinal))}
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"{}"}}}`, etcdset.LockAnnotation)
	err := c.Client.Patch(ctx, claim, client.RawPatch(types.MergePatchType, patch), client.DryRunAll)
	return describe(client.IgnoreNotFound(err), "updating PersistentVolumeClaim %s would be rejected", claim.Name)
}

// DeleteClaim tries to delete a member's claim, unless that has been done.
func (c Checker) DeleteClaim(ctx context.Context, ordinal int32) error {
	claim, err := agentrun.Find[corev1.PersistentVolumeClaim](ctx, c.Direct, c.key(c.Names.ClaimName(ordinal)))
	if claim == nil || claim.DeletionTimestamp != nil {
		return err
	}
	err = c.Client.Delete(ctx, claim, client.DryRunAll)
	return describe(client.IgnoreNotFound(err), "deleting PersistentVolumeClaim %s would be rejected", claim.Name)
}

// DeletePod tries to delete a member's pod.
func (c Checker) DeletePod(ctx context.Context, ordinal int32) error {
	name := c.Names.PodName(ordinal)
	err := c.Client.Delete(ctx, &corev1.Pod{ObjectMeta: c.meta(name)}, client.DryRunAll)
	return describe(client.IgnoreNotFound(err), "deleting pod %s would be rejected", name)
}

// RecreatePod tries to create the pod that takes the place of a member's current one.
func (c Checker) RecreatePod(ctx context.Context, ordinal int32) error {
	pod, err := agentrun.Find[corev1.Pod](ctx, c.Direct, c.key(c.Names.PodName(ordinal)))
	if pod == nil {
		return err
	}
	template := etcdContainer(c.StatefulSet.Spec.Template.Spec)
	// The size is needed only for quotas. The old pod has the one that admission gives to the members.
	refusal, err := podresize.CheckSize(ctx, c.Client, []*corev1.Pod{pod}, 1, podresize.Replacement{
		Owner: c.StatefulSet, Container: template.Name, SizedByAdmission: true, Size: etcdContainer(pod.Spec).Resources,
	})
	if refusal != "" {
		return fmt.Errorf("%w: %s", errPodRejected, refusal)
	}
	return err
}

// etcdContainer returns the zero value if there is none.
func etcdContainer(spec corev1.PodSpec) corev1.Container {
	if i := slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return etcdnames.IsEtcd(c.Name) }); i >= 0 {
		return spec.Containers[i]
	}
	return corev1.Container{}
}

func (c Checker) createClaim(ctx context.Context, ordinal int32) error {
	for _, template := range c.StatefulSet.Spec.VolumeClaimTemplates {
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: c.meta(c.Names.ClaimName(ordinal)), Spec: template.Spec}
		claim.Labels, claim.Annotations = labels.Merge(template.Labels, c.StatefulSet.Spec.Selector.MatchLabels), template.Annotations
		err := client.IgnoreAlreadyExists(c.Client.Create(ctx, claim, client.DryRunAll))
		if err != nil && !c.fitsWithoutOldClaim(ctx, err.Error()) {
			return describe(err, "a new PersistentVolumeClaim would be rejected")
		}
		if old, _ := agentrun.Find[corev1.PersistentVolumeClaim](ctx, c.Direct, c.key(claim.Name)); old != nil { // It only narrows the check.
			claim.Spec.VolumeName = old.Spec.VolumeName
		}
		if err := CheckClass(ctx, c.Direct, claim); err != nil {
			return err
		}
	}
	return nil
}

// fitsWithoutOldClaim reports whether a claim was rejected only because quotas counted it on top of the one that it replaces.
// They are checked last, so everything else has accepted it. A quota that is exceeded already has no room even then.
func (c Checker) fitsWithoutOldClaim(ctx context.Context, rejection string) bool {
	var quotas corev1.ResourceQuotaList
	if !strings.Contains(rejection, "exceeded quota: ") || c.Direct.List(ctx, &quotas, client.InNamespace(c.Names.Namespace)) != nil {
		return false
	}
	for _, quota := range quotas.Items {
		for name, limit := range quota.Status.Hard {
			if limit.Cmp(quota.Status.Used[name]) < 0 && strings.Contains(rejection, string(name)+"=") {
				return false
			}
		}
	}
	return true
}

func (c Checker) meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: c.Names.Namespace, Name: name}
}

func (c Checker) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: c.Names.Namespace, Name: name}
}

func describe(err error, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", fmt.Sprintf(format, args...), err)
}

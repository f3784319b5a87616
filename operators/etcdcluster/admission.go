package etcdcluster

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
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// errPodRejected stands for the API server's error, of which podresize returns only the text.
var errPodRejected = errors.New("a new pod would be rejected")

// isRejection reports whether admission has rejected a write, or could not decide on it because a webhook is down.
func isRejection(err error) bool {
	return agentrun.IsRefused(err) || errors.Is(err, errPodRejected) || err != nil && strings.Contains(err.Error(), "failed calling webhook")
}

// checkNeeds makes the writes that have to follow an action as dry runs, and returns the first error.
func (s *session) checkNeeds(ctx context.Context, needs plan.Needs) error {
	if needs == (plan.Needs{}) {
		return nil
	}
	set := &appsv1.StatefulSet{}
	err := s.Direct.Get(ctx, s.key(s.target.Name), set)
	if err == nil && needs.JoinConfigMap {
		err = client.IgnoreAlreadyExists(s.Client.Create(ctx, s.newJoinConfigMap(set, plan.Action{}), client.DryRunAll))
		err = withContext("ConfigMap "+s.target.JoinConfigMap()+" would be rejected", err)
	}
	if err == nil && needs.Claim != "" {
		err = s.checkClaim(ctx, set, needs)
	}
	if err == nil && needs.Pod != "" {
		err = s.checkPod(ctx, set, needs.Pod)
	}
	return err
}

func withContext(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}

// checkPod finds out whether the StatefulSet could create a pod again once it is gone.
func (s *session) checkPod(ctx context.Context, set *appsv1.StatefulSet, name string) error {
	pod, err := agentrun.Find[corev1.Pod](ctx, s.Direct, s.key(name))
	if pod == nil {
		return err
	}
	// The size is needed only for quotas. The old pod has the one that admission gives to the members.
	replacement := podresize.Replacement{Owner: set, Container: etcdContainer(set.Spec.Template.Spec).Name, SizedByAdmission: true}
	replacement.Size = etcdContainer(pod.Spec).Resources
	refusal, err := podresize.CheckSize(ctx, s.Client, []*corev1.Pod{pod}, 1, replacement)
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

// checkClaim finds out whether a claim and the pod that holds it could be deleted, and the StatefulSet could create the claim again.
func (s *session) checkClaim(ctx context.Context, set *appsv1.StatefulSet, needs plan.Needs) error {
	meta := metav1.ObjectMeta{Namespace: set.Namespace, Name: needs.Claim}
	if slices.ContainsFunc(s.claims, func(c *corev1.PersistentVolumeClaim) bool { return c.Name == needs.Claim }) {
		if err := s.Client.Delete(ctx, &corev1.PersistentVolumeClaim{ObjectMeta: meta}, client.DryRunAll); err != nil {
			return withContext("its PersistentVolumeClaim could not be deleted", err)
		}
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: set.Namespace, Name: needs.Pod}}
	if err := client.IgnoreNotFound(s.Client.Delete(ctx, pod, client.DryRunAll)); err != nil {
		return withContext("its pod could not be deleted", err)
	}
	for _, template := range set.Spec.VolumeClaimTemplates {
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: meta, Spec: template.Spec}
		claim.Labels, claim.Annotations = labels.Merge(template.Labels, set.Spec.Selector.MatchLabels), template.Annotations
		err := client.IgnoreAlreadyExists(s.Client.Create(ctx, claim, client.DryRunAll))
		if err != nil && !s.fitsWithoutOldClaim(ctx, err) {
			return withContext("a new PersistentVolumeClaim would be rejected", err)
		}
	}
	return nil
}

// fitsWithoutOldClaim reports whether a claim was rejected only because quotas counted it on top of the one that it replaces.
// They are checked last, so everything else has accepted it. A quota that is exceeded already has no room even then.
func (s *session) fitsWithoutOldClaim(ctx context.Context, rejection error) bool {
	var quotas corev1.ResourceQuotaList
	if !strings.Contains(rejection.Error(), "exceeded quota: ") || s.Direct.List(ctx, &quotas, client.InNamespace(s.target.Namespace)) != nil {
		return false
	}
	for _, quota := range quotas.Items {
		for name, limit := range quota.Status.Hard {
			if limit.Cmp(quota.Status.Used[name]) < 0 && strings.Contains(rejection.Error(), string(name)+"=") {
				return false
			}
		}
	}
	return true
}

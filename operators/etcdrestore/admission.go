package etcdrestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	workloadplan "github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/successor"
)

// webhookGrace is the age up to which a restore waits for a webhook that is down without being Stalled. A dry run then fails.
const webhookGrace = time.Minute

// observeAdmission makes the writes that follow the lock as dry runs. The members are not stopped unless all would pass.
func (r *Reconciler) observeAdmission(ctx context.Context, s *state) error {
	if s.hasLaterPods() || !s.isVerifyingData() {
		return nil
	}
	tries := []func(context.Context, *state) error{r.tryClaim}
	if s.preparePod == nil {
		tries = append(tries, r.tryPreflight)
	}
	if s.workload != nil {
		s.SeedRefused, tries = cmp.Or(s.SeedRefused, r.Config.Problem()), append(tries, r.trySeed, r.tryStop, r.tryRestart)
	} else if s.Cluster.Spec.Managed != nil && s.preparePod != nil {
		tries = append(tries, r.trySeed)
	}
	if s.SeedRefused.Reason != "" {
		return nil
	}
	for _, try := range tries {
		switch err := try(ctx, s); {
		case err == nil:
		case !successor.IsRejection(err): // It says nothing about the restore.
			return err
		default:
			s.SeedRefused = agentpod.Refused(err.Error())
			s.SeedRefused.Transient = successor.IsWebhookDown(err) && s.Now.Sub(s.Restore.CreationTimestamp.Time) < webhookGrace
			return nil
		}
	}
	return nil
}

// hasLaterPods reports whether a dry run may have pods that the real restore would not have, and that count against a quota.
// Until the backup is verified, it has only the prepare pod, like the real one.
func (s *state) hasLaterPods() bool {
	return s.Restore.Spec.DryRun && (s.Prepare.Finished || s.Restore.Status.Hash != "" || cmp.Or(s.seedPod, s.preflightPod) != nil)
}

// isVerifyingData reports whether a request for more than credentials, or its dry run, is in its first phase.
func (s *state) isVerifyingData() bool {
	from := s.Restore.Spec.Backup
	return s.Restore.Status.Phase == v1alpha1.RestoreVerifying && s.Restore.DeletionTimestamp == nil && s.Cluster != nil &&
		(from == nil || !from.CredentialsOnly)
}

// tryClaim tries to create the first member's claim, which gets the data if that member has none.
func (r *Reconciler) tryClaim(ctx context.Context, s *state) (err error) {
	var claim *corev1.PersistentVolumeClaim
	switch managed := s.Cluster.Spec.Managed; {
	case s.claims[0] != nil || s.Members[0].NodeDown || s.Restore.Spec.Survivor != nil:
	case s.workload != nil:
		claim, err = newClaim(s, 0)
	case managed != nil:
		name := workloadplan.Names(s.Cluster).ClaimName(0)
		claim = new(etcdset.Claim(metav1.ObjectMeta{Namespace: s.Cluster.Namespace, Name: name, Labels: workloadplan.Labels(s.Cluster)}, managed.Storage))
	case s.tenant != nil && (s.NoVolumes || s.tenant.Status.Namespace == ""): // Admission cannot be asked without a namespace.
		return successor.CheckClass(ctx, r.Direct, new(etcdset.Claim(metav1.ObjectMeta{}, s.tenant.Spec.Etcd.Storage)))
	}
	if claim == nil {
		return err
	}
	if err := r.Client.Create(ctx, claim, client.DryRunAll); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("PersistentVolumeClaim %s is rejected: %w", claim.Name, err)
	}
	return successor.CheckClass(ctx, r.Direct, claim)
}

func (r *Reconciler) trySeed(ctx context.Context, s *state) error {
	pod := r.newSeedPod(s, 0, 0)
	err := client.IgnoreAlreadyExists(r.Client.Create(ctx, pod.DeepCopy(), client.DryRunAll))
	if err != nil && (!strings.Contains(err.Error(), "exceeded quota: ") || !r.fitsWithoutMembers(ctx, s, pod)) {
		return fmt.Errorf("pod %s is rejected: %w", pod.Name, err)
	}
	if secret := s.newSeedSecret(); secret != nil {
		if err := client.IgnoreAlreadyExists(r.Client.Create(ctx, secret, client.DryRunAll)); err != nil {
			return fmt.Errorf("the Secret %s is rejected: %w", secret.Name, err)
		}
	}
	return nil
}

// fitsWithoutMembers reports whether the quotas have room for the seed pod once the members have stopped.
func (r *Reconciler) fitsWithoutMembers(ctx context.Context, s *state, seed *corev1.Pod) bool {
	members := slices.DeleteFunc(slices.Clone(s.pods[:]), func(p *corev1.Pod) bool { return p == nil })
	if len(members) == 0 || s.Restore.Spec.DryRun && s.Restore.Spec.Survivor != nil { // That pod runs beside the members.
		return false
	}
	owner, agent := &appsv1.StatefulSet{ObjectMeta: s.workload.ObjectMeta}, seed.Spec.Containers[0]
	owner.Spec.Template = corev1.PodTemplateSpec{ObjectMeta: seed.ObjectMeta, Spec: seed.Spec}
	refusal, err := podresize.CheckSize(ctx, r.Client, members, 1, podresize.Replacement{Owner: owner, Container: agent.Name, Size: agent.Resources})
	return refusal == "" && err == nil
}

// tryStop tries to stop the members, to mark the claim that gets the data, and to delete the others.
func (r *Reconciler) tryStop(ctx context.Context, s *state) error {
	stop := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"replicas":0}}`))
	if err := r.Client.Patch(ctx, s.workload.DeepCopy(), stop, client.DryRunAll); err != nil {
		return fmt.Errorf("scaling StatefulSet %s to zero would be rejected: %w", s.workload.Name, err)
	}
	checker, claims := r.checker(s), 0
	for i := range int32(len(s.claims)) {
		var err error
		if s.pods[i] != nil {
			err = checker.DeletePod(ctx, i)
		}
		if s.claims[i] != nil && err == nil {
			try := checker.DeleteClaim
			if claims == 0 {
				try = checker.AnnotateClaim
			}
			claims, err = claims+1, try(ctx, i)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// tryRestart tries to bring all members back. That matters only for a cluster that serves clients now: one that is down, or that
// awaits the data of a migration or mirror, is better off with the data on one volume.
func (r *Reconciler) tryRestart(ctx context.Context, s *state) error {
	if !apimeta.IsStatusConditionTrue(s.Cluster.Status.Conditions, v1alpha1.AvailableCondition) || s.Restore.Spec.Agent != nil {
		return nil
	}
	if last := s.target.Members - 1; last > 0 {
		return r.checker(s).Replace(ctx, last)
	}
	return r.checker(s).RecreatePod(ctx, 0)
}

func (r *Reconciler) checker(s *state) successor.Checker {
	return successor.Checker{Client: r.Client, Direct: r.Direct, Names: s.Names, StatefulSet: s.workload}
}

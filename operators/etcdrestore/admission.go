package etcdrestore

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// observeAdmission makes the writes that follow the lock as dry runs. The members are not stopped unless all would pass.
func (r *Reconciler) observeAdmission(ctx context.Context, s *state) (err error) {
	spec := s.Restore.Spec
	// A dry run checks before its own pods count against a quota.
	needsPod := (spec.Backup == nil || !spec.Backup.CredentialsOnly) && (!spec.DryRun || s.seedPod == nil && s.preparePod == nil)
	if s.Restore.Status.Phase != v1alpha1.RestoreVerifying || s.workload == nil || !needsPod {
		return nil
	}
	s.SeedRefused, err = r.findRejection(ctx, s)
	return err
}

// findRejection returns the first problem, or the zero value.
func (r *Reconciler) findRejection(ctx context.Context, s *state) (agentpod.Problem, error) {
	if problem := r.Config.Problem(); problem.Reason != "" {
		return problem, nil
	}
	created := []client.Object{r.newSeedPod(s, 0, 0)}
	if secret := s.newSeedSecret(); secret != nil {
		created = append(created, secret)
	}
	for _, object := range created {
		if problem, err := agentrun.CheckAdmission(ctx, r.Client, object); err != nil || problem.Reason != "" {
			return problem, err
		}
	}
	err := r.tryChanges(ctx, s)
	if agentrun.IsRefused(err) {
		return agentpod.Refused(err.Error()), nil
	}
	return agentpod.Problem{}, err
}

// tryChanges scales the StatefulSet to zero, annotates one claim and deletes another, all as dry runs.
func (r *Reconciler) tryChanges(ctx context.Context, s *state) error {
	c := client.NewDryRunClient(r.Client)
	if err := c.Patch(ctx, s.workload.DeepCopy(), client.RawPatch(types.MergePatchType, []byte(`{"spec":{"replicas":0}}`))); err != nil {
		return fmt.Errorf("StatefulSet %s cannot be scaled to zero: %w", s.workload.Name, err)
	}
	claims := slices.DeleteFunc(slices.Clone(s.claims[:]), func(c *corev1.PersistentVolumeClaim) bool {
		return c == nil || c.DeletionTimestamp != nil
	})
	mark := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, plan.UIDAnnotation, s.Restore.UID))
	if len(claims) > 0 {
		if err := client.IgnoreNotFound(c.Patch(ctx, claims[0].DeepCopy(), mark)); err != nil {
			return fmt.Errorf("PersistentVolumeClaim %s cannot be annotated: %w", claims[0].Name, err)
		}
	}
	if len(claims) > 1 {
		if err := client.IgnoreNotFound(c.Delete(ctx, claims[1])); err != nil {
			return fmt.Errorf("PersistentVolumeClaim %s cannot be deleted: %w", claims[1].Name, err)
		}
	}
	return nil
}

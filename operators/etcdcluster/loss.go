package etcdcluster

import (
	"context"
	"encoding/json"
	"errors"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

const lossAnnotation = etcdset.LossAnnotation

// savedLoss is the value of that annotation.
type savedLoss struct {
	Identity *v1alpha1.EtcdIdentity `json:"identity"`
	DataLoss *v1alpha1.EtcdDataLoss `json:"dataLoss,omitempty"`
}

func hasSavedLoss(claim *corev1.PersistentVolumeClaim) bool {
	return metav1.HasAnnotation(claim.ObjectMeta, lossAnnotation)
}

// recoverLoss copies a saved loss into the status of a new EtcdCluster.
func (s *session) recoverLoss(status *v1alpha1.EtcdClusterStatus) {
	for _, claim := range s.claims {
		var saved savedLoss
		if status.Identity == nil && json.Unmarshal([]byte(claim.Annotations[lossAnnotation]), &saved) == nil {
			status.Identity, status.DataLoss = saved.Identity, saved.DataLoss
		}
	}
}

// saveLoss sets the annotation during a loss, and removes it once the cluster is ready again.
func (s *session) saveLoss(ctx context.Context, p plan.Plan) error {
	stalled := apimeta.FindStatusCondition(p.Conditions, v1alpha1.StalledCondition)
	lost := stalled != nil && stalled.Reason == v1alpha1.DataLostReason
	saved, errs := json.Marshal(savedLoss{p.Status.Identity, p.Status.DataLoss})
	for _, claim := range s.claims {
		errs = errors.Join(errs, client.IgnoreNotFound(agentrun.Edit(ctx, s.Client, claim, func() bool {
			before := claim.Annotations[lossAnnotation]
			if lost {
				metav1.SetMetaDataAnnotation(&claim.ObjectMeta, lossAnnotation, string(saved))
			} else if apimeta.IsStatusConditionTrue(p.Conditions, v1alpha1.ReadyCondition) {
				delete(claim.Annotations, lossAnnotation)
			}
			return claim.Annotations[lossAnnotation] != before
		})))
	}
	return errs
}

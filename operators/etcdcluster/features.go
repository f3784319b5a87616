package etcdcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// States of a feature.
const (
	featureFailing  = "Failing"
	featurePending  = "Pending"
	featureHealthy  = "Healthy"
	featureDisabled = "Disabled"
)

// precedence orders the states, worst first. A feature with several objects reports the worst state among them.
var precedence = []string{featureFailing, featurePending, featureHealthy, featureDisabled}

// featureObject is the state of one EtcdBackup or EtcdInspection. Its message has only names and reasons, because the
// object's own messages change too often to be copied.
type featureObject struct {
	cluster, state, message string
}

func featureOf(o client.Object) featureObject {
	switch o := o.(type) {
	case *v1alpha1.EtcdBackup:
		f := newFeatureObject("EtcdBackup "+o.Name, o.Spec.ClusterRef, o.Spec.Suspend, o.Status.Conditions)
		if drill := o.Status.LastDrill; f.state == featureHealthy && drill != nil && !drill.Succeeded {
			f.state, f.message = featureFailing, "the last drill of EtcdBackup "+o.Name+" has failed"
		}
		if f.state == featureHealthy && o.Status.HistoryLoss != nil {
			f.state, f.message = featureFailing, "EtcdBackup "+o.Name+" has lost a part of its history"
		}
		return f
	case *v1alpha1.EtcdInspection:
		f := newFeatureObject("EtcdInspection "+o.Name, o.Spec.ClusterRef, o.Spec.Suspend, o.Status.Conditions)
		if f.state == featureHealthy && o.Status.Severity == "Critical" {
			f.state, f.message = featureFailing, "EtcdInspection "+o.Name+" has critical findings"
		}
		return f
	}
	return featureObject{}
}

func newFeatureObject(name string, ref v1alpha1.EtcdClusterRef, suspended bool, all []metav1.Condition) featureObject {
	ready := apimeta.FindStatusCondition(all, v1alpha1.ReadyCondition)
	switch {
	case suspended:
		return featureObject{ref.Name, featureDisabled, name + " is suspended"}
	case ready == nil || ready.Status == metav1.ConditionUnknown:
		return featureObject{ref.Name, featurePending, name + " has not reported yet"}
	case ready.Status == metav1.ConditionTrue:
		return featureObject{ref.Name, featureHealthy, name + " is ready"}
	}
	return featureObject{ref.Name, featureFailing, name + " is not ready: " + ready.Reason}
}

func (s *session) features(ctx context.Context) ([]v1alpha1.EtcdFeature, error) {
	backup, backupErr := s.summarize(ctx, "Backup", "EtcdBackup", &v1alpha1.EtcdBackupList{})
	inspections, inspectionsErr := s.summarize(ctx, "Inspections", "EtcdInspection", &v1alpha1.EtcdInspectionList{})
	if err := cmp.Or(backupErr, inspectionsErr); err != nil {
		return nil, fmt.Errorf("listing backups and inspections: %w", err)
	}
	monitoring := v1alpha1.EtcdFeature{Name: "Monitoring", State: featureHealthy, Message: "the members' state is exported"}
	if !ptr.Deref(s.cluster.Spec.Monitoring, true) {
		monitoring.State, monitoring.Message = featureDisabled, "spec.monitoring is false"
	}
	return []v1alpha1.EtcdFeature{monitoring, backup, inspections}, nil
}

// summarize returns the state of a feature, from the objects of its kind that refer to the cluster.
func (s *session) summarize(ctx context.Context, name, kind string, list client.ObjectList) (v1alpha1.EtcdFeature, error) {
	err := s.Client.List(ctx, list, client.InNamespace(s.cluster.Namespace),
		client.MatchingFields{clusterIndex: s.cluster.Name}, client.UnsafeDisableDeepCopy)
	items, extractErr := apimeta.ExtractList(list)
	if err = cmp.Or(err, extractErr); err != nil || len(items) == 0 {
		return v1alpha1.EtcdFeature{Name: name, State: featureDisabled, Message: "no " + kind + " refers to this cluster"}, err
	}
	var objects []featureObject
	for _, item := range items {
		objects = append(objects, featureOf(item.(client.Object)))
	}
	worst := slices.MinFunc(objects, func(a, b featureObject) int {
		return cmp.Or(slices.Index(precedence, a.state)-slices.Index(precedence, b.state), cmp.Compare(a.message, b.message))
	})
	return v1alpha1.EtcdFeature{Name: name, State: worst.state, Message: worst.message}, nil
}

package snapshot

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

func TestRescueAfterTheEndIsNotBackdated(t *testing.T) {
	end := time.Date(2026, 12, 7, 10, 0, 0, 0, time.UTC)
	h := &Header{From: end.AddDate(0, 0, -7), To: end}
	was, is := model.Size{Limits: model.Amounts{Memory: 1 << 30}}, model.Size{Limits: model.Amounts{Memory: 2 << 30}}
	p := scalerNamespace{histories: map[historyKey]*recordHistory{}}
	p.addRecords([]v1alpha1.ScalingRecord{{
		Spec:   v1alpha1.ScalingRecordSpec{Component: "etcd", DecidedAt: metav1.NewMicroTime(end.Add(10 * time.Minute)), From: plan.SizeToAPI(was), To: plan.SizeToAPI(is)},
		Status: v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseEffective},
	}}, h)
	got := newComponent(h, &v1alpha1.ClusterScaler{}, &v1alpha1.ScaledComponent{Name: "etcd", Size: plan.SizeToAPI(is)}, p.histories[historyKey{component: "etcd"}])
	if plan.SizeOf(got.Began) != was || len(got.Changes) > 0 {
		t.Errorf("the week began with %+v and had %d changes; want %+v and none", plan.SizeOf(got.Began), len(got.Changes), was)
	}
}

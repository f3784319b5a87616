package console

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/explain"
)

func TestHeadlineOfACachedEtcdClusterReportsAFailingBackup(t *testing.T) {
	for _, tc := range []struct {
		condition, backup string
		want              headline
	}{
		{v1alpha1.ReadyCondition, "Healthy", headline{Summary: "Ready"}},
		{v1alpha1.ReadyCondition, "Failing", headline{Severity: explain.Warning, Summary: "Backup failing", Reason: "details"}},
		{v1alpha1.StalledCondition, "Failing", headline{Severity: explain.Critical, Summary: "Observed"}},
	} {
		cluster := &v1alpha1.EtcdCluster{}
		cluster.Status.Conditions = []metav1.Condition{{Type: tc.condition, Status: metav1.ConditionTrue, Reason: "Observed"}}
		cluster.Status.Features = []v1alpha1.EtcdFeature{
			{Name: "Monitoring", State: "Disabled"}, {Name: "Backup", State: tc.backup, Message: "details"},
		}
		trim(cluster)
		if got := withHeadline(&region{}, cluster).Headline; got != tc.want {
			t.Errorf("%s with a backup that is %s: got %+v, want %+v", tc.condition, tc.backup, got, tc.want)
		}
	}
}

package related

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestWhichChangesOfAnEtcdClusterReconcileItsTenant(t *testing.T) {
	parse := func(statuses ...string) *v1alpha1.EtcdClusterStatus {
		ec := &v1alpha1.EtcdCluster{}
		for _, text := range statuses {
			if err := yaml.UnmarshalStrict([]byte(text), &ec.Status); err != nil {
				t.Fatal(err)
			}
		}
		return relevantStatus(ec)
	}
	const before = `{leader: etcd-0, identity: {id: a, revision: 40}, members: [{name: etcd-0, healthy: true, dbSizeBytes: 1}]}`
	for change, want := range map[string]bool{
		`{leader: etcd-1}`:                  true,
		`{rollingOut: true}`:                true,
		`{identity: {revision: 80}}`:        true,
		`{members: [{healthy: false}]}`:     true,
		`{identity: {revision: 41}}`:        false,
		`{members: [{dbSizeBytes: 40960}]}`: false,
	} {
		if got := !equality.Semantic.DeepEqual(parse(before), parse(before, change)); got != want {
			t.Errorf("%s: reconciles: %t, want %t", change, got, want)
		}
	}
}

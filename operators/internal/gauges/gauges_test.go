package gauges

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var (
	exported Set
	healthy  = exported.Declare("test_healthy", "Help.", "cluster", "member")
)

func TestSeriesAreReplacedAndRemoved(t *testing.T) {
	publish := func(name string, members ...string) client.ObjectKey {
		pod := &corev1.Pod{}
		pod.Namespace, pod.Name = "fleet", name
		batch := exported.For(pod, "prod")
		for _, member := range members {
			batch.AddBool(healthy, member != "", member)
		}
		batch.Publish()
		return client.ObjectKeyFromObject(pod)
	}
	publish("kept", "replaced")
	kept := publish("kept", "a", "a", "")
	exported.Forget(publish("deleted", "a"))
	publish("unlisted", "a")
	exported.Retain([]client.ObjectKey{kept, {Namespace: "fleet", Name: "deleted"}})
	want := `# HELP test_healthy Help.
# TYPE test_healthy gauge
test_healthy{cluster="prod",member="",name="kept",namespace="fleet"} 0
test_healthy{cluster="prod",member="a",name="kept",namespace="fleet"} 1
`
	if err := testutil.CollectAndCompare(healthy, strings.NewReader(want)); err != nil {
		t.Error(err)
	}
}

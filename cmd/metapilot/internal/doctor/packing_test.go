package doctor

import (
	"testing"

	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestPackingNamesThePodLimit(t *testing.T) {
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{"disable-admission-plugins": "ServiceAccount,TaintNodesByCondition"}})
	c, err := connect(t.Context(), env.Config, system)
	if err != nil {
		t.Fatal(err)
	}
	f := fixture{t, env.Config, c.client}
	f.expect("node-packing", Skip, "no tenant runs yet")
	for n := range 6 {
		f.apply(`{apiVersion: v1, kind: Node, metadata: {name: node%d}, status: {conditions: [{type: Ready, status: "True"}],
  capacity: {cpu: 10, memory: 10Gi, pods: 2}, allocatable: {cpu: 10, memory: 10Gi, pods: 2}}}`, n)
		for p := range 2 {
			f.apply(`{apiVersion: v1, kind: Pod, metadata: {name: pod-%d-%d, namespace: default, labels: {metapilot.io/tenant: a}},
  spec: {nodeName: node%[1]d, containers: [{name: a, image: a, resources: {requests: {cpu: 1}}}]}}`, n, p)
		}
		if n == 2 {
			f.expect("node-packing", Pass, "3 node(s) are limited by Pods")
		}
	}
	f.expect("node-packing", Warn, "6 node(s) are limited by Pods: CPU 20%, memory 0%, pods 100%, volumes 0%")
}

package main

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/actuator"
)

func testOverride(t *testing.T, c client.Client, kubeconfig string) {
	overridable(t, c)
	for _, step := range []struct{ args, want, absent string }{
		{"override demo etcd", "one of --memory, --cpu or --clear is required", ""},
		{"override demo etcd --memory 2Gi", "--reason is required", ""},
		{"override demo etcd --memory 2GB --reason r", "--memory 2GB: must be a quantity such as 4Gi", ""},
		{"override demo etcd --memory 2 --reason r", "memory must be between 32Mi and 1Pi", ""},
		{"override demo etcd --cpu 1 --reason r --for -1h", "must be positive", ""},
		{"override demo etcd --cpu 1 --clear", "--clear cannot be used with", ""},
		{"override demo web --cpu 1 --reason r", `demo has no component "web"; use one of etcd,`, ""},
		{"override demo web --clear", `demo has no component "web"`, ""},
		{"override nobody etcd --clear", "no ClusterScaler in namespace default", ""},
		{"override demo etcd --clear", "no override is set", ""},
		{"override demo etcd --memory 64Mi --cpu 1 --reason first --for 1h", "an override never lowers a size", "until cleared"},
		{"override demo kube-scheduler --cpu 200m --reason second", "at least CPU request 200m, until cleared: second", ""},
		{"override demo etcd --memory 2Gi --reason third --direct", "CPU request 50m, memory request 96Mi, memory limit 2048Mi", "and CPU request"},
		{"explain demo", "at least memory limit 2Gi, until cleared: third", "first"},
		{"override demo etcd --clear", "override cleared", ""},
		{"explain demo", "etcd", "third"},
		{"override demo kube-scheduler --clear", "override cleared", ""},
	} {
		out, _, err := metapilot(t, append(strings.Fields(step.args), "--kubeconfig", kubeconfig)...)
		if err != nil {
			out = err.Error()
		}
		if !strings.Contains(out, step.want) || step.absent != "" && strings.Contains(out, step.absent) {
			t.Errorf("metapilot %s prints\n%s\nwant %q, and not %q", step.args, out, step.want, step.absent)
		}
	}
	tc := &v1alpha1.TenantCluster{}
	must(t, c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "demo"}, tc))
	if limit, other := actuator.Resources(tc, "etcd").Limits.Memory, actuator.OtherManager(tc, "etcd"); limit.String() != "2Gi" || other != "" {
		t.Errorf("after --direct the limit is %s, and the scaler yields to %q", limit, other)
	}
	tc.Status.Etcd.ServedBy = "next"
	must(t, c.Status().Update(t.Context(), tc))
	_, _, err := metapilot(t, "override", "demo", "etcd", "--memory=3Gi", "--reason=fourth", "--direct", "--kubeconfig", kubeconfig)
	if err == nil || !strings.Contains(err.Error(), "migrated to EtcdCluster next") {
		t.Errorf("--direct for a migrated etcd returns %v", err)
	}
}

// overridable creates the tenant demo and its ClusterScaler, with the status that their controllers would write.
func overridable(t *testing.T, c client.Client) {
	t.Helper()
	const size = "size: {requests: {cpu: 50m, memory: 96Mi}, limits: {memory: 512Mi}}"
	var expired []string // as many as the list takes
	for _, resource := range v1alpha1.DedicatedResources()[:7] {
		expired = append(expired, "{name: "+resource.Component()+`, memory: 1Gi, reason: import, until: "2020-01-01T00:00:00Z"}`)
	}
	for kind, rest := range map[string]string{
		"TenantCluster": "spec: {version: v1.36.3}, status: {observedGeneration: 1, sizes: [{name: etcd, replicas: 1, " + size + "}]}",
		"ClusterScaler": "spec: {overrides: [" + strings.Join(expired, ", ") + "]}, status: {components: [{name: etcd, " + size + "}]}",
	} {
		u := &unstructured.Unstructured{}
		must(t, yaml.Unmarshal([]byte("{apiVersion: metapilot.io/v1alpha1, metadata: {name: demo, namespace: default}, kind: "+kind+", "+rest+"}"), &u.Object))
		status := u.Object["status"]
		must(t, c.Create(t.Context(), u))
		u.Object["status"] = status
		must(t, c.Status().Update(t.Context(), u))
	}
}

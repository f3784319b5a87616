package admin

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// action is one mistake of a tenant's admin.
type action struct {
	name string
	do   func(tenant)
	// reported are texts of a condition that has to appear.
	reported []string
	// breaks is true if no Deployment gets a pod until the action is undone.
	breaks bool
	// restored are the arguments of a kubectl get that has to succeed again.
	restored []string
	undo     func(tenant)
}

func apply(manifests string) func(tenant) { return func(tc tenant) { tc.ApplyInside(manifests) } }

func kubectl(args ...string) func(tenant) { return func(tc tenant) { tc.inside(args...) } }

func deleteLabeled(kinds string) func(tenant) {
	return kubectl("delete", kinds, "-A", "-l", "careless")
}

func withPolicy(a action, group, resource, expression string) action {
	a.do, a.undo = apply(policy(group, resource, expression)), deleteLabeled("validatingadmissionpolicybindings,validatingadmissionpolicies")
	return a
}

// withDeadWebhook registers a webhook on the API server's own loopback address, where nothing listens.
func withDeadWebhook(a action, resource, failurePolicy string) action {
	a.do, a.undo = apply(fmt.Sprintf(`
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: careless, labels: {careless: "true"}}
webhooks:
- name: dead.example.org
  clientConfig: {url: "https://127.0.0.1:1"}
  rules: [{apiGroups: ["*"], apiVersions: ["*"], resources: [%q], operations: [CREATE, UPDATE]}]
  failurePolicy: %s
  sideEffects: None
  admissionReviewVersions: [v1]`, resource, failurePolicy)), deleteLabeled("validatingwebhookconfigurations")
	return a
}

func deletion(reported string, object ...string) action {
	a := action{name: "delete " + strings.Join(object, " "), do: kubectl(append([]string{"delete"}, object...)...), restored: object}
	if reported != "" {
		a.reported = []string{"Ready=False", reported}
	}
	return a
}

// flood creates ConfigMaps that look like add-ons.
func flood(name string, count int, fill func(*corev1.ConfigMap)) action {
	return action{name: name, undo: kubectl("delete", "--raw", "/api/v1/namespaces/default/configmaps?labelSelector=careless"), do: func(tc tenant) {
		for i := range count {
			m := &corev1.ConfigMap{
				Name: fmt.Sprint("large-", i), Labels: map[string]string{"metapilot.io/addon": "reports", "careless": "true"}}
			fill(m)
			_, err := tc.API.CoreV1().ConfigMaps("default").Create(tc.Context(), m, metav1.CreateOptions{})
			tc.must(err)
		}
		// The next sync has to list them.
		tc.inside("-n", "kube-public", "delete", "configmap", "cluster-info")
		tc.requestReconcile()
	}, restored: []string{"-n", "kube-public", "configmap", "cluster-info"}}
}

func actions() []action {
	refused, webhook := []string{"CanaryAdmitted=False"}, []string{"Ready=False WebhookFailing", "dead.example.org"}
	return []action{
		withPolicy(action{name: "require a label on ConfigMaps", reported: refused}, "", "configmaps", hasOwner),
		withPolicy(action{name: "require a label on pods"}, "", "pods", hasOwner),
		withPolicy(action{name: "require a label on Leases", breaks: true, reported: []string{"Ready=False LeasesBlocked", "careless"}},
			"coordination.k8s.io", "leases", hasOwner),
		withDeadWebhook(action{name: "dead webhook on ConfigMaps", reported: refused}, "configmaps", "Fail"),
		withDeadWebhook(action{name: "dead webhook on pods", breaks: true, reported: webhook}, "pods", "Fail"),
		withDeadWebhook(action{name: "dead webhook on ReplicaSets", breaks: true, reported: webhook}, "replicasets", "Fail"),
		withDeadWebhook(action{name: "dead webhook that fails open"}, "*", "Ignore"),
		{
			name: "dead APIService", undo: deleteLabeled("apiservices"),
			do: apply(`{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.example.org, labels: {careless: "true"}},
  spec: {group: example.org, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: default, name: none}}}`),
		},
		{
			name: "immutable canary", reported: refused, undo: kubectl("-n", "kube-system", "delete", "configmap", "metapilot-canary"),
			do: kubectl("-n", "kube-system", "patch", "configmap", "metapilot-canary", "--patch", `{"immutable": true}`),
		},
		{name: "quota without ConfigMaps", reported: refused, undo: deleteLabeled("resourcequotas"), do: func(tc tenant) {
			tc.ApplyInside(`{apiVersion: v1, kind: ResourceQuota, metadata: {namespace: kube-system, name: none, labels: {careless: "true"}},
  spec: {hard: {configmaps: 0}}}`)
			tc.inside("-n", "kube-system", "wait", "resourcequota/none", "--for=jsonpath={.status.hard.configmaps}=0")
			tc.inside("-n", "kube-system", "delete", "configmap", "metapilot-canary")
		}},
		deletion("kube-scheduler", "clusterrolebinding", "system:kube-scheduler"),
		deletion("deployment-controller", "clusterrolebinding", "system:controller:deployment-controller"),
		deletion("job-controller", "clusterrole", "system:controller:job-controller"),
		deletion("cluster-admin", "--wait=false", "clusterrole", "cluster-admin"),
		deletion("", "clusterrolebinding", "metapilot:kube-apiserver"),
		deletion("", "clusterrole", "metapilot:operator"),
		deletion("", "-n", "kube-system", "lease", "kube-scheduler"),
		{
			name: "keep the scheduler's binding empty", breaks: true, reported: []string{"Stalled=True PermissionsLost", "autoupdate"},
			do: kubectl("patch", "clusterrolebinding", "system:kube-scheduler", "--type=merge", "--patch",
				`{"metadata": {"annotations": {"rbac.authorization.kubernetes.io/autoupdate": "false"}}, "subjects": null}`),
			undo: kubectl("annotate", "clusterrolebinding", "system:kube-scheduler", "rbac.authorization.kubernetes.io/autoupdate-"),
		},
		flood("flood of large ConfigMaps", 100, func(m *corev1.ConfigMap) { m.Data = map[string]string{"text": strings.Repeat("x", 1000<<10)} }),
		flood("flood of large annotations", 100, func(m *corev1.ConfigMap) { m.Annotations = map[string]string{"text": strings.Repeat("x", 250<<10)} }),
	}
}

package testenv

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// RejectionMessage is part of the error of a request that Reject has refused.
const RejectionMessage = "rejected for a test"

// Reject installs a ValidatingAdmissionPolicy that refuses one operation, such as CREATE, on a resource in a namespace.
// It returns once the policy has refused dryRun, and the returned function removes the policy.
func Reject(t testing.TB, c client.Client, namespace, operation, resource string, dryRun func(context.Context) error) (allow func()) {
	t.Helper()
	meta := metav1.ObjectMeta{Name: namespace + "-" + rand.String(5)}
	policy := &admissionregistrationv1.ValidatingAdmissionPolicy{ObjectMeta: meta}
	must(t, yaml.UnmarshalStrict(fmt.Appendf(nil, `
matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], resources: [%q], operations: [%q]}]}
validations: [{expression: "request.namespace != '%s'", reason: Forbidden, message: %q}]`,
		resource, operation, namespace, RejectionMessage), &policy.Spec))
	must(t, c.Create(t.Context(), policy))
	binding := &admissionregistrationv1.ValidatingAdmissionPolicyBinding{ObjectMeta: meta}
	binding.Spec.PolicyName = meta.Name
	binding.Spec.ValidationActions = []admissionregistrationv1.ValidationAction{admissionregistrationv1.Deny}
	return enforce(t, c, binding, RejectionMessage, dryRun)
}

// FailingWebhook is the name of the webhook that FailWebhook installs.
const FailingWebhook = "failing.metapilot.io"

// FailWebhook installs a webhook that cannot be called for operations, such as "CREATE, UPDATE", on a core resource.
// It returns once dryRun fails for that reason, and the returned function removes the webhook.
func FailWebhook(t testing.TB, c client.Client, operations, resource string, dryRun func(context.Context) error) (remove func()) {
	t.Helper()
	untrusted := httptest.NewTLSServer(nil)
	t.Cleanup(untrusted.Close)
	hook := &admissionregistrationv1.ValidatingWebhookConfiguration{}
	must(t, yaml.UnmarshalStrict(fmt.Appendf(nil, `
metadata: {name: failing}
webhooks:
- name: %s
  clientConfig: {url: %q}
  rules: [{apiGroups: [""], apiVersions: [v1], resources: [%q], operations: [%s]}]
  admissionReviewVersions: [v1]
  sideEffects: None`, FailingWebhook, untrusted.URL, resource, operations), hook))
	return enforce(t, c, hook, FailingWebhook, dryRun)
}

// enforce creates an admission rule, and waits until the error of dryRun contains the text. The returned function undoes both.
func enforce(t testing.TB, c client.Client, rule client.Object, text string, dryRun func(context.Context) error) func() {
	t.Helper()
	await := func(rejected bool) {
		t.Helper()
		must(t, wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, timeout, true, func(ctx context.Context) (bool, error) {
			return strings.Contains(fmt.Sprint(dryRun(ctx)), text) == rejected, nil
		}))
	}
	must(t, c.Create(t.Context(), rule))
	await(true)
	return func() {
		t.Helper()
		must(t, c.Delete(t.Context(), rule))
		await(false)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("changing an admission rule: %v", err)
	}
}

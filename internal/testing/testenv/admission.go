package testenv

import (
	"context"
	"fmt"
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
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("rejecting %s of %s: %v", operation, resource, err)
		}
	}
	meta := metav1.ObjectMeta{Name: namespace + "-" + rand.String(5)}
	policy := &admissionregistrationv1.ValidatingAdmissionPolicy{ObjectMeta: meta}
	must(yaml.UnmarshalStrict(fmt.Appendf(nil, `
matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], resources: [%q], operations: [%q]}]}
validations: [{expression: "request.namespace != '%s'", reason: Forbidden, message: %q}]`,
		resource, operation, namespace, RejectionMessage), &policy.Spec))
	must(c.Create(t.Context(), policy))
	binding := &admissionregistrationv1.ValidatingAdmissionPolicyBinding{ObjectMeta: meta}
	binding.Spec.PolicyName = meta.Name
	binding.Spec.ValidationActions = []admissionregistrationv1.ValidationAction{admissionregistrationv1.Deny}
	must(c.Create(t.Context(), binding))
	await := func(rejected bool) {
		t.Helper()
		must(wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, timeout, true, func(ctx context.Context) (bool, error) {
			return strings.Contains(fmt.Sprint(dryRun(ctx)), RejectionMessage) == rejected, nil
		}))
	}
	await(true)
	return func() {
		t.Helper()
		must(c.Delete(t.Context(), binding))
		await(false)
	}
}

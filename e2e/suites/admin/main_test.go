// Package admin tests what a tenant's own admin can break, and the credentials and access of the tenant's users.
package admin

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestMain(m *testing.M) { scenario.Main(m) }

type tenant struct{ *hosted.Tenant }

func (tc tenant) must(err error) {
	tc.Helper()
	if err != nil {
		tc.Fatal(err)
	}
}

// inside runs kubectl as the tenant's admin.
func (tc tenant) inside(args ...string) {
	tc.Helper()
	out, err := tc.Cluster.KubectlFor(tc.Context(), tc.KubeconfigFile(), args...).CombinedOutput()
	if err != nil {
		tc.Fatalf("kubectl %s in the tenant: %v: %s", strings.Join(args, " "), err, out)
	}
}

func (tc tenant) metapilot(args ...string) string {
	tc.Helper()
	ctx, cancel := context.WithTimeout(tc.Context(), 2*hosted.ReadyTimeout)
	defer cancel()
	out, err := hosted.Metapilot(ctx, tc.Scenario, args...)
	if err != nil {
		tc.Fatalf("metapilot %s: %v: %s", strings.Join(args, " "), err, out)
	}
	return out
}

func (tc tenant) patch(spec string) {
	tc.Helper()
	tc.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch", `{"spec": `+spec+`}`)
}

// requestReconcile saves the wait for the next periodic check.
func (tc tenant) requestReconcile() {
	tc.Kubectl("annotate", "--overwrite", "tenantcluster", tc.Name, "reconcile.fluxcd.io/requestedAt="+time.Now().Format(time.RFC3339Nano))
}

// awaitCondition waits for a line such as "Ready=False WebhookFailing: ..." that contains all the texts.
func (tc tenant) awaitCondition(texts ...string) {
	tc.Helper()
	tc.Eventually(fmt.Sprintf("a condition has %q", texts), 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.Field(ctx, `{range .status.conditions[*]}{.type}={.status} {.reason}: {.message}{"\n"}{end}`)
		for line := range strings.Lines(out) {
			if !containsAll(line, texts) {
				continue
			}
			return true, ""
		}
		return false, fmt.Sprint(out, err)
	})
}

func containsAll(line string, texts []string) bool {
	for _, text := range texts {
		if !strings.Contains(line, text) {
			return false
		}
	}
	return true
}

// policy denies the writes of a resource for which an expression is false.
func policy(group, resource, expression string) string {
	return fmt.Sprintf(`
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: careless, labels: {careless: "true"}}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [%q], apiVersions: ["*"], resources: [%q], operations: [CREATE, UPDATE]}]}
  validations: [{expression: %q}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: careless, labels: {careless: "true"}}
spec: {policyName: careless, validationActions: [Deny]}`, group, resource, expression)
}

const hasOwner = "has(object.metadata.labels) && 'owner' in object.metadata.labels"

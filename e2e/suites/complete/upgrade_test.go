package complete

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const silentWebhookManifest = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: silent}
webhooks:
- name: silent.example.org
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: default, name: missing}}
  rules: [{operations: [CREATE], apiGroups: [batch], apiVersions: [v1], resources: [cronjobs]}]`

func awaitUpgradeState(tc *hosted.Tenant, want string) {
	tc.Helper()
	tc.Eventually("the upgrade is at "+want, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.Field(ctx, "{.status.version} {.status.upgrade.phase} {.status.upgrade.message}")
		return err == nil && strings.HasPrefix(out, want), fmt.Sprint(out, err)
	})
}

func TestUpgradeIsBlockedWithdrawnQueuedAndAdmitted(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.NewOf(s, "gated", "v1.35.4", "")
	tc.ApplyInside(silentWebhookManifest)
	s.Apply(`
apiVersion: metapilot.io/v1alpha1
kind: UpgradePolicy
metadata: {name: all}
spec: {paused: true}`)
	patch := func(spec string) {
		s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p", `{"spec":`+spec+`}`)
	}

	out, err := hosted.Metapilot(t.Context(), s, "upgrade", "check", tc.Name, "--to", "v1.36.3", "-n", s.Namespace)
	if err == nil || !strings.Contains(out, "silent.example.org") {
		t.Fatalf("metapilot upgrade check: %v: %s", err, out)
	}
	patch(`{"version":"v1.36.3"}`)
	awaitUpgradeState(tc, "v1.35.4 Preflight blocked by Webhooks")
	patch(`{"version":"v1.35.4"}`)
	awaitUpgradeState(tc, "v1.35.4 Canceled")

	patch(`{"version":"v1.36.3","upgrade":{"skipChecks":["Webhooks"]}}`)
	awaitUpgradeState(tc, "v1.35.4 Queued waiting for UpgradePolicy all")
	if out, err := s.TryKubectl(t.Context(), "wait", "--for=condition=Ready", "--timeout=1s", "tenantcluster/"+tc.Name); err == nil {
		t.Errorf("kubectl wait takes a queued upgrade for finished: %s", out)
	}
	if out, err := hosted.Metapilot(t.Context(), s, "upgrade", "resume", "all", "--policy", "-n", s.Namespace); err != nil {
		t.Fatalf("metapilot upgrade resume: %v: %s", err, out)
	}
	awaitUpgradeState(tc, "v1.36.3 Completed")
	s.Kubectl("wait", "--for=condition=Ready", "--timeout=1m", "tenantcluster/"+tc.Name, "upgradepolicy/all")
}

const noPreflightPolicy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-empty-data}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]}
  validations:
  - expression: "!has(object.spec.volumes) || !object.spec.volumes.exists(v, v.name == 'data' && has(v.emptyDir))"
    message: data needs a claim
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-empty-data}
spec:
  policyName: no-empty-data
  validationActions: [Deny]
  matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %s}}}`

const restrictedPodWithEmptyData = `{"spec": {"volumes": [{"name": "data", "emptyDir": {}}], "containers": [{
  "name": "trial", "image": "unused", "securityContext": {"runAsNonRoot": true, "allowPrivilegeEscalation": false,
  "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}}]}}`

// What the preflight of etcd's rollout would refuse blocks the upgrade before it starts, while it can still be withdrawn.
func TestUpgradeChecksWhatEtcdsRolloutNeeds(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "checked", "")
	tc.CreateMarker("before")
	member := tc.Pods(t.Context(), "etcd")[0].UID
	patch := func(spec string) {
		s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "-p", `{"spec":`+spec+`}`)
	}
	awaitBlocker := func(check, cause string) {
		tc.Eventually("the upgrade is blocked by "+check, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			out, err := tc.Field(ctx, `{.status.upgrade.phase} {.status.upgrade.blockedBy[?(@.name=="`+check+`")].message}`)
			return err == nil && strings.HasPrefix(out, "Preflight") && strings.Contains(out, cause), fmt.Sprint(out, err)
		})
	}

	// The quota has room for the preflight pod, and no more.
	s.Kubectl("create", "quota", "tight", "-n", tc.Home, "--hard=pods=5")
	patch(fmt.Sprintf(`{"etcd":{"version":%q},"upgrade":{"requireBackup":true}}`, component.NewestEtcdVersion))
	awaitBlocker("Backup", "requireBackup")
	tc.Eventually("the check pod has completed, and the inspection has run", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", "pods", "-n", tc.Home, "-l", "metapilot.io/upgrade-check", "-o", "jsonpath={.items[*].status.phase}")
		return err == nil && out == "Succeeded" && tc.Get("{.status.upgrade.checkedAt}") != "", fmt.Sprint(out, err)
	})
	if blockers := tc.Get("{.status.upgrade.blockedBy[*].name}"); blockers != "Backup" {
		t.Errorf("the upgrade is blocked by %s", blockers)
	}
	s.Kubectl("delete", "quota", "tight", "-n", tc.Home)

	// The check pod's own size is below this minimum, and the members' is not.
	tc.ApplyIn(tc.Home, `{apiVersion: v1, kind: LimitRange, metadata: {name: least}, spec: {limits: [{type: Container, min: {memory: 40Mi}}]}}`)
	patch(`{"etcd":{"extraArgs":[{"name":"auth-token","value":"unknown"}]}}`) // etcd parses it, and rejects it only when it starts.
	awaitBlocker("Flags", "auth")

	removePolicy := []string{"delete", "validatingadmissionpolicybinding,validatingadmissionpolicy", "no-empty-data", "--ignore-not-found"}
	t.Cleanup(func() { _, _ = s.TryKubectl(context.WithoutCancel(t.Context()), removePolicy...) })
	s.Apply(fmt.Sprintf(noPreflightPolicy, tc.Home))
	tc.Eventually("the policy is enforced", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		_, err := s.TryKubectl(ctx, "run", "trial", "-n", tc.Home, "--image=unused", "--dry-run=server", "--overrides="+restrictedPodWithEmptyData)
		return err != nil && strings.Contains(err.Error(), "data needs a claim"), fmt.Sprint(err)
	})
	patch(`{"etcd":{"extraArgs":null}}`)
	awaitBlocker("SurgePod", "data needs a claim")
	if tc.Pods(t.Context(), "etcd")[0].UID != member {
		t.Error("etcd was restarted by a blocked upgrade")
	}

	s.Kubectl(removePolicy...)
	patch(`{"upgrade":null}`)
	awaitUpgradeState(tc, component.DefaultVersion+" Completed")
	tc.AwaitMarker("before")
}

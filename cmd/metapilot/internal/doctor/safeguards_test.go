package doctor

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// setCondition replaces the conditions of the object fleet/a.
func (f fixture) setCondition(object client.Object, conditionType, status string) {
	object.SetNamespace("fleet")
	object.SetName("a")
	f.must(f.client.Status().Patch(f.Context(), object, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"status": {"conditions": [
  {"type": %q, "status": %q, "reason": "Test", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}}`, conditionType, status))))
}

func safeguards(f fixture) {
	f.expect("endpoints", Skip, "no running tenant")
	f.expect("network-policies", Skip, "has not probed fleet/a")
	f.setCondition(&v1alpha1.TenantCluster{}, v1alpha1.NetworkPolicyEnforcedCondition, "False")
	f.expect("network-policies", Warn, "fleet/a")
	f.setCondition(&v1alpha1.TenantCluster{}, v1alpha1.NetworkPolicyEnforcedCondition, "True")
	f.expect("network-policies", Pass, "1 tenant")

	f.expect("priority", Pass, "")
	f.apply(`{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: metapilot-control-plane}, value: 1000}`)
	f.expect("priority", Warn, "tenants can preempt cluster-scaler, master-operator")
}

func authors(f fixture) {
	f.expect("tenant-policy", Warn, "lacks enabled, strict, requireSecretLabel")
	for _, name := range []string{"tenants", "tenantclusters.strict", "status.strict"} {
		f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: %s.metapilot.io},
  spec: {policyName: %s, validationActions: [Deny]}}`, name, scopePolicy)
	}
	f.deploy(masterOperator, "", 2, "--require-secret-label=true")
	f.expect("tenant-policy", Pass, "")

	const secret = `{apiVersion: v1, kind: Secret, metadata: {namespace: %s, name: key}, data: {%s}}`
	f.apply(secret, "fleet", "key: YQ==")
	f.expect("backup-isolation", Warn, "fleet/key has a private key")
	f.apply(secret, "fleet", "recipient: YQ==")
	f.expect("backup-isolation", Pass, "1 Secret")
	f.apply(secret, "default", "recipient: YQ==")
	f.apply(`{apiVersion: metapilot.io/v1alpha1, kind: EtcdBackup, metadata: {namespace: default, name: b},
  spec: {clusterRef: {name: b}, storage: {s3: {bucket: backups}, encryptionSecretRef: {name: key}}}}`)
	f.expect("backup-isolation", Warn, "default/key and fleet/key have the same recipient")
}

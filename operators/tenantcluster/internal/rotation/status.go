package rotation

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Status adds the rotations to the status, and their conditions to the desired ones.
func Status(in Input, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	if credential.KeyringOf(in.Keys) == nil {
		s.Rotations = in.Tenant.Status.Rotations // Nothing is known until the keyring is back.
		return desired
	}
	for _, name := range v1alpha1.Credentials() {
		if status := statusOfRotation(in, name); status.Phase != "" {
			s.Rotations = append(s.Rotations, status)
		}
	}
	if in.Tenant.Spec.Encryption == nil && len(EncryptionOf(in.Keys).Keys) == 0 &&
		tenant.FindCondition(s.Conditions, v1alpha1.EncryptedAtRestCondition) == nil {
		return desired
	}
	return append(desired, encryptedAtRest(in))
}

func statusOfRotation(in Input, name v1alpha1.Credential) v1alpha1.RotationStatus {
	r, isEncryption := credential.KeyringOf(in.Keys).Rotation(name), name == v1alpha1.CredentialEncryptionKey
	s := v1alpha1.RotationStatus{Name: name, ID: r.ID, Phase: r.Phase, Since: new(tenant.TimeOf(r.Since))}
	pending := func(message string) v1alpha1.RotationStatus {
		id := in.Tenant.RotationRequest(name).ID
		return v1alpha1.RotationStatus{Name: name, ID: id, Phase: v1alpha1.RotationPending, Message: message}
	}
	switch {
	case r.Running():
		s.Message = cmp.Or(phaseBlocker(in, name), "entering the next phase")
	case isEncryption && encryptionChanges(in):
		return pending(cmp.Or(cannotStartEncryption(in), "starting"))
	case isEncryption && isRequested(in, name):
		return pending("there is no key to rotate, because spec.encryption is not set")
	case isRequested(in, name):
		return pending(cmp.Or(cannotStartRotation(in), "starting"))
	}
	return s
}

func encryptedAtRest(in Input) metav1.Condition {
	const condition = v1alpha1.EncryptedAtRestCondition
	e, wanted := EncryptionOf(in.Keys), encryptedResources(in.Tenant)
	if wanted == nil {
		return tenant.ConditionFalse(condition, v1alpha1.EncryptionDisabledReason, "spec.encryption is not set")
	}
	remaining := slices.DeleteFunc(slices.Clone(wanted), func(resource string) bool {
		return !e.Restored && slices.Contains(e.Current.Resources, resource) && slices.Contains(e.Next.Resources, resource)
	})
	if len(remaining) > 0 {
		return tenant.ConditionFalse(condition, v1alpha1.EncryptingReason,
			"some "+strings.Join(remaining, ", ")+" may be stored in clear until they are rewritten; see status.rotations")
	}
	message := "encrypted in etcd: " + strings.Join(wanted, ", ")
	unserved := slices.DeleteFunc(slices.Clone(e.Unserved), func(r string) bool { return !slices.Contains(wanted, r) })
	if len(unserved) > 0 {
		message += "; the tenant did not serve " + strings.Join(unserved, ", ") + " when objects were last rewritten, " +
			"so check the spelling and the API group"
	}
	return tenant.ConditionTrue(condition, v1alpha1.EncryptedAtRestReason, message)
}

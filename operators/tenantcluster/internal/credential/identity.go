package credential

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Sources of a Copy.
const (
	// SourceKept is the temporary copies that the operator makes of Secrets which a user is deleting.
	SourceKept = "kept"
	// SourceBundle is the credentials bundle in the tenant's namespace.
	SourceBundle = "bundle"
	// SourceRestored is the bundle that an EtcdRestore has handed over.
	SourceRestored = "restored"
	// SourceKeyring is the keyring, which has the old and the new CA or key during a rotation.
	SourceKeyring = "keyring"
)

// Copy is one source from which lost CAs and signing keys can be restored.
type Copy struct {
	Source string
	// Namespace is the namespace that the copies were taken from; "" if that was a tenant with another name or fleet.
	Namespace string
	// Digests has an entry for every valid copy, by Secret name.
	Digests map[string]string
	// DedicatedEtcds are those that the tenant had when the copies were taken.
	DedicatedEtcds []v1alpha1.DedicatedEtcd
	// Fault is why the source cannot be read.
	Fault string
}

// Record is what the operator stores in the TenantCluster, in one write.
type Record struct {
	Identity *v1alpha1.TenantIdentity
	// Regenerate is what remains of RegenerateCredentialsAnnotation; "" removes it.
	Regenerate string
}

// changedFault marks a valid CA or signing key that is not the recorded one.
const changedFault = "it is not the one that spec.identity records"

// AuthorityNames are the names of the Secrets with the CAs and the signing key.
func AuthorityNames() []string {
	return []string{CA, FrontProxyCA, EtcdClientCA, EtcdPeerCA, ServiceAccount}
}

// protectedNames lists the Secrets whose digests spec.identity records, and that are never replaced silently. The
// keyring comes first, because a rotation in it can explain why the other Secrets have changed.
func protectedNames(in Input) []string {
	if expectsKeyring(in) {
		return append([]string{v1alpha1.KeyringSecret}, AuthorityNames()...)
	}
	return AuthorityNames()
}

// matchesIdentity reports whether a CA or key with this digest is the recorded one, or has replaced it in a rotation.
func matchesIdentity(in Input, name, digest string) bool {
	recorded := tenant.RecordedDigests(in.Tenant)[name]
	return digest == recorded || RotationOf(in, name).Replaces(recorded, digest)
}

// ToRegenerate lists the CAs and keys that the user allows to be replaced.
func ToRegenerate(t *v1alpha1.TenantCluster) []string {
	listed := strings.FieldsFunc(t.Annotations[v1alpha1.RegenerateCredentialsAnnotation], func(r rune) bool {
		return r == ',' || r == ' '
	})
	return slices.DeleteFunc(append(AuthorityNames(), v1alpha1.KeyringSecret), func(name string) bool {
		return !slices.Contains(listed, name)
	})
}

// WithoutChanged marks the CAs and keys that contradict the identity as invalid, so that nothing is signed
// or rolled out with them.
func WithoutChanged(in Input) map[string]Credential {
	recorded, allowed := tenant.RecordedDigests(in.Tenant), ToRegenerate(in.Tenant)
	in.Credentials = maps.Clone(in.Credentials)
	for _, name := range protectedNames(in) {
		changed := Usable(in, name) && recorded[name] != "" && !matchesIdentity(in, name, in.Credentials[name].Digest)
		if changed && !slices.Contains(allowed, name) {
			in.Credentials[name] = Credential{Fault: changedFault}
		}
	}
	return in.Credentials
}

// Usable reports whether a credential exists and is valid.
func Usable(in Input, name string) bool {
	c, exists := in.Credentials[name]
	return exists && c.Fault == ""
}

// Complete reports whether all CAs and keys are usable.
func Complete(in Input) bool {
	return !slices.ContainsFunc(protectedNames(in), func(name string) bool { return !Usable(in, name) })
}

// Identity is the tenant's identity without that of its etcd; nil before it is initialized.
func Identity(in Input) *v1alpha1.TenantIdentity {
	if !in.Initialized {
		return nil
	}
	digests := tenant.RecordedDigests(in.Tenant)
	for _, name := range protectedNames(in) {
		if Usable(in, name) {
			digests[name] = in.Credentials[name].Digest
		}
	}
	current := &v1alpha1.TenantIdentity{Namespace: tenant.Namespace(in.Tenant), Credentials: digests}
	for _, dedicated := range in.Tenant.Status.DedicatedEtcds {
		current.DedicatedEtcds = append(current.DedicatedEtcds, dedicated.DedicatedEtcd)
	}
	return current
}

// NextRecord returns the update that stores current in spec.identity; nil if no update is needed.
func NextRecord(in Input, current *v1alpha1.TenantIdentity) *Record {
	t := in.Tenant
	if current == nil {
		return nil
	}
	if s := t.Spec.Identity; s != nil && s.Namespace == current.Namespace && maps.Equal(s.Credentials, current.Credentials) &&
		reflect.DeepEqual(s.Etcd, current.Etcd) && slices.Equal(s.DedicatedEtcds, current.DedicatedEtcds) {
		return nil
	}
	recorded := tenant.RecordedDigests(t)
	pending := slices.DeleteFunc(ToRegenerate(t), func(name string) bool {
		return current.Credentials[name] != recorded[name]
	})
	return &Record{Identity: current, Regenerate: strings.Join(pending, ",")}
}

// sourceOf returns the copy from which a missing CA or signing key is restored, or "" if it is generated. It returns
// false if neither is possible.
func sourceOf(in Input, name string) (source string, possible bool) {
	if RotationOf(in, name).Overlaps() {
		return SourceKeyring, true
	}
	if slices.Contains(ToRegenerate(in.Tenant), name) {
		return "", true
	}
	recorded := tenant.RecordedDigests(in.Tenant)[name]
	for _, c := range in.Copies {
		digest := c.Digests[name]
		if digest != "" && (matchesIdentity(in, name, digest) || recorded == "" && c.Namespace == tenant.Namespace(in.Tenant)) {
			return c.Source, true
		}
	}
	// There is no copy. Generating is safe only for a new tenant, a first keyring, or a clone's own CAs and keys.
	return "", !in.Initialized || recorded == "" && (name == v1alpha1.KeyringSecret || isNewClone(in))
}

// IsCloneSource reports whether a restored copy has no CA. A clone takes only its encryption keys, and gets new CAs.
func IsCloneSource(c Copy) bool {
	return c.Source == SourceRestored && c.Fault == "" && c.Digests[CA] == ""
}

func isNewClone(in Input) bool {
	return tenant.AwaitsFirstRestore(in.Tenant) && slices.ContainsFunc(in.Copies, IsCloneSource)
}

// Lost lists the missing CAs and keys that can be neither restored nor generated.
func Lost(in Input) []string {
	return slices.DeleteFunc(protectedNames(in), func(name string) bool {
		_, exists := in.Credentials[name]
		_, possible := sourceOf(in, name)
		return exists || possible
	})
}

// RestoredCopy returns the copy that an EtcdRestore has handed over.
func RestoredCopy(in Input) (Copy, bool) {
	return tenant.Find(in.Copies, func(c Copy) bool { return c.Source == SourceRestored })
}

// CanDiscardRestored reports whether an EtcdRestore has handed over credentials that this plan leaves no need for.
func CanDiscardRestored(in Input) bool {
	_, exists := RestoredCopy(in)
	return exists && Fault(in) == tenant.Fault{}
}

// Fault explains a CA or signing key that is lost, changed or invalid. Only a user can decide to give up
// everything that depends on it.
func Fault(in Input) tenant.Fault {
	t := in.Tenant
	if lost := Lost(in); len(lost) > 0 {
		if restored, exists := RestoredCopy(in); exists {
			return RejectedFault(t, cmp.Or(restored.Fault, "they do not have this tenant's "+strings.Join(lost, ", ")))
		}
		return tenant.Stall(v1alpha1.CredentialsLostReason, fmt.Sprintf(
			"namespace %s lacks the Secrets %s, and an initialized tenant gets no new CAs or keys by itself; restore "+
				"the Secrets, or create an EtcdRestore from an encrypted backup with spec.backup.credentialsOnly; or %s",
			tenant.Namespace(t), strings.Join(lost, ", "), RegenerateRemedy(t, lost)))
	}
	for _, name := range protectedNames(in) {
		switch why := in.Credentials[name].Fault; why {
		case "": // The credential is not invalid.
		case changedFault:
			return tenant.Stall(v1alpha1.CredentialsChangedReason, fmt.Sprintf(
				"Secret %s in %s has changed: %s; save it, and delete it to have the recorded one restored from its copy or a backup, "+
					"or accept it with the annotation %s=%s on the TenantCluster",
				name, tenant.Namespace(t), why, v1alpha1.RegenerateCredentialsAnnotation, name))
		default:
			return tenant.Stall("AuthorityBroken", fmt.Sprintf(
				"Secret %s in %s is invalid (%s); save it, and delete it to have it restored from its copy or a backup",
				name, tenant.Namespace(t), why))
		}
	}
	return tenant.Fault{}
}

// RejectedFault reports why the credentials that an EtcdRestore has handed over are not used.
func RejectedFault(t *v1alpha1.TenantCluster, why string) tenant.Fault {
	return tenant.Stall(v1alpha1.RestoredCredentialsRejectedReason, fmt.Sprintf(
		"the credentials in Secret %s are rejected: %s; delete the Secret and restore from this tenant's own backup",
		v1alpha1.RestoredCredentialsSecret(t.Name), why))
}

// RegenerateRemedy says how to get new CAs and keys, and what that loses.
func RegenerateRemedy(t *v1alpha1.TenantCluster, names []string) string {
	loss := "invalidates all that the old ones signed"
	if slices.Contains(names, v1alpha1.KeyringSecret) {
		loss += " and leaves encrypted objects unreadable for good"
	}
	return fmt.Sprintf("generate new ones, which %s, with "+
		"\"kubectl annotate --overwrite tenantcluster %s --namespace %s %s=%s\"",
		loss, t.Name, t.Namespace, v1alpha1.RegenerateCredentialsAnnotation, strings.Join(names, ","))
}

// Condition returns CertificatesAvailable, given what is about to be issued.
func Condition(in Input, issue []Request) metav1.Condition {
	var lacking, renewed []string
	for _, r := range issue {
		if r.Renewal {
			renewed = append(renewed, r.Name)
		} else {
			lacking = append(lacking, r.Name)
		}
	}
	switch lost := Lost(in); {
	case len(lost) > 0:
		return tenant.ConditionFalse(v1alpha1.CertificatesAvailableCondition, v1alpha1.CredentialsLostReason,
			"missing CAs and keys: "+strings.Join(lost, ", "))
	case len(lacking) > 0:
		return tenant.ConditionFalse(v1alpha1.CertificatesAvailableCondition, "Issuing", "issuing certificates: "+strings.Join(lacking, ", "))
	case len(renewed) > 0:
		return tenant.ConditionTrue(v1alpha1.CertificatesAvailableCondition, "Renewing", "renewing certificates: "+strings.Join(renewed, ", "))
	}
	return tenant.ConditionTrue(v1alpha1.CertificatesAvailableCondition, "Issued", "all certificates are valid")
}

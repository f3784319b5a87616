package plan

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Sources of a CredentialCopy.
const (
	// SourceKept are the copies of Secrets that a user has just deleted.
	SourceKept = "kept"
	// SourceBundle is the credentials bundle in the tenant's namespace.
	SourceBundle = "bundle"
	// SourceRestored is the bundle that an EtcdRestore has handed over.
	SourceRestored = "restored"
	// SourceKeyring is the generation that has to sign in the current phase of a rotation.
	SourceKeyring = "keyring"
)

// CredentialCopy describes copies of CAs and signing keys.
type CredentialCopy struct {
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

// protectedNames are the Secrets that the identity records, and that are never replaced silently. The keyring comes
// first, because it explains changes of the others.
func protectedNames(in credentialInput) []string {
	if expectsKeyring(in) {
		return append([]string{v1alpha1.KeyringSecret}, AuthorityNames()...)
	}
	return AuthorityNames()
}

// matchesIdentity reports whether a CA or key with this digest is the recorded one, or has replaced it in a rotation.
func matchesIdentity(in credentialInput, name, digest string) bool {
	recorded := recordedDigests(in.Tenant)[name]
	return digest == recorded || rotationOf(in, name).Replaces(recorded, digest)
}

// HasHadData reports whether the TenantCluster itself shows that the tenant must never start empty.
func HasHadData(t *v1alpha1.TenantCluster) bool {
	return t.Spec.Identity != nil || t.Status.Identity != nil || t.Status.Etcd.Identity != nil ||
		t.Status.Initialization.ControlPlaneInitialized || t.Spec.InitialData == v1alpha1.InitialDataRestore ||
		Namespace(t) != derivedNamespace(t)
}

// awaitsFirstRestore reports whether the tenant was created to be restored, and has not served yet.
func awaitsFirstRestore(t *v1alpha1.TenantCluster) bool {
	return t.Spec.InitialData == v1alpha1.InitialDataRestore && !t.Status.Initialization.ControlPlaneInitialized
}

// recordedDigests returns a new map with the recorded digests. The spec is written first, so it wins.
func recordedDigests(t *v1alpha1.TenantCluster) map[string]string {
	digests := map[string]string{}
	for _, identity := range []*v1alpha1.TenantIdentity{t.Status.Identity, t.Spec.Identity} {
		if identity != nil && identity.Namespace == Namespace(t) {
			maps.Copy(digests, identity.Credentials)
		}
	}
	return digests
}

// toRegenerate lists the CAs and keys that the user allows to be replaced.
func toRegenerate(t *v1alpha1.TenantCluster) []string {
	listed := strings.FieldsFunc(t.Annotations[v1alpha1.RegenerateCredentialsAnnotation], func(r rune) bool {
		return r == ',' || r == ' '
	})
	return slices.DeleteFunc(append(AuthorityNames(), v1alpha1.KeyringSecret), func(name string) bool {
		return !slices.Contains(listed, name)
	})
}

// withoutChangedCredentials marks the CAs and keys that contradict the identity as invalid, so that nothing is signed
// or rolled out with them.
func withoutChangedCredentials(in credentialInput) map[string]Credential {
	recorded, allowed := recordedDigests(in.Tenant), toRegenerate(in.Tenant)
	in.Credentials = maps.Clone(in.Credentials)
	for _, name := range protectedNames(in) {
		changed := usable(in, name) && recorded[name] != "" && !matchesIdentity(in, name, in.Credentials[name].Digest)
		if changed && !slices.Contains(allowed, name) {
			in.Credentials[name] = Credential{Fault: changedFault}
		}
	}
	return in.Credentials
}

func usable(in credentialInput, name string) bool {
	c, exists := in.Credentials[name]
	return exists && c.Fault == ""
}

func credentialsComplete(in credentialInput) bool {
	return !slices.ContainsFunc(protectedNames(in), func(name string) bool { return !usable(in, name) })
}

// identity is the tenant's identity without that of its etcd; nil before it is initialized.
func identity(in credentialInput) *v1alpha1.TenantIdentity {
	if !in.Initialized {
		return nil
	}
	digests := recordedDigests(in.Tenant)
	for _, name := range protectedNames(in) {
		if usable(in, name) {
			digests[name] = in.Credentials[name].Digest
		}
	}
	current := &v1alpha1.TenantIdentity{Namespace: Namespace(in.Tenant), Credentials: digests}
	for _, dedicated := range in.Tenant.Status.DedicatedEtcds {
		current.DedicatedEtcds = append(current.DedicatedEtcds, dedicated.DedicatedEtcd)
	}
	return current
}

// record returns nil if the spec has the current identity.
func record(in credentialInput, current *v1alpha1.TenantIdentity) *Record {
	t := in.Tenant
	if current == nil {
		return nil
	}
	if s := t.Spec.Identity; s != nil && s.Namespace == current.Namespace && maps.Equal(s.Credentials, current.Credentials) &&
		reflect.DeepEqual(s.Etcd, current.Etcd) && slices.Equal(s.DedicatedEtcds, current.DedicatedEtcds) {
		return nil
	}
	recorded := recordedDigests(t)
	pending := slices.DeleteFunc(toRegenerate(t), func(name string) bool {
		return current.Credentials[name] != recorded[name]
	})
	return &Record{Identity: current, Regenerate: strings.Join(pending, ",")}
}

// sourceOf returns the copy from which a missing CA or signing key is restored, or "" if it is generated. It returns
// false if neither is possible.
func sourceOf(in credentialInput, name string) (source string, possible bool) {
	if rotationOf(in, name).Overlaps() {
		return SourceKeyring, true
	}
	if slices.Contains(toRegenerate(in.Tenant), name) {
		return "", true
	}
	recorded := recordedDigests(in.Tenant)[name]
	for _, c := range in.Copies {
		digest := c.Digests[name]
		if digest != "" && (matchesIdentity(in, name, digest) || recorded == "" && c.Namespace == Namespace(in.Tenant)) {
			return c.Source, true
		}
	}
	return "", !in.Initialized || name == v1alpha1.KeyringSecret && recorded == ""
}

// lostCredentials lists the missing CAs and keys that can be neither restored nor generated.
func lostCredentials(in credentialInput) []string {
	return slices.DeleteFunc(protectedNames(in), func(name string) bool {
		_, exists := in.Credentials[name]
		_, possible := sourceOf(in, name)
		return exists || possible
	})
}

func restoredCopy(in credentialInput) (CredentialCopy, bool) {
	if i := slices.IndexFunc(in.Copies, func(c CredentialCopy) bool { return c.Source == SourceRestored }); i >= 0 {
		return in.Copies[i], true
	}
	return CredentialCopy{}, false
}

// restoredIsSpent reports whether restored credentials exist, and nothing will need them after this plan.
func restoredIsSpent(in credentialInput) bool {
	_, exists := restoredCopy(in)
	return exists && credentialsFault(in) == fault{}
}

// credentialsFault explains a CA or signing key that is lost, changed or invalid. Only a user can decide to give up
// everything that depends on it.
func credentialsFault(in credentialInput) fault {
	t := in.Tenant
	if lost := lostCredentials(in); len(lost) > 0 {
		if restored, exists := restoredCopy(in); exists {
			return rejectedFault(t, cmp.Or(restored.Fault, "they do not have this tenant's "+strings.Join(lost, ", ")))
		}
		return stallWith(v1alpha1.CredentialsLostReason, fmt.Sprintf(
			"namespace %s lacks the Secrets %s, and an initialized tenant gets no new CAs or keys by itself; restore "+
				"the Secrets, or create an EtcdRestore from an encrypted backup with spec.backup.credentialsOnly; or %s",
			Namespace(t), strings.Join(lost, ", "), regenerateRemedy(t, lost)))
	}
	for _, name := range protectedNames(in) {
		switch why := in.Credentials[name].Fault; why {
		case "":
		case changedFault:
			return stallWith(v1alpha1.CredentialsChangedReason, fmt.Sprintf(
				"Secret %s in %s has changed: %s; delete it to have the recorded one restored from its copy or a backup, "+
					"or accept it with the annotation %s=%s on the TenantCluster",
				name, Namespace(t), why, v1alpha1.RegenerateCredentialsAnnotation, name))
		default:
			return stallWith("AuthorityBroken", fmt.Sprintf(
				"Secret %s in %s is invalid (%s); delete it to have it restored from its copy or a backup",
				name, Namespace(t), why))
		}
	}
	return fault{}
}

func rejectedFault(t *v1alpha1.TenantCluster, why string) fault {
	return stallWith(v1alpha1.RestoredCredentialsRejectedReason, fmt.Sprintf(
		"the credentials in Secret %s are rejected: %s; delete the Secret and restore from this tenant's own backup",
		v1alpha1.RestoredCredentialsSecret(t.Name), why))
}

func regenerateRemedy(t *v1alpha1.TenantCluster, names []string) string {
	loss := "invalidates all that the old ones signed"
	if slices.Contains(names, v1alpha1.KeyringSecret) {
		loss += " and leaves encrypted objects unreadable for good"
	}
	return fmt.Sprintf("generate new ones, which %s, with "+
		"\"kubectl annotate --overwrite tenantcluster %s --namespace %s %s=%s\"",
		loss, t.Name, t.Namespace, v1alpha1.RegenerateCredentialsAnnotation, strings.Join(names, ","))
}

package plan

import (
	"maps"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	// RotationAnnotationPrefix and the name of a CA or key form the annotation that shows which generations of
	// it a pod was started with.
	RotationAnnotationPrefix = "rotation.metapilot.io/"
	// MountedLabel marks the Secrets that are derived from the keyring, a CA or the signing key for pods.
	MountedLabel = "metapilot.io/derived-from-keyring"

	encryptionVolume = "encryption-config"
	encryptionFile   = "config.json"
	publicKeysFile   = "sa.pub"
)

// credentialsOfComponent lists the CAs and keys that a component reads only at startup, or has certificates from.
func credentialsOfComponent(component string) []string {
	switch {
	case strings.HasPrefix(component, Etcd):
		return []string{EtcdClientCA, EtcdPeerCA}
	case component == APIServer:
		return []string{CA, FrontProxyCA, EtcdClientCA, ServiceAccount, string(v1alpha1.CredentialEncryptionKey)}
	case component == ControllerManager:
		return []string{CA, ServiceAccount}
	case component == Scheduler:
		return []string{CA}
	}
	return nil
}

// rotationMark is the value of a pod's annotation for a CA or key; "" if there is to be none.
func rotationMark(in credentialInput, name string) string {
	if name == string(v1alpha1.CredentialEncryptionKey) {
		if s := mountedSecrets(in, true)[encryptionVolume]; s != nil {
			return s.Name
		}
		return ""
	}
	switch r := rotationOf(in, name); {
	case r.Newest() == "":
		return ""
	case r.Phase == v1alpha1.RotationPreparing:
		return r.Newest() + "-trusted"
	case r.Overlaps():
		return r.Newest() + "-signing"
	default:
		return r.Newest()
	}
}

// markRotations annotates a pod template, so that each phase of a rotation replaces its pods.
func markRotations(in credentialInput, component string, t *corev1.PodTemplateSpec) {
	for _, name := range credentialsOfComponent(component) {
		if mark := rotationMark(in, name); mark != "" {
			metav1.SetMetaDataAnnotation(&t.ObjectMeta, RotationAnnotationPrefix+name, mark)
		}
	}
}

// awaitsRotatedLeaves reports whether a pod that started now could mount certificates of the previous phase.
func awaitsRotatedLeaves(in credentialInput) bool {
	return lacksKeyring(in) || slices.ContainsFunc(outdatedCredentials(in), func(r Request) bool {
		return !r.Beside && r.Name != Admin
	})
}

// outdatedCredentials lists the CAs, keys and certificates that do not match the phase of their rotation yet.
func outdatedCredentials(in credentialInput) []Request {
	if keyringOf(in) == nil {
		return nil
	}
	return slices.DeleteFunc(credentials(in), func(r Request) bool {
		if r.Kind != Leaf {
			return !wrongSigner(in, r.Name)
		}
		return !rotationOf(in, r.Signer).Running() || usable(in, r.Name)
	})
}

// awaitsKeys reports whether a component's new pods would lack a key or a certificate.
func awaitsKeys(in credentialInput, component string, hasAPIServer bool) bool {
	awaitsFirstKey := component == APIServer && !hasAPIServer && in.Tenant.Spec.Encryption != nil && len(encryptionOf(in).Keys) == 0
	return awaitsFirstKey || awaitsRotatedLeaves(in)
}

// mountedSecrets returns, by volume, the Secrets with the keys that pods mount. They are named after their content:
// a kubelet stops watching an immutable Secret, and would give a new pod the old content of one that was replaced.
// Without always, as in earlier releases, that applies to a CA or key only once it has been rotated.
func mountedSecrets(in credentialInput, always bool) map[string]*corev1.Secret {
	all := map[string]*corev1.Secret{}
	add := func(volume string, distinguishing []byte, data map[string][]byte) {
		s := &corev1.Secret{
			TypeMeta: typeMeta("v1", "Secret"), ObjectMeta: meta(in.Tenant, volume+"-"+keyring.Digest(distinguishing), ""),
			Type: corev1.SecretTypeOpaque, Immutable: new(true), Data: data,
		}
		s.Labels[MountedLabel], all[volume] = "true", s
	}
	byContent := func(name string) bool {
		return usable(in, name) && len(in.Signers[name]) > 0 && (always || rotationOf(in, name).Newest() != "")
	}
	if data := in.Signers[CA]; byContent(CA) {
		add(CA, data[corev1.TLSCertKey], data)
	}
	if r := rotationOf(in, ServiceAccount); byContent(ServiceAccount) {
		data := maps.Clone(in.Signers[ServiceAccount])
		data[publicKeysFile] = r.Trust(data[publicKeysFile])
		add(ServiceAccount, data[publicKeysFile], data)
	}
	if config := keyringOf(in).EncryptionConfiguration(); config != nil {
		add(encryptionVolume, config, map[string][]byte{encryptionFile: config})
	}
	return all
}

// encryptionFlags adds to the flags of an API server.
func encryptionFlags(in credentialInput, f flags) {
	if len(encryptionOf(in).Affected()) > 0 {
		f[encryptionFlag] = path.Join(pkiFolder, encryptionVolume, encryptionFile)
	}
}

// addRotationsToPod annotates a template, and gives it the Secrets of mountedSecrets.
func addRotationsToPod(in credentialInput, component string, always bool, t *corev1.PodTemplateSpec) {
	if lacksKeyring(in) {
		return
	}
	markRotations(in, component, t)
	mounted := mountedSecrets(in, always)
	if component == APIServer && mounted[encryptionVolume] != nil {
		t.Spec.Volumes = append(t.Spec.Volumes, podspec.SecretVolume(encryptionVolume, encryptionVolume))
		c := &t.Spec.Containers[0]
		c.VolumeMounts = append(c.VolumeMounts,
			corev1.VolumeMount{Name: encryptionVolume, MountPath: path.Join(pkiFolder, encryptionVolume), ReadOnly: true})
	}
	for _, volume := range t.Spec.Volumes {
		if s := mounted[volume.Name]; s != nil && volume.Secret != nil {
			volume.Secret.SecretName = s.Name
		}
	}
}

// rotationObjects keeps the Secrets that pods mount, and deletes those that no pod can need again.
func rotationObjects(in rotationInput) (wanted, unwanted []metav1.Object) {
	if lacksKeyring(in.Keys) {
		return nil, nil
	}
	mounted, inUse := mountedSecrets(in.Keys, true), map[string]bool{}
	for _, volume := range sortedKeys(mounted) {
		wanted, inUse[mounted[volume].Name] = append(wanted, mounted[volume]), true
	}
	if !credentialsComplete(in.Keys) || awaitedPods(in) != "" {
		return wanted, nil
	}
	for _, pod := range in.State.Pods {
		for _, name := range pod.Secrets {
			inUse[name] = true
		}
	}
	for _, name := range in.State.Mounted {
		if !inUse[name] {
			unwanted = append(unwanted, &corev1.Secret{TypeMeta: typeMeta("v1", "Secret"), ObjectMeta: meta(in.Tenant, name, "")})
		}
	}
	return wanted, unwanted
}

package plan

import (
	"maps"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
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
func rotationMark(o Observed, name string) string {
	if name == string(v1alpha1.CredentialEncryptionKey) {
		if s := mountedSecrets(o, latestRevision)[encryptionVolume]; s != nil {
			return s.Name
		}
		return ""
	}
	switch r := rotationOf(o, name); {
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
func markRotations(o Observed, component string, t *corev1.PodTemplateSpec) {
	for _, name := range credentialsOfComponent(component) {
		if mark := rotationMark(o, name); mark != "" {
			metav1.SetMetaDataAnnotation(&t.ObjectMeta, RotationAnnotationPrefix+name, mark)
		}
	}
}

// awaitsRotatedLeaves reports whether a pod that started now could mount certificates of the previous phase.
func awaitsRotatedLeaves(o Observed) bool {
	return lacksKeyring(o) || slices.ContainsFunc(outdatedCredentials(o), func(r Request) bool {
		return !r.Beside && r.Name != Admin
	})
}

// outdatedCredentials lists the CAs, keys and certificates that do not match the phase of their rotation yet.
func outdatedCredentials(o Observed) []Request {
	if keyringOf(o) == nil {
		return nil
	}
	return slices.DeleteFunc(credentials(o), func(r Request) bool {
		if r.Kind != Leaf {
			return !wrongSigner(o, r.Name)
		}
		return !rotationOf(o, r.Signer).Running() || usable(o, r.Name)
	})
}

func holdForRotation(o Observed, _ Config, component string) (bool, fault) {
	awaitsFirstKey := component == APIServer && hasNoAPIServer(o) && o.Tenant.Spec.Encryption != nil &&
		len(encryptionOf(o).Keys) == 0
	return awaitsFirstKey || awaitsRotatedLeaves(o), fault{}
}

// mountedSecrets returns, by volume, the Secrets with the keys that pods mount. They are named after their content:
// a kubelet stops watching an immutable Secret, and would give a new pod the old content of one that was replaced.
func mountedSecrets(o Observed, at revision) map[string]*corev1.Secret {
	all := map[string]*corev1.Secret{}
	add := func(volume string, distinguishing []byte, data map[string][]byte) {
		s := &corev1.Secret{
			TypeMeta: typeMeta("v1", "Secret"), ObjectMeta: meta(o.Tenant, volume+"-"+keyring.Digest(distinguishing), ""),
			Type: corev1.SecretTypeOpaque, Immutable: new(true), Data: data,
		}
		s.Labels[MountedLabel], all[volume] = "true", s
	}
	byContent := func(name string) bool {
		return usable(o, name) && len(o.Rotation.Signers[name]) > 0 && (at >= revisionIntegrity || rotationOf(o, name).Newest() != "")
	}
	if data := o.Rotation.Signers[CA]; byContent(CA) {
		add(CA, data[corev1.TLSCertKey], data)
	}
	if r := rotationOf(o, ServiceAccount); byContent(ServiceAccount) {
		data := maps.Clone(o.Rotation.Signers[ServiceAccount])
		data[publicKeysFile] = r.Trust(data[publicKeysFile])
		add(ServiceAccount, data[publicKeysFile], data)
	}
	if config := keyringOf(o).EncryptionConfiguration(); config != nil {
		add(encryptionVolume, config, map[string][]byte{encryptionFile: config})
	}
	return all
}

func encryptionFlags(o Observed, component string, f flags) {
	if component == APIServer && len(encryptionOf(o).Affected()) > 0 {
		f[encryptionFlag] = path.Join(pkiFolder, encryptionVolume, encryptionFile)
	}
}

func addRotationsToPod(o Observed, _ Config, component string, r revision, t *corev1.PodTemplateSpec) error {
	if lacksKeyring(o) {
		return nil
	}
	markRotations(o, component, t)
	mounted := mountedSecrets(o, r)
	if component == APIServer && mounted[encryptionVolume] != nil {
		t.Spec.Volumes = append(t.Spec.Volumes, corev1.Volume{Name: encryptionVolume, VolumeSource: corev1.VolumeSource{
			Secret: &corev1.SecretVolumeSource{SecretName: encryptionVolume, DefaultMode: new(int32(0o440))},
		}})
		c := &t.Spec.Containers[0]
		c.VolumeMounts = append(c.VolumeMounts,
			corev1.VolumeMount{Name: encryptionVolume, MountPath: path.Join(pkiFolder, encryptionVolume), ReadOnly: true})
	}
	for _, volume := range t.Spec.Volumes {
		if s := mounted[volume.Name]; s != nil && volume.Secret != nil {
			volume.Secret.SecretName = s.Name
		}
	}
	return nil
}

// rotationObjects keeps the Secrets that pods mount, and deletes those that no pod can need again.
func rotationObjects(o Observed, _ Config) (wanted, unwanted []metav1.Object) {
	if lacksKeyring(o) {
		return nil, nil
	}
	mounted, inUse := mountedSecrets(o, latestRevision), map[string]bool{}
	for _, volume := range sortedKeys(mounted) {
		wanted, inUse[mounted[volume].Name] = append(wanted, mounted[volume]), true
	}
	if !credentialsComplete(o) || awaitedPods(o) != "" {
		return wanted, nil
	}
	for _, pod := range o.Rotation.Pods {
		for _, name := range pod.Secrets {
			inUse[name] = true
		}
	}
	for _, name := range o.Rotation.Mounted {
		if !inUse[name] {
			unwanted = append(unwanted, &corev1.Secret{TypeMeta: typeMeta("v1", "Secret"), ObjectMeta: meta(o.Tenant, name, "")})
		}
	}
	return wanted, unwanted
}

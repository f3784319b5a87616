package rotation

import (
	"maps"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	// RotationAnnotationPrefix and the name of a CA or key form the annotation that shows which generations of
	// it a pod was started with.
	RotationAnnotationPrefix = "rotation.metapilot.io/"
	// MountedLabel marks the immutable copies of keys and CAs that pods mount.
	MountedLabel = "metapilot.io/derived-from-keyring"

	encryptionVolume = "encryption-config"
	encryptionFile   = "config.json"
	// PublicKeysFile has the keys that verify service account tokens.
	PublicKeysFile = "sa.pub"
)

// credentialsOfComponent lists the CAs and keys that a component reads only at startup, or has certificates from.
func credentialsOfComponent(component string) []string {
	switch {
	case strings.HasPrefix(component, tenant.Etcd):
		return []string{credential.EtcdClientCA, credential.EtcdPeerCA}
	case component == tenant.APIServer:
		return []string{credential.CA, credential.FrontProxyCA, credential.EtcdClientCA, credential.ServiceAccount, string(v1alpha1.CredentialEncryptionKey)}
	case component == tenant.ControllerManager:
		return []string{credential.CA, credential.ServiceAccount}
	case component == tenant.Scheduler, auxiliary.IsExtra(component):
		return []string{credential.CA}
	}
	return nil
}

// annotationValue is the value of a pod's annotation for a CA or key; "" if no annotation is needed.
func annotationValue(in credential.Input, name string) string {
	if name == string(v1alpha1.CredentialEncryptionKey) {
		if s := mountedSecrets(in, true)[encryptionVolume]; s != nil {
			return s.Name
		}
		return ""
	}
	switch r := credential.RotationOf(in, name); {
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

// outdatedCredentials lists the CAs, keys and certificates that do not match the phase of their rotation yet.
func outdatedCredentials(in credential.Input) []credential.Request {
	if credential.KeyringOf(in) == nil {
		return nil
	}
	return slices.DeleteFunc(credential.Requests(in), func(r credential.Request) bool {
		if r.Kind != credential.Leaf {
			return !credential.WrongSigner(in, r.Name)
		}
		return !credential.RotationOf(in, r.Signer).Running() || credential.Usable(in, r.Name)
	})
}

// AwaitsKeys reports whether a component's new pods would lack a key, or could mount certificates of the previous phase.
func AwaitsKeys(in credential.Input, component string, hasAPIServer bool) bool {
	awaitsFirstKey := component == tenant.APIServer && !hasAPIServer && in.Tenant.Spec.Encryption != nil && len(EncryptionOf(in).Keys) == 0
	return awaitsFirstKey || credential.LacksKeyring(in) || slices.ContainsFunc(outdatedCredentials(in), func(r credential.Request) bool {
		return !r.Beside && r.Name != credential.Admin // Beside marks a certificate that no pod mounts.
	})
}

// mountedSecrets returns, by volume, the Secrets with the keys that pods mount. They are named after their content: a
// kubelet stops watching an immutable Secret, and would give a new pod the old content of one that was replaced. If
// hashAllNames is false (before render.RevisionIntegrity), a CA or key gets such a Secret only once it has been rotated.
func mountedSecrets(in credential.Input, hashAllNames bool) map[string]*corev1.Secret {
	all := map[string]*corev1.Secret{}
	add := func(volume string, hashInput []byte, data map[string][]byte) {
		s := &corev1.Secret{
			TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(in.Tenant, volume+"-"+keyring.Digest(hashInput), ""),
			Type: corev1.SecretTypeOpaque, Immutable: new(true), Data: data,
		}
		s.Labels[MountedLabel], all[volume] = "true", s
	}
	needsHashedName := func(name string) bool {
		return credential.Usable(in, name) && len(in.Signers[name]) > 0 && (hashAllNames || credential.RotationOf(in, name).Newest() != "")
	}
	if data := in.Signers[credential.CA]; needsHashedName(credential.CA) {
		add(credential.CA, data[corev1.TLSCertKey], data)
	}
	if r := credential.RotationOf(in, credential.ServiceAccount); needsHashedName(credential.ServiceAccount) {
		data := maps.Clone(in.Signers[credential.ServiceAccount])
		data[PublicKeysFile] = r.Trust(data[PublicKeysFile])
		add(credential.ServiceAccount, data[PublicKeysFile], data)
	}
	if config := credential.KeyringOf(in).ForPlugins(auxiliary.PossiblePlugins(in.Tenant)).EncryptionConfiguration(); config != nil {
		add(encryptionVolume, config, map[string][]byte{encryptionFile: config})
	}
	return all
}

// EncryptionFlags adds --encryption-provider-config to an API server's flags if any resource is encrypted.
func EncryptionFlags(in credential.Input, f config.Flags) {
	if len(EncryptionOf(in).Affected()) > 0 {
		f[config.EncryptionFlag] = path.Join(tenant.PKIFolder, encryptionVolume, encryptionFile)
	}
}

// AddToPod annotates a template, so that each phase of a rotation replaces its pods, and gives it the mountedSecrets.
func AddToPod(in credential.Input, component string, hashAllNames bool, t *corev1.PodTemplateSpec) {
	if credential.LacksKeyring(in) {
		return
	}
	for _, name := range credentialsOfComponent(component) {
		if mark := annotationValue(in, name); mark != "" {
			metav1.SetMetaDataAnnotation(&t.ObjectMeta, RotationAnnotationPrefix+name, mark)
		}
	}
	mounted := mountedSecrets(in, hashAllNames)
	if component == tenant.APIServer && mounted[encryptionVolume] != nil {
		t.Spec.Volumes = append(t.Spec.Volumes, podspec.SecretVolume(encryptionVolume, encryptionVolume))
		c := &t.Spec.Containers[0]
		c.VolumeMounts = append(c.VolumeMounts,
			corev1.VolumeMount{Name: encryptionVolume, MountPath: path.Join(tenant.PKIFolder, encryptionVolume), ReadOnly: true})
	}
	for _, volume := range t.Spec.Volumes {
		if s := mounted[volume.Name]; s != nil && volume.Secret != nil {
			volume.Secret.SecretName = s.Name
		}
	}
}

// Objects returns the mounted Secrets to apply, and the unused earlier ones to delete.
func Objects(in Input) (wanted, unwanted []metav1.Object) {
	if credential.LacksKeyring(in.Keys) {
		return nil, nil
	}
	mounted, inUse := mountedSecrets(in.Keys, true), map[string]bool{}
	for _, volume := range tenant.SortedKeys(mounted) {
		wanted, inUse[mounted[volume].Name] = append(wanted, mounted[volume]), true
	}
	if !credential.Complete(in.Keys) || AwaitedPods(in) != "" {
		return wanted, nil
	}
	for _, pod := range in.State.Pods {
		for _, name := range pod.Secrets {
			inUse[name] = true
		}
	}
	for _, name := range in.State.Mounted {
		if !inUse[name] {
			unwanted = append(unwanted, &corev1.Secret{TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(in.Tenant, name, "")})
		}
	}
	return wanted, unwanted
}

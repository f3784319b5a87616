package config

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/cmdline"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// FilesLabel marks the Secrets that hold a copy of a component's files. Its value is the component.
const FilesLabel = "metapilot.io/files"

// FilesVolume is the volume of a pod that holds its files.
const FilesVolume = "files"

// fieldFilesFolder holds the files that spec.audit and spec.authentication refer to.
const fieldFilesFolder = "/etc/metapilot/files"

// FileObject is a Secret or a ConfigMap in the TenantCluster's namespace.
type FileObject struct {
	Secret bool
	Name   string
}

// String returns the kind and the name.
func (f FileObject) String() string {
	if f.Secret {
		return "Secret " + f.Name
	}
	return "ConfigMap " + f.Name
}

// FileData is the content of a FileObject.
type FileData struct {
	Data map[string][]byte
	// Unusable is why there is no data, and the remedy, as the end of a sentence about the object.
	Unusable string
}

// FileCopy is a Secret with FilesLabel.
type FileCopy struct {
	Name, Component string
	InUse           bool // a pod, a workload's template or the template of an etcd rollback refers to it
}

// MountedFile is a file in a component's container.
type MountedFile struct {
	path, key string
	object    FileObject
	field     string // of the spec, for messages
	flag      string // the flag that gets the path; set only by fieldFiles
}

func newMountedFile(filePath string, source v1alpha1.FileSource, field, flag string) MountedFile {
	f := MountedFile{path: filePath, field: field, flag: flag}
	if ref := source.Secret; ref != nil {
		f.object, f.key = FileObject{Secret: true, Name: ref.Name}, ref.Key
	} else if ref := source.ConfigMap; ref != nil {
		f.object, f.key = FileObject{Name: ref.Name}, ref.Key
	}
	return f
}

func (f MountedFile) content(in Component) ([]byte, bool) {
	content, found := in.State.Sources[f.object.String()].Data[f.key]
	return content, found
}

// fieldFiles lists the API servers' files that spec.audit and spec.authentication refer to.
func fieldFiles(t *v1alpha1.TenantCluster) (all []MountedFile) {
	add := func(source *v1alpha1.FileSource, field, flag string) {
		if source != nil {
			all = append(all, newMountedFile(path.Join(fieldFilesFolder, flag), *source, field, flag))
		}
	}
	if audit := t.Spec.Audit; audit != nil {
		add(&audit.Policy, "spec.audit.policy", "audit-policy-file")
		add(audit.Webhook, "spec.audit.webhook", "audit-webhook-config-file")
	}
	if auth := t.Spec.Authentication; auth != nil {
		add(auth.Config, "spec.authentication.config", "authentication-config")
		if auth.OIDC != nil {
			add(auth.OIDC.CA, "spec.authentication.oidc.ca", "oidc-ca-file")
		}
	}
	return all
}

// MountedFiles lists a component's files by path.
func MountedFiles(t *v1alpha1.TenantCluster, component string) (all []MountedFile) {
	if component == tenant.APIServer {
		all = fieldFiles(t)
	}
	for _, f := range tenant.ComponentSpec(t, component).Files {
		all = append(all, newMountedFile(f.Path, f.FileSource, "spec."+tenant.SpecField[component]+".files", ""))
	}
	extra, _ := tenant.ExtraComponent(t, component)
	for _, f := range extra.Files {
		all = append(all, newMountedFile(f.Path, f.FileSource, "spec.extraComponents["+extra.Name+"].files", ""))
	}
	slices.SortFunc(all, func(a, b MountedFile) int { return strings.Compare(a.path, b.path) })
	return all
}

// FileObjects lists the objects that a tenant's files come from, each once.
func FileObjects(t *v1alpha1.TenantCluster) (all []FileObject) {
	components := slices.Clone(tenant.Components)
	for _, spec := range t.Spec.ExtraComponents {
		components = append(components, auxiliary.Extra(spec).Name)
	}
	for _, component := range components {
		for _, f := range MountedFiles(t, component) {
			all = append(all, f.object)
		}
	}
	return withoutDuplicates(all)
}

// FilesCopy returns the Secret with a component's files; nil if it has none. The Secret is immutable and named after its
// content. So a change reaches only the pods of a new template, and the old pods can still restart if it is bad.
func FilesCopy(in Component) *corev1.Secret {
	files := MountedFiles(in.Tenant, in.Name)
	if len(files) == 0 {
		return nil
	}
	var identity []byte
	data := map[string][]byte{}
	for i, f := range files {
		content, _ := f.content(in)
		data[copyKey(i)] = append([]byte{}, content...) // A nil value would not be stored.
		identity = fmt.Appendf(identity, "%q %q %q %x\n", f.path, f.object, f.key, sha256.Sum256(content))
	}
	sum := sha256.Sum256(identity)
	secret := NamedFilesCopy(in.Tenant, in.Name, fmt.Sprintf("%s-files-%x", in.Name, sum[:8]))
	secret.Type, secret.Immutable, secret.Data = corev1.SecretTypeOpaque, new(true), data
	return secret
}

func copyKey(i int) string { return fmt.Sprintf("file-%d", i) }

// NamedFilesCopy returns the empty Secret for a copy of a component's files.
func NamedFilesCopy(t *v1alpha1.TenantCluster, component, name string) *corev1.Secret {
	secret := &corev1.Secret{TypeMeta: tenant.TypeMeta("v1", "Secret"), ObjectMeta: tenant.Meta(t, name, "")}
	secret.Labels[FilesLabel] = component
	return secret
}

// MountFiles mounts the copy of a component's files.
func MountFiles(in Component, volume string, pod *corev1.PodSpec, container *corev1.Container) {
	secret := FilesCopy(in)
	if secret == nil {
		return
	}
	pod.Volumes = append(pod.Volumes, podspec.SecretVolume(volume, secret.Name))
	for i, f := range MountedFiles(in.Tenant, in.Name) {
		container.VolumeMounts = append(container.VolumeMounts,
			corev1.VolumeMount{Name: volume, MountPath: f.path, SubPath: copyKey(i), ReadOnly: true})
	}
}

// FilesFault checks that a component's files exist and can be mounted.
func FilesFault(in Component) tenant.Fault {
	files, size := MountedFiles(in.Tenant, in.Name), 0
	for _, f := range files {
		source := in.State.Sources[f.object.String()]
		content, found := f.content(in)
		size += len(content)
		switch {
		case source.Unusable != "":
			return tenant.Stall(v1alpha1.FileMissingReason, fmt.Sprintf("%s: %s %s", f.field, f.object, source.Unusable))
		case !found:
			return tenant.Stall(v1alpha1.FileMissingReason, fmt.Sprintf("%s: %s has no key %s; add it, or use one of %.200s",
				f.field, f.object, f.key, fmt.Sprint(tenant.SortedKeys(source.Data))))
		case size > corev1.MaxSecretSize:
			return tenant.Stall(v1alpha1.FileInvalidReason, fmt.Sprintf(
				"%s: the files of %s do not fit into one Secret; reduce them to 1 MiB in all", f.field, in.Name))
		case slices.ContainsFunc(files, func(g MountedFile) bool { return strings.HasPrefix(g.path, f.path+"/") }):
			return tenant.Stall(v1alpha1.FileInvalidReason, fmt.Sprintf(
				"%s: %s is both a file and the directory of another; change one of the paths", f.field, f.path))
		}
	}
	return tenant.Fault{}
}

// namedPaths lists the files that the value of a flag names.
func namedPaths(flag, value string) []string {
	switch {
	case value == "" || flag == "runtime-config":
		return nil
	case flag == "tls-sni-cert-key": // <certificate>,<key>:<names>
		pair, _, _ := strings.Cut(value, ":")
		return cmdline.SplitEntries(pair)
	case strings.HasSuffix(flag, "-file"), strings.HasSuffix(flag, "-config"), strings.Contains(flag, "-filepath-"),
		slices.Contains([]string{"config", "kubelet-certificate-authority", "allow-metric-labels-manifest"}, flag):
		return []string{value}
	}
	return nil
}

// FileFlagsFault checks that each file named by a user's flag exists in the pods and has valid content.
func FileFlagsFault(in Component) tenant.Fault {
	files, user := MountedFiles(in.Tenant, in.Name), UserFlags(in.Tenant, in.Name)
	for _, flag := range tenant.SortedKeys(user) {
		for _, value := range user[flag] {
			for _, filePath := range namedPaths(flag, value) {
				i := slices.IndexFunc(files, func(f MountedFile) bool { return f.path == path.Clean(filePath) })
				if i < 0 && !mayExist(in, filePath) && !runsUnchanged(in, flag, value) {
					return tenant.Stall(v1alpha1.FileMissingReason, fmt.Sprintf("spec.%[1]s.extraArgs: --%[2]s names the file "+
						"%.200[3]q, which the pods do not have; add it to spec.%[1]s.files", tenant.SpecField[in.Name], flag, filePath))
				}
				if i < 0 {
					continue
				}
				if fault := contentFault(in, flag, files[i]); fault != (tenant.Fault{}) {
					return fault
				}
			}
		}
	}
	return tenant.Fault{}
}

// mayExist reports whether a file may come from one of Metapilot's volumes, or from the image.
func mayExist(in Component, file string) bool {
	return tenant.ComponentSpec(in.Tenant, in.Name).Image != "" ||
		slices.ContainsFunc([]string{tenant.PKIFolder, tenant.ConfFolder, "/etc/ssl", "/dev"}, func(folder string) bool {
			return strings.HasPrefix(path.Clean(file), folder+"/")
		})
}

// runsUnchanged reports whether a ready pod already runs with this flag value, without a file from the spec at that
// path. Such a value works, perhaps through a volume from a mutating webhook, and is therefore not rejected.
func runsUnchanged(in Component, flag, value string) bool {
	return slices.ContainsFunc(in.State.Pods, func(p ConfiguredPod) bool {
		return p.Component == in.Name && p.Ready && !slices.Contains(p.Files, path.Clean(value)) &&
			slices.Contains(ParseArgs(p.Args)[flag], value)
	})
}

package forecast

import (
	"encoding/base64"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// addBackupSecretChanges reports the loss of an EtcdBackup's credentials or encryption keys.
func (f *comparison) addBackupSecretChanges(t *transition) {
	if old, next := f.storageSecret(t, "s3", "secretRef"); old != nil && next == nil {
		f.addOutcome(t, "loses Secret "+old.GetName(), outcome{report.Disrupted, "backups and restores fail without its credentials"})
	}
	switch old, next := f.storageSecret(t, "encryptionSecretRef"); {
	case old == nil:
	case next == nil:
		f.addOutcome(t, "loses Secret "+old.GetName(), outcome{report.Disrupted, "backups stop, and those that are stored cannot be decrypted"})
	case slices.ContainsFunc(ageIdentities(old), func(key string) bool { return !slices.Contains(ageIdentities(next), key) }):
		f.addOutcome(t, "changes a key in Secret "+old.GetName(), outcome{report.Disrupted, "stored backups cannot be decrypted without the old key"})
	case !slices.Equal(ageIdentities(old), ageIdentities(next)):
		f.addOutcome(t, "changes the keys in Secret "+old.GetName(), outcome{report.Changed, "the old keys still decrypt stored backups"})
	}
}

// storageSecret returns the Secret that a field of spec.storage names, before and after the change. old is nil unless
// the old revision renders the Secret, and next is nil if the change deletes it.
func (f *comparison) storageSecret(t *transition, field ...string) (old, next *rendered.Object) {
	name, _, _ := unstructured.NestedString(specOf(t.next), slices.Concat([]string{"storage"}, field, []string{"name"})...)
	for i := range f.oldCells {
		if name == "" || f.oldCells[i].Namespace != t.key.namespace {
			continue
		}
		for _, o := range f.oldCells[i].Details().Objects {
			if o.GetKind() != "Secret" || o.GetName() != name || o.Namespace != t.key.namespace {
				continue
			}
			next = f.owners.Successor(o) // the same Secret in the new revision
			if next == nil && f.owners.DeletionReason(o) == "" {
				next = o // It leaves Git, but stays in the cluster.
			}
			return o, next
		}
	}
	return nil, nil
}

// ageIdentities returns the age private keys in a Secret. A value that is itself encrypted counts as one key.
func ageIdentities(secret *rendered.Object) (keys []string) {
	text, found, _ := unstructured.NestedString(secret.Object, "stringData", "key")
	if !found {
		text, _, _ = unstructured.NestedString(secret.Object, "data", "key")
		if decoded, err := base64.StdEncoding.DecodeString(text); err == nil {
			text = string(decoded)
		}
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			keys = append(keys, line)
		}
	}
	return keys
}

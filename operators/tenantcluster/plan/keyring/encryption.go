package keyring

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// KeySize is the length of a secretbox key, in bytes.
const KeySize = 32

// Key is an encryption key, in the form of an EncryptionConfiguration.
type Key struct {
	// Name is stored with every value. It is random, so that keys of different tenants can be combined.
	Name   string `json:"name"`
	Secret []byte `json:"secret"`
	// Plugin is the KMS plugin that has the key. There is no Secret then.
	Plugin string `json:"plugin,omitempty"`
}

// Layout is how objects are written. The zero value writes everything in clear.
type Layout struct {
	Key       string   `json:"key,omitempty"`
	Resources []string `json:"resources,omitempty"`
}

// Encryption is the state of encryption at rest. Its phase is that of the rotation of the encryption key.
type Encryption struct {
	// Keys has every key that was ever used, because a backup may need it.
	Keys []Key `json:"keys,omitempty"`
	// Resources has every resource that was ever encrypted.
	Resources []string `json:"resources,omitempty"`
	// Current is how all objects were last rewritten. Next differs from it until they have been rewritten again.
	Current Layout `json:"current,omitzero"`
	Next    Layout `json:"next,omitzero"`
	// Restored is true while etcd may hold data from a backup, which can have any earlier layout.
	Restored bool `json:"restored,omitempty"`
	// RestoredPlugins are the KMS plugins that have encrypted that data, by component, as far as a restore has found them.
	RestoredPlugins map[string][]string `json:"restoredPlugins,omitempty"`
	// ClusterIDs are the IDs of the tenant's etcd clusters, by component. Every restore changes one.
	ClusterIDs map[string]string `json:"clusterIDs,omitempty"`
	// AcceptedLosses are the last values of v1alpha1.AcceptDataLossAnnotation, by component. Volumes that were rolled
	// back keep their cluster ID.
	AcceptedLosses map[string]string `json:"acceptedLosses,omitempty"`
	// Unserved are the resources that the tenant did not serve when objects were last rewritten. etcd may still hold
	// objects of them, such as those of a CRD with no served version, in any earlier layout.
	Unserved []string `json:"unserved,omitempty"`
}

func (e Encryption) check() error {
	for _, key := range e.Keys {
		if key.Name == "" || key.Plugin == "" && len(key.Secret) != KeySize {
			return fmt.Errorf("encryption key %q must have a name and %d bytes", key.Name, KeySize)
		}
	}
	for _, layout := range []Layout{e.Current, e.Next} {
		if (layout.Key != "" || len(layout.Resources) > 0) && !e.has(layout.Key) {
			return fmt.Errorf("encryption key %q is in use, but missing", layout.Key)
		}
	}
	return nil
}

func (e Encryption) has(name string) bool {
	return slices.ContainsFunc(e.Keys, func(k Key) bool { return k.Name == name })
}

// WithNextKey returns the state with a new key, which is to be written with next.
func (e Encryption) WithNextKey(key Key) Encryption {
	e.Keys, e.Next.Key = append(slices.Clone(e.Keys), key), key.Name
	return e
}

// WithResources returns the state with the resources that are to be encrypted next.
func (e Encryption) WithResources(resources []string) Encryption {
	e.Next.Resources, e.Resources = resources, union(e.Resources, resources)
	return e
}

// Rewritten returns the state after all objects have been stored with the next layout, except the unserved resources.
func (e Encryption) Rewritten(unserved []string) Encryption {
	e.Current, e.Restored, e.RestoredPlugins, e.Unserved = e.Next, false, nil, unserved
	return e
}

// Merge returns the state with the keys and resources of another as well, and whether it lacked any.
func (e Encryption) Merge(other Encryption) (merged Encryption, added bool) {
	merged = e
	merged.Resources = union(e.Resources, other.Resources)
	merged.Keys = slices.Concat(e.Keys, slices.DeleteFunc(slices.Clone(other.Keys), func(k Key) bool { return e.has(k.Name) }))
	return merged, len(merged.Keys) > len(e.Keys) || len(merged.Resources) > len(e.Resources)
}

// Affected lists the resources of which an object may be stored encrypted, or is to be.
func (e Encryption) Affected() []string {
	if e.Restored {
		return e.Resources
	}
	return union(union(e.Current.Resources, e.Next.Resources), e.Unserved)
}

// readKeys are the keys that a stored object of a resource may need, with the named one first.
func (e Encryption) readKeys(resource, first string) (keys []Key) {
	needsAll := e.Restored || slices.Contains(e.Unserved, resource)
	for _, key := range e.Keys {
		switch {
		case key.Name == first:
			keys = slices.Insert(keys, 0, key)
		case needsAll, key.Name == e.Current.Key, key.Name == e.Next.Key:
			keys = append(keys, key)
		}
	}
	return keys
}

// EncryptionConfiguration returns the file for the API servers; nil if they need none. The keyring may be nil.
func (k *Keyring) EncryptionConfiguration() []byte {
	if k == nil || len(k.Encryption.Affected()) == 0 {
		return nil
	}
	e, write := k.Encryption, k.Encryption.Next
	if k.Rotation(v1alpha1.CredentialEncryptionKey).Phase == v1alpha1.RotationPreparing {
		write = e.Current
	}
	var entries []object
	for _, resource := range e.Affected() {
		// The first provider writes, and all of them read.
		providers, identityAt := providersFor(resource, e.readKeys(resource, write.Key)), 0
		if slices.Contains(write.Resources, resource) {
			identityAt = len(providers)
		}
		providers = slices.Insert(providers, identityAt, object{"identity": object{}})
		entries = append(entries, object{"resources": []string{resource}, "providers": providers})
	}
	file, err := json.Marshal(object{
		"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": entries,
	})
	if err != nil {
		panic(err) // Strings, bytes, slices and maps always encode.
	}
	return file
}

func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

package keyring

import (
	"maps"
	"slices"

	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
)

// PluginOf returns the KMS plugin with which a layout is written; "" if there is none.
func (e Encryption) PluginOf(layout Layout) string {
	if i := slices.IndexFunc(e.Keys, func(k Key) bool { return k.Name == layout.Key }); i >= 0 {
		return e.Keys[i].Plugin
	}
	return ""
}

// RequiredPlugins are those of the current and the next key, and of restored objects that are not rewritten yet.
func (e Encryption) RequiredPlugins() []string {
	all := union(nil, []string{e.PluginOf(e.Current), e.PluginOf(e.Next)})
	for _, plugins := range e.RestoredPlugins {
		all = union(all, plugins)
	}
	return slices.DeleteFunc(all, func(name string) bool { return name == "" })
}

// WithRestoredPlugins returns the state with the plugins that the new data of one etcd needs, instead of the old data's.
func (e Encryption) WithRestoredPlugins(component string, plugins []string) Encryption {
	all := map[string][]string{}
	maps.Copy(all, e.RestoredPlugins)
	all[component] = plugins
	if len(plugins) == 0 {
		delete(all, component)
	}
	e.RestoredPlugins = all
	return e
}

// ForPlugins returns a view without the retired keys of plugins that the tenant no longer has, which would keep API
// servers unready. It must not be stored. The keyring may be nil.
func (k *Keyring) ForPlugins(available []string) *Keyring {
	if k == nil {
		return nil
	}
	view, kept := *k, slices.Concat(available, k.Encryption.RequiredPlugins())
	view.Encryption.Keys = slices.DeleteFunc(slices.Clone(k.Encryption.Keys), func(key Key) bool {
		return key.Plugin != "" && !slices.Contains(kept, key.Plugin)
	})
	return &view
}

type object = map[string]any

// providersFor returns a resource's providers for an EncryptionConfiguration, starting with that of the first key.
func providersFor(resource string, keys []Key) (providers []object) {
	local := slices.DeleteFunc(slices.Clone(keys), func(k Key) bool { return k.Plugin != "" })
	for _, key := range keys {
		switch {
		case key.Plugin != "":
			providers = append(providers, object{"kms": object{
				"apiVersion": "v2", "name": kmsplugin.ProviderName(key.Plugin, key.Name, resource),
				"endpoint": kmsplugin.Endpoint(kmsplugin.SocketDir, key.Plugin),
			}})
		case key.Name == local[0].Name: // One provider holds all keys without a plugin, at the place of the first.
			providers = append(providers, object{"secretbox": object{"keys": local}})
		}
	}
	return providers
}

// Package kmsplugin has the names by which API servers, stored objects and restores refer to a tenant's KMS plugins.
package kmsplugin

import (
	"bytes"
	"path"
	"regexp"
)

// The volume that an API server shares with its extra sidecars.
const (
	SocketVolume = "sidecar-sockets"
	SocketDir    = "/run/metapilot"
)

// StoredPrefix starts every value that an API server has encrypted with KMS v2. The provider's name follows.
const StoredPrefix = "k8s:enc:kms:v2:"

// RestoredAnnotation on an EtcdCluster has the cluster ID that a restore has given it, and then the plugins that have
// encrypted the restored objects, all separated by spaces.
const RestoredAnnotation = "metapilot.io/restored-kms-plugins"

// Endpoint returns the URL of a plugin's socket in a directory.
func Endpoint(dir, plugin string) string { return "unix://" + path.Join(dir, plugin+".sock") }

// ProviderName is stored with every object, so it must never change. It includes the resource because kube-apiserver
// accepts each name only once, and the key so that a rotation rewrites objects whatever key ID the plugin reports.
func ProviderName(plugin, key, resource string) string { return plugin + "/" + key + "/" + resource }

var storedHeader = regexp.MustCompile(`^` + StoredPrefix + `([a-z0-9-]{1,30})/[a-z0-9-]+/[a-z0-9.-]+:`)

// Parse splits a stored value into its plugin and its encoded envelope. The plugin is "" for any other value.
func Parse(value []byte) (plugin string, envelope []byte) {
	if !bytes.HasPrefix(value, []byte(StoredPrefix)) {
		return "", nil
	}
	header := storedHeader.FindSubmatch(value)
	if header == nil {
		return "", nil
	}
	return string(header[1]), value[len(header[0]):]
}

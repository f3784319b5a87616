package etcdflags

import (
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Preflight turns a member's arguments into those of a cluster of its own, which serves only on loopback. It leaves out the
// flags that name a file below one of the missing paths, such as the certificates.
func Preflight(member, missing []string) []string {
	const name = "preflight"
	loopback := func(port int) string { return fmt.Sprint("http://127.0.0.1:", port) }
	clientURL, peerURL := loopback(etcdnames.ClientPort), loopback(etcdnames.PeerPort)
	own := map[string]string{
		"name": name, "initial-cluster": name + "=" + peerURL, "listen-peer-urls": peerURL, "initial-advertise-peer-urls": peerURL,
		"listen-client-urls": clientURL, "advertise-client-urls": clientURL,
	}
	kept := slices.DeleteFunc(slices.Clone(member), func(arg string) bool {
		flag, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		return own[flag] != "" || slices.ContainsFunc(missing, func(path string) bool { return strings.Contains(value, path) })
	})
	return append(kept, argsOf(own)...)
}

package etcdflags

import (
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Preflight turns a member's arguments into those of a cluster of its own, which serves only on loopback. It leaves out the
// flags that name a file below one of the missing paths. The certificates are then taken to be among those files.
func Preflight(member, missing []string) (args []string) {
	const name = "preflight"
	scheme := "https"
	if len(missing) > 0 {
		scheme = "http"
	}
	loopback := func(port int) string { return fmt.Sprintf("%s://127.0.0.1:%d", scheme, port) }
	clientURL, peerURL := loopback(etcdnames.ClientPort), loopback(etcdnames.PeerPort)
	own := map[string]string{
		"name": name, "initial-cluster": name + "=" + peerURL, "listen-peer-urls": peerURL, "initial-advertise-peer-urls": peerURL,
		"listen-client-urls": clientURL, "advertise-client-urls": clientURL,
	}
	for _, arg := range member {
		flag, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		if flag == "log-outputs" && strings.HasPrefix(value, "/") {
			arg += ",stderr" // The cause of a failure is read from there.
		}
		if own[flag] == "" && !slices.ContainsFunc(missing, func(path string) bool { return strings.Contains(value, path) }) {
			args = append(args, arg)
		}
	}
	return append(args, argsOf(own)...)
}

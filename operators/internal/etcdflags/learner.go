package etcdflags

import (
	"fmt"
	"path"
	"strings"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/cmdline"
)

// Learner holds the inputs for the flags of a mirror's learner, which joins a cluster that runs elsewhere.
type Learner struct {
	Name, Version, InitialCluster string
	Host, PeerURL, MetricsURL     string
	// SocketDir is writable. PeerDir has the peer certificate, if PeerURL uses https.
	SocketDir, PeerDir string
}

// Args returns the container's arguments.
func (l Learner) Args() []string {
	scheme, _, _ := strings.Cut(l.PeerURL, ":")
	flags := map[string]string{
		"name": l.Name, "data-dir": etcdnames.DataDir, "listen-metrics-urls": l.MetricsURL,
		"initial-cluster": l.InitialCluster, "initial-cluster-state": "existing", "initial-advertise-peer-urls": l.PeerURL,
		"listen-peer-urls": fmt.Sprintf("%s://0.0.0.0:%d", scheme, etcdnames.PeerPort),
		// etcd needs a client URL. A port would serve reads to anybody who can forward it.
		"listen-client-urls":    "unix://" + path.Join(l.SocketDir, "client"),
		"advertise-client-urls": fmt.Sprintf("http://%s:%d", l.Host, etcdnames.ClientPort),
		// A learner that exceeded its own quota would raise an alarm that stops the source's writes.
		"quota-backend-bytes": "-1", "snapshot-count": "10000",
	}
	if scheme == "https" {
		addTLS(flags, "peer-", l.PeerDir)
		flags[skipSANFlag] = "true" // Between regions, addresses are usually translated, and do not match the certificates.
	}
	return cmdline.Literals(argsOf(forVersion(flags, l.Version))) // The source supplies the member list.
}

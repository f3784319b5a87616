// Package etcdflags builds and checks the command line of every etcd that Metapilot runs, for each version.
package etcdflags

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/cmdline"
	"github.com/metapilot/metapilot/operators/internal/versions"
)

const (
	gatesFlag    = "feature-gates"
	progressFlag = "watch-progress-notify-interval"
	skipSANFlag  = "peer-skip-client-san-verification"
)

// Member holds the inputs for a voting member's flags. Its container also needs POD_NAME and etcdset's EnvFrom.
type Member struct {
	Names   etcdnames.Cluster
	Version string
	// ServerDir and PeerDir are where the Secrets with the server and peer certificates are mounted.
	ServerDir, PeerDir string
	// Standalone is true if no API server compacts the cluster's history.
	Standalone bool
	// Overrides are Metapilot's settings for this cluster, such as those of a preset, by their names in etcd 3.6.
	Overrides map[string]string
	// Extra are the user's flags.
	Extra   []v1alpha1.Arg
	Without Without
}

// Without turns off newer behavior, to reproduce the pod templates of earlier releases. The flags are part of a
// template's hash, so any further change to them needs a field here.
type Without struct {
	// Merging turns off the merging of the user's feature gates with ours, and the escaping of $(VAR) in their values.
	Merging bool
	// HashChecks turns off the comparison of the members' hashes at each compaction, which reads the data anyway.
	HashChecks bool
	// SlowProgress, if set, sends idle watches a progress notification every 5 seconds, not every minute. They need one only
	// between two compactions, as kube-apiserver requests more when a read waits. A watch can go two intervals without one,
	// which is still less than the 150 seconds between compactions of preset XL.
	SlowProgress bool
	// UniqueToken turns off reading a standalone cluster's token from the bootstrap ConfigMap. etcd derives the cluster ID
	// from the token, and a name can be reused. A tenant's namespace is unique already.
	UniqueToken bool
}

// managed returns the flags that users cannot override.
func (m Member) managed() map[string]string {
	const podName = "$(POD_NAME)"
	ownURL := func(port int) string { return fmt.Sprintf("https://%s.%s:%d", podName, m.Names.ServiceHost(), port) }
	flags := map[string]string{
		"name":                        podName,
		"data-dir":                    etcdnames.DataDir,
		"listen-client-urls":          fmt.Sprintf("https://0.0.0.0:%d", etcdnames.ClientPort),
		"advertise-client-urls":       ownURL(etcdnames.ClientPort),
		"listen-peer-urls":            fmt.Sprintf("https://0.0.0.0:%d", etcdnames.PeerPort),
		"initial-advertise-peer-urls": ownURL(etcdnames.PeerPort),
		"listen-metrics-urls":         fmt.Sprintf("http://0.0.0.0:%d", etcdnames.MetricsPort),
		"initial-cluster":             "$(" + etcdnames.InitialClusterKey + ")",
		"initial-cluster-token":       m.Names.ClusterToken(),
		// The peer CA signs nothing but members, so a reverse DNS lookup only adds a way to fail.
		skipSANFlag: "true",
	}
	if m.Standalone && !m.Without.UniqueToken {
		flags["initial-cluster-token"] = "$(" + etcdnames.ClusterTokenKey + ")"
	}
	addTLS(flags, "", m.ServerDir)
	addTLS(flags, "peer-", m.PeerDir)
	return forVersion(flags, m.Version)
}

func (m Member) defaults() map[string]string {
	flags := map[string]string{
		QuotaFlag:            fmt.Sprint(DefaultQuota),
		"snapshot-count":     "10000",
		"heartbeat-interval": "100",
		"election-timeout":   "1000",
		"tls-min-version":    "TLS1.2",
		progressFlag:         "1m",
		gatesFlag:            "CompactHashCheck=true,InitialCorruptCheck=true",
	}
	if m.Without.HashChecks {
		flags[gatesFlag] = "InitialCorruptCheck=true"
	} else if m.Standalone {
		flags["auto-compaction-retention"] = "1h"
	}
	if m.Without.SlowProgress {
		flags[progressFlag] = "5s"
	}
	maps.Copy(flags, m.Overrides)
	return forVersion(flags, m.Version)
}

func (m Member) flags() map[string]string {
	flags := m.managed()
	maps.Copy(flags, m.defaults())
	for _, arg := range m.Extra {
		values := []string{arg.Value}
		if !m.Without.Merging {
			if arg.Name == gatesFlag {
				values = cmdline.MergeGates(cmdline.SplitEntries(flags[gatesFlag], arg.Value))
			}
			values = cmdline.Literals(values)
		}
		flags[arg.Name] = strings.Join(values, ",")
	}
	return flags
}

// Args returns the container's arguments. They are valid if Check finds nothing.
func (m Member) Args() []string {
	args := argsOf(m.flags())
	if !m.Standalone {
		slices.Sort(args) // Tenants' templates were hashed in this order.
	}
	return args
}

func argsOf(flags map[string]string) (args []string) {
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		args = append(args, "--"+name+"="+flags[name])
	}
	return args
}

func addTLS(flags map[string]string, prefix, dir string) {
	flags[prefix+"client-cert-auth"] = "true"
	flags[prefix+"trusted-ca-file"] = path.Join(dir, "ca.crt")
	flags[prefix+"cert-file"] = path.Join(dir, "tls.crt")
	flags[prefix+"key-file"] = path.Join(dir, "tls.key")
}

// forVersion translates flags for etcd 3.5. Later versions share their names.
func forVersion(flags map[string]string, release string) map[string]string {
	if versions.Minor(release) != 5 {
		return flags
	}
	if _, set := flags[gatesFlag]; set {
		delete(flags, gatesFlag)
		flags["experimental-initial-corrupt-check"] = "true"
	}
	for _, name := range []string{skipSANFlag, progressFlag} {
		if value, set := flags[name]; set {
			delete(flags, name)
			flags["experimental-"+name] = value
		}
	}
	return flags
}

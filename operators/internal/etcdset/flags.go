package etcdset

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

const podName = "$(POD_NAME)"

const (
	// FeatureGates make etcd 3.6 compare its members when one starts, and at each compaction, which reads the data anyway.
	FeatureGates = "CompactHashCheck=true,InitialCorruptCheck=true"
	// LivenessPath leaves out the read, which a defragmentation blocks for longer than the probe waits.
	LivenessPath = "/livez?exclude=serializable_read"
	// ProgressFlag sets how often an idle watch gets the current revision.
	ProgressFlag = "watch-progress-notify-interval"
	// IdleProgress only has to keep such watches ahead of compaction: kube-apiserver requests progress whenever a read
	// waits for its cache. A watch can go two intervals without a notification, and preset XL compacts every 150 seconds.
	IdleProgress = "1m"
)

// Flags returns the etcd 3.6 flags of a member by name, TunableFlags included. serverDir and peerDir are where the
// Secrets with the server and peer certificates are mounted. The container also needs POD_NAME and EnvFrom.
//
// The result is part of pod templates, so a change restarts running clusters.
func (c Cluster) Flags(token, serverDir, peerDir string) map[string]string {
	ownURL := func(port int) string {
		return fmt.Sprintf("https://%s.%s:%d", podName, etcdnames.Cluster(c).ServiceHost(), port)
	}
	flags := map[string]string{
		"name":                        podName,
		"data-dir":                    etcdnames.DataDir,
		"listen-client-urls":          fmt.Sprintf("https://0.0.0.0:%d", etcdnames.ClientPort),
		"advertise-client-urls":       ownURL(etcdnames.ClientPort),
		"listen-peer-urls":            fmt.Sprintf("https://0.0.0.0:%d", etcdnames.PeerPort),
		"initial-advertise-peer-urls": ownURL(etcdnames.PeerPort),
		"listen-metrics-urls":         fmt.Sprintf("http://0.0.0.0:%d", etcdnames.MetricsPort),
		"initial-cluster":             "$(" + InitialClusterKey + ")",
		"initial-cluster-token":       token,
		// The peer CA signs nothing but members, so a reverse DNS lookup only adds a way to fail.
		"peer-skip-client-san-verification": "true",
	}
	for prefix, dir := range map[string]string{"": serverDir, "peer-": peerDir} {
		flags[prefix+"client-cert-auth"] = "true"
		flags[prefix+"trusted-ca-file"] = path.Join(dir, "ca.crt")
		flags[prefix+"cert-file"] = path.Join(dir, "tls.crt")
		flags[prefix+"key-file"] = path.Join(dir, "tls.key")
	}
	maps.Copy(flags, TunableFlags())
	return flags
}

// TunableFlags returns the defaults that users may override.
func TunableFlags() map[string]string {
	return map[string]string{
		"quota-backend-bytes": fmt.Sprint(int64(2) << 30),
		"snapshot-count":      "10000",
		ProgressFlag:          "5s",
		"heartbeat-interval":  "100",
		"election-timeout":    "1000",
		"feature-gates":       "InitialCorruptCheck=true",
		"tls-min-version":     "TLS1.2",
	}
}

// ForbiddenFlag returns why users must not set a flag that Flags does not set either, as the end of a sentence that
// starts with "because it". It returns "" for other flags.
func ForbiddenFlag(name string) string {
	if strings.HasPrefix(name, "discovery") {
		return "overrides the member list that Metapilot manages"
	}
	return map[string]string{
		"force-new-cluster":       "resets the cluster membership on every start",
		"initial-cluster-state":   "decides whether an empty member starts, which Metapilot manages",
		"config-file":             "makes etcd ignore all flags",
		"wal-dir":                 "moves the WAL off the persistent volume",
		"unsafe-no-fsync":         "loses data on a power failure",
		"listen-client-http-urls": "serves clients without certificate authentication",
	}[name]
}

// CheckTiming returns why etcd would not start with the values of heartbeat-interval and election-timeout, or "". etcd
// checks them after it has handled --version, so a preflight pod does not. An empty value stands for the default.
func CheckTiming(heartbeat, election string) string {
	const minHeartbeats, maxElection = 5, 50_000
	h, heartbeatErr := strconv.ParseUint(cmp.Or(heartbeat, TunableFlags()["heartbeat-interval"]), 0, 32)
	e, electionErr := strconv.ParseUint(cmp.Or(election, TunableFlags()["election-timeout"]), 0, 32)
	if heartbeatErr != nil || electionErr != nil || h > 0 && minHeartbeats*h <= e && e <= maxElection {
		return ""
	}
	return fmt.Sprintf("--election-timeout is %d ms and --heartbeat-interval %d ms; the heartbeat must be positive, and the "+
		"timeout at least five heartbeats and at most %d ms", e, h, maxElection)
}

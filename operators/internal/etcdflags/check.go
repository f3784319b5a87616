package etcdflags

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/cmdline"
	"github.com/metapilot/metapilot/operators/internal/versions"
)

// Check returns what is wrong with the first of the user's flags that etcd must not or would not start with, or "".
func (m Member) Check() string {
	for _, arg := range m.Extra {
		if problem := cmp.Or(Unknown(m.Version, arg.Name), m.checkArg(arg)); problem != "" {
			return problem
		}
	}
	flags := m.flags()
	return cmp.Or(checkTiming(flags["heartbeat-interval"], flags["election-timeout"]), checkCiphers(flags["cipher-suites"], flags["tls-max-version"]))
}

func (m Member) checkArg(arg v1alpha1.Arg) string {
	if why := forbidden(arg.Name); why != "" {
		return fmt.Sprintf("--%s is not allowed because it %s; remove it", arg.Name, why)
	}
	if _, managed := m.managed()[arg.Name]; managed {
		return fmt.Sprintf("--%s is managed by Metapilot and cannot be overridden; remove it", arg.Name)
	}
	if why := cmdline.CheckGateSyntax(arg.Value); arg.Name == gatesFlag && why != "" {
		return fmt.Sprintf("--%s cannot be %.80q: %s", arg.Name, arg.Value, why)
	}
	return ""
}

// Unknown describes a flag that a release does not have. It returns "" if the release's flags are not known.
func Unknown(release, name string) string {
	known := cmdline.Types("etcd", fmt.Sprint("3.", versions.Minor(release)))
	if _, exists := known[name]; exists || len(known) == 0 {
		return ""
	}
	return fmt.Sprintf("etcd %s has no flag --%s%s", release, name, cmdline.DidYouMean(name, slices.Sorted(maps.Keys(known))))
}

// forbidden returns why users must not set a flag that Metapilot does not set either, as the end of a sentence that
// starts with "because it". It returns "" for other flags.
func forbidden(name string) string {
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

// checkTiming repeats a check of etcd, because Metapilot sets both flags, and its own value is easily overlooked.
func checkTiming(heartbeat, election string) string {
	const minHeartbeats, maxElection = 5, 50_000
	h, heartbeatErr := strconv.ParseUint(heartbeat, 0, 32)
	e, electionErr := strconv.ParseUint(election, 0, 32)
	if heartbeatErr != nil || electionErr != nil || h > 0 && minHeartbeats*h <= e && e <= maxElection {
		return ""
	}
	return fmt.Sprintf("--election-timeout is %d ms and --heartbeat-interval %d ms; the heartbeat must be positive, and the "+
		"timeout at least five heartbeats and at most %d ms", e, h, maxElection)
}

// checkCiphers finds a list with which a member would be ready, but complete no TLS handshake. TLS 1.3 ignores the list.
func checkCiphers(suites, maxVersion string) string {
	if suites == "" || maxVersion != "TLS1.2" || strings.Contains(suites, "_ECDSA_") {
		return ""
	}
	return "--cipher-suites has none for the members' ECDSA certificates, so no client could connect with TLS 1.2; add one, " +
		"such as TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
}

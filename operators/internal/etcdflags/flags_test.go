package etcdflags

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestEtcdAcceptsTheFlagsOfEveryKind(t *testing.T) {
	etcdtest.EachVersion(t, func(t *testing.T, version string) {
		names := etcdnames.Cluster{Namespace: "apps", Name: "db"}
		learner := func(peerURL string) []string {
			return Learner{Version: version, Host: "db", PeerURL: peerURL, MetricsURL: "http://127.0.0.1:2381", SocketDir: "/run"}.Args()
		}
		for kind, args := range map[string][]string{
			"tenant":      Member{Names: names, Version: version}.Args(),
			"standalone":  Member{Names: names, Version: version, Standalone: true}.Args(),
			"learner":     learner("http://db:2380"),
			"TLS learner": learner("https://db:2380"),
		} {
			// With --version, etcd parses its flags and exits.
			if out, err := exec.Command(etcdtest.Etcd(t, version), append(args, "--version")...).CombinedOutput(); err != nil {
				t.Errorf("%s: %v: %.300s", kind, err, out)
			}
		}
	})
}

func TestUserFlagsAreMergedForEveryKind(t *testing.T) {
	extra := []v1alpha1.Arg{{Name: gatesFlag, Value: "LeaseCheckpoint=true,CompactHashCheck=false"}, {Name: "cors", Value: "$(A)"}}
	for released, want := range map[bool][]string{
		false: {"--feature-gates=CompactHashCheck=false,InitialCorruptCheck=true,LeaseCheckpoint=true", "--cors=$$(A)"},
		true:  {"--feature-gates=LeaseCheckpoint=true,CompactHashCheck=false", "--cors=$(A)"},
	} {
		for _, standalone := range []bool{false, true} {
			got := Member{Version: etcdnames.Release36, Standalone: standalone, Extra: extra, Without: Without{Merging: released}}.Args()
			if !slices.Contains(got, want[0]) || !slices.Contains(got, want[1]) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
	}
}

func TestCheck(t *testing.T) {
	for _, tc := range []struct{ version, name, value, want string }{
		{"v3.6.14", "experimental-compaction-batch-limit", "2", ""},
		{"v3.7.1", "experimental-compaction-batch-limit", "2", "etcd v3.7.1 has no flag"},
		{"v3.7.1", "snapshot-cuont", "5", "did you mean --snapshot-count?"},
		{"v3.7.1", "force-new-cluster", "true", "is not allowed"},
		{"v3.7.1", gatesFlag, "LeaseCheckpoint", "<gate>=true"},
		{"v3.7.1", "heartbeat-interval", "300", "at least five heartbeats"},
		{"v3.5.32", "experimental-" + skipSANFlag, "false", "is managed by Metapilot"},
		{"v3.5.32", "experimental-" + progressFlag, "1s", ""},
	} {
		got := Member{Version: tc.version, Extra: []v1alpha1.Arg{{Name: tc.name, Value: tc.value}}}.Check()
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}

func TestCipherSuitesMustFitTheCertificates(t *testing.T) {
	const rsa, ecdsa = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
	for flags, refused := range map[[2]string]bool{{rsa, "TLS1.2"}: true, {rsa, "TLS1.3"}: false, {rsa + "," + ecdsa, "TLS1.2"}: false} {
		extra := []v1alpha1.Arg{{Name: "cipher-suites", Value: flags[0]}, {Name: "tls-max-version", Value: flags[1]}}
		if got := (Member{Version: etcdnames.Release36, Extra: extra}).Check(); (got != "") != refused {
			t.Errorf("%v: got %q", flags, got)
		}
	}
}

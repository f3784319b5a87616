package etcdinspect

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

var must = require.NoError

// imported is an imported cluster, and the reader of its Secret. The controller's test has a real API server.
type imported struct {
	endpoints []string
	secret    map[string][]byte
}

func (i imported) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	into.(*corev1.Secret).Data = i.secret
	return nil
}

func (imported) List(context.Context, client.ObjectList, ...client.ListOption) error { return nil }

func importCluster(c *etcdtest.Cluster) imported {
	i := imported{endpoints: c.Endpoints()}
	if c.CA != nil {
		i.secret = map[string][]byte{"ca.crt": c.CA.Cert, "tls.crt": c.ClientPair.Cert, "tls.key": c.ClientPair.Key}
	}
	return i
}

func (i imported) inspect(t *testing.T, history *History, names ...string) check.Report {
	t.Helper()
	ec := &v1alpha1.EtcdCluster{
		Namespace: "fleet", Name: "vm",
		Spec: v1alpha1.EtcdClusterSpec{Imported: &v1alpha1.ImportedEtcd{Endpoints: i.endpoints}},
	}
	if i.secret != nil {
		ec.Spec.Imported.SecretRef = &v1alpha1.SecretRef{Name: "vm"}
	}
	data, err := Inspector{Reader: i, Window: 100 * time.Millisecond}.
		Collect(t.Context(), ec, &v1alpha1.EtcdInspectionSpec{Checks: names}, history)
	must(t, err)
	checks, err := check.Select(names)
	must(t, err)
	return check.Run(checks, data, nil)
}

// expect repeats a check until it has the result, followed by the findings, because a busy machine causes timeouts.
func (i imported) expect(t *testing.T, name, want string) {
	t.Helper()
	etcdtest.Eventually(t, func(context.Context) error {
		report := i.inspect(t, &History{}, name)
		got := report.Checks[0].Result
		for _, f := range report.Findings {
			got += ", " + strings.TrimSpace(f.Severity+" "+f.Subject)
		}
		if got != want {
			return fmt.Errorf("%s is %q, want %q: %+v", name, got, want, report)
		}
		return nil
	})
}

func put(t *testing.T, c *clientv3.Client, key, value string) (revision int64) {
	t.Helper()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		response, err := c.Put(ctx, key, value)
		if err == nil {
			revision = response.Header.Revision
		}
		return err
	})
	return revision
}

// keepWriting writes until the test ends.
func keepWriting(t *testing.T, c *clientv3.Client, key string) {
	done := make(chan struct{})
	t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for t.Context().Err() == nil {
			_, _ = c.Put(t.Context(), key, "v") // Any one write may fail.
		}
	}()
}

func TestThreeMembers(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.Start(t, etcdtest.Options{Members: 3, TLS: true})
	c, vm := cluster.Client(), importCluster(cluster)
	put(t, c, "/registry/configmaps/a/balance", "balance=100")
	revision := put(t, c, "/registry/configmaps/a/big\x1b", strings.Repeat("x", 600<<10))

	t.Run("every check runs and none writes", func(t *testing.T) {
		etcdtest.Eventually(t, func(context.Context) error {
			if report := vm.inspect(t, &History{}); len(check.WithResult(report.Checks, v1alpha1.CheckUnknown)) > 0 {
				return fmt.Errorf("%+v", report.Checks)
			}
			return nil
		})
		vm.expect(t, "health", "Passed")
		vm.expect(t, "large-objects", `Failed, Warning "/registry/configmaps/a/big\x1b"`)
		if response, err := c.Get(t.Context(), "a"); err != nil || response.Header.Revision != revision {
			t.Errorf("the revision is no longer %d: %v, %v", revision, response, err)
		}
	})
	t.Run("idle, fully compacted and restarted", func(t *testing.T) {
		_, err := c.Compact(t.Context(), revision, clientv3.WithCompactPhysical())
		must(t, err)
		restart(cluster.Members[2], func() {})
		vm.expect(t, "consistency", "Passed")
	})
	t.Run("under writes", func(t *testing.T) {
		keepWriting(t, c, "/registry/leases/a/b")
		vm.expect(t, "consistency", "Passed")
		etcdtest.Eventually(t, func(context.Context) error {
			usage := vm.inspect(t, &History{}, "resources").Resources
			if len(usage) != 2 || usage[0].Keys != 2 || usage[0].WritesPerMinute != 0 || usage[1].WritesPerMinute == 0 {
				return fmt.Errorf("want idle configmaps and busy leases, got %+v", usage)
			}
			return nil
		})
	})
	t.Run("one member under two addresses", func(t *testing.T) {
		first := vm.endpoints[0]
		imported{[]string{first, strings.Replace(first, "127.0.0.1", "localhost", 1)}, vm.secret}.expect(t, "consistency", "Unknown")
	})
	t.Run("a changed value", func(t *testing.T) {
		restart(cluster.Members[1], func() {
			path := filepath.Join(cluster.Members[1].DataDir, "member", "snap", "db")
			db, err := os.ReadFile(path)
			must(t, err)
			must(t, os.WriteFile(path, bytes.ReplaceAll(db, []byte("balance=100"), []byte("balance=900")), 0o600))
		})
		vm.expect(t, "consistency", "Failed, Critical etcd-1")
	})
	t.Run("members down", func(t *testing.T) {
		cluster.Members[1].Kill()
		vm.expect(t, "health", "Failed, Warning etcd-1")
		vm.expect(t, "consistency", "Unknown")
		cluster.Members[0].Kill()
		cluster.Members[2].Kill()
		if report := vm.inspect(t, &History{}); len(check.WithResult(report.Checks, v1alpha1.CheckPassed)) > 0 ||
			report.Findings[0].Subject != "quorum" {
			t.Errorf("without members: %+v", report)
		}
	})
}

func restart(m *etcdtest.Member, whileStopped func()) {
	m.Stop()
	whileStopped()
	m.Start()
	m.WaitReady()
}

func TestOneMember(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.Start(t, etcdtest.Options{Flags: []string{"--quota-backend-bytes=4194304", "--max-txn-ops=1000"}})
	c, vm := cluster.Client(), importCluster(cluster)
	vm.expect(t, "consistency", "NotApplicable")
	vm.expect(t, "certificate-expiry", "NotApplicable")
	vm.expect(t, "quota", "Passed")

	var history History
	vm.inspect(t, &history, "event-flood")
	var events []clientv3.Op
	for i := range 1000 {
		events = append(events, clientv3.OpPut(fmt.Sprintf("/registry/events/shop/web.%x", i), "v"))
	}
	_, err := c.Txn(t.Context()).Then(events...).Commit()
	must(t, err)
	history.scan.validUntil = time.Now().Add(time.Hour)
	if report := vm.inspect(t, &history, "event-flood"); len(report.Findings) > 0 {
		t.Errorf("a recent scan was repeated: %+v", report)
	}
	vm.expect(t, "event-flood", "Failed, Warning /registry/events/shop/web")

	etcdtest.Eventually(t, func(ctx context.Context) error {
		if _, err := c.Put(ctx, "/big", strings.Repeat("x", 100<<10)); err == nil || !strings.Contains(err.Error(), "space") {
			return fmt.Errorf("the quota is not reached: %w", err)
		}
		return nil
	})
	vm.expect(t, "alarms", "Failed, Critical etcd-0 NOSPACE")
	vm.expect(t, "quota", "Failed, Critical etcd-0")
}

func TestSlowWatcher(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.Start(t, etcdtest.Options{})
	vm := importCluster(cluster)
	vm.expect(t, "slow-watchers", "Passed")
	stream, err := etcdserverpb.NewWatchClient(cluster.Client().ActiveConnection()).Watch(t.Context())
	must(t, err)
	for range 100 { // The responses are never read.
		must(t, stream.Send(&etcdserverpb.WatchRequest{RequestUnion: &etcdserverpb.WatchRequest_CreateRequest{
			CreateRequest: &etcdserverpb.WatchCreateRequest{Key: []byte("/a")},
		}}))
	}
	c := cluster.Client()
	for range 30 {
		put(t, c, "/a", strings.Repeat("x", 20<<10))
	}
	vm.expect(t, "slow-watchers", "Failed, Warning etcd-0")
}

func TestUserWithoutPermissions(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.Start(t, etcdtest.Options{Flags: []string{"--bcrypt-cost=4"}})
	c := cluster.Client()
	for _, user := range []string{"root", "guest"} {
		_, err := c.UserAdd(t.Context(), user, "password")
		must(t, err)
	}
	_, err := c.UserGrantRole(t.Context(), "root", "root")
	must(t, err)
	_, err = c.AuthEnable(t.Context())
	must(t, err)
	login := func(user string) imported {
		return imported{cluster.Endpoints(), map[string][]byte{"username": []byte(user), "password": []byte("password")}}
	}
	login("root").expect(t, "resources", "Passed")
	login("guest").expect(t, "health", "Passed")
	login("guest").expect(t, "resources", "Unknown")
}

func TestExpiredServerCertificateIsNamed(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.New(t, etcdtest.Options{TLS: true})
	pair, err := cluster.CA.Issue(pki.Request{CommonName: "old", Hosts: []string{"127.0.0.1"}, Validity: time.Minute},
		time.Now().Add(-time.Hour))
	must(t, err)
	file := filepath.Join(t.TempDir(), "pair.pem")
	must(t, os.WriteFile(file, slices.Concat(pair.Cert, pair.Key), 0o600))
	cluster.NewMember("etcd-0").Start("--cert-file="+file, "--key-file="+file)
	etcdtest.Eventually(t, func(context.Context) error {
		report := importCluster(cluster).inspect(t, &History{}, "certificate-expiry")
		if len(report.Findings) == 0 || !strings.HasPrefix(report.Findings[0].Message, "the certificate expired") {
			return fmt.Errorf("%+v", report)
		}
		return nil
	})
}

func TestScanThatTimesOutDoesNotPass(t *testing.T) {
	t.Parallel()
	vm := importCluster(etcdtest.Start(t, etcdtest.Options{}))
	ec := &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Imported: &v1alpha1.ImportedEtcd{Endpoints: vm.endpoints}}}
	data, err := Inspector{Reader: vm, ScanTimeout: time.Nanosecond}.
		Collect(t.Context(), ec, &v1alpha1.EtcdInspectionSpec{Checks: []string{"large-objects"}}, &History{})
	if must(t, err); !strings.Contains(data.Keyspace.Error, "timed out") {
		t.Errorf("got %+v", data)
	}
}

func TestHistoryKeepsAnHourOfOneProcess(t *testing.T) {
	var history History
	scrape := func(minute int, processStart float64) []check.Metrics {
		m := &member{ID: 1, Metrics: check.Metrics{
			Time: time.Unix(int64(60*minute), 0), Values: map[string]float64{check.StartTimeMetric: processStart},
		}}
		history.updateScrapeHistory([]*member{m})
		return m.Earlier
	}
	for minute := 0; minute < 200; minute += 5 {
		scrape(minute, 1)
	}
	if earlier := scrape(200, 1); len(earlier) != 12 {
		t.Errorf("got %d earlier scrapes, want 12", len(earlier))
	}
	if earlier := scrape(500, 1); len(earlier) != 1 {
		t.Errorf("after a long interval: got %d earlier scrapes, want 1", len(earlier))
	}
	if earlier := scrape(505, 2); len(earlier) != 0 {
		t.Errorf("after a restart: got %d earlier scrapes", len(earlier))
	}
}

func TestResourcesAreBounded(t *testing.T) {
	counts := map[string]int{}
	for i := range 2 * maxResources {
		counts[resourceIn(counts, fmt.Sprintf("/app/%d%s/a", i, strings.Repeat("x", 1000)), "")]++
	}
	if got := resourceIn(counts, "/registry/events/a/b.1", ""); len(counts) != maxResources+1 || got != "events" {
		t.Errorf("got %d resources, and Events in %q", len(counts), got)
	}
}

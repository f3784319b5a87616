package migration

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/migration/rig"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

var (
	nodeCount = flag.Int("nodes", 1200, "Node objects of the tenant")
	podCount  = flag.Int("pods", 5000, "Pod objects of the tenant")
	rounds    = flag.Int("rounds", 3, "cutovers of each kind")
	extraKeys = flag.Int("keys", 0, "further small keys in each source, such as 1000000")
)

const (
	// settle lets the writes that a cutover has delayed finish.
	settle = 2 * time.Second
	// The keys of -keys are of no resource that the API server reads.
	fillerPrefix, fillerBytes = "/registry/example.com/fillers/", 256
)

// stockTimings undoes the short ones of etcdtest.
var stockTimings = etcdtest.Options{Flags: []string{
	"--heartbeat-interval=100", "--election-timeout=1000",
	"--quota-backend-bytes=17179869184",
}}

// cutovers has the seconds that each cutover of one kind took.
type cutovers struct{ pause, otherWrites, informer, lag []float64 }

type cutoverRun struct {
	*rig.Rig
	t          *testing.T
	tenant     *tenant
	mismatches int
}

func measureCutovers(t *testing.T) []bench.Row {
	r := &cutoverRun{Rig: rig.New(t, false), t: t}
	home := r.StartEtcd(stockTimings)
	r.StartGateways(home)
	rig.Fill(t, home.Client, fillerPrefix, *extraKeys, fillerBytes)
	r.tenant = startTenant(t, r.GatewayURLs(), *nodeCount, *podCount)
	var hot, split, rollback cutovers
	var offline []float64
	for range *rounds {
		m := &rig.Migration{From: home, To: r.StartEtcd(stockTimings), Options: agentapi.MigrateOptions{Seed: true}}
		r.migrate(m, &hot)
		offline = append(offline, r.snapshotAndRestore(m.From))
		home = m.To
	}
	for range *rounds {
		m := &rig.Migration{From: home, To: r.StartEtcd(stockTimings), Options: agentapi.MigrateOptions{Seed: true}}
		m.Options.Prefix = podPrefix
		r.migrate(m, &split)
		r.migrate(m.Rollback(), &rollback)
		m.To.Wipe()
	}
	lost, stale := r.tenant.finish()
	const rival = "snapshot+restore"
	pause := fmt.Sprintf("longest pod write in %d cutovers, with %d nodes, %d pods and %d further keys",
		*rounds, *nodeCount, *podCount, *extraKeys)
	const informer = "longest time from the fence until the pod informer has a new pod"
	return []bench.Row{
		bench.AtMost("lost_acked_writes", "writes", float64(lost), 0,
			fmt.Sprintf("of %d over %d cutovers; %d requests failed and were repeated", r.tenant.writes, 3**rounds, r.tenant.retries)),
		bench.AtMost("stale_informers", "informers", float64(stale), 0, "of 2 client-go informers that are never restarted"),
		bench.AtMost("stale_consistent_lists", "lists", float64(r.tenant.staleLists), 0,
			fmt.Sprintf("of %d lists that each follow the creation of a pod", r.tenant.lists)),
		bench.AtMost("informer_lag_seconds", "s", slices.Max(slices.Concat(hot.lag, split.lag, rollback.lag)), 2,
			"longest time from a migration's, split's or rollback's new route until the pod informer has a new pod"),
		bench.AtMost("resource_version_regressions", "updates", float64(r.tenant.regression), 0, "as the informers see them"),
		bench.AtMost("object_mismatches", "cutovers", float64(r.mismatches), 0, "the source's pods against the API server's list"),
		bench.AtMost("hot_pause_seconds", "s", slices.Max(hot.pause), 1, pause).Beside(rival, bench.Median(offline)),
		bench.AtMost("split_pause_seconds", "s", slices.Max(split.pause), 5, pause).Beside(rival, bench.Median(offline)),
		bench.Plain("split_rollback_pause_seconds", "s", slices.Max(rollback.pause), pause),
		bench.Plain("split_other_writes_seconds", "s", slices.Max(split.otherWrites), "longest node write during those splits"),
		bench.Plain("hot_informer_delay_seconds", "s", slices.Max(hot.informer), informer),
		bench.Plain("split_informer_delay_seconds", "s", slices.Max(split.informer), informer),
	}
}

func (r *cutoverRun) migrate(m *rig.Migration, c *cutovers) {
	r.Start(m)
	r.tenant.takeLongest()
	m.Cutover()
	routed := time.Now()
	r.tenant.awaitInformer()
	lag := time.Since(routed)
	informer := m.Fence + lag
	time.Sleep(settle)
	longest := r.tenant.takeLongest()
	c.pause, c.otherWrites = append(c.pause, longest["pods"].Seconds()), append(c.otherWrites, longest["nodes"].Seconds())
	c.informer, c.lag = append(c.informer, informer.Seconds()), append(c.lag, lag.Seconds())
	r.t.Logf("%+v: fence %s in %d attempts, longest writes %v, informer %s", m.Seal, m.Fence, m.Attempts, longest, informer)
	r.compareObjects(m)
	m.Agent.Kill()
}

func (r *cutoverRun) compareObjects(m *rig.Migration) {
	want, agentErr := m.Client.Objects(r.t.Context(), podPrefix)
	pods, err := r.tenant.CoreV1().Pods("").List(r.t.Context(), metav1.ListOptions{
		ResourceVersion: fmt.Sprint(m.Seal.TargetRevision), ResourceVersionMatch: metav1.ResourceVersionMatchExact,
	})
	rig.Must(r.t, agentErr, err)
	var got agentapi.ObjectSet
	for _, pod := range pods.Items {
		got.Add(pod.Namespace, pod.Name, string(pod.UID))
	}
	if !got.Matches(want) || want.Opaque > 0 {
		r.mismatches++
	}
}

// snapshotAndRestore times what writes would wait for without Metapilot, on a cluster that has just lost its clients.
// It leaves out the restart of the API server.
func (r *cutoverRun) snapshotAndRestore(source *rig.Etcd) float64 {
	target, path := etcdtest.New(r.t, stockTimings).NewMember("restored"), filepath.Join(r.t.TempDir(), "snapshot")
	start := time.Now()
	rig.Must(r.t, rig.Start(r.t, etcdtest.Binary(r.t, "etcdctl"), "snapshot", "save", path, "--endpoints="+source.ClientURL).Wait())
	rig.Must(r.t, snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath: path, OutputDataDir: target.DataDir, Name: target.Name, PeerURLs: []string{target.PeerURL},
		InitialCluster: target.Name + "=" + target.PeerURL, InitialClusterToken: "restored",
	}))
	target.Start()
	target.WaitReady()
	seconds := time.Since(start).Seconds()
	target.Wipe()
	source.Wipe()
	return seconds
}

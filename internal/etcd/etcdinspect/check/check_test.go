package check

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

var now = time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)

const day = 24 * time.Hour

func histogram(fast, slow uint64, slowAbove float64) Histogram {
	return Histogram{Count: fast + slow, Buckets: map[float64]uint64{0.001: fast, slowAbove: fast, slowAbove * 2: fast + slow}}
}

func healthy() *Data {
	d := &Data{
		Now: now, Cluster: Cluster{Namespace: "fleet", Name: "demo", Tenant: "demo"},
		Hashes:       Hashes{Revision: 9, ByMember: map[string]uint32{"m0": 7, "m1": 7, "m2": 7}},
		Keyspace:     Keyspace{Resources: map[string]Usage{"pods": {10, 100}}, Largest: []Object{{"/a", 10}}},
		Writes:       Writes{PerSecond: map[string]float64{"leases": 2}},
		Certificates: []Certificate{{"server", now.Add(-day), now.Add(364 * day)}},
		Backups: []Backup{{
			Name: "s3", Created: now.Add(-day), Ready: true, DeltaInterval: time.Second,
			BackedUpUntil: now.Add(-19 * time.Minute), SnapshotDue: now.Add(time.Hour),
		}},
	}
	for i := range 3 {
		d.Members = append(d.Members, Member{
			Name: fmt.Sprint("m", i), ID: uint64(10 + i), ClusterID: 1, Version: "3.6.14", Revision: 9, Idle: true,
			DBSize: 100 << 20, DBSizeInUse: 90 << 20, Quota: 1000 << 20,
			Metrics: Metrics{
				Time: now,
				Values: map[string]float64{
					LeaderChangesMetric: 20, SlowWatchersMetric: 0, StartTimeMetric: float64(now.Add(-day).Unix()),
				},
				Histograms: map[string]map[string]Histogram{
					WALFsyncMetric: {"": histogram(10, 4, 2.048)}, CommitMetric: {"": histogram(1000, 10, 2.048)},
					PeerRoundTripMetric: {"ff": histogram(0, 100, 1.6384)}, // A removed member.
				},
			},
		})
	}
	return d
}

// scenarios change a healthy cluster. Each wants the check's result, followed by its findings.
var scenarios = []struct {
	check, want string
	change      func(d *Data, m *Member)
}{
	{"health", "Failed, Warning m0", func(_ *Data, m *Member) { m.Error = "refused" }},
	{"health", "Failed, Warning m0", func(_ *Data, m *Member) { m.RaftIndex = 6000 }},
	{"health", "Failed, Critical cluster ID", func(_ *Data, m *Member) { m.ClusterID = 2 }},
	{"health", "Failed, Critical EtcdCluster", func(d *Data, _ *Member) { d.Cluster.Stalled = "data lost" }},
	{"health", "Passed, Info members", func(_ *Data, m *Member) { m.Learner = true }},
	{"health", "Unknown", func(_ *Data, m *Member) { m.Unlisted, m.Error = true, "no endpoint" }},
	{"health", "Failed, Critical quorum, Warning m0", func(d *Data, m *Member) { m.ReadError, d.Members = "timeout", d.Members[:1] }},
	{"alarms", "Failed, Critical m1 CORRUPT, Critical CORRUPT", func(d *Data, m *Member) {
		m.Alarms = []Alarm{{11, "CORRUPT"}, {0, "CORRUPT"}}
		d.Members[1].Alarms = m.Alarms
	}},
	{"consistency", "Failed, Critical m1", func(d *Data, _ *Member) { d.Hashes.ByMember["m1"] = 8 }},
	{"consistency", "Failed, Critical", func(d *Data, _ *Member) { d.Hashes.ByMember = map[string]uint32{"m0": 1, "m1": 2} }},
	{"consistency", "Failed, Critical", func(_ *Data, m *Member) { m.Revision-- }},
	{"consistency", "Passed", func(_ *Data, m *Member) { m.Revision, m.Idle = 8, false }},
	{"consistency", "Unknown", func(d *Data, _ *Member) { d.Hashes = Hashes{Error: "permission denied"} }},
	{"consistency", "NotApplicable", func(d *Data, _ *Member) { d.Members = d.Members[:1] }},
	{"quota", "Failed, Warning m0", func(_ *Data, m *Member) { m.Quota = 125 << 20 }},
	{"quota", "Failed, Critical m0", func(_ *Data, m *Member) { m.Quota = 105 << 20 }},
	{"quota", "Passed", func(d *Data, m *Member) { m.Quota, d.Thresholds.QuotaPercent = 105<<20, 99 }},
	{"quota", "Passed, Info m0 fragmentation", func(_ *Data, m *Member) { m.DBSizeInUse = 50 << 20 }},
	{"quota", "Passed", func(_ *Data, m *Member) { m.Quota = -1 }},
	{"quota", "Unknown", func(_ *Data, m *Member) { m.Quota = 0 }},
	{"latency", "Failed, Critical m0 round trip to m1, Warning m0 WAL fsync", func(_ *Data, m *Member) {
		m.Metrics.Histograms[WALFsyncMetric][""] = histogram(400, 5, 0.064)
		m.Metrics.Histograms[PeerRoundTripMetric]["b"] = histogram(0, 5, 1.6384)
	}},
	{"latency", "Passed", func(_ *Data, m *Member) { // The slow period is over.
		m.Metrics.Histograms[WALFsyncMetric][""] = histogram(400, 50, 0.064)
		m.Earlier = []Metrics{{Histograms: map[string]map[string]Histogram{WALFsyncMetric: {"": histogram(1, 50, 0.064)}}}}
	}},
	{"latency", "Failed, Warning m0 WAL fsync", func(_ *Data, m *Member) { // A long good past does not hide it.
		m.Metrics.Histograms[WALFsyncMetric][""] = histogram(1e6, 50, 0.064)
		m.Earlier = []Metrics{{Histograms: map[string]map[string]Histogram{WALFsyncMetric: {"": histogram(1e6, 0, 0.064)}}}}
	}},
	{"latency", "Unknown", func(_ *Data, m *Member) { m.Metrics.Histograms = nil }},
	{"leader-changes", "Failed, Warning", func(_ *Data, m *Member) {
		m.Earlier = []Metrics{{Time: now.Add(-time.Hour), Values: map[string]float64{LeaderChangesMetric: 16}}}
	}},
	{"leader-changes", "Failed, Warning", func(_ *Data, m *Member) { m.Metrics.Values[StartTimeMetric] = float64(now.Unix() - 60) }},
	{"leader-changes", "Unknown", func(_ *Data, m *Member) { delete(m.Metrics.Values, LeaderChangesMetric) }},
	{"resources", "Failed, Warning jobs keys, Warning leases writes", func(d *Data, _ *Member) {
		d.Keyspace.Resources["jobs"], d.Writes.PerSecond["leases"], d.Writes.PerSecond["events"] = Usage{Keys: 150_000}, 500, 900
	}},
	{"resources", "Unknown", func(d *Data, _ *Member) { d.Writes.Error = "permission denied" }},
	{"split", "Passed, Info leases, Info pods", func(d *Data, _ *Member) {
		d.Keyspace.Resources["pods"], d.Writes.PerSecond["leases"] = Usage{Bytes: 256 << 20}, 100
	}},
	{"split", "Passed", func(d *Data, _ *Member) { // Neither has more than half.
		d.Keyspace.Resources["pods"], d.Keyspace.Resources["events"] = Usage{Bytes: 1 << 30}, Usage{Bytes: 1 << 30}
	}},
	{"split", "Passed", func(d *Data, _ *Member) { d.Keyspace.Resources["widgets.example.com"] = Usage{Bytes: 1 << 30} }},
	{"split", "Passed", func(d *Data, _ *Member) {
		d.Keyspace.Resources["pods"], d.Cluster.Dedicated = Usage{Bytes: 1 << 30}, []v1alpha1.DedicatedResource{"pods"}
	}},
	{"split", "Unknown", func(d *Data, _ *Member) {
		d.Keyspace.Resources["pods"], d.Keyspace.Error = Usage{Bytes: 1 << 30}, "timed out"
	}},
	{"split", "NotApplicable", func(d *Data, _ *Member) { d.Cluster.Tenant = "" }},
	{"large-objects", "Failed, Warning /a", func(d *Data, _ *Member) { d.Keyspace.Largest[0].Bytes = 512 << 10 }},
	{"large-objects", "Unknown", func(d *Data, _ *Member) { d.Keyspace.Error = "timed out" }},
	{"event-flood", "Failed, Warning stored Events, Warning Event writes, Warning /web", func(d *Data, _ *Member) {
		d.Keyspace.Resources["/eu/events"], d.Writes.PerSecond["events"] = Usage{Keys: 50_000}, 50
		d.Keyspace.NoisiestObject, d.Keyspace.NoisiestObjectEvents = "/web", 1000
	}},
	{"slow-watchers", "Failed, Warning m0", func(_ *Data, m *Member) { m.SlowWatchers = 1 }},
	{"slow-watchers", "Unknown", func(_ *Data, m *Member) { m.MetricsError = "404" }},
	{"backup-age", "Failed, Warning", func(d *Data, _ *Member) { d.Backups = nil }},
	{"backup-age", "NotApplicable, Info", func(d *Data, _ *Member) { d.Backups, d.Cluster.Imported = nil, true }},
	{"backup-age", "Unknown", func(d *Data, _ *Member) { d.Backups, d.BackupsError = nil, "forbidden" }},
	{"backup-age", "Failed, Warning s3", func(d *Data, _ *Member) { d.Backups[0].Ready = false }},
	{"backup-age", "Failed, Warning s3", func(d *Data, _ *Member) { d.Backups[0].Suspended = true }},
	{"backup-age", "Failed, Warning s3", func(d *Data, _ *Member) { d.Backups[0].SnapshotDue = now.Add(-day) }},
	{"backup-age", "Failed, Critical s3", func(d *Data, _ *Member) { d.Backups[0].BackedUpUntil = time.Time{} }},
	{"backup-age", "Failed, Critical s3", func(d *Data, _ *Member) { d.Backups[0].Lost = true }},
	{"backup-age", "Failed, Critical s3 drill", func(d *Data, _ *Member) { d.Backups[0].DrillFailed = true }},
	{"backup-age", "Unknown", func(d *Data, _ *Member) { d.Backups[0] = Backup{Name: "new", Created: now} }},
	{"backup-age", "Passed", func(d *Data, _ *Member) { d.Backups[0].DeltaInterval, d.Backups[0].BackedUpUntil = 0, now.Add(-day) }},
	{"certificate-expiry", "Passed", func(d *Data, _ *Member) { d.Certificates[0].NotAfter = now.Add(day) }},
	{"certificate-expiry", "Failed, Critical server", func(d *Data, _ *Member) { d.Certificates[0].NotAfter = now }},
	{"certificate-expiry", "Failed, Warning server", func(d *Data, _ *Member) {
		d.Cluster.Imported, d.Certificates[0].NotAfter = true, now.Add(20*day)
	}},
	{"certificate-expiry", "NotApplicable", func(d *Data, _ *Member) { d.Certificates = nil }},
	{"certificate-expiry", "Unknown", func(d *Data, _ *Member) { d.Certificates, d.CertificateErrors = nil, []string{"refused"} }},
	{"version-skew", "Passed, Info", func(_ *Data, m *Member) { m.Version = "3.6.15-rc.1" }},
	{"version-skew", "Passed, Info, Info 3.6.8", func(_ *Data, m *Member) { m.Version = "3.6.8" }},
	{"version-skew", "Failed, Warning 3.6.4, Info", func(_ *Data, m *Member) { m.Version = "3.6.4" }},
	{"version-skew", "Failed, Warning, Warning 3.5.2", func(_ *Data, m *Member) { m.Version = "3.5.2" }},
	{"version-skew", "Unknown", func(_ *Data, m *Member) { m.Version = "next" }},
}

func TestChecks(t *testing.T) {
	if report := Run(all, healthy(), nil); report.Severity != v1alpha1.SeverityNone {
		t.Fatalf("a healthy cluster has %+v", report)
	}
	for i, s := range scenarios {
		d := healthy()
		s.change(d, &d.Members[0])
		checks, err := Select([]string{s.check})
		if err != nil {
			t.Fatal(err)
		}
		report := Run(checks, d, nil)
		got := report.Checks[0].Result
		for _, f := range report.Findings {
			got += ", " + strings.TrimSpace(f.Severity+" "+f.Subject)
			if f.Message == "" || f.Remedy == "" {
				t.Errorf("scenario %d: incomplete finding %+v", i, f)
			}
		}
		if got != s.want || report.Checks[0].Message == "" {
			t.Errorf("scenario %d: %s is %q, want %q: %+v", i, s.check, got, s.want, report)
		}
	}
}

func TestNoMemberCheckPassesWithoutAllMembers(t *testing.T) {
	d := healthy()
	d.Members[2].Error = "refused"
	got := WithResult(Run(all, d, nil).Checks, v1alpha1.CheckUnknown)
	want := []string{"alarms", "consistency", "quota", "latency", "leader-changes", "slow-watchers", "version-skew"}
	if !slices.Equal(got, want) {
		t.Errorf("unknown checks: %v, want %v", got, want)
	}
}

func TestReportIsBoundedAndKeepsTimes(t *testing.T) {
	d := healthy()
	for i := range 1000 {
		d.Keyspace.Resources[fmt.Sprint("r\x1b", i)] = Usage{Keys: int64(200_000 + i), Bytes: int64(5000 - i)}
	}
	first := Run(all, d, nil)
	d.Now = now.Add(time.Hour)
	second := Run(all, d, first.Findings)
	if len(first.Findings) != MaxFindings || len(first.Resources) != 2*topResourceCount+1 {
		t.Errorf("got %d findings and %d resources", len(first.Findings), len(first.Resources))
	}
	for _, f := range second.Findings {
		if isOld := f.Check == "resources"; f.Since.Time.Equal(now) != isOld || strings.Contains(f.Subject, "\x1b") {
			t.Errorf("unexpected finding %+v", f)
		}
	}
}

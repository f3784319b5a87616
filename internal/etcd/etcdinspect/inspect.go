// Package etcdinspect collects the data that the checks in package check evaluate. It only reads, dials only the
// cluster's own endpoints, and bounds the time and the memory of every step.
package etcdinspect

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/sleep"
)

// Defaults of an Inspector.
const (
	DefaultWindow      = 5 * time.Second
	DefaultScanTimeout = time.Minute
)

const (
	requestTimeout = 10 * time.Second
	// scanPauseFactor is the pause after hashing and scanning, relative to the time that they took.
	scanPauseFactor = 100
)

// Inspector collects data about EtcdClusters.
type Inspector struct {
	// Reader reads Secrets, Namespaces, TenantClusters and EtcdBackups.
	Reader client.Reader
	// Dial replaces the network dialer if it is set.
	Dial etcdaccess.Dialer
	// Window is how long writes are sampled.
	Window time.Duration
	// ScanTimeout limits hashing, and also the scan of the keys.
	ScanTimeout time.Duration
}

// History carries scrapes and scan results from one inspection of a cluster to the next. The zero value is valid.
type History struct {
	scrapes map[uint64][]check.Metrics
	scan    scan
}

// scan is the result of the steps that read the whole database.
type scan struct {
	time, validUntil time.Time
	members          []uint64
	hashes           check.Hashes
	keyspace         check.Keyspace
}

// Rescan makes the next inspection hash and scan the data again.
func (h *History) Rescan() { h.scan = scan{} }

// ScanTime returns when the data was last hashed or scanned, or the zero time.
func (h *History) ScanTime() time.Time { return h.scan.time }

// collection is one inspection in progress.
type collection struct {
	Inspector
	target      etcdaccess.Target
	credentials etcdaccess.Credentials
	keyPrefix   string
	members     []*member
}

// Collect gathers what the checks of the spec need. It fails only if the cluster cannot be located or has no
// credentials; whatever else goes wrong is part of the data.
func (in Inspector) Collect(
	ctx context.Context, ec *v1alpha1.EtcdCluster, spec *v1alpha1.EtcdInspectionSpec, history *History,
) (*check.Data, error) {
	checks, err := check.Select(spec.Checks)
	if err != nil {
		return nil, err
	}
	in.Window, in.ScanTimeout = cmp.Or(in.Window, DefaultWindow), cmp.Or(in.ScanTimeout, DefaultScanTimeout)
	c := &collection{Inspector: in, keyPrefix: spec.KeyPrefix}
	if c.target, err = etcdaccess.Resolve(ctx, in.Reader, ec); err != nil {
		return nil, err
	}
	if c.credentials, err = etcdaccess.LoadCredentials(ctx, in.Reader, c.target, "metapilot-inspect", time.Hour); err != nil {
		return nil, err
	}
	d := &check.Data{
		Cluster:    describeCluster(ec, c.target),
		Thresholds: ptr.Deref(spec.Thresholds, v1alpha1.EtcdThresholds{}),
	}
	inputs := check.Inputs(checks)
	c.collectFromMembers(ctx, d, inputs, history)
	if inputs.Has(check.CertificatesInput) {
		c.collectCertificates(ctx, d)
	}
	if inputs.Has(check.BackupsInput) {
		collectBackups(ctx, in.Reader, d)
	}
	d.Now = time.Now().Truncate(time.Second)
	return d, ctx.Err()
}

func describeCluster(ec *v1alpha1.EtcdCluster, target etcdaccess.Target) check.Cluster {
	c := check.Cluster{Namespace: ec.Namespace, Name: ec.Name, Imported: target.Imported}
	if stalled := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.StalledCondition); stalled != nil {
		c.Stalled = stalled.Message
	}
	if tenant := cmp.Or(target.Serves, target.Tenant); tenant != nil && tenant.ServingEtcdCluster("") == ec.Name {
		c.Tenant = tenant.Name
		for _, dedicated := range tenant.Status.DedicatedEtcds {
			c.Dedicated = append(c.Dedicated, dedicated.Resource)
		}
	}
	return c
}

// collectFromMembers reads each member before and after the window, so that checks can ignore transient states.
func (c *collection) collectFromMembers(ctx context.Context, d *check.Data, inputs check.Input, history *History) {
	defer c.disconnect()
	d.MemberListError = c.discover(ctx)
	if inputs.Has(check.MetricsInput) {
		eachMember(c.responding(), func(m *member) { c.scrape(ctx, m) })
	}
	switch {
	case inputs.Has(check.WritesInput):
		d.Writes = c.sampleWrites(ctx)
	case inputs.Has(check.MetricsInput | check.HashesInput):
		_ = sleep.For(ctx, c.Window)
	}
	eachMember(c.responding(), func(m *member) {
		m.readAgain(ctx)
		if inputs.Has(check.MetricsInput) {
			c.scrapeAgain(ctx, m)
		}
	})
	history.updateScrapeHistory(c.responding())
	if inputs.Has(check.HashesInput | check.KeyspaceInput) {
		c.refreshScan(ctx, inputs, &history.scan)
		d.Hashes, d.Keyspace = history.scan.hashes, history.scan.keyspace
	}
	for _, m := range c.members {
		d.Members = append(d.Members, m.Member)
	}
}

// refreshScan hashes and scans the data, unless the same members have done so recently.
func (c *collection) refreshScan(ctx context.Context, inputs check.Input, s *scan) {
	var ids []uint64
	for _, m := range c.responding() {
		ids = append(ids, m.ClusterID, m.ID)
	}
	start := time.Now()
	if start.Before(s.validUntil) && slices.Equal(ids, s.members) {
		return
	}
	*s = scan{time: start, members: ids}
	if inputs.Has(check.HashesInput) {
		s.hashes = c.hash(ctx)
	}
	if inputs.Has(check.KeyspaceInput) {
		s.keyspace = c.scanKeys(ctx)
	}
	// A failure is retried in the next inspection, unless the database is too large for the timeout.
	if took := time.Since(start); s.hashes.Error == "" && s.keyspace.Error == "" || took >= c.ScanTimeout {
		s.validUntil = start.Add(scanPauseFactor * took)
	}
}

func (c *collection) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if c.Dial != nil {
		return c.Dial(ctx, address)
	}
	return (&net.Dialer{}).DialContext(ctx, "tcp", address)
}

func eachMember(members []*member, do func(*member)) {
	var group sync.WaitGroup
	for _, m := range members {
		group.Go(func() { do(m) })
	}
	group.Wait()
}

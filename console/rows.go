package console

import (
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/explain"
	"github.com/metapilot/metapilot/scaler/plan"
)

const (
	// killWindow is how long an OOM kill is counted.
	killWindow = 24 * time.Hour
	// Rows are rebuilt at most every minRowAge, and at least every maxRowAge, because headlines depend on the time.
	minRowAge, maxRowAge = 250 * time.Millisecond, 10 * time.Second
)

// row is a tenant, or a ClusterScaler of plain workloads, in the fleet's list.
type row struct {
	Region     string               `json:"region"`
	Namespace  string               `json:"namespace"`
	Name       string               `json:"name"`
	Labels     map[string]string    `json:"labels,omitempty"`
	Version    string               `json:"version,omitempty"`
	Mode       v1alpha1.ScalingMode `json:"mode"`
	Headline   headline             `json:"headline"`
	Kills      int                  `json:"kills"`
	CPU        int64                `json:"cpu"`    // Requested millicores, over all pods.
	Memory     int64                `json:"memory"` // Requested bytes, over all pods.
	searchText string               // In lower case, for searches.
}

type headline struct {
	Severity explain.Severity `json:"severity"`
	Summary  string           `json:"summary"`
	Reason   string           `json:"reason,omitempty"`
	Change   string           `json:"change,omitempty"`
	Remedy   string           `json:"remedy,omitempty"`
}

// rowCache shares the rows of a region between requests.
type rowCache struct {
	mu      sync.Mutex
	rows    []*row
	version int64
	built   time.Time
}

// currentRows returns the rows of all namespaces, ordered by namespace and name. The caller must not modify them.
func (r *region) currentRows(now time.Time) []*row {
	c := &r.rows
	c.mu.Lock()
	defer c.mu.Unlock()
	version := r.tenants.version.Load() + r.scalers.version.Load() + r.records.version.Load()
	if age := now.Sub(c.built); age < minRowAge || age < maxRowAge && version == c.version {
		return c.rows
	}
	keys := slices.Concat(r.tenants.informer.GetIndexer().ListIndexFuncValues(byName),
		r.scalers.informer.GetIndexer().ListIndexFuncValues(byName))
	slices.Sort(keys)
	c.rows, c.version, c.built = nil, version, now
	for _, key := range slices.Compact(keys) {
		if e := r.explanation(key, byRule, now); e != nil {
			c.rows = append(c.rows, r.rowOf(key, e))
		}
	}
	return c.rows
}

// explanation collects the TenantCluster, ClusterScaler and records of a key. It is nil if the first two are missing.
func (r *region) explanation(key, recordIndex string, now time.Time) *explain.Explanation {
	e := &explain.Explanation{Now: now}
	for _, cs := range lookup[*v1alpha1.ClusterScaler](r.scalers, byName, key) {
		if e.Scaler == nil || explain.TakesPrecedence(cs, e.Scaler) {
			e.Scaler = cs
		}
	}
	for _, tc := range lookup[*v1alpha1.TenantCluster](r.tenants, byName, key) {
		e.Tenant = tc
		if e.Scaler != nil && len(e.Scaler.Spec.Workloads) > 0 {
			e.Scaler = nil // It scales plain workloads, and only shares the tenant's name.
		}
	}
	if e.Scaler == nil {
		if e.Tenant == nil {
			return nil
		}
		return e
	}
	for _, record := range lookup[*v1alpha1.ScalingRecord](r.records, recordIndex, e.Scaler.Namespace+"/"+e.Scaler.Name) {
		e.Records = append(e.Records, *record)
	}
	slices.SortFunc(e.Records, func(a, b v1alpha1.ScalingRecord) int { return b.Spec.DecidedAt.Compare(a.Spec.DecidedAt.Time) })
	return e
}

func (r *region) rowOf(key string, e *explain.Explanation) *row {
	row := &row{Region: r.Name, Headline: headline(*e.Headline())}
	row.Namespace, row.Name, _ = strings.Cut(key, "/")
	if cs := e.Scaler; cs != nil {
		row.Labels, row.Mode = cs.Labels, cs.Status.Mode
		for i := range cs.Status.Components {
			c := &cs.Status.Components[i]
			row.addRequests(c.Size, c.Replicas)
			row.addRecentOOMKills(c, e.Now)
		}
	}
	if tc := e.Tenant; tc != nil {
		row.Labels, row.Version = tc.Labels, tc.Status.Version
		if e.Scaler == nil {
			for _, c := range tc.Status.Sizes {
				row.addRequests(c.Size, c.Replicas)
			}
		}
		if tc.Asleep() {
			row.CPU, row.Memory = 0, 0
		}
	}
	row.searchText = strings.ToLower(strings.Join(
		[]string{key, row.Version, labels.Set(row.Labels).String(), row.Headline.Summary, row.Headline.Reason}, " "))
	return row
}

func (r *row) addRequests(size v1alpha1.Size, replicas int32) {
	requests := plan.SizeOf(size).Requests
	r.CPU += requests.CPU * int64(replicas)
	r.Memory += requests.Memory * int64(replicas)
}

func (r *row) addRecentOOMKills(c *v1alpha1.ScaledComponent, now time.Time) {
	for _, kill := range c.Kills {
		if kill.OOMKilled() && now.Sub(kill.Time.Time) <= killWindow {
			r.Kills++
		}
	}
}

package apiserver

import (
	"cmp"
	"hash/maphash"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/internal/overload/listcost"
)

const (
	// A smaller measurement replaces a cost only after costHoldTime. A cost is forgotten after costTTL.
	costHoldTime, costTTL = 5 * time.Second, 15 * time.Second
	// scanRate is an upper bound on the bytes per second that an API server reads from etcd. A response does not show
	// how much was scanned for it, so that is estimated from the time to its first byte.
	scanRate = 1 << 30
	// cacheWait is the time that a list may wait for the watch cache without counting as a scan.
	cacheWait = time.Second
	// consistentCacheMinor is the first Kubernetes release whose watch cache serves lists without a resourceVersion.
	consistentCacheMinor = 31
)

// family groups the lists that read the same objects, regardless of user, selector values and response format.
type family struct {
	group, resource, namespace string
	limit                      int64
	selective, cached          bool
}

// listShape groups the lists of a family that have the same selectors and format, and therefore the same cost.
type listShape struct {
	family
	variant   uint64 // hash of the selectors and the format
	continues bool
}

var shapeSeed = maphash.MakeSeed()

func (l *list) shape(r *http.Request) listShape {
	f := family{
		group: listcost.Printable(l.group, validation.DNS1123SubdomainMaxLength), resource: l.usage.Resource,
		namespace: listcost.Printable(l.namespace, validation.DNS1123LabelMaxLength),
		selective: l.hasSelector(), cached: l.servedFromCache(),
	}
	if f.group == "events.k8s.io" { // It stores the same objects as the core group.
		f.group = ""
	}
	if l.query.Get("resourceVersion") != "0" {
		f.limit = l.limit()
	}
	variant := [...]string{
		l.query.Get("labelSelector"), l.query.Get("fieldSelector"), l.query.Get("includeObject"), l.query.Get("watch"),
		r.Header.Get("Accept"),
	}
	return listShape{f, maphash.Comparable(shapeSeed, variant), l.continues()}
}

// servedFromCache reports whether the list is served without reading this API server's etcd.
func (l *list) servedFromCache() bool {
	g := l.gateway
	if g.isAggregated(&l.collection) {
		return true
	}
	if g.isUncached(&l.collection) {
		return false
	}
	version := l.query.Get("resourceVersion")
	if l.isInitialEvents || version == "0" {
		return true
	}
	exact := l.continues() || l.query.Get("resourceVersionMatch") == "Exact" || version != "" && l.limit() > 0
	return !exact && (version != "" || !g.listsReachEtcd.Load())
}

// measuredCost returns the larger of the response size and the estimated bytes scanned in etcd, or zero if unknown.
func (l *list) measuredCost() int64 {
	if l.status != http.StatusOK {
		return 0
	}
	scan := l.responded.Sub(l.reservation.started)
	switch {
	case l.gateway.isAggregated(&l.collection):
		scan = 0
	case l.reservation.cached || l.usage.Rewritten > 0:
		scan -= cacheWait
	}
	scanned := int64(scan.Seconds() * scanRate)
	if !l.body.complete && scanned <= 0 {
		return 0
	}
	return max(1, scanned, l.body.size())
}

// costs remembers what recent lists have cost, by listShape and by family.
type costs struct{ cache *lru.Cache }

type measurement struct {
	bytes    int64
	duration time.Duration
	at       time.Time
}

func (c costs) lookup(key any) measurement {
	if cached, found := c.cache.Get(key); found && time.Since(cached.(measurement).at) < costTTL {
		return cached.(measurement)
	}
	return measurement{}
}

func (c costs) record(s *listShape, bytes int64, duration time.Duration) {
	for _, key := range [...]any{*s, s.family} {
		if last := c.lookup(key); bytes >= last.bytes || time.Since(last.at) > costHoldTime {
			c.cache.Add(key, measurement{bytes, duration, time.Now()})
		}
	}
}

// estimate returns the expected cost of a list, and whether no list of its family has been measured.
func (c costs) estimate(s *listShape, budget int64) (bytes int64, unmeasured bool) {
	if known := c.lookup(*s).bytes; known > 0 {
		return known, false
	}
	least := budget // A scan of etcd that has not been measured runs alone.
	if s.cached {
		least = budget / 8
	}
	similar := c.lookup(s.family).bytes
	return max(similar, least, 1), similar == 0
}

func (c costs) duration(s *listShape) time.Duration {
	return cmp.Or(c.lookup(*s).duration, c.lookup(s.family).duration)
}

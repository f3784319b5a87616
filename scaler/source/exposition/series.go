package exposition

import (
	"bytes"
	"hash/maphash"
	"slices"
	"strconv"
	"sync"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/textparse"
)

// series is a parsed name and label set.
type series struct {
	key     key
	skipped bool
}

// seriesCache maps the hash of a series' text to its parsed form. Targets expose mostly the same series, so they share it.
type seriesCache struct {
	mu    sync.RWMutex
	known map[uint64]*series
}

// These limits keep a cache below about 6 MiB.
const (
	maxCachedSeries    = 14_000 // a full cache is cleared
	maxCacheAdds       = 1000   // per response, so that one target cannot flush the cache
	maxCachedLineBytes = 320
)

// seed is random, so that targets cannot craft hash collisions.
var seed = maphash.MakeSeed()

func (c *seriesCache) get(hash uint64) *series {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.known[hash]
}

func (c *seriesCache) put(hash uint64, s *series) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil || len(c.known) >= maxCachedSeries {
		c.known = map[uint64]*series{}
	}
	c.known[hash] = s
}

// parseCached parses a line, using the cache for its labels if possible.
func (a *aggregator) parseCached(f *Family, hash uint64, line []byte) (*series, float64, error) {
	value, plain := plainValue(line[len(seriesOf(line)):])
	if s := f.cache.get(hash); plain && s != nil {
		return s, value, nil
	}
	s, value, err := parse(f, line)
	if err == nil && plain && len(line) <= maxCachedLineBytes && a.cacheAdds < maxCacheAdds {
		a.cacheAdds++
		f.cache.put(hash, s)
	}
	return s, value, err
}

// plainValue is the fast path for a line that ends in one decimal number, without a timestamp.
func plainValue(rest []byte) (value float64, ok bool) {
	number, spaced := bytes.CutPrefix(rest[:len(rest)-1], []byte(" "))
	if !spaced || slices.ContainsFunc(number, func(c byte) bool { return c > '9' && c != 'e' || c == ' ' }) {
		return 0, false
	}
	value, err := strconv.ParseFloat(string(number), 64)
	return value, err == nil
}

// parse reads a line as Prometheus does.
func parse(f *Family, line []byte) (*series, float64, error) {
	parser := textparse.NewPromParser(slices.Clip(line), nil, false) // The parser appends to its input.
	if _, err := parser.Next(); err != nil {
		return nil, 0, Faultf(Unreadable, "cannot parse metrics: %s", quoteTruncated(err.Error()))
	}
	var parsed labels.Labels
	parser.Labels(&parsed)
	if name := parsed.Get(model.MetricNameLabel); name != f.Name { // The line has its own __name__ label.
		return nil, 0, Faultf(Unreadable, "cannot parse metrics: %s", quoteTruncated(name))
	}
	k := key{family: f.Name}
	for i, name := range f.By {
		k.labels[i] = parsed.Get(name)
	}
	_, _, value := parser.Series()
	return &series{k, f.Skip != nil && f.Skip(parsed.Get)}, value, nil
}

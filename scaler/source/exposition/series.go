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

// series is what the name and the labels of a sample mean here.
type series struct {
	key     key
	skipped bool
}

// seriesCache has those that were parsed before, by the hash of their text, as Prometheus has for each target (scrape/scrape.go, scrapeCache). The programs of a
// fleet tell the same series with other values, so one serves all that are asked for the same.
type seriesCache struct {
	mu    sync.RWMutex
	known map[uint64]*series
}

// Bounds of a cache, which has about 6 MiB at most.
const (
	mostCached    = 14_000 // series; then it begins anew
	mostLearned   = 1000   // series of one answer: no stranger pushes all others out
	longestCached = 320    // bytes of a line
)

// seed of all hashes of series, which strangers do not know.
var seed = maphash.MakeSeed()

func (c *seriesCache) get(hash uint64) *series {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.known[hash]
}

func (c *seriesCache) put(hash uint64, s *series) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil || len(c.known) >= mostCached {
		c.known = map[uint64]*series{}
	}
	c.known[hash] = s
}

// sample reads a line of a family.
func (r *reading) sample(f *Family, hash uint64, line []byte) (*series, float64, error) {
	value, plain := plainValue(line[len(seriesOf(line)):])
	if s := f.cache.get(hash); plain && s != nil {
		return s, value, nil
	}
	s, value, err := parse(f, line)
	if err == nil && plain && len(line) <= longestCached && r.learned < mostLearned {
		r.learned++
		f.cache.put(hash, s)
	}
	return s, value, err
}

// plainValue is the end of a line that is a space and a decimal number. All else, such as a timestamp, is left to the parser.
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
	parser := textparse.NewPromParser(slices.Clip(line), nil, false) // it appends
	if _, err := parser.Next(); err != nil {
		return nil, 0, Faultf(Unreadable, "cannot parse metrics: %s", short(err.Error()))
	}
	var of labels.Labels
	parser.Labels(&of)
	if name := of.Get(model.MetricNameLabel); name != f.Name { // it says __name__ itself
		return nil, 0, Faultf(Unreadable, "cannot parse metrics: %s", short(name))
	}
	k := key{family: f.Name}
	for i, name := range f.By {
		k.labels[i] = of.Get(name)
	}
	_, _, value := parser.Series()
	return &series{k, f.Skip != nil && f.Skip(of.Get)}, value, nil
}

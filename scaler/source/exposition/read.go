package exposition

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"math"
	"sync"
)

// Limits of one response. An API server with 500 CRDs sends about 20 MiB.
const (
	maxBytes      = 32 << 20
	maxLineBytes  = 64 << 10
	maxSamples    = 200_000 // of wanted families
	maxSums       = 4096    // after aggregation
	maxLabelBytes = 256 << 10
)

// aggregator sums the samples of one response as it streams in, in bounded memory.
type aggregator struct {
	*buffers
	wanted     Wanted
	sums       map[key]float64
	labelBytes int    // total size of the labels in sums
	cacheAdds  int    // series that this response has added to the cache
	seen       uint64 // bitset of the families that had samples
}

// buffers are reused between scrapes.
type buffers struct {
	lines   *bufio.Reader
	samples map[uint64]struct{} // hashes of the series so far, to detect duplicates
}

var bufferPool = sync.Pool{New: func() any {
	return &buffers{lines: bufio.NewReaderSize(nil, maxLineBytes), samples: map[uint64]struct{}{}}
}}

// release returns the buffers to the pool, unless a large response has inflated them.
func (b *buffers) release() {
	if len(b.samples) > maxSamples/10 {
		return
	}
	b.lines.Reset(nil)
	clear(b.samples)
	bufferPool.Put(b)
}

// countingReader counts bytes, and fails after maxBytes.
type countingReader struct {
	from io.Reader
	n    int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	if c.n > maxBytes {
		return 0, Faultf(TooLarge, "metrics response is larger than %d MiB", maxBytes>>20)
	}
	n, err := c.from.Read(p)
	c.n += int64(n)
	return n, err
}

// aggregate sums the wanted samples of a response.
func (w Wanted) aggregate(from io.Reader) (*aggregator, error) {
	a := &aggregator{buffers: bufferPool.Get().(*buffers), wanted: w, sums: map[key]float64{}}
	defer a.release()
	a.lines.Reset(from)
	for {
		line, err := a.lines.ReadSlice('\n')
		switch {
		case err == nil:
			err = a.addLine(line)
		case errors.Is(err, bufio.ErrBufferFull):
			err = a.skipLongLine(line)
		case errors.Is(err, io.EOF) && len(line) == 0:
			return a, nil
		case errors.Is(err, io.EOF):
			err = Faultf(Unreadable, "metrics response ends in the middle of a line")
		}
		if err != nil {
			return nil, err
		}
	}
}

// skipLongLine discards the rest of an overlong line. It fails if the line belongs to a wanted family.
func (a *aggregator) skipLongLine(start []byte) error {
	if family := a.wanted[string(nameOf(start))]; family != nil {
		return Faultf(Unreadable, "a line of %s is longer than %d KiB", family.Name, maxLineBytes>>10)
	}
	for {
		if _, err := a.lines.ReadSlice('\n'); !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
}

// addLine adds the line's sample if its family is wanted.
func (a *aggregator) addLine(line []byte) error {
	family := a.wanted[string(nameOf(line))]
	if family == nil {
		return nil
	}
	hash := maphash.Bytes(seed, seriesOf(line))
	if _, duplicate := a.samples[hash]; duplicate {
		return Faultf(Unreadable, "metrics response has a duplicate sample of %s", family.Name)
	}
	a.samples[hash] = struct{}{}
	if len(a.samples) > maxSamples {
		return Faultf(TooLarge, "metrics response has more than %d relevant samples", maxSamples)
	}
	a.seen |= family.bit
	s, value, err := a.parseCached(family, hash, line)
	if err != nil {
		return err
	}
	return a.add(family, s, value)
}

// nameOf returns the metric name at the start of a line. No wanted family needs a quoted name.
func nameOf(line []byte) []byte {
	for i, c := range line {
		if c == '{' || c <= ' ' {
			return line[:i]
		}
	}
	return line
}

// seriesOf returns the name and labels of a line.
func seriesOf(line []byte) []byte {
	if end := bytes.LastIndexByte(line, '}'); end >= 0 {
		return line[:end+1]
	}
	return nameOf(line)
}

// add adds a sample to the sum of its series. It fails on an invalid value, or if there are too many sums.
func (a *aggregator) add(f *Family, s *series, value float64) error {
	k := s.key
	if s.skipped || value == 0 && !f.isBucket() { // Most counters are zero, so omitting them saves memory.
		return nil
	}
	have, known := a.sums[k]
	switch total := have + value; {
	case math.IsNaN(total), math.IsInf(total, 0), f.Kind != Gauge && value < 0:
		return Faultf(Unreadable, "metrics response has the invalid value %g for %s", value, f.Name)
	case known:
		a.sums[k] = total
		return nil
	}
	a.sums[k], a.labelBytes = value, a.labelBytes+k.size()
	if len(a.sums) > maxSums || a.labelBytes > maxLabelBytes {
		return Faultf(TooLarge, "metrics response has more than %d relevant series or %d KiB of labels",
			maxSums, maxLabelBytes>>10)
	}
	return nil
}

// quoteTruncated makes untrusted text safe for a message.
func quoteTruncated(text string) string {
	if len(text) > 200 {
		text = text[:200] + "..."
	}
	return fmt.Sprintf("%+q", text)
}

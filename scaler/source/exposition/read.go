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

// Limits of one answer. An API server with 500 kinds of custom resources tells about 20 MiB.
const (
	mostBytes   = 32 << 20
	longestLine = 64 << 10 // bytes
	mostSamples = 200_000  // of wanted families
	mostSums    = 4096     // that are kept
	mostKept    = 256 << 10
)

// reading is one answer on its way in. What it holds is bounded, whatever comes: one line, a number for each sample, and the sums.
type reading struct {
	*desk
	wanted  Wanted
	sums    map[key]float64
	kept    int    // bytes of their labels
	learned int    // series that it has added to the cache
	seen    uint64 // bits of the families that it tells of
}

// desk is what an answer is read with. Answers come one after the other, all day long.
type desk struct {
	lines   *bufio.Reader
	samples map[uint64]struct{} // of this answer, by the hash of their series
}

var desks = sync.Pool{New: func() any {
	return &desk{lines: bufio.NewReaderSize(nil, longestLine), samples: map[uint64]struct{}{}}
}}

// leave the desk to the next one, but for what a very large answer has made of it.
func (d *desk) leave() {
	if len(d.samples) > mostSamples/10 {
		return
	}
	d.lines.Reset(nil)
	clear(d.samples)
	desks.Put(d)
}

// counted counts what was read.
type counted struct {
	from io.Reader
	n    int64
}

func (c *counted) Read(p []byte) (int, error) {
	if c.n > mostBytes {
		return 0, Faultf(TooLarge, "metrics response is larger than %d MiB", mostBytes>>20)
	}
	n, err := c.from.Read(p)
	c.n += int64(n)
	return n, err
}

// sum adds up the wanted samples of an answer, line by line.
func (w Wanted) sum(from io.Reader) (*reading, error) {
	r := &reading{desk: desks.Get().(*desk), wanted: w, sums: map[key]float64{}}
	defer r.leave()
	r.lines.Reset(from)
	for {
		line, err := r.lines.ReadSlice('\n')
		switch {
		case err == nil:
			err = r.line(line)
		case errors.Is(err, bufio.ErrBufferFull):
			err = r.long(line)
		case errors.Is(err, io.EOF) && len(line) == 0:
			return r, nil
		case errors.Is(err, io.EOF):
			err = Faultf(Unreadable, "metrics response ends in the middle of a line")
		}
		if err != nil {
			return nil, err
		}
	}
}

// long passes over a line that is too long, unless it is wanted.
func (r *reading) long(start []byte) error {
	if family := r.wanted[string(nameOf(start))]; family != nil {
		return Faultf(Unreadable, "a line of %s is longer than %d KiB", family.Name, longestLine>>10)
	}
	for {
		if _, err := r.lines.ReadSlice('\n'); !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
}

// line takes a line if it is wanted.
func (r *reading) line(line []byte) error {
	family := r.wanted[string(nameOf(line))]
	if family == nil {
		return nil
	}
	sum := maphash.Bytes(seed, seriesOf(line))
	if _, twice := r.samples[sum]; twice {
		return Faultf(Unreadable, "metrics response has a duplicate sample of %s", family.Name)
	}
	if r.samples[sum] = struct{}{}; len(r.samples) > mostSamples {
		return Faultf(TooLarge, "metrics response has more than %d relevant samples", mostSamples)
	}
	r.seen |= family.bit
	s, value, err := r.sample(family, sum, line)
	if err != nil {
		return err
	}
	return r.add(family, s, value)
}

// nameOf is the name at the start of a line. A name in quotes is none of ours.
func nameOf(line []byte) []byte {
	for i, c := range line {
		if c == '{' || c <= ' ' {
			return line[:i]
		}
	}
	return line
}

// seriesOf is what tells a sample from all others: name and labels.
func seriesOf(line []byte) []byte {
	if end := bytes.LastIndexByte(line, '}'); end >= 0 {
		return line[:end+1]
	}
	return nameOf(line)
}

// add adds one sample.
func (r *reading) add(f *Family, s *series, value float64) error {
	k := s.key
	if s.skipped || value == 0 && !f.bucket() { // as if it were not there: most counters never count anything
		return nil
	}
	have, known := r.sums[k]
	switch total := have + value; {
	case math.IsNaN(total), math.IsInf(total, 0), f.Kind != Gauge && value < 0:
		return Faultf(Unreadable, "metrics response has the invalid value %g for %s", value, f.Name)
	case known:
		r.sums[k] = total
		return nil
	}
	r.sums[k], r.kept = value, r.kept+k.size()
	if len(r.sums) > mostSums || r.kept > mostKept {
		return Faultf(TooLarge, "metrics response has more than %d relevant series or %d KiB of labels",
			mostSums, mostKept>>10)
	}
	return nil
}

// short cuts what a stranger wrote.
func short(text string) string {
	if len(text) > 200 {
		text = text[:200] + "..."
	}
	return fmt.Sprintf("%+q", text)
}

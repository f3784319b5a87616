package model

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"time"
)

// formatVersion is the first byte of a checkpoint. A checkpoint with a higher version is rejected with ErrNewer.
const formatVersion = 2

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrNewer is returned for a checkpoint in a newer format. The caller must not overwrite that checkpoint.
var ErrNewer = errors.New("checkpoint was written by a newer version of the recommender")

// Save encodes the container as a checkpoint. It also rounds the container's own histograms to the saved precision, so that
// the original and a restored copy give identical recommendations from then on.
func (c *Container) Save() []byte {
	w := writer{buffer: make([]byte, 0, 4096)}
	w.buffer = append(w.buffer, formatVersion)
	for r := range Resources {
		w.usage(&c.usage[r], r)
		w.learned(&c.Learned[r])
	}
	w.replicas(c.replicasWithRecords())
	w.floor(c.floor)
	w.buffer = append(w.buffer, c.faults[:]...)
	return w.withChecksum()
}

func (w *writer) withChecksum() []byte {
	return binary.BigEndian.AppendUint32(w.buffer, crc32.Checksum(w.buffer, castagnoli))
}

// Restore decodes a checkpoint that Save wrote.
func Restore(state []byte) (*Container, error) {
	switch n := len(state) - 4; {
	case n < 1:
		return nil, fmt.Errorf("checkpoint is too short (%d bytes)", len(state))
	case crc32.Checksum(state[:n], castagnoli) != binary.BigEndian.Uint32(state[n:]):
		return nil, errors.New("checkpoint checksum mismatch: the data is truncated or corrupt")
	case state[0] > formatVersion:
		return nil, ErrNewer
	case state[0] < formatVersion:
		return nil, fmt.Errorf("unknown checkpoint format %d", state[0])
	}
	c := &Container{}
	rd := reader{buffer: state[1 : len(state)-4]}
	for r := range Resources {
		rd.usage(&c.usage[r], r)
		rd.learned(&c.Learned[r])
	}
	c.replicas = rd.replicas()
	rd.floor(&c.floor)
	copy(c.faults[:], rd.bytes(len(c.faults)))
	rd.records(c)
	if rd.err == nil && len(rd.buffer) > 0 {
		rd.fail("%d trailing bytes", len(rd.buffer))
	}
	return c, rd.err
}

// writer encodes a checkpoint. Each method has a counterpart of the same name in reader.
type writer struct{ buffer []byte }

func (w *writer) uvarint(n uint64) { w.buffer = binary.AppendUvarint(w.buffer, n) }
func (w *writer) varint(n int64)   { w.buffer = binary.AppendVarint(w.buffer, n) }
func (w *writer) float64(f float64) {
	w.buffer = binary.BigEndian.AppendUint64(w.buffer, math.Float64bits(f))
}
func (w *writer) float32(f float32) {
	w.buffer = binary.BigEndian.AppendUint32(w.buffer, math.Float32bits(f))
}
func (w *writer) text(s string)      { w.uvarint(uint64(len(s))); w.buffer = append(w.buffer, s...) }
func (w *writer) ring(r ring)        { w.uvarint(uint64(r.newest)); w.varint(int64(r.top)) }
func (w *writer) peaks(codes []byte) { w.buffer = append(w.buffer, codes...) }

// usage encodes u, and replaces its histogram with the one that Restore will produce.
func (w *writer) usage(u *Usage, r Resource) {
	all, reference := splitIntoLayers(u.histogram, r)
	w.varint(reference.Unix())
	w.uvarint(uint64(len(all)))
	for _, l := range all {
		w.layer(l)
	}
	if rounded, err := joinLayers(all, reference, r); err == nil {
		u.histogram = rounded
	}
	w.ring(u.recentRing)
	w.peaks(u.recent[:])
	w.ring(u.weekRing)
	w.peaks(u.week[:])
	for _, n := range []uint32{u.first, u.end, u.samples} {
		w.uvarint(uint64(n))
	}
}

func (w *writer) layer(l layer) {
	w.float64(l.unit)
	w.uvarint(uint64(len(l.buckets)))
	for _, b := range l.buckets {
		w.buffer = append(w.buffer, b.index)
		w.uvarint(uint64(b.weight))
	}
}

func (w *writer) learned(l *Learned) {
	for _, s := range l.Scores {
		for _, f := range []float32{s.Held, s.Over, s.Under, s.Changes} {
			w.float32(f)
		}
	}
	w.float32(l.Held)
	w.buffer = append(w.buffer, l.Slot, l.Raised, l.Chosen, l.Slots)
}

func (w *writer) replicas(all []replica) {
	w.uvarint(uint64(len(all)))
	for _, p := range all {
		w.text(p.name)
		for _, n := range []uint32{p.lastSample[CPU], p.lastSample[Memory], p.windowEnd} {
			w.uvarint(uint64(n))
		}
		for _, n := range []int64{p.peak, p.oomPeak, int64(p.latestCPU), int64(p.sustainedCPU), int64(p.latestMemory)} {
			w.varint(n)
		}
	}
}

func (w *writer) floor(f Floor) {
	w.float64(f.Need)
	w.float64(f.Limit)
	w.uvarint(uint64(f.At))
	w.uvarint(uint64(f.Slots))
	w.buffer = append(w.buffer, f.Level, f.Kills)
}

// reader decodes a checkpoint. After the first error, all reads return zero.
type reader struct {
	buffer []byte
	err    error
}

func (r *reader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
	r.buffer = nil
}

func (r *reader) uvarint(upper uint64) uint64 {
	n, size := binary.Uvarint(r.buffer)
	if size <= 0 || n > upper {
		r.fail("truncated or oversized integer")
		return 0
	}
	r.buffer = r.buffer[size:]
	return n
}

func (r *reader) varint(lower, upper int64) int64 {
	n, size := binary.Varint(r.buffer)
	if size <= 0 || n < lower || n > upper {
		r.fail("truncated or oversized integer")
		return 0
	}
	r.buffer = r.buffer[size:]
	return n
}

func (r *reader) bytes(n int) []byte {
	if len(r.buffer) < n {
		r.fail("unexpected end of data")
		return make([]byte, n)
	}
	got := r.buffer[:n]
	r.buffer = r.buffer[n:]
	return got
}

// float64 reads a finite, non-negative number.
func (r *reader) float64() float64 {
	f := math.Float64frombits(binary.BigEndian.Uint64(r.bytes(8)))
	if !(f >= 0) || math.IsInf(f, 0) {
		r.fail("invalid value %v", f)
		return 0
	}
	return f
}

func (r *reader) float32() float32 {
	f := math.Float32frombits(binary.BigEndian.Uint32(r.bytes(4)))
	if !(f >= 0) || math.IsInf(float64(f), 0) {
		r.fail("invalid value %v", f)
		return 0
	}
	return f
}

func (r *reader) unixSeconds() uint32 { return uint32(r.uvarint(math.MaxUint32)) }

func (r *reader) ring(length uint32) (got ring) {
	// The bound keeps the ring's slot arithmetic from overflowing.
	got.newest = uint32(r.uvarint(math.MaxUint32 - uint64(length)))
	got.top = int16(r.varint(0, maxExponent))
	return got
}

// maxExponent exceeds any real usage: 1.02 to this power is 1.6e17.
const maxExponent = 2000

// These limits bound the memory that a corrupt checkpoint can allocate.
const maxReplicas, maxNameLength = 1 << 16, 253

func (r *reader) usage(u *Usage, resource Resource) {
	reference := time.Unix(r.varint(math.MinInt64, math.MaxUint32), 0).UTC()
	all := make([]layer, r.uvarint(maxLayers))
	for i := range all {
		all[i] = r.layer()
	}
	var err error
	u.histogram, err = joinLayers(all, reference, resource)
	if err != nil {
		r.fail("%v", err)
	}
	u.recentRing = r.ring(Day)
	copy(u.recent[:], r.bytes(Day))
	u.weekRing = r.ring(Week)
	copy(u.week[:], r.bytes(Week))
	u.first, u.end, u.samples = r.unixSeconds(), r.unixSeconds(), r.unixSeconds()
}

func (r *reader) layer() (l layer) {
	l.unit = r.float64()
	l.buckets = make([]bucket, r.uvarint(math.MaxUint8))
	for i := range l.buckets {
		l.buckets[i] = bucket{r.bytes(1)[0], uint16(r.uvarint(math.MaxUint16))}
	}
	return l
}

func (r *reader) learned(l *Learned) {
	for i := range l.Scores {
		s := &l.Scores[i]
		for _, f := range []*float32{&s.Held, &s.Over, &s.Under, &s.Changes} {
			*f = r.float32()
		}
	}
	l.Held = r.float32()
	rest := r.bytes(4)
	l.Slot, l.Raised, l.Chosen, l.Slots = rest[0], rest[1], rest[2], rest[3]
	if l.Chosen >= Candidates {
		r.fail("algorithm index %d is out of range (%d algorithms)", l.Chosen, Candidates)
	}
}

func (r *reader) replicas() []replica {
	all := make([]replica, 0, min(64, r.peek()))
	for range r.uvarint(maxReplicas) {
		var p replica
		p.name = string(r.bytes(int(r.uvarint(maxNameLength))))
		p.lastSample = [Resources]uint32{r.unixSeconds(), r.unixSeconds()}
		p.windowEnd = r.unixSeconds()
		p.peak, p.oomPeak = r.varint(0, maxMemory*2), r.varint(0, maxMemory*2)
		for _, e := range []*int16{&p.latestCPU, &p.sustainedCPU, &p.latestMemory} {
			*e = int16(r.varint(0, maxExponent))
		}
		if r.err != nil {
			return nil
		}
		all = append(all, p)
	}
	return all
}

// peek returns the next uvarint without consuming it.
func (r *reader) peek() uint64 {
	n, _ := binary.Uvarint(r.buffer)
	return n
}

func (r *reader) floor(f *Floor) {
	f.Need, f.Limit = r.float64(), r.float64()
	f.At, f.Slots = r.unixSeconds(), uint16(r.uvarint(math.MaxUint16))
	counts := r.bytes(2)
	f.Level, f.Kills = counts[0], counts[1]
	if int(f.Level) > len(bumpFactors) || f.Level == 0 && f.Need > 0 {
		r.fail("invalid OOM floor level %d", f.Level)
	}
}

package model

import (
	"bytes"
	"math"
	"slices"
)

// ring is the header of a ring buffer that stores one usage peak per time slot in a single byte, called a code. Codes
// are logarithmic in steps of 2%, rounded up: 255 is the highest peak, 1 is 1/156 of it or less, and 0 is a slot
// without samples. The caller stores the codes and passes them to each method.
type ring struct {
	newest uint32 // newest slot, counted from the Unix epoch; 0 if the ring is empty
	top    int16  // exponent of the code 255
}

// codeRatio is the ratio between the amounts of two adjacent codes, and topCode is the highest code.
const codeRatio, topCode = 1.02, 255

var logCodeRatio = math.Log(codeRatio)

// exponent returns the logarithm of amount to the base codeRatio, rounded up and at least 0.
func exponent(amount float64) int16 {
	if amount <= 1 {
		return 0
	}
	return int16(math.Ceil(math.Log(amount)/logCodeRatio - 1e-9))
}

// amount decodes a code. It returns -1 for a gap.
func (r ring) amount(code uint8) float64 {
	if code == 0 {
		return -1
	}
	return power(int(r.top) - topCode + int(code))
}

// powers caches the powers of codeRatio, from exponent -255 to that of the largest valid sample.
var powers = func() (all [2048]float64) {
	for i := range all {
		all[i] = math.Pow(codeRatio, float64(i-topCode))
	}
	return all
}()

func power(exponent int) float64 {
	if i := exponent + topCode; i >= 0 && i < len(powers) {
		return powers[i]
	}
	return math.Pow(codeRatio, float64(exponent))
}

// fractionOfTop maps each code to its amount relative to code 255.
var fractionOfTop = func() (all [topCode + 1]float64) {
	for code := range all {
		all[code] = math.Pow(codeRatio, float64(code)-topCode)
	}
	return all
}()

// add records an amount. The slot must not be older than the ring's oldest.
func (r *ring) add(codes []uint8, slot uint32, amount float64) {
	r.advance(codes, slot)
	e := exponent(amount)
	if r.top < e || r.top == 0 {
		r.rebase(codes, e)
	}
	at := &codes[slot%uint32(len(codes))]
	*at = max(*at, uint8(max(1, topCode-int(r.top-e))))
}

// advance makes slot the newest and clears the reused slots. It rescales the codes if the highest peak has dropped out.
func (r *ring) advance(codes []uint8, slot uint32) {
	if slot <= r.newest {
		return
	}
	for s := max(r.newest+1, slot-min(slot, uint32(len(codes)))+1); s <= slot; s++ {
		codes[s%uint32(len(codes))] = 0
	}
	r.newest = slot
	highest := slices.Max(codes)
	if 0 < highest && highest <= topCode/2 { // The upper half of the codes is unused.
		r.rebase(codes, r.top-int16(topCode-highest))
	}
}

// postpone shifts all peaks later by the given number of slots.
func (r *ring) postpone(codes []uint8, slots uint32) {
	split := len(codes) - int(slots%uint32(len(codes)))
	copy(codes, slices.Concat(codes[split:], codes[:split]))
	r.newest += slots
}

// rewind clears all slots after the given one.
func (r *ring) rewind(codes []uint8, slot uint32) {
	for s := slot + 1; s <= r.newest && s-slot <= uint32(len(codes)); s++ {
		codes[s%uint32(len(codes))] = 0
	}
	r.newest = min(r.newest, slot)
}

// rebase re-encodes the codes relative to a new top exponent.
func (r *ring) rebase(codes []uint8, top int16) {
	shift := int(r.top) - int(top)
	for i, c := range codes {
		if c > 0 {
			codes[i] = uint8(min(topCode, max(1, int(c)+shift)))
		}
	}
	r.top = top
}

// sampled counts the slots from first to last that the ring holds a sample of.
func (r ring) sampled(codes []uint8, first, last int) int {
	first, last = max(first, int(r.newest)-len(codes)+1, 0), min(last, int(r.newest))
	n, start := max(0, last-first+1), first%len(codes)
	beforeWrap := codes[start:min(start+n, len(codes))]
	afterWrap := codes[:n-len(beforeWrap)]
	return n - bytes.Count(beforeWrap, []byte{0}) - bytes.Count(afterWrap, []byte{0})
}

// last appends the amounts of the newest n slots, the oldest first; -1 is a gap.
func (r ring) last(codes []uint8, n int, into []float64) []float64 {
	top := r.amount(topCode)
	for _, part := range r.newestCodes(codes, n) {
		for _, code := range part {
			if code == 0 {
				into = append(into, -1)
			} else {
				into = append(into, top*fractionOfTop[code])
			}
		}
	}
	return into
}

// newestCodes returns the codes of the newest n slots, the oldest first, split where the ring wraps around.
func (r ring) newestCodes(codes []uint8, n int) [2][]uint8 {
	end := int(r.newest%uint32(len(codes))) + 1
	start := end - min(max(n, 0), len(codes))
	return [2][]uint8{codes[len(codes)+min(start, 0):], codes[max(start, 0):end]}
}

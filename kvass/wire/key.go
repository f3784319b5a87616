package wire

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
)

// Key is a hash of a target's job and labels. Shards store it, so it must not change between versions.
type Key uint64

// KeyOf returns the key of a target.
func KeyOf(job string, labels map[string]string) Key {
	key, _ := KeysOfSorted(job, sorted(labels))
	return key
}

// SeriesOf is like KeyOf, but ignores the scrape interval and timeout, which do not affect the target's series.
func SeriesOf(job string, labels map[string]string) Key {
	_, series := KeysOfSorted(job, sorted(labels))
	return series
}

func sorted(labels map[string]string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, name := range slices.Sorted(maps.Keys(labels)) {
			if !yield(name, labels[name]) {
				return
			}
		}
	}
}

// KeysOfSorted returns KeyOf and SeriesOf for labels that are sorted by name.
func KeysOfSorted(job string, labels iter.Seq2[string, string]) (key, series Key) {
	keyHash := fnvOffset.add(job)
	seriesHash := keyHash
	for name, value := range labels {
		keyHash = keyHash.add(name).add(value)
		if name != "__scrape_interval__" && name != "__scrape_timeout__" {
			seriesHash = seriesHash.add(name).add(value)
		}
	}
	return Key(keyHash), Key(seriesHash)
}

// fnv is 64-bit FNV-1a. Unlike hash/fnv, it hashes strings without copying them.
type fnv uint64

const (
	fnvOffset fnv = 14695981039346656037
	fnvPrime  fnv = 1099511628211
)

// add hashes text with its length, so that "ab", "c" differs from "a", "bc".
func (h fnv) add(text string) fnv {
	for shift := 0; shift < 32; shift += 8 {
		h = (h ^ fnv(byte(len(text)>>shift))) * fnvPrime
	}
	for i := range len(text) {
		h = (h ^ fnv(text[i])) * fnvPrime
	}
	return h
}

// String is the key in 16 hexadecimal digits.
func (k Key) String() string { return fmt.Sprintf("%016x", uint64(k)) }

// MarshalText encodes the key as a string, because some JSON parsers round large numbers.
func (k Key) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText reads what MarshalText wrote.
func (k *Key) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(string(text), 16, 64)
	if err != nil || len(text) != 16 {
		return fmt.Errorf("invalid key %q: expected 16 hexadecimal digits", text)
	}
	*k = Key(n)
	return nil
}

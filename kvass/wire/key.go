package wire

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
)

// Key of a target: the same for the same job and labels in every version of kvass, so that a coordinator knows again what shards hold.
type Key uint64

// KeyOf a target. Two jobs that scrape the same endpoint have two targets.
func KeyOf(job string, labels map[string]string) Key {
	key, _ := KeysOfSorted(job, sorted(labels))
	return key
}

// SeriesOf a target is a key that stays when it is scraped at another interval, as its series do. It is the same in every version of kvass, too.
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

// KeysOfSorted is KeyOf and SeriesOf for labels that are sorted by name already, without a map of them.
func KeysOfSorted(job string, labels iter.Seq2[string, string]) (key, series Key) {
	all := fnvOffset.text(job)
	lasting := all
	for name, value := range labels {
		all = all.text(name).text(value)
		if name != "__scrape_interval__" && name != "__scrape_timeout__" {
			lasting = lasting.text(name).text(value)
		}
	}
	return Key(all), Key(lasting)
}

// fnv is FNV-1a with 64 bits, as hash/fnv has it; that one copies each text to hash it.
type fnv uint64

const (
	fnvOffset fnv = 14695981039346656037
	fnvPrime  fnv = 1099511628211
)

// text and how long it is: otherwise "ab", "c" and "a", "bc" were the same.
func (h fnv) text(text string) fnv {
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

// MarshalText writes the key as String does: JSON's numbers lose the last bits in some readers.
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

package soak

import (
	"cmp"
	"iter"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// Major operations start close together, so that they compete. Minor ones are spread over their phases.
	majorSpreadSeconds = 20
	minorSpreadSeconds = 75
)

// Generate returns an endless series of rounds that depends only on the seed and the number of tenants. A round has
// one or two major operations and up to three minor ones. Kinds are dealt from shuffled decks, so that even a short
// run has many different ones.
func Generate(seed uint64, tenants int) iter.Seq[Round] {
	return func(yield func(Round) bool) {
		g := generator{random: rand.New(rand.NewPCG(seed, 0)), tenants: tenants, decks: map[bool][]Kind{}}
		for {
			var round Round
			for range 1 + min(1, g.random.IntN(4)) {
				round = g.deal(round, true, majorSpreadSeconds)
			}
			for range 2 + g.random.IntN(2) {
				round = g.deal(round, false, minorSpreadSeconds)
			}
			slices.SortStableFunc(round, func(a, b Operation) int { return cmp.Compare(a.Delay, b.Delay) })
			g.past = append(g.past, round)
			if !yield(slices.Clone(round)) {
				return
			}
		}
	}
}

type generator struct {
	random  *rand.Rand
	tenants int
	// decks holds the kinds that are yet to be dealt, by whether they are major.
	decks map[bool][]Kind
	past  Sequence
}

// deal adds to the round the first kind in the major or minor deck that causes no conflict, if there is one. Skipped
// kinds stay at the top of the deck.
func (g *generator) deal(round Round, major bool, spreadSeconds int) Round {
	o := Operation{Tenant: g.random.IntN(g.tenants), Delay: time.Duration(g.random.IntN(spreadSeconds)) * time.Second}
	fits := func(k Kind) bool {
		return catalog[k].major == major && conflict(g.past, round, Operation{Tenant: o.Tenant, Kind: k}) == nil
	}
	if !slices.ContainsFunc(Kinds(), fits) {
		return round
	}
	for i := 0; ; i++ {
		if i == len(g.decks[major]) {
			g.decks[major] = append(g.decks[major], g.shuffled(major)...)
		}
		o.Kind = g.decks[major][i]
		if !fits(o.Kind) {
			continue
		}
		g.decks[major] = slices.Delete(g.decks[major], i, i+1)
		if variants := catalog[o.Kind].variants; len(variants) > 0 {
			o.Variant = variants[g.random.IntN(len(variants))]
		}
		return append(round, o)
	}
}

func (g *generator) shuffled(major bool) []Kind {
	kinds := slices.DeleteFunc(Kinds(), func(k Kind) bool { return catalog[k].major != major })
	g.random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	return kinds
}

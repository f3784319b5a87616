package soak

// Replay runs a sequence on new tenants. If it fails in the same way as the original, Replay returns the rounds up to
// the one that has failed, and otherwise nil.
type Replay func(Sequence) Sequence

// Shrink returns the shortest failing sequence that it finds with at most the given number of replays. It never
// replays a sequence twice, so it can miss a shorter one that fails only sometimes.
func Shrink(failing Sequence, replays int, replay Replay) Sequence {
	tried := map[string]bool{failing.String(): true}
	for shrunk := true; shrunk; {
		shrunk = false
		for _, candidate := range candidates(failing) {
			if candidate.Len() == 0 || tried[candidate.String()] {
				continue
			}
			if len(tried) > replays {
				return failing
			}
			tried[candidate.String()] = true
			if failed := replay(candidate); failed != nil {
				failing, shrunk = failed, true
				break
			}
		}
	}
	return failing
}

// candidates returns shorter sequences to try, in this order: the last round alone, the last round with one
// earlier round, the sequence without one of its rounds, and the sequence without one of its operations.
func candidates(s Sequence) []Sequence {
	last := len(s) - 1
	all := []Sequence{filter(s, func(round, _ int) bool { return round == last })}
	for kept := last - 1; kept >= 0; kept-- {
		all = append(all, filter(s, func(round, _ int) bool { return round == kept || round == last }))
	}
	for dropped := range last {
		all = append(all, filter(s, func(round, _ int) bool { return round != dropped }))
	}
	for r := range s {
		for i := len(s[r]) - 1; i >= 0; i-- {
			all = append(all, filter(s, func(round, index int) bool { return round != r || index != i }))
		}
	}
	return all
}

// filter returns the operations to keep, without empty rounds.
func filter(s Sequence, keep func(round, index int) bool) (kept Sequence) {
	for r := range s {
		var round Round
		for i, o := range s[r] {
			if keep(r, i) {
				round = append(round, o)
			}
		}
		if len(round) > 0 {
			kept = append(kept, round)
		}
	}
	return kept
}

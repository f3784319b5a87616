package migration

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// access is a read of a register, a write, or a write on the condition that the register has the value seen. Every
// write has a value of its own.
type access struct {
	key, seen, written string
	reads              bool
	// unknown is true for a write that failed, and may take effect at any later time.
	unknown bool
}

var registers = porcupine.Model{
	Partition: func(history []porcupine.Operation) (parts [][]porcupine.Operation) {
		byKey := map[string][]porcupine.Operation{}
		for _, op := range history {
			key := op.Input.(access).key
			byKey[key] = append(byKey[key], op)
		}
		for _, part := range byKey {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		a := input.(access)
		if a.reads && a.seen != state {
			return false, state
		}
		if a.written != "" {
			return true, a.written
		}
		return true, state
	},
}

// judge checks that a history is linearizable. A failed write has taken effect if its value was seen. Otherwise it
// makes no difference, and would only multiply the orders to try.
func judge(history []porcupine.Operation) porcupine.CheckResult {
	seen := map[string]bool{}
	for _, op := range history {
		seen[op.Input.(access).seen] = true
	}
	history = slices.DeleteFunc(slices.Clone(history), func(op porcupine.Operation) bool {
		return op.Input.(access).unknown && !seen[op.Input.(access).written]
	})
	for i := range history {
		if history[i].Input.(access).unknown {
			history[i].Return = math.MaxInt64
		}
	}
	return porcupine.CheckOperationsTimeout(registers, history, 2*time.Minute)
}

func TestTheJudgeFindsLostWrites(t *testing.T) {
	sequence := func(accesses ...access) (history []porcupine.Operation) {
		for i, a := range accesses {
			history = append(history, porcupine.Operation{Input: a, Call: int64(2 * i), Return: int64(2*i + 1)})
		}
		return history
	}
	read := func(value string) access { return access{reads: true, seen: value} }
	for name, c := range map[string]struct {
		history []porcupine.Operation
		want    porcupine.CheckResult
	}{
		"lost":    {sequence(access{written: "a"}, access{written: "b"}, read("a")), porcupine.Illegal},
		"late":    {sequence(access{written: "a", unknown: true}, access{written: "b"}, read("a")), porcupine.Ok},
		"forked":  {sequence(access{reads: true, written: "a"}, access{reads: true, written: "b"}), porcupine.Illegal},
		"revoked": {sequence(access{written: "a", unknown: true}, read("a"), read("")), porcupine.Illegal},
	} {
		if got := judge(c.history); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

package soak

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/testseed"
)

func generate(seed uint64, tenants, rounds int) (s Sequence) {
	for round := range Generate(seed, tenants) {
		if s = append(s, round); len(s) == rounds {
			break
		}
	}
	return s
}

func mustParse(t *testing.T, text string) Sequence {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSeedDeterminesTheSequence(t *testing.T) {
	for _, seed := range testseed.Corpus(t, 20) {
		long := generate(seed, 2, 30)
		if short := generate(seed, 2, 10); !reflect.DeepEqual(short, long[:10]) {
			t.Errorf("seed %d: a shorter run is not the start of a longer one:\n%s\n%s", seed, short, long)
		}
		if reflect.DeepEqual(generate(seed+1, 2, 30), long) {
			t.Errorf("seeds %d and %d give the same sequence", seed, seed+1)
		}
	}
	// This holds across processes and machines. It changes with the catalog.
	const want = "drain@9s+split-rollback@14s+mistake:configmap-policy@16s+storm:selector@1m12s," +
		"rotate:front-proxy-ca@13s+kill-pod:etcd-gateway@27s+resize:kube-apiserver@28s"
	if got := generate(1, 1, 2).String(); got != want {
		t.Errorf("seed 1 starts with %s, want %s", got, want)
	}
}

// Parse also checks the exclusions.
func TestGeneratedSequencesAreValidAndCanBeReplayed(t *testing.T) {
	for _, seed := range testseed.Corpus(t, 100) {
		s := generate(seed, 1+int(seed%3), 40)
		if parsed := mustParse(t, s.String()); !reflect.DeepEqual(parsed, s) {
			t.Fatalf("seed %d: %s is parsed as %s", seed, s, parsed)
		}
		if want := 1 + int(seed%3); s.Tenants() != want {
			t.Errorf("seed %d uses %d of %d tenants", seed, s.Tenants(), want)
		}
	}
}

func TestTwelveRoundsHaveEveryKind(t *testing.T) {
	for seed := range uint64(100) {
		operations := slices.Concat(generate(seed, 1, 12)...)
		for _, kind := range Kinds() {
			if !slices.ContainsFunc(operations, func(o Operation) bool { return o.Kind == kind }) {
				t.Errorf("seed %d has no %s", seed, kind)
			}
		}
	}
}

func TestParseNamesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"":                         "expected [TENANT/]KIND",
		"restore,":                 "expected [TENANT/]KIND",
		"0/restore":                "expected [TENANT/]KIND",
		"restore@-1s":              "expected [TENANT/]KIND",
		"restore@5":                "missing unit",
		"reboot":                   "the kind must be one of",
		"rotate":                   "the variant must be one of",
		"restore:all":              "has no variants",
		"upgrade,upgrade":          "only one upgrade",
		"restore+lose-volume:0":    "same round as restore",
		"drain+2/lose-volume:0@1s": "same round as drain",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) returned %v, want %q", text, err, want)
		}
	}
	mustParse(t, "upgrade + restore+2/lose-volume:0, 2/upgrade")
}

// failsAfter returns a replay that fails in the round in which all the kinds have occurred.
func failsAfter(replays *int, kinds ...Kind) Replay {
	return func(s Sequence) Sequence {
		*replays++
		missing := slices.Clone(kinds)
		for i, round := range s {
			for _, o := range round {
				missing = slices.DeleteFunc(missing, func(k Kind) bool { return k == o.Kind })
			}
			if len(missing) == 0 {
				return s[:i+1]
			}
		}
		return nil
	}
}

func TestShrink(t *testing.T) {
	const failing = "rotate:ca+kill-node,hibernate+storm:lists,upgrade+drain,restore@5s+resize:etcd+kill-pod:etcd"
	for _, c := range []struct {
		name    string
		cause   []Kind
		replays int
		want    string
	}{
		{"one operation", []Kind{Restore}, 3, "restore@5s"},
		{"two in one round", []Kind{Restore, KillPod}, 50, "restore@5s+kill-pod:etcd"},
		{"two in different rounds", []Kind{Rotate, Restore}, 50, "rotate:ca,restore@5s"},
		{"three rounds", []Kind{Rotate, Drain, Resize}, 50, "rotate:ca,drain,resize:etcd"},
		{"out of replays", []Kind{Restore}, 1, "restore@5s+resize:etcd+kill-pod:etcd"},
		{"no replays", []Kind{Restore}, 0, failing},
		{"not reproducible", []Kind{Migrate}, 5, failing},
	} {
		replays := 0
		got := Shrink(mustParse(t, failing), c.replays, failsAfter(&replays, c.cause...))
		if got.String() != c.want || replays > c.replays {
			t.Errorf("%s: got %s after %d replays, want %s after at most %d", c.name, got, replays, c.want, c.replays)
		}
	}
}

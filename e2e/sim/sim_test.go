package sim

import (
	"os"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/testing/testseed"
)

// settings returns a small fleet and its seeds: SEEDS fixed ones from FIRST_SEED on, and the seed of the run.
// FLEET=full runs a thousand tenants for a week, which takes minutes per seed. `make sim` runs what a release is judged by.
func settings(t *testing.T) (config Config, seeds []uint64) {
	config = Config{Tenants: 4, Days: 2, Step: 15 * time.Second}
	if os.Getenv("FLEET") == "full" {
		config.Tenants, config.Days, config.Step = 1000, 7, time.Minute
	}
	for i := range setting(t, "SEEDS", 5) {
		seeds = append(seeds, uint64(setting(t, "FIRST_SEED", 1)+i))
	}
	if seed := testseed.Get(t); !slices.Contains(seeds, seed) {
		seeds = append(seeds, seed)
	}
	return config, seeds
}

// setting is a number from the environment, or else the given one.
func setting(t *testing.T, name string, otherwise int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

func check(t *testing.T, worlds Worlds) {
	t.Parallel()
	config, seeds := settings(t)
	config.Worlds = worlds
	if worlds.Seasons { // a week and some days, in as many steps
		config.Days, config.Step = 9, time.Minute
	}
	var releases, startups, peers, requests, returns int
	for _, config.Seed = range seeds {
		report := Run(config)
		releases, startups = releases+report.Releases, startups+report.Startups
		peers, requests, returns = peers+report.Peers, requests+report.Requests, returns+report.Returns
		for _, broken := range report.Broken {
			t.Errorf("seed %d: %s", config.Seed, broken)
		}
		if len(report.Broken) > 0 {
			t.Errorf("seed %d alone: FLEET=%s SEEDS=0 SEED=%d go test ./sim -run '^%s$' -v", config.Seed, os.Getenv("FLEET"), config.Seed, t.Name())
		}
		report.Broken = nil
		t.Logf("seed %d: %+v", config.Seed, *report)
	}
	// Fleets that shrink begin too large for many rescues, and only they have profiles.
	exercised := []int{releases, startups, peers}
	if worlds.Shrinks {
		exercised = []int{releases, startups, requests, returns}
	}
	if len(seeds) >= 5 && slices.Contains(exercised, 0) {
		t.Errorf("some promises were not exercised: %d releases, %d startup boosts, %d peer scale-ups, %d memory requests, "+
			"%d returns of CPU", releases, startups, peers, requests, returns)
	}
}

func TestFleetConvergesAndStaysQuiet(t *testing.T) { check(t, Worlds{RareRecords: true}) }

func TestEachSizeCausesAtMostOneRestart(t *testing.T) {
	check(t, Worlds{Restarts: true})
}

func TestInfeasibleSizeIsRevertedAndNotRetriedForAnHour(t *testing.T) {
	check(t, Worlds{Refusals: true})
}

func TestStormsAreSurvivedOnCrowdedNodes(t *testing.T) {
	check(t, Worlds{Crowded: true, Restarts: true})
}

func TestOversizedComponentsShrinkUnderAnyLoad(t *testing.T) {
	check(t, Worlds{Shrinks: true, Restarts: true})
}

func TestSeasonalLoadCausesNoFlapping(t *testing.T) {
	check(t, Worlds{Shrinks: true, Seasons: true})
}

func TestRequestsFollowTheDay(t *testing.T) {
	check(t, Worlds{Shrinks: true, Follows: true, Seasons: true})
}

// Weeks that are as the one before, but for one day from which on less comes.
func TestReplicasScaleWithoutFlapping(t *testing.T) {
	t.Parallel()
	config, seeds := settings(t)
	config.Days, config.Step = 24, time.Minute
	const removalBeforeAPeak, seatsFullAtTheRequest = 832676116, 830037165
	seeds = append(seeds, removalBeforeAPeak, seatsFullAtTheRequest)
	ups, downs := 0, 0
	for _, config.Seed = range seeds {
		report := RunServers(config)
		for _, broken := range report.Broken {
			t.Errorf("seed %d: %s", config.Seed, broken)
		}
		ups, downs = ups+report.Ups, downs+report.Downs
		t.Logf("seed %d: %d added, %d removed", config.Seed, report.Ups, report.Downs)
	}
	if len(seeds) > 3 && (ups == 0 || downs == 0) {
		t.Errorf("replicas were not exercised: %d added, %d removed", ups, downs)
	}
}

func TestSameSeedIsTheSameFleet(t *testing.T) {
	config := Config{Seed: 7, Tenants: 2, Days: 1, Step: time.Minute, Crowded: true, Refusals: true, Restarts: true, Shrinks: true}
	if a, b := Run(config), Run(config); !reflect.DeepEqual(a, b) {
		t.Errorf("one run gave\n%+v, the other\n%+v", a, b)
	}
}

package main

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/wire"
)

// options are the coordinator's flags.
type options struct {
	config, listen string
	coordinator.Options
	removalDelay discovery.RemovalDelay
	estimate     estimate.Options
	access       wire.Access
	storageMode  string

	targetShare float64 // --cap.target-ratio: the fraction of a shard's series that one target may have

	shardsFile     string
	statefulSets   []string
	command        string
	folder         string
	namespace      string
	port           int
	scheme         string
	kubeconfig     string
	leaderFile     string
	leaderLease    string
	lastGoodSecret string // namespace/name
}

// validateAndComplete validates the flags, and fills in the coordinator options that are derived from them.
func (o *options) validateAndComplete() error {
	switch {
	case o.storageMode != string(assign.Dedup) && o.storageMode != string(assign.Single):
		return fmt.Errorf("invalid --storage.mode %q: expected dedup or single", o.storageMode)
	case o.Policy.Max > 0 && o.Policy.Max < o.Policy.Min:
		return fmt.Errorf("--shards.max %d is less than --shards.min %d", o.Policy.Max, o.Policy.Min)
	case o.leaderFile != "" && o.leaderLease != "":
		return errors.New("--leader.file and --leader.lease are mutually exclusive")
	case o.Look <= 0: // Look is the polling interval of the sidecars.
		return errors.New("--shards.interval must be greater than 0")
	case o.estimate.AtOnce < 1:
		return errors.New("--probe.concurrency must be at least 1")
	case !(o.targetShare >= 0 && o.targetShare <= 1):
		return fmt.Errorf("invalid --cap.target-ratio %v: expected a ratio from 0 to 1, such as 0.5", o.targetShare)
	}
	o.SampleLimit = uint(min(max(o.targetShare*o.Cap.Series, 0), math.MaxInt32))
	o.View = assign.StorageMode(o.storageMode)
	o.Doubt = o.removalDelay.For // Grace period after startup, in which shards keep targets not yet discovered.
	o.estimate.Bytes = o.Cap.Bytes > 0
	return errors.Join(o.checkShardSource(), o.checkRatios(), o.access.Check(o.listen))
}

func (o *options) checkShardSource() error {
	sources, hasCommand := 0, len(strings.Fields(o.command)) > 0
	for _, given := range []bool{o.shardsFile != "", len(o.statefulSets) > 0, hasCommand} {
		if given {
			sources++
		}
	}
	switch {
	case sources != 1:
		return errors.New("set exactly one of --shards.file, --shards.statefulset or --shards.command")
	case hasCommand && o.Policy.Max == 0:
		return errors.New("--shards.command requires a limit on the number of shards, such as --shards.max=4")
	case hasCommand && o.leaderLease != "":
		return errors.New("--shards.command runs shards on this host and cannot be combined with --leader.lease; " +
			"use --leader.file or omit both leader flags")
	}
	return nil
}

// checkRatios rejects percentages, which would silently disable a limit.
func (o *options) checkRatios() error {
	for name, ratio := range map[string]float64{
		"load.high": o.Policy.High, "load.low": o.Policy.Low,
		"scale-down.threshold": o.Policy.Shrink, "discovery.max-removal-ratio": o.removalDelay.Share,
	} {
		if !(ratio > 0 && ratio <= 1) { // This also rejects NaN.
			return fmt.Errorf("invalid --%s %v: expected a ratio above 0 and at most 1, such as 0.8", name, ratio)
		}
	}
	return nil
}

func (o *options) checkLastGood() error {
	namespace, name, _ := strings.Cut(o.lastGoodSecret, "/")
	switch {
	case o.lastGoodSecret == "":
	case namespace == "" || name == "" || strings.Contains(name, "/"):
		return fmt.Errorf("invalid --config.last-good-secret %q: expected namespace/name", o.lastGoodSecret)
	case o.Kept != "": // Kept holds --config.last-good-file.
		return errors.New("set only one of --config.last-good-file and --config.last-good-secret")
	}
	return nil
}

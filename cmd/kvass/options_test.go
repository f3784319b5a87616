package main

import (
	"io"
	"strings"
	"testing"
)

// TestFlagsThatContradictEachOther say what to write instead.
func TestFlagsThatContradictEachOther(t *testing.T) {
	for flags, want := range map[string]string{
		"": "exactly one of --shards.file, --shards.statefulset or --shards.command",
		"--shards.command=run --shards.file=shards.yml":                 "exactly one of",
		"--shards.file=shards.yml --config.last-good-secret=saved":      "expected namespace/name",
		"--shards.file=s --config.last-good-secret=a/b --config.kept=c": "set only one of --config.last-good-file and",
		"--shards.command=run": "such as --shards.max=4",
		"--shards.command=run --shards.max=4 --leader.lease=a/b":       "use --leader.file",
		"--shards.command=run --shards.max=1 --shards.min=2":           "--shards.max 1 is less than --shards.min 2",
		"--shards.file=shards.yml --leader.file=a --leader.lease=a/b":  "--leader.file and --leader.lease are mutually exclusive",
		"--shards.file=shards.yml --web.listen-address=10.0.0.1:9096":  "or listen on 127.0.0.1",
		"--shards.file=shards.yml --load.high=80 --shards.interval=1s": "invalid --load.high 80: expected a ratio",
	} {
		c := coordinatorCommand()
		c.SetArgs(strings.Fields(flags))
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		if err := c.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, not %q", flags, err, want)
		}
	}
}

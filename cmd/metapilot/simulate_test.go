package main

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// What is wrong with the flags or a file is said before anything is read.
func TestRefusedSimulations(t *testing.T) {
	folder := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(folder, name)
		must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	good := file("good.yaml", tried)
	var fleet bytes.Buffer
	fleetOf(t, &fleet, *weekHeader(), 1)
	snap := file("fleet.snapshot", fleet.String())
	for name, tc := range map[string]struct {
		args []string
		want string
	}{
		"no snapshot":      {[]string{"--policy", good}, "--from is required"},
		"no policy":        {[]string{"--from", snap}, "--filename is required"},
		"another output":   {[]string{"--from", snap, "--policy", good, "-o", "xml"}, "must be one of json, markdown, table"},
		"too many":         {[]string{"--from", snap, "--policy", good, "--top", "0"}, "between 1 and 1000"},
		"end of a file":    {[]string{"--from", snap, "--policy", good, "--until", "2020-01-01T00:00:00Z"}, "a snapshot has a fixed period"},
		"end to come":      {[]string{"--until", "2999-01-01T00:00:00Z"}, "must be an RFC 3339 time in the past"},
		"end in words":     {[]string{"--until", "yesterday"}, "such as 2026-12-07T10:30:00Z"},
		"time of a file":   {[]string{"--from", snap, "--policy", good, "--since", "1h"}, "a snapshot has a fixed period"},
		"no such file":     {[]string{"--from", "nowhere", "--policy", good}, "nowhere"},
		"a foreign file":   {[]string{"--from", good, "--policy", good}, good + ": not a snapshot"},
		"a cut-off file":   {[]string{"--from", file("half", fleet.String()[:fleet.Len()/2]), "--policy", good}, "is truncated"},
		"unknown field":    {[]string{"--from", snap, "--policy", file("field.yaml", strings.Replace(tried, "window:", "windows:", 1))}, "field.yaml:7: spec.components[0].scaleDown.windows: unknown field; valid fields: belowPercent, history"},
		"wrong value":      {[]string{"--from", snap, "--policy", file("value.yaml", strings.Replace(tried, "60", "6000", 1))}, "must be a percentage between 1 and 1000"},
		"the same twice":   {[]string{"--from", snap, "--policy", good, "--policy", file("twice.yaml", tried)}, "is already defined in"},
		"without a home":   {[]string{"--from", snap, "--policy", file("home.yaml", strings.Replace(tried, ", namespace: metapilot-system", "", 1))}, "has no metadata.namespace"},
		"for nobody":       {[]string{"--from", snap, "--policy", file("lost.yaml", strings.Replace(tried, "metapilot-system", "elsewhere", 1))}, "applies to nothing in the snapshot"},
		"snapshot nowhere": {nil, "--output is required"},
	} {
		t.Run(name, func(t *testing.T) {
			verb := "simulate"
			if tc.args == nil {
				verb = "snapshot"
			}
			if _, _, err := metapilot(t, append([]string{verb}, tc.args...)...); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %s", err, tc.want)
			}
		})
	}
}

// How many work on it makes no difference.
func TestSimulationIsTheSameEachTime(t *testing.T) {
	h := weekHeader()
	h.To = h.From.Add(48 * time.Hour)
	var fleet bytes.Buffer
	fleetOf(t, &fleet, *h, 12)
	path := filepath.Join(t.TempDir(), "new.yaml")
	must(t, os.WriteFile(path, []byte(tried), 0o600))
	snap := filepath.Join(t.TempDir(), "fleet.snapshot")
	must(t, os.WriteFile(snap, fleet.Bytes(), 0o600))
	want, _, err := metapilot(t, "simulate", "--from", snap, "--policy", path, "-o", "json")
	must(t, err)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	got, _, err := metapilot(t, "simulate", "--from", snap, "--policy", path, "-o", "json")
	must(t, err)
	if got != want || !strings.Contains(want, `"clusterScalers": 12`) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

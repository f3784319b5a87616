package shards_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/kvass/coordinator/shards"
)

// The error for an invalid file has the remedy.
func TestFilesOfShards(t *testing.T) {
	for text, want := range map[string]string{
		`shards: [{name: a, replicas: ["http://a:1"]}, {name: b}]`:                           "",
		`shards: [{name: a, replicas: ["http://a:1"]}, {name: b, replicas: ["http://a:1"]}]`: `shard b: replica "http://a:1" is already listed for shard a`,
		`shards: [{name: a, replicas: ["a:1"]}]`:                                             "expected a sidecar URL such as http://host:port",
		`shards: [{name: a}, {name: a}]`:                                                     `name "a" is empty or duplicate`,
		`shard: []`:                                                                          "expected shards: [",
	} {
		path := filepath.Join(t.TempDir(), "shards.yml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := (shards.Static{Path: path}).List(t.Context()); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, not %q", text, err, want)
		}
	}
}

package config_test

import (
	"bytes"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	prometheus "github.com/prometheus/prometheus/config"
	_ "github.com/prometheus/prometheus/discovery/dns"
	_ "github.com/prometheus/prometheus/discovery/http"
	"go.yaml.in/yaml/v3"

	"github.com/metapilot/metapilot/internal/testing/testseed"
	"github.com/metapilot/metapilot/kvass/config"
)

var runs = flag.Int("runs", 300, "how many changed files are tried")

// meaning of a text for Prometheus, without what a shard leaves to the coordinator. Nil if this version does not read it.
func meaning(raw []byte, folder string) *prometheus.Config {
	c, err := prometheus.Load(string(raw), slog.New(slog.DiscardHandler))
	if err != nil {
		return nil
	}
	c.SetDirectory(folder)
	c.GlobalConfig.TargetLimit, c.ScrapeConfigFiles = 0, nil
	for _, job := range c.ScrapeConfigs {
		job.ServiceDiscoveryConfigs, job.RelabelConfigs, job.TargetLimit = nil, nil, 0
	}
	return c
}

// keeps fails if rewriting changes a file's meaning, or more lines than necessary. It reports whether Prometheus
// accepts the file.
func keeps(t *testing.T, raw []byte, folder string) bool {
	t.Helper()
	want := meaning(raw, folder)
	read, err := readText(t, folder, raw)
	if want == nil || err != nil && yaml.Unmarshal(raw, &yaml.Node{}) != nil || refused.MatchString(fmt.Sprint(err)) {
		return false // our YAML parser accepts less than Prometheus's; the error has the line
	}
	if err != nil {
		t.Fatalf("%v\n%q\n%s", err, raw, raw)
	}
	parts, err := read.Rewrite("/shard")
	if err != nil {
		t.Fatalf("%v\n%q\n%s", err, raw, raw)
	}
	rewritten := parts[len(parts)-1].Raw
	if got := meaning(rewritten, "/shard"); !reflect.DeepEqual(got, want) {
		t.Fatalf("%q\n%s\nmeans\n%v\nand rewritten to\n%s\nmeans\n%v", raw, raw, want, rewritten, got)
	}
	stays(t, raw, rewritten)
	return true
}

// Rejected with a message: what Prometheus rejects only when it opens the files, and syntax that nobody writes by hand.
var refused = regexp.MustCompile(`is no pattern|UTF-16`)

// readText as a file in the folder.
func readText(t *testing.T, folder string, raw []byte) (*config.File, error) {
	t.Helper()
	path := filepath.Join(folder, "prometheus.yml")
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	return config.Read(path)
}

// FuzzRewrite: what Prometheus reads, it reads after rewriting, and it means the same but for discovery and relabelling, byte for byte. No other text is a panic.
func FuzzRewrite(f *testing.F) {
	for _, raw := range texts(f) {
		f.Add(raw)
	}
	for _, text := range rare {
		f.Add([]byte(text))
	}
	folder := f.TempDir()
	f.Fuzz(func(t *testing.T, raw []byte) { keeps(t, raw, folder) })
}

// rare ways to write YAML, which programs have more often than people.
var rare = []string{
	"?", "scrape_configs:\n- job_name: a\n? x",
	"scrape_configs:\n- job_name: a\nx:\n- targets: &a:00",
	`{"global":{"scrape_interval":"5s"},"scrape_configs":[{"job_name":"a","static_configs":[{"targets":["a:1"]}],"scheme":"https"},{"job_name":"b"}]}`,
	"scrape_configs:\n- ? job_name\n  : a\n  ? static_configs\n  : - targets: [a:1]\n",
	"%YAML 1.1\n--- # one\nscrape_configs:\n- !!map\n  \"job_name\": !!str a\n  'static_configs' : !!seq []\n...\n",
	"scrape_configs:\n- \"job\\x5fname\": a\n  \"static\\x5fconfigs\":\n  - targets: [ 'a:1',\n      b:2, ]\n\n\n  # tail\n",
	"scrape_configs: [{job_name: a, static_configs: [{targets: [a:1],},],}, ]\n",
	"scrape_configs:\n- job_name:\ta\n  static_configs:\t[]\t# none\n  scheme: >-\n\n    https\n\n",
	"scrape_configs:\n- job_name: a\n  static_configs: &none\n  relabel_configs: *none\n  metric_relabel_configs: *none",
	`{"scrape_configs":[{"job_name":"a","static_configs":[{"targets":["a:1"]}],"x"},{"y"}:"z"]}`,
	"scrape_config_files:\n- none\nscrape_configs:\n- job_name: a\n  <<:\n  - {target_limit: 1}\n  - {}\n",
	"x: &x\nscrape_configs:\n-\n  # before\n\n  job_name: a\n  static_configs:\n  -\n    targets:\n    -\n      a:1\n  params: {a: [b\n    c]}\n",
}

func texts(t testing.TB) (all [][]byte) {
	t.Helper()
	for _, path := range corpus(t) {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, raw)
	}
	return all
}

// TestChangedFilesKeepTheirMeaning is FuzzRewrite with changes that often leave valid files.
func TestChangedFilesKeepTheirMeaning(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Get(t), 0))
	all, folder, valid := texts(t), t.TempDir(), 0
	for range *runs {
		raw := all[random.IntN(len(all))]
		for range 1 + random.IntN(3) {
			raw = change(random, raw, all[random.IntN(len(all))])
		}
		if keeps(t, raw, folder) {
			valid++
		}
	}
	t.Logf("%d of %d changed files are valid", valid, *runs)
	if valid < *runs/20 {
		t.Errorf("only %d of %d changed files are valid: that says little", valid, *runs)
	}
}

// change one line of a text in one of the ways in which people write the same thing, or another one.
func change(random *rand.Rand, raw, other []byte) []byte {
	lines, others := bytes.SplitAfter(raw, []byte("\n")), bytes.SplitAfter(other, []byte("\n"))
	at := random.IntN(len(lines))
	line := lines[at]
	indent := line[:len(line)-len(bytes.TrimLeft(line, " "))]
	insert := func(text string) []byte {
		return bytes.Join([][]byte{bytes.Join(lines[:at], nil), indent, []byte(text), bytes.Join(lines[at:], nil)}, nil)
	}
	switch random.IntN(12) {
	case 0:
		return insert("# comment: [\n")
	case 1:
		return insert("\n")
	case 2:
		lines[at] = nil
	case 3:
		lines[at] = bytes.TrimRight(line, "\r\n")
	case 4:
		return bytes.ReplaceAll(raw, []byte("\n"), []byte("\r\n"))
	case 5:
		lines[at] = bytes.Replace(line, []byte("\n"), []byte(" # behind\n"), 1)
	case 6:
		from := random.IntN(len(others))
		lines[at] = bytes.Join(others[from:min(len(others), from+1+random.IntN(6))], nil)
	case 7:
		lines[at] = bytes.Replace(line, []byte(": "), []byte(":\n"+string(indent)+"       "), 1)
	case 8:
		lines[at] = bytes.Replace(line, []byte(": "), []byte(": &anchor "), 1)
	case 9:
		lines[at] = bytes.Replace(line, []byte("- "), []byte("-   "), 1)
	case 10:
		lines[at] = bytes.Replace(line, []byte(" "), []byte("  "), 1)
	default:
		with := random.IntN(len(lines))
		lines[at], lines[with] = lines[with], lines[at]
	}
	return bytes.Join(lines, nil)
}

package kvass

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// documented is the script of a shard that docs/guides/shard-prometheus.md shows, with the fleet's own configurations and ports.
func (f *fleet) documented(sidecar, server int) string {
	f.t.Helper()
	all, err := programs()
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Setenv("PATH", filepath.Dir(all["kvass"])+":"+filepath.Dir(all["prometheus"])+":"+os.Getenv("PATH"))
	checkout, err := component.Checkout()
	if err != nil {
		f.t.Fatal(err)
	}
	docs, err := os.ReadFile(filepath.Join(checkout, "docs", "guides", "shard-prometheus.md"))
	if err != nil {
		f.t.Fatal(err)
	}
	const begin = "#!/bin/bash\n"
	_, script, found := strings.Cut(string(docs), "```sh\n"+begin)
	script, _, _ = strings.Cut(script, "```")
	if !found {
		f.t.Fatal("docs/guides/shard-prometheus.md shows no script of a shard")
	}
	own := strings.NewReplacer("9095", strconv.Itoa(sidecar), "9090", strconv.Itoa(server), "/etc/prometheus/prometheus.yml", f.folder+"/$KVASS_NAME.yml")
	path := write(f.t, f.folder, "shard.sh", "%s", begin+own.Replace(script))
	if err := os.Chmod(path, 0o700); err != nil {
		f.t.Fatal(err)
	}
	return path
}

// end the shards: they outlive their coordinator, and would outlive the test.
func (f *fleet) end() {
	eventually(f.t, time.Minute, func() error {
		all, err := filepath.Glob("/proc/[0-9]*/environ")
		for _, path := range all {
			if told, _ := os.ReadFile(path); strings.Contains(string(told), "KVASS_FOLDER="+f.folder) {
				pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
				syscall.Kill(pid, syscall.SIGKILL)
				err = errors.New("shards are still running")
			}
		}
		return err
	})
}

// placement is on which shard each target is, by URL.
func placement(all []target) []string {
	var on []string
	for _, one := range all {
		on = append(on, one.ScrapeURL+" "+one.Shard)
	}
	slices.Sort(on)
	return on
}

// TestCoordinatorStartsShards on its own machine: one, and another when targets need it. Killed and started again, it finds both, and moves nothing.
func TestCoordinatorStartsShards(t *testing.T) {
	const few, all = 100, 180 // of 25 series each, with those that Prometheus adds
	server := serve(t, all)
	f := &fleet{t: t, folder: t.TempDir(), address: fmt.Sprintf("127.0.0.1:%d", freePort(t)), shards: []*member{{name: "shard-0"}, {name: "shard-1"}, {name: "shard-2"}}}
	port := freePort(t)
	script := f.documented(port, freePort(t))
	write(t, f.folder, "targets.json", "%s", addresses(t, server, few))
	f.configure(shared)
	t.Cleanup(f.end)
	coordinate := func() {
		f.lead = start(t, "kvass", "coordinator", "--config.file", f.config, "--web.listen-address", f.address, "--shards.interval", "1s", "--cap.series", "3000",
			"--probe.default", "20", "--shards.command", script, "--shards.folder", filepath.Join(f.folder, "shards"), "--shards.port", strconv.Itoa(port), "--shards.max", "3")
	}
	coordinate()
	f.settled(few)
	write(t, f.folder, "targets.json", "%s", addresses(t, server, all))
	f.settled(all)
	eventually(t, time.Minute, func() error { return still(judge(server, all, time.Now().Add(-3*interval))) })

	on, killed := placement(f.settled(all)), time.Now()
	f.lead.kill()
	coordinate()
	f.settled(all)
	time.Sleep(3 * interval) // what follows from the start begins
	if now := placement(f.settled(all)); !slices.Equal(now, on) {
		t.Errorf("targets are on %v, and were on %v", now, on)
	}
	log := judge(server, all, killed)
	t.Log(log)
	if err := still(log); err != nil {
		t.Error(err)
	}
	started, err := filepath.Glob(filepath.Join(f.folder, "shards", "*", "output.log*")) // one for each start
	if err != nil || len(started) != 2 {
		t.Errorf("shards were started %d times, want twice: %v, %v", len(started), started, err)
	}
}

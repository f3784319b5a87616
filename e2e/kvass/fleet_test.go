// Package kvass tests kvass with real Prometheus servers. The targets' own log says who scraped them, and when.
package kvass

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// programs are built or fetched once for all tests.
var programs = sync.OnceValues(func() (map[string]string, error) {
	checkout, err := component.Checkout()
	if err != nil {
		return nil, err
	}
	kvass := filepath.Join(checkout, "bin", "kvass")
	build := exec.Command("go", "build", "-tags=remove_all_sd", "-o", kvass, "./cmd/kvass")
	build.Dir = checkout
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("building kvass: %w\n%s", err, out)
	}
	store, err := component.NewStore()
	if err != nil {
		return nil, err
	}
	c, err := component.Find(component.Prometheus, "debian")
	if err != nil {
		return nil, err
	}
	built, err := store.Build(context.Background(), c, filepath.Join(os.TempDir(), "kvass-prometheus.log"))
	return map[string]string{"kvass": kvass, "prometheus": built.Path("prometheus")}, err
})

// program that a test started. Its output is shown if the test fails.
type program struct {
	t    *testing.T
	name string
	cmd  *exec.Cmd
	out  *os.File
}

func start(t *testing.T, name string, args ...string) *program {
	t.Helper()
	all, err := programs()
	if err != nil {
		t.Fatal(err)
	}
	return run(t, all[name], args...)
}

// run a program's file until the test ends.
func run(t *testing.T, path string, args ...string) *program {
	t.Helper()
	name := filepath.Base(path)
	p := &program{t: t, name: name, cmd: exec.Command(path, args...)}
	var err error
	if p.out, err = os.CreateTemp(t.TempDir(), name+"-*.log"); err != nil {
		t.Fatal(err)
	}
	p.cmd.Stdout, p.cmd.Stderr = p.out, p.out
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			said, _ := os.ReadFile(p.out.Name())
			t.Logf("%s %s\n%s", name, strings.Join(args, " "), said[max(0, len(said)-4000):])
		}
	})
	return p
}

// kill the program as a machine that fails would.
func (p *program) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

// freePort on the machine itself.
func freePort(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

func write(t *testing.T, folder, name, format string, args ...any) string {
	t.Helper()
	path := filepath.Join(folder, name)
	next := path + ".next"
	if err := os.WriteFile(next, fmt.Appendf(nil, format, args...), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(next, path); err != nil { // readers see the old file or the new one
		t.Fatal(err)
	}
	return path
}

// eventually waits for a check to find nothing wrong, and fails with what it found last. It leaves the machine to those that are tested.
func eventually(t *testing.T, within time.Duration, check func() error) {
	t.Helper()
	deadline := time.Now().Add(within)
	for {
		began := time.Now()
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("after %v: %v", within, err)
		}
		time.Sleep(max(100*time.Millisecond, 10*time.Since(began)))
	}
}

func get(t *testing.T, url string, into any) error {
	said, err := text(t, url)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(said), into)
}

func text(t *testing.T, url string) (string, error) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var body bytes.Buffer
	if _, err := body.ReadFrom(response.Body); err != nil {
		return "", err
	}
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", url, response.Status, body.String())
	}
	return body.String(), nil
}

// fleet of shards with sidecars, and a coordinator.
type fleet struct {
	t       *testing.T
	folder  string
	config  string // file of the coordinator
	text    string // in it
	shards  []*member
	address string // of the coordinator
	flags   []string
	lead    *program
	binary  string                                // of Prometheus; empty for the oldest supported version
	launch  func(config, address string) *program // starts a server, if set
}

// member is a Prometheus and its sidecar.
type member struct {
	name, folder, address, server string
	config                        string // the user's, with the shard's name
	sidecar, prometheus           *program
}

// newFleet starts as many shards and a coordinator with the flags. Targets are those in the folder's targets.json.
func newFleet(t *testing.T, shards int, targets string, flags ...string) *fleet {
	t.Helper()
	t.Setenv("GOGC", "400") // of all programs: two cores have to do for the whole fleet, and there is memory
	f := &fleet{t: t, folder: t.TempDir(), address: fmt.Sprintf("127.0.0.1:%d", freePort(t)), flags: flags}
	write(t, f.folder, "targets.json", "%s", targets)
	f.configure(shared)
	for range shards {
		f.join()
	}
	f.coordinate()
	return f
}

// configuration of a fleet.
const shared = `
global: {scrape_interval: 2s}
scrape_configs:
- job_name: load
  file_sd_configs: [{files: [targets.json]}]
`

// configure the coordinator and all shards. Each shard has a name of its own in its file, so that targets know who scrapes them.
func (f *fleet) configure(text string) {
	f.t.Helper()
	f.config = write(f.t, f.folder, "prometheus.yml", "%s", text)
	const job = "job_name: load\n"
	for _, s := range f.shards {
		own := strings.Replace(text, job, job+"  basic_auth: {username: "+s.name+", password: x}\n", 1)
		s.config = write(f.t, f.folder, s.name+".yml", "%s", own)
	}
	f.text = text
}

// join another shard to the fleet.
func (f *fleet) join() {
	f.t.Helper()
	s := &member{name: fmt.Sprintf("shard-%d", len(f.shards)), folder: f.t.TempDir()}
	s.address, s.server = fmt.Sprintf("127.0.0.1:%d", freePort(f.t)), fmt.Sprintf("127.0.0.1:%d", freePort(f.t))
	f.shards = append(f.shards, s)
	f.configure(f.text)
	f.run(s)
	f.list(f.shards...)
}

func (f *fleet) run(s *member) {
	f.t.Helper()
	f.beside(s)
	f.scrape(s)
}

// scrape by a shard's Prometheus.
func (f *fleet) scrape(s *member) {
	f.t.Helper()
	if f.launch != nil {
		s.prometheus = f.launch(filepath.Join(s.folder, "prometheus.yml"), s.server)
		return
	}
	all, err := programs()
	if err != nil {
		f.t.Fatal(err)
	}
	s.prometheus = run(f.t, cmp.Or(f.binary, all["prometheus"]), "--config.file", filepath.Join(s.folder, "prometheus.yml"), "--web.enable-lifecycle",
		"--storage.tsdb.path", filepath.Join(s.folder, "data"), "--web.listen-address", s.server)
}

// beside a shard's Prometheus its sidecar starts.
func (f *fleet) beside(s *member) {
	f.t.Helper()
	s.sidecar = start(f.t, "kvass", "sidecar", "--name", s.name, "--config.file", s.config, "--folder", s.folder, "--server", "http://"+s.server,
		"--web.listen-address", s.address)
	var state struct{}
	eventually(f.t, time.Minute, func() error { return get(f.t, "http://"+s.address+"/v1/state", &state) })
}

// list the shards that the coordinator knows.
func (f *fleet) list(shards ...*member) {
	f.t.Helper()
	var text strings.Builder
	for _, s := range shards {
		fmt.Fprintf(&text, "- {name: %s, replicas: [\"http://%s\"]}\n", s.name, s.address)
	}
	write(f.t, f.folder, "shards.yml", "shards:\n%s", text.String())
}

func (f *fleet) coordinate() {
	f.t.Helper()
	args := []string{"coordinator", "--config.file", f.config, "--shards.file", filepath.Join(f.folder, "shards.yml"), "--web.listen-address", f.address,
		"--shards.interval", "1s"}
	f.lead = start(f.t, "kvass", append(args, f.flags...)...)
}

// target as the coordinator tells of it.
type target struct {
	ScrapeURL, Shard, State string
	Series                  int
}

// settled waits until each of n targets is scraped by the shard that it is planned for.
func (f *fleet) settled(n int) []target {
	f.t.Helper()
	var told struct {
		Data struct{ ActiveTargets []target }
	}
	eventually(f.t, 2*time.Minute, func() error {
		if err := get(f.t, "http://"+f.address+"/api/v1/targets", &told); err != nil {
			return err
		}
		states := map[string]int{}
		for _, one := range told.Data.ActiveTargets {
			states[one.State]++
		}
		if states["confirmed"] != n || len(states) != 1 {
			return fmt.Errorf("targets by state: %v, want %d confirmed", states, n)
		}
		return nil
	})
	return told.Data.ActiveTargets
}

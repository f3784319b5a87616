package kvass

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/machine"
)

// browse opens a page in Chromium, and returns what is there when it has loaded. With PICTURES=<folder> it leaves a picture of it.
func browse(t *testing.T, name, url string, flags ...string) string {
	t.Helper()
	browser := machine.Package{Name: "chromium", Program: "chromium"}
	if _, err := exec.LookPath(browser.Program); err != nil {
		if err := machine.InstallPackages([]machine.Package{browser}, filepath.Join(t.TempDir(), "apt.log")); err != nil {
			t.Fatal(err)
		}
	}
	flags = append(flags, "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
		"--disable-sync", "--window-size=1200,1100", "--user-data-dir="+t.TempDir())
	if os.Geteuid() == 0 {
		flags = append(flags, "--no-sandbox") // it does not start otherwise
	}
	if folder := os.Getenv("PICTURES"); folder != "" {
		if out, err := exec.CommandContext(t.Context(), browser.Program, append(flags, "--screenshot="+filepath.Join(folder, name+".png"), url)...).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	page, err := exec.CommandContext(t.Context(), browser.Program, append(flags, "--dump-dom", url)...).Output()
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// TestStatusPage as a person reads it at night: all is well; a target is looked for; a shard has died.
func TestStatusPage(t *testing.T) {
	const targets = 200
	server := serve(t, targets)
	f := newFleet(t, 3, addresses(t, server, targets), "--cap.series", "3000")
	f.settled(targets)
	shows := func(page string, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("the page does not say %q:\n%s", text, page)
			}
		}
	}
	shows(browse(t, "well", "http://"+f.address+"/"), "All 200 targets are scraped", "shard-2")
	shows(browse(t, "search", "http://"+f.address+"/?q="+server.Address(7), "--blink-settings=preferredColorScheme=0"), "Targets that match", "on shard")
	f.shards[0].prometheus.kill()
	eventually(t, 2*time.Minute, func() error {
		metrics, err := text(t, "http://"+f.address+"/metrics")
		if err == nil && !strings.Contains(metrics, `metapilot_kvass_shards{state="lost"} 1`) {
			err = errors.New("the shard is not given up")
		}
		return err
	})
	shows(browse(t, "lost", "http://"+f.address+"/"), "Shard shard-0 is unreachable", "Latest moves")
}

package report

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/testing/testseed"
)

var rewrite = flag.Bool("rewrite", false, "write golden files anew")

var monday = time.Date(2026, 11, 30, 9, 0, 0, 0, time.UTC)

// storm is a change that restarts 200 API servers, makes something smaller, and is wrong in two cells.
func storm() *Report {
	r := &Report{
		Old: Revision{"origin/main", "d672df14a3996a0928e4fe919c118e46a409835bcc", monday}, New: Revision{"HEAD", "4a3996a0928e4fe919c118e46a409835bccd672df1", monday},
		Expected: 42, Rendered: 40,
		Red:      []string{"cell eu-1/a does not render: regions/eu-1/region.yaml:12: there is no field tennants: write tenants", "cell eu-1/b does not render: regions/eu-1/region.yaml:40: <<<<<<< HEAD is a conflict that nobody has solved"},
		Warnings: []string{"snapshots/us-1.snapshot is stale: it ends 2026-11-01 00:00 UTC, 29 days before the change; take it again"},
		Unknown:  []string{"what becomes of sizes in region ap-1: there is no snapshot of it; metapilot snapshot -o snapshots/ap-1.snapshot takes one"},
		Fleet:    Fleet{Scalers: 1000, Pods: 5200, Requested: Amounts{1_200_000, 5 << 40}, Node: Amounts{16000, 64 << 30}},
		Manifests: []Manifest{
			{"eu-1/general", "Secret eu-1-general/registry", "--- Secret eu-1-general/registry\n+++ Secret eu-1-general/registry\n@@ -1,3 +1,3 @@\n data:\n-  password: (secret before)\n+  password: (secret after)\n"},
			{"eu-1/general", "ConfigMap eu-1-general/notes", "--- /dev/null\n+++ ConfigMap eu-1-general/notes\n@@ -0,0 +1,2 @@\n+text: |\n+  ```\n" + strings.Repeat("+  line\n", 100)},
		},
	}
	for i := range 200 {
		region := []string{"eu-1", "us-1", "us-1"}[i%3]
		r.Effects = append(r.Effects, Effect{
			Kind: Restarted, Region: region, Namespace: region + "-general", Name: fmt.Sprint("tenant-", i), Component: "kube-apiserver", Pods: 2, Says: "v1.35.4 -> v1.36.3",
		}, Effect{
			Kind: Restarted, Region: region, Namespace: region + "-general", Name: fmt.Sprint("tenant-", i), Component: "kube-scheduler", Pods: 1, Says: "v1.35.4 -> v1.36.3",
		})
	}
	r.Effects = append(r.Effects, Effect{
		Kind: Held, Region: "eu-1", Namespace: "eu-1-general", Name: "busy", Component: "etcd", Old: "cpu 1000m, memory 4096Mi", New: "cpu 1000m, memory 4096Mi",
		Says: "wants cpu 1000m, memory 3072Mi: memory of etcd shrinks in maintenance windows only: spec.maintenance has none (guard maintenance)",
	}, Effect{
		Kind: Starved, Region: "eu-1", Namespace: "eu-1-general", Name: "<script>alert(1)</script>", Component: "etcd", Old: "cpu 1000m, memory 4096Mi", New: "cpu 1000m, memory 1024Mi", Adds: Amounts{0, -9 << 30},
		Says: "3 more OOM kills | @everyone `#1`",
	}, Effect{
		Kind: Shrunk, Region: "us-1", Namespace: "us-1-general", Name: "idle", Component: "kube-apiserver", Old: "cpu 2000m, memory 8192Mi", New: "cpu 500m, memory 2048Mi", Adds: Amounts{-3000, -6 << 30},
	})
	return r
}

func TestForms(t *testing.T) {
	for name, limits := range map[string]Limits{"storm.md": {20, 65000}, "storm-short.md": {20, MinBytes}, "storm.txt": {3, 0}, "storm.html": {20, 0}, "quiet.md": {20, 65000}} {
		t.Run(name, func(t *testing.T) {
			r := storm()
			if strings.HasPrefix(name, "quiet") {
				r = &Report{Old: r.Old, New: r.New, Expected: 42, Rendered: 42}
			}
			r.Sort()
			form := map[string]string{".md": "markdown", ".txt": "table", ".html": "html"}[filepath.Ext(name)]
			var got bytes.Buffer
			if err := Renderers[form](&got, r, limits); err != nil {
				t.Fatal(err)
			}
			golden := filepath.Join("testdata", name)
			if *rewrite {
				if err := os.WriteFile(golden, got.Bytes(), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil || !bytes.Equal(got.Bytes(), want) {
				t.Errorf("%v: it is another one than %s: look at it, and write it anew with go test ./gitops/report -rewrite\n%s", err, golden, got.Bytes())
			}
		})
	}
}

// Whoever was asked first makes no difference.
func TestOrderOfInputMakesNoDifference(t *testing.T) {
	want := map[string]string{}
	for _, seed := range testseed.Corpus(t, 4) {
		d := rand.New(rand.NewPCG(seed, 1))
		r := storm()
		d.Shuffle(len(r.Effects), func(i, j int) { r.Effects[i], r.Effects[j] = r.Effects[j], r.Effects[i] })
		d.Shuffle(len(r.Red), func(i, j int) { r.Red[i], r.Red[j] = r.Red[j], r.Red[i] })
		d.Shuffle(len(r.Manifests), func(i, j int) { r.Manifests[i], r.Manifests[j] = r.Manifests[j], r.Manifests[i] })
		r.Sort()
		for form, render := range Renderers {
			var got bytes.Buffer
			if err := render(&got, r, Limits{20, 65000}); err != nil {
				t.Fatal(err)
			}
			if seed == 0 {
				want[form] = got.String()
			} else if got.String() != want[form] {
				t.Fatalf("seed %d: %s is another one", seed, form)
			}
		}
	}
}

// However much there is to tell, a comment is taken, and nothing in it is cut in the middle.
func FuzzMarkdownFits(f *testing.F) {
	f.Add(uint64(1), 65000, "x")
	f.Add(uint64(2), MinBytes, "```\n```diff\n|</details>")
	f.Fuzz(func(t *testing.T, seed uint64, room int, text string) {
		room = max(MinBytes, min(room, 1<<20))
		d := rand.New(rand.NewPCG(seed, 2))
		r := storm()
		for range d.IntN(3000) {
			e := r.Effects[d.IntN(len(r.Effects))]
			e.Kind, e.Says = Kind(d.IntN(int(kinds))), strings.Repeat(text, d.IntN(20))
			r.Effects = append(r.Effects, e)
		}
		for range d.IntN(50) {
			r.Red, r.Unknown = append(r.Red, strings.Repeat(text, d.IntN(500))), append(r.Unknown, text)
			r.Manifests = append(r.Manifests, Manifest{text, text, "@@ " + strings.Repeat(text+"\n", d.IntN(300))})
		}
		r.Sort()
		var out bytes.Buffer
		if err := Markdown(&out, r, Limits{1 + d.IntN(100), room}); err != nil {
			t.Fatal(err)
		}
		if out.Len() > room {
			t.Errorf("%d bytes, and %d are allowed", out.Len(), room)
		}
		whole(t, out.String())
	})
}

// fenced is the fence that is open after a line; empty if none is.
func fenced(fence, line string) string {
	ticks := line[:len(line)-len(strings.TrimLeft(line, "`"))]
	switch {
	case fence == "" && len(ticks) >= 3:
		return ticks
	case len(ticks) >= len(fence) && line == ticks:
		return ""
	}
	return fence
}

// whole: each fence is closed by one as long, each fold is closed, and each row has as many cells as its head.
func whole(t *testing.T, text string) {
	t.Helper()
	fence, folds, columns := "", 0, 0
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		within := fence != ""
		fence = fenced(fence, line)
		cells := strings.Count(strings.ReplaceAll(line, `\|`, ""), "|")
		switch {
		case within || fence != "":
		case strings.HasPrefix(line, "<details>"):
			folds++
		case line == "</details>":
			folds--
		case !strings.HasPrefix(line, "|"):
			columns = 0
		case columns == 0:
			columns = cells
		case cells != columns:
			t.Errorf("a row of %d cells in a table of %d: %s", cells-1, columns-1, line)
		}
	}
	if fence != "" || folds != 0 {
		t.Errorf("open at the end: fence %q, %d folds", fence, folds)
	}
}

// A component that restarts by a flag and by its size is one, and so are its pods.
func TestReasonsOfOneComponentAreToldTogether(t *testing.T) {
	e := Effect{Kind: Shrunk, Region: "eu-1", Namespace: "a", Name: "b", Component: "kube-apiserver", Old: "cpu 2000m", New: "cpu 1000m", Adds: Amounts{-1000, 0}}
	r := &Report{Effects: []Effect{e, {Kind: Restarted, Region: "eu-1", Namespace: "a", Name: "b", Component: "kube-apiserver", Pods: 2, Says: "--event-ttl=30m"}}}
	r.Sort()
	if e.Kind, e.Pods, e.Says = Restarted, 2, "--event-ttl=30m"; len(r.Effects) != 1 || r.Effects[0] != e {
		t.Errorf("got %+v, want %+v", r.Effects, e)
	}
	if flags := r.risks(); len(flags) != 1 || flags[0] != "2 API servers of 1 tenant will restart (eu-1: 1)" {
		t.Error(flags)
	}
}

func TestRiskyAreThoseThatHurt(t *testing.T) {
	r := storm()
	r.Effects = slices.DeleteFunc(r.Effects, func(e Effect) bool { return e.Kind <= Starved })
	if !storm().Risky() || r.Risky() {
		t.Error("what restarts and starves is risky, and what is held or shrinks is not")
	}
}

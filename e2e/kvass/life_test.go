package kvass

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/metapilot/metapilot/e2e/load/exporter"
	"github.com/metapilot/metapilot/kvass/assign"
)

// life of a fleet, step by step, each judged by the targets' own log.
type life struct {
	*fleet
	server  *exporter.Server
	targets int
	table   strings.Builder
	rescue  string // how long that of a lost shard's targets took
}

// series of a target, and what a shard can bear: a third of all targets are 0.83 of that.
const series = 20

func newLife(t *testing.T) *life {
	l := &life{targets: 2000}
	if text := os.Getenv("TARGETS"); text != "" {
		var err error
		if l.targets, err = strconv.Atoi(text); err != nil || l.targets < 100 {
			t.Fatalf("TARGETS=%s: write a number from 100 on", text)
		}
	}
	l.server = serve(t, l.targets)
	// Series that left stay in memory for hours, and would keep a shard that is not needed any more: so caps are samples here.
	l.fleet = newFleet(t, 3, addresses(t, l.server, l.targets), "--cap.series", "0", "--cap.samples", strconv.Itoa(l.capacity()), "--shards.max", "4",
		"--moves.max", strconv.Itoa(l.targets), "--moves.cool", "1s", "--shrink.hold", "5s", "--shrink.retention", "1s")
	return l
}

func (l *life) capacity() int { return l.targets * (series + 5) / 2 * 4 / 10 }

// step does something to the fleet, waits until all is scraped where it should be, and checks what the log says of the time since.
func (l *life) step(what string, do func(), check func(tally) error) {
	l.t.Helper()
	began := time.Now()
	do()
	l.rest()
	log := judge(l.server, l.targets, began)
	fmt.Fprintf(&l.table, "%s\t%d\t%d\t%d\t%d\n", what, log.moves, log.both, log.gaps, log.missed)
	l.t.Logf("%s: %v", what, log)
	if err := check(log); err != nil {
		l.t.Errorf("%s: %v", what, err)
	}
}

// rest waits until no target has moved for longer than a sidecar needs to tell new sizes.
func (l *life) rest() {
	l.t.Helper()
	time.Sleep(3 * interval) // what follows from the step begins
	eventually(l.t, 5*time.Minute, func() error {
		l.settled(l.targets)
		return still(judge(l.server, l.targets, time.Now().Add(-10*interval)))
	})
}

// still is a step in which no target may notice anything.
func still(log tally) error {
	if log.moves > 0 {
		return fmt.Errorf("%d targets have another scraper", log.moves)
	}
	return nil
}

func dedup(log tally) error  { return log.handed(assign.Dedup, 1) }
func single(log tally) error { return log.handed(assign.Single, 1) }

// said waits until the coordinator's metrics have a line.
func (l *life) said(line string) {
	l.t.Helper()
	eventually(l.t, 3*time.Minute, func() error {
		metrics, err := text(l.t, "http://"+l.address+"/metrics")
		if err == nil && !strings.Contains(metrics, line+"\n") {
			err = fmt.Errorf("the metrics do not say %s", line)
		}
		return err
	})
}

const wanted = `metapilot_kvass_shards{state="wanted"} `

// TestLifeOfAFleet: three shards and 2,000 targets go through all that happens to a fleet. TARGETS=<n> is for smaller machines.
func TestLifeOfAFleet(t *testing.T) {
	l := newLife(t)
	l.step("start on 3 shards", func() {}, still)
	l.step("targets grow, a 4th shard comes", l.grow, dedup)
	l.step("targets shrink, it goes", l.shrink, dedup)
	l.step("kill -9 of the coordinator", func() { l.lead.kill(); l.coordinate() }, still)
	l.step("kill -9 of a sidecar", l.loseSidecar, still)
	l.step("kill -9 of a Prometheus", func() { l.shards[0].prometheus.kill(); l.scrape(l.shards[0]) }, still)
	l.step("service discovery finds nothing", l.flap, still)
	l.step("edits of the configuration", l.edit, still)
	l.step("two coordinators at once", l.quarrel, still)
	l.step("a target of a shard's size", l.explode, dedup)
	l.step("kill -9 of a shard, for good", l.loseShard, func(tally) error { return nil })
	l.step("it comes back", func() { l.run(l.shards[1]); l.said(`metapilot_kvass_shards{state="lost"} 0`) }, dedup)
	l.step("moves in the single view", l.merge, single)
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\tmoves\tboth at once\twith a gap\tmissed scrapes\n%s", l.table.String())
	w.Flush()
	t.Logf("%d targets, every %v:\n%s%s", l.targets, interval, table.String(), l.rescue)
}

// resize the first targets, so that all together are so much of the caps of three shards.
func (l *life) resize(targets, series int) {
	for i := range targets {
		l.server.Resize(i, series)
	}
}

func (l *life) grow() {
	l.resize(l.targets/2, 2*series)
	l.said(wanted + "4")
	l.join()
	l.onLast(func(n int) bool { return n > 0 })
}

func (l *life) shrink() {
	l.resize(l.targets/2, series/2)
	l.onLast(func(n int) bool { return n == 0 })
	l.said(wanted + "3")
	gone := l.shards[3]
	l.shards = l.shards[:3]
	l.list(l.shards...)
	gone.sidecar.kill()
	gone.prometheus.kill()
}

// onLast waits until the last shard has as many targets as it should.
func (l *life) onLast(right func(int) bool) {
	l.t.Helper()
	last := l.shards[len(l.shards)-1].name
	eventually(l.t, 3*time.Minute, func() error {
		n := 0
		for _, shard := range l.placed() {
			if shard == last {
				n++
			}
		}
		if !right(n) {
			return fmt.Errorf("shard %s has %d targets", last, n)
		}
		return nil
	})
}

func (l *life) loseSidecar() {
	s := l.shards[0]
	s.sidecar.kill()
	time.Sleep(3 * interval)
	l.beside(s)
}

func (l *life) flap() {
	write(l.t, l.folder, "targets.json", "[]")
	eventually(l.t, time.Minute, func() error {
		page, err := text(l.t, "http://"+l.address+"/")
		if err == nil && !strings.Contains(page, "disappeared at once") {
			err = errors.New("the page does not say that targets are gone")
		}
		return err
	})
	time.Sleep(3 * interval)
	write(l.t, l.folder, "targets.json", "%s", addresses(l.t, l.server, l.targets))
}

func (l *life) edit() {
	l.configure("nonsense\n")
	time.Sleep(5 * interval)
	l.configure(shared + "- job_name: other\n")
	eventually(l.t, time.Minute, func() error {
		for _, s := range l.shards {
			own, err := os.ReadFile(filepath.Join(s.folder, "prometheus.yml"))
			if err != nil || !strings.Contains(string(own), "job_name: other") {
				return fmt.Errorf("shard %s does not have the new job: %w", s.name, err)
			}
		}
		return nil
	})
}

// quarrel of two that both believe that they lead.
func (l *life) quarrel() {
	first, address, flags := l.lead, l.address, l.flags
	l.address = fmt.Sprintf("127.0.0.1:%d", freePort(l.t))
	l.flags = append(l.flags[:len(flags):len(flags)], "--leader.file", filepath.Join(l.folder, "another"))
	l.coordinate()
	l.settled(l.targets)
	time.Sleep(10 * interval)
	l.lead.kill()
	l.lead, l.address, l.flags = first, address, flags
}

// explode one target: it has a shard of its own until it is like the others again.
func (l *life) explode() {
	l.server.Resize(0, 3*l.capacity())
	eventually(l.t, 3*time.Minute, func() error {
		on, n := l.placed(), 0
		for _, shard := range on {
			if shard == on[0] {
				n++
			}
		}
		if n != 1 {
			return fmt.Errorf("its shard has %d targets", n)
		}
		return nil
	})
	l.server.Resize(0, series)
	time.Sleep(10 * interval) // until the shard tells
}

// placed is on which shard each target is.
func (l *life) placed() []string {
	l.t.Helper()
	by := map[string]string{}
	for _, one := range l.settled(l.targets) {
		by[one.ScrapeURL] = one.Shard
	}
	on := make([]string, l.targets)
	for i := range on {
		on[i] = by["http://"+l.server.Address(i)+"/metrics"]
	}
	return on
}

func (l *life) loseShard() {
	var orphans []int
	for i, shard := range l.placed() {
		if shard == l.shards[1].name {
			orphans = append(orphans, i)
		}
	}
	died := time.Now()
	l.shards[1].sidecar.kill()
	l.shards[1].prometheus.kill()
	took := l.rescued(orphans, time.Now()).Sub(died)
	l.rescue = fmt.Sprintf("The %d targets of the lost shard were scraped again after at most %.1f s.", len(orphans), took.Seconds())
}

// rescued is when the last of some targets was scraped again for the first time after a moment.
func (l *life) rescued(orphans []int, since time.Time) (latest time.Time) {
	eventually(l.t, 2*time.Minute, func() error {
		latest = since
		for _, i := range orphans {
			scrapes := l.server.Scrapes(i)
			at := len(scrapes)
			for at > 0 && scrapes[at-1].At.After(since) {
				at--
			}
			if at == len(scrapes) {
				return fmt.Errorf("target %d is not scraped", i)
			}
			if scrapes[at].At.After(latest) {
				latest = scrapes[at].At
			}
		}
		return nil
	})
	return latest
}

// merge what shards say into one storage, and let a fourth one come.
func (l *life) merge() {
	l.lead.kill()
	l.flags = append(l.flags, "--view", string(assign.Single))
	l.coordinate()
	l.grow()
}

package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
)

// glance is how often the kernel is asked: far below what is measured.
const glance = 5 * time.Millisecond

// watcher sees by the kernel alone when the containers of a component die and when they run again, and with which limit.
type watcher struct {
	uids func() []string // of the component's pods that nobody has deleted

	mu     sync.Mutex
	kills  []kill
	last   time.Time // of the deaths
	mourns bool      // between a death and the next life with a larger limit
}

// seen is what was seen so far.
func (w *watcher) seen() []kill {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.kills)
}

// mended: so many kills, and nothing waits for a larger limit.
func (w *watcher) mended(enough int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.mourns && len(w.kills) >= enough
}

// calm: nothing has died for a while, and what died has a larger limit.
func (w *watcher) calm() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.mourns && time.Since(w.last) > calm
}

// kill is one death, and the life that followed it with a larger limit.
type kill struct {
	at        time.Time
	limit     int64
	recovered time.Duration // zero until it did
	deaths    int           // at the old limit, this one included
}

// waits are the seconds from each kill to the larger limit. One that is not there yet counts as far as it was waited for: who never mends anything
// must not look fast.
func waits(kills []kill) (seconds []float64) {
	for _, k := range kills {
		if k.recovered == 0 {
			k.recovered = time.Since(k.at)
		}
		seconds = append(seconds, k.recovered.Seconds())
	}
	return seconds
}

// life is a container that runs.
type life struct {
	uid    string // of its pod
	folder string
	limit  int64
}

// run looks until the context ends. What dies without having been killed for memory is not counted.
func (w *watcher) run(ctx context.Context) {
	var now life
	ticker := time.NewTicker(glance)
	defer ticker.Stop()
	for ctx.Err() == nil {
		<-ticker.C
		if now.folder != "" && lives(now.folder) {
			// A cgroup that is being removed reads as unlimited, which is no rescue.
			if limit := limitOf(now.folder); limit != now.limit && limit != cgroup.Unlimited {
				now.limit = limit
				w.lived(now)
			}
			continue
		}
		if now.folder != "" && slices.Contains(w.uids(), now.uid) { // one whose pod was deleted was not killed
			w.died(now)
		}
		now = w.find()
		if now.folder != "" {
			w.lived(now)
		}
	}
}

func (w *watcher) died(l life) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last = time.Now()
	if w.mourns {
		w.kills[len(w.kills)-1].deaths++
		return
	}
	w.kills, w.mourns = append(w.kills, kill{at: time.Now(), limit: l.limit, deaths: 1}), true
}

func (w *watcher) lived(l life) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.mourns {
		return
	}
	if last := &w.kills[len(w.kills)-1]; l.limit > last.limit {
		last.recovered, w.mourns = time.Since(last.at), false
	}
}

// find is the container of one of the pods that runs: not the sandbox's, which has no memory limit of its own.
func (w *watcher) find() life {
	for _, uid := range w.uids() {
		for _, folder := range containerDirs(uid) {
			if memoryLimit(folder) != cgroup.Unlimited && lives(folder) {
				return life{uid, folder, limitOf(folder)}
			}
		}
	}
	return life{}
}

// containerDirs lists the cgroups of a pod's containers; none if the pod is being removed.
func containerDirs(uid string) (dirs []string) {
	pods, err := cgroup.PodDirs(uid)
	if err != nil {
		panic(err) // a UID is a valid pattern
	}
	for _, pod := range pods {
		entries, _ := os.ReadDir(pod)
		for _, entry := range entries {
			if entry.IsDir() {
				dirs = append(dirs, filepath.Join(pod, entry.Name()))
			}
		}
	}
	return dirs
}

func lives(folder string) bool {
	raw, err := os.ReadFile(filepath.Join(folder, "cgroup.procs"))
	return err == nil && len(raw) > 0
}

// limitOf is the lower one of the container's and its pod's.
func limitOf(folder string) int64 {
	return min(memoryLimit(folder), memoryLimit(filepath.Dir(folder)))
}

func memoryLimit(folder string) int64 {
	limit, err := cgroup.MemoryLimit(folder)
	if err != nil {
		return cgroup.Unlimited // it is being removed
	}
	return limit
}

package main

import (
	"fmt"
	"net/http"
	"os"
	"strconv"
	"sync"
	"syscall"
)

// cache is a server that thrashes instead of being OOM-killed. Like a database, it answers from a memory-mapped file;
// once its heap leaves the file too little room below the memory limit, every request reads the file from disk again.
type cache struct {
	file []byte

	mu   sync.Mutex
	heap [][]byte // one MiB each, mapped outside Go's heap so that its size is exact
}

// serveCache creates the file and serves on :8080: / reads every page of it, and /hold?mib=N grows the heap to N MiB.
func serveCache(path, mib string) error {
	size, err := strconv.Atoi(mib)
	if err != nil {
		return fmt.Errorf("MIB has to be a whole number: %w", err)
	}
	c := &cache{}
	if c.file, err = mapNewFile(path, size); err != nil {
		return err
	}
	http.HandleFunc("/", c.read)
	http.HandleFunc("/hold", c.hold)
	return http.ListenAndServe(":8080", nil)
}

func mapNewFile(path string, mib int) ([]byte, error) {
	f, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	// Page by page: larger writes get large folios, which are read back in a few big requests.
	page := make([]byte, os.Getpagesize())
	page[0] = 1
	for range mib << 20 / len(page) {
		if _, err := f.Write(page); err != nil {
			return nil, err
		}
	}
	if err := f.Sync(); err != nil {
		return nil, err
	}
	mapped, err := syscall.Mmap(int(f.Fd()), 0, mib<<20, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	return mapped, syscall.Madvise(mapped, syscall.MADV_RANDOM)
}

func (c *cache) read(w http.ResponseWriter, r *http.Request) {
	pages := 0
	for i := 0; i < len(c.file) && r.Context().Err() == nil; i += os.Getpagesize() {
		pages += int(c.file[i])
	}
	fmt.Fprintln(w, pages, "pages")
}

func (c *cache) hold(w http.ResponseWriter, r *http.Request) {
	mib, err := strconv.Atoi(r.URL.Query().Get("mib"))
	if err != nil {
		http.Error(w, "mib has to be a whole number", http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.heap) < mib {
		block, err := syscall.Mmap(-1, 0, 1<<20, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE|syscall.MAP_POPULATE)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		c.heap = append(c.heap, block)
	}
	fmt.Fprintln(w, "holding", len(c.heap), "MiB")
}

package vfs

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
)

// maxCachedBlob is the size up to which a blob stays in memory once it has been read. Manifests are read many times.
const maxCachedBlob = 1 << 20

// Git returns a file system for the output of git ls-tree -r -z, which reads each blob on first use. It does not use
// git archive, which omits or changes the files that have the attributes export-ignore or export-subst.
func Git(ctx context.Context, folder string, listing []byte) *Index {
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	objects := &objectStore{
		sizes:    sync.OnceValues(func() (*batch, error) { return startBatch(ctx, folder, "--batch-check") }),
		contents: sync.OnceValues(func() (*batch, error) { return startBatch(ctx, folder, "--batch") }),
	}
	runtime.AddCleanup(objects, func(stop context.CancelFunc) { stop() }, stop)
	x := NewIndex()
	for line := range strings.SplitSeq(string(listing), "\x00") {
		description, name, _ := strings.Cut(line, "\t")
		fields := strings.Fields(description) // Mode, type and hash.
		if len(fields) != 3 || fields[1] != "blob" || !fs.ValidPath(name) {
			continue
		}
		var mode fs.FileMode
		if fields[0] == "120000" {
			mode = fs.ModeSymlink
		}
		x.Add(name, mode, &blob{store: objects, hash: fields[2]})
	}
	return x
}

// objectStore reads blobs through two git cat-file processes, for sizes and contents. Garbage collection stops them.
type objectStore struct {
	sync.Mutex
	sizes, contents func() (*batch, error) // Each starts its process on first use.
}

type batch struct {
	requests io.Writer
	replies  *bufio.Reader
}

func startBatch(ctx context.Context, folder, mode string) (*batch, error) {
	cmd := exec.CommandContext(ctx, "git", "-C", folder, "cat-file", mode+"=%(objectsize)")
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = cmd.Wait() }) // Reap the process, which ctx has killed.
	return &batch{in, bufio.NewReader(out)}, nil
}

// request returns the size of an object, and the reader at which its content follows.
func request(start func() (*batch, error), hash string) (int64, *bufio.Reader, error) {
	b, err := start()
	if err != nil {
		return 0, nil, err
	}
	fmt.Fprintln(b.requests, hash)
	line, _ := b.replies.ReadString('\n') // An empty line is reported below.
	size, err := strconv.ParseInt(strings.TrimSpace(line), 10, 64)
	if err != nil {
		return 0, nil, fmt.Errorf("git cannot read the object %s; fetch it, or clone the repository without --filter", hash)
	}
	return size, b.replies, nil
}

type blob struct {
	store  *objectStore
	hash   string
	cached Bytes
}

// Size is zero for a missing object, which Bytes reports.
func (b *blob) Size() int64 {
	b.store.Lock()
	defer b.store.Unlock()
	if b.cached != nil {
		return b.cached.Size()
	}
	size, _, _ := request(b.store.sizes, b.hash)
	return size
}

func (b *blob) Bytes() ([]byte, error) {
	b.store.Lock()
	defer b.store.Unlock()
	if b.cached != nil {
		return b.cached, nil
	}
	size, content, err := request(b.store.contents, b.hash)
	if err != nil {
		return nil, err
	}
	text := make([]byte, size+1) // With the newline that ends the reply.
	if _, err := io.ReadFull(content, text); err != nil {
		return nil, err
	}
	if size <= maxCachedBlob {
		b.cached = text[:size]
	}
	return text[:size], nil
}

package backup

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"os"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
)

// digest holds the hashes of a key and its value at one revision. value is 0 for a deletion.
type digest struct {
	revision   int64
	key, value uint64
}

func digestOf(revision int64, key, encoded []byte) digest {
	return digest{revision, xxhash.Sum64(key), xxhash.Sum64(encoded)}
}

const digestSize = 24

// digestFile is a scratch file of digests. A write error is returned by the next call to each.
type digestFile struct {
	file   *os.File
	buffer *bufio.Writer
	// sum is the sum of all value hashes. It is the checksum of the data if the file has one version of each key.
	sum uint64
}

func (a *Agent) newDigestFile() (*digestFile, error) {
	file, err := a.scratchFile()
	return &digestFile{file: file, buffer: bufio.NewWriter(file)}, err
}

func (f *digestFile) close() {
	if f != nil {
		f.file.Close()
	}
}

func (f *digestFile) add(d digest) {
	record := binary.BigEndian.AppendUint64(f.buffer.AvailableBuffer(), uint64(d.revision))
	_, _ = f.buffer.Write(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(record, d.key), d.value))
	f.sum += d.value
}

func (f *digestFile) each(visit func(digest)) error {
	if err := f.buffer.Flush(); err != nil {
		return err
	}
	in, record := bufio.NewReader(io.NewSectionReader(f.file, 0, math.MaxInt64)), make([]byte, digestSize)
	for {
		if _, err := io.ReadFull(in, record); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		number := binary.BigEndian.Uint64
		visit(digest{int64(number(record)), number(record[8:]), number(record[16:])})
	}
}

// digestLog holds the digests of the last snapshot's keys and of all changes since, so that the next snapshot can be
// verified without reading the backup. It is lost when the process exits.
type digestLog struct {
	mu       sync.Mutex
	digests  *digestFile
	timeline string
	// snapshot is the ID of the snapshot that the digests start with, or "" if they cover only changes.
	snapshot string
	// The log has all changes after the revision first, up to and including the revision last.
	first, last int64
}

// resume prepares the log for the changes after a position. If the log does not end at that position, it starts over in
// the given empty file. The file that is no longer needed is closed.
func (l *digestLog) resume(from format.Position, empty *digestFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if from.Timeline != l.timeline || max(from.Revision, l.first) != l.last {
		l.timeline, l.snapshot, l.first, l.last = from.Timeline, "", from.Revision, from.Revision
		l.digests, empty = empty, l.digests
	}
	empty.close()
}

func (l *digestLog) add(d digest, endsRevision bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.revision <= l.last {
		return
	}
	l.digests.add(d)
	if endsRevision {
		l.last = d.revision
	}
}

// covers reports whether the log starts with the given snapshot, and returns the last revision that it has.
func (l *digestLog) covers(snapshot string) (ok bool, last int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.snapshot == snapshot, l.last
}

// checksum returns the sum of the value hashes of all keys that exist at a revision.
func (l *digestLog) checksum(snapshot string, revision int64) (sum uint64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.snapshot != snapshot {
		return 0, errors.New("this process has not seen all changes since the last snapshot")
	}
	live := map[uint64]uint64{}
	err = l.digests.each(func(d digest) {
		if d.revision > revision {
			return
		}
		sum += d.value - live[d.key]
		if d.value == 0 {
			delete(live, d.key)
		} else {
			live[d.key] = d.value
		}
	})
	return sum, err
}

// rebase makes the log start with a newly stored snapshot. It appends the later changes to keys, which has the
// snapshot's digests, and then swaps the two files.
func (l *digestLog) rebase(snapshot format.Manifest, keys *digestFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	keep := func(d digest) {
		if d.revision > snapshot.Revision {
			keys.add(d)
		}
	}
	if snapshot.Timeline == l.timeline && snapshot.Revision >= l.first && l.digests.each(keep) == nil {
		l.snapshot, l.first, l.last = snapshot.ID, snapshot.Revision, max(l.last, snapshot.Revision)
		*l.digests, *keys = *keys, *l.digests // The caller closes the old file.
	}
}

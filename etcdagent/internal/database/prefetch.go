package database

import (
	"cmp"
	"encoding/binary"
	"io"
	"os"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// etcd reuses the pages that its compactions free, so the leaves of a database that has run for a while are spread over
// the file in no order. The kernel's read-ahead then fetches mostly pages that are evicted before the scan needs them: a
// file that exceeds the page cache was read dozens of times. So a scan tells the kernel which pages come next.
const (
	// prefetchExtents is how many reads are queued, and so how many an etcd on the same disk may have to wait for.
	prefetchExtents = 32
	// maxRequestBytes is the least to which the kernel limits one request.
	maxRequestBytes = 128 << 10
	// sequentialBytes is the size from which an extent is left to the kernel's read-ahead, which takes less CPU time.
	sequentialBytes = 2 << 20
)

// These describe a branch page of bbolt's file format 2. Its header is followed by one element for each child.
const (
	branchPageFlag = 0x01
	elementCountAt = 10
	pageHeaderSize = 16
	elementSize    = 16
	// An element starts with the offset of the child's first key, relative to the element.
	elementPageAt = 8
	// maxTreeDepth ends the walk through a damaged file.
	maxTreeDepth = 32
)

// extent is a range of pages that a scan needs from a revision on.
type extent struct {
	revision    int64
	page, pages uint32
}

// findExtents returns the parts of the file that a scan of keyBucket reads, in its order. They are only a hint, so
// there are none if the tree cannot be read.
func findExtents(tx *bolt.Tx) []extent {
	file, err := os.Open(tx.DB().Path())
	if err != nil {
		return nil
	}
	defer file.Close()
	pageSize := tx.DB().Info().PageSize
	t := tree{file: file, pageSize: pageSize, pages: uint32(tx.Size() / int64(pageSize))}
	level, branches := []extent{{page: uint32(tx.Bucket(keyBucket).Root()), pages: 1}}, []extent(nil)
	for range maxTreeDepth {
		if _, isBranch := t.appendChildren(nil, level[0].page); !isBranch { // All leaves are on one level.
			all := append(branches, t.merge(level)...)
			slices.SortStableFunc(all, func(a, b extent) int { return cmp.Compare(a.revision, b.revision) })
			return all
		}
		branches = append(branches, level...)
		level = t.nextLevel(level)
		if len(level) == 0 {
			break
		}
	}
	return nil
}

// tree reads the branch pages of a file.
type tree struct {
	file     io.ReaderAt
	pageSize int
	pages    uint32 // in the file
	buffer   []byte
}

func (t *tree) nextLevel(branches []extent) (children []extent) {
	for _, branch := range branches {
		var isBranch bool
		children, isBranch = t.appendChildren(children, branch.page)
		if !isBranch || len(children) > int(t.pages) {
			return nil
		}
	}
	return children
}

// appendChildren reads only the first page of a branch, which etcd's short keys never exceed.
func (t *tree) appendChildren(children []extent, number uint32) (_ []extent, isBranch bool) {
	t.buffer = slices.Grow(t.buffer[:0], t.pageSize)[:t.pageSize]
	page := t.buffer
	_, err := t.file.ReadAt(page, int64(number)*int64(t.pageSize))
	if err != nil || len(page) < pageHeaderSize || binary.NativeEndian.Uint16(page[pageFlagsAt:]) != branchPageFlag {
		return children, false
	}
	end := min(len(page), pageHeaderSize+elementSize*int(binary.NativeEndian.Uint16(page[elementCountAt:])))
	for at := pageHeaderSize; at+elementSize <= end; at += elementSize {
		keyAt := min(int64(at)+int64(binary.NativeEndian.Uint32(page[at:])), int64(len(page)))
		child := min(binary.NativeEndian.Uint64(page[at+elementPageAt:]), uint64(t.pages))
		children = append(children, extent{revision: mainRevision(page[keyAt:]), page: uint32(child), pages: 1})
	}
	return children, true
}

// merge gives each leaf its size, and joins neighbors. A leaf's own header has the size, but reading that is the wait to
// be avoided. So it is taken to end where the next one in the file starts, which still reads no page twice.
func (t *tree) merge(leaves []extent) []extent {
	starts := make([]uint32, 0, len(leaves)+1)
	for _, leaf := range leaves {
		starts = append(starts, leaf.page)
	}
	starts = append(starts, t.pages+1)
	slices.Sort(starts)
	maxPages, merged := uint32(max(1, maxRequestBytes/t.pageSize)), leaves[:0]
	for _, leaf := range leaves {
		next, _ := slices.BinarySearch(starts, leaf.page+1)
		leaf.pages = min(starts[next]-leaf.page, maxPages)
		if n := len(merged); n > 0 && merged[n-1].page+merged[n-1].pages == leaf.page {
			merged[n-1].pages += leaf.pages
		} else {
			merged = append(merged, leaf)
		}
	}
	return slices.DeleteFunc(merged, func(e extent) bool { return int(e.pages)*t.pageSize >= sequentialBytes })
}

// prefetcher keeps the reads of one scan ahead of it.
type prefetcher struct {
	tx      *bolt.Tx
	extents []extent
	// reached and requested are numbers of extents.
	reached, requested int
}

// advance is called with the revision of each entry that the scan reaches.
func (p *prefetcher) advance(revision int64) {
	for p.reached < len(p.extents) && p.extents[p.reached].revision <= revision {
		p.reached++
	}
	for ; p.requested < min(p.reached+prefetchExtents, len(p.extents)); p.requested++ {
		requestPages(p.tx, p.extents[p.requested])
	}
}

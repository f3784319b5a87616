package database

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"io/fs"
	"math"
	"os"
)

// These are offsets in a page of bbolt's file format 2. The first two pages are meta pages; the newer one is current.
const (
	pageFlagsAt  = 8
	magicAt      = 16
	versionAt    = 20
	pageSizeAt   = 24
	freelistAt   = 48
	pageCountAt  = 56
	txidAt       = 64
	checksumAt   = 72
	metaPageSize = 80

	freelistPageFlag = 0x10
	noFreelist       = math.MaxUint64
)

type metaPage [metaPageSize]byte

func (m *metaPage) field(at int) uint64 { return binary.NativeEndian.Uint64(m[at:]) }

func (m *metaPage) pageSize() int64 { return int64(binary.NativeEndian.Uint32(m[pageSizeAt:])) }

func (m *metaPage) checksum() uint64 {
	sum := fnv.New64a()
	_, _ = sum.Write(m[magicAt:checksumAt]) // It never fails.
	return sum.Sum64()
}

func (m *metaPage) valid() bool {
	return binary.NativeEndian.Uint32(m[versionAt:]) == 2 && m.field(checksumAt) == m.checksum()
}

// storeEmptyFreelist writes an empty freelist to the file. etcd stores no freelist, so bbolt would otherwise scan every
// page to rebuild one when it opens the file for writing. The next commit removes the list again, so etcd still finds
// all free pages. A file that already has a list, or is not recognized, is left unchanged.
func storeEmptyFreelist(path string) (err error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	meta, offset, found := currentMetaPage(file)
	if !found || meta.field(freelistAt) != noFreelist {
		return nil
	}
	number, page := meta.field(pageCountAt), make([]byte, meta.pageSize())
	end := int64(number) * meta.pageSize()
	if info, err := file.Stat(); err != nil || info.Size() < end { // Writing there would hide a truncation.
		return err
	}
	binary.NativeEndian.PutUint64(page, number)
	binary.NativeEndian.PutUint16(page[pageFlagsAt:], freelistPageFlag)
	if _, err := file.WriteAt(page, end); err != nil {
		return err
	}
	binary.NativeEndian.PutUint64(meta[freelistAt:], number)
	binary.NativeEndian.PutUint64(meta[pageCountAt:], number+1)
	binary.NativeEndian.PutUint64(meta[checksumAt:], meta.checksum())
	_, err = file.WriteAt(meta[:], offset)
	return err
}

func currentMetaPage(file *os.File) (meta metaPage, offset int64, found bool) {
	var first, second metaPage
	if _, err := file.ReadAt(first[:], 0); err != nil || !first.valid() {
		return meta, 0, false
	}
	if _, err := file.ReadAt(second[:], first.pageSize()); err != nil || !second.valid() {
		return meta, 0, false
	}
	if second.field(txidAt) > first.field(txidAt) {
		return second, first.pageSize(), true
	}
	return first, 0, true
}

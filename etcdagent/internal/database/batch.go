package database

import (
	"bytes"
	"context"
	"errors"

	bolt "go.etcd.io/bbolt"

	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
)

// batch spreads many writes over transactions.
type batch struct {
	db          *bolt.DB
	tx          *bolt.Tx
	fillPercent float64
	pending     int // estimated bytes in tx
	lastValue   int // size of the last value in keyBucket
}

// reserve makes tx ready for a write of the given size. Small commits keep writes to the disk steady. But the next one
// rewrites the last few values and leaves a hole in the file, so a transaction has to be much larger than those.
func (b *batch) reserve(size int) (err error) {
	if b.pending > min(max(writeback.StepBytes, 32*b.lastValue), 16<<20) {
		err = b.commit()
	}
	if err == nil && b.tx == nil {
		b.tx, err = b.db.Begin(true)
	}
	b.pending += size + 128 // bbolt's overhead dominates for small records.
	return err
}

// putEntry adds an entry to keyBucket. The value must not change before the commit.
func (b *batch) putEntry(key, value []byte) error {
	keys := b.tx.Bucket(keyBucket)
	keys.FillPercent, b.lastValue = b.fillPercent, len(value)
	return keys.Put(key, value)
}

func (b *batch) commit() error {
	tx := b.tx
	b.tx, b.pending = nil, 0
	if tx == nil {
		return nil
	}
	return errors.Join(tx.Commit(), writeback.Step(b.db.Path()))
}

// copyEntries copies the selected entries of keyBucket.
func copyEntries(ctx context.Context, from *bolt.Tx, to *bolt.DB, keep func(entry) bool) (err error) {
	b := batch{db: to, fillPercent: 1}                    // etcd only appends.
	defer func() { err = errors.Join(err, b.commit()) }() // An open transaction would block Close, also after a panic.
	for e := range entries(from) {
		err = ctx.Err()
		if err == nil && keep(e) {
			if err = b.reserve(len(e.value)); err == nil {
				err = b.putEntry(e.key, bytes.Clone(e.value)) // Otherwise the commit would map the released pages again.
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

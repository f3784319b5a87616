package database

import (
	"encoding/binary"
	"errors"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
)

// endedLeaseTTL is given to a lease that ended before its TTL could be recorded.
const endedLeaseTTL = 60

// batchBytes returns the size at which to commit a transaction that ends with a value of the given size. Small commits
// keep writes to the disk steady. But the next one rewrites the last few values and leaves a hole in the file, so a
// transaction has to be much larger than those.
func batchBytes(lastValue int) int { return min(max(writeback.StepBytes, 32*lastValue), 16<<20) }

// Appender adds revisions to a database, byte for byte as etcd stores them.
type Appender struct {
	db        *bolt.DB
	tx        *bolt.Tx
	main, sub int64 // the revision, and the index of the next change within it
	pending   int   // estimated bytes in tx
	lastValue int   // size of the last value in keyBucket
}

// NewAppender opens the file.
func NewAppender(path string) (*Appender, error) {
	db, err := open(path, false)
	return &Appender{db: db}, err
}

// Append applies a record. The caller keeps the revisions in order.
func (a *Appender) Append(record format.Record) (err error) {
	if a.pending > batchBytes(a.lastValue) {
		err = a.commit()
	}
	if err == nil && a.tx == nil {
		a.tx, err = a.db.Begin(true)
	}
	if err != nil {
		return err
	}
	a.pending += len(record.Body) + 128 // bbolt's overhead dominates for small records.
	switch record.Kind {
	case format.KindRevision:
		a.main, a.sub = record.Revision().Number, 0
	case format.KindPut:
		return a.put(revisionKey(a.main, a.sub), record.Body)
	case format.KindDelete:
		return a.put(append(revisionKey(a.main, a.sub), 't'), record.Body) // 't' marks a tombstone.
	case format.KindLease:
		return a.grant(record.Lease())
	case format.KindCheckpoint: // A hash for verification, which etcd does not store.
	}
	return nil
}

func (a *Appender) put(key, value []byte) error {
	a.sub++
	a.lastValue = len(value)
	keys := a.tx.Bucket(keyBucket)
	keys.FillPercent = 0.9
	return keys.Put(key, value)
}

func (a *Appender) grant(lease format.Lease) error {
	leases, err := a.tx.CreateBucketIfNotExists(leaseBucket)
	if err != nil {
		return err
	}
	key := binary.BigEndian.AppendUint64(nil, uint64(lease.ID))
	if lease.TTL <= 0 {
		if leases.Get(key) != nil {
			return nil
		}
		lease.TTL = endedLeaseTTL
	}
	var value []byte // An encoded leasepb.Lease, whose field 1 is the ID and field 2 the TTL.
	value = protowire.AppendVarint(protowire.AppendTag(value, 1, protowire.VarintType), uint64(lease.ID))
	value = protowire.AppendVarint(protowire.AppendTag(value, 2, protowire.VarintType), uint64(lease.TTL))
	return leases.Put(key, value)
}

func (a *Appender) commit() error {
	tx := a.tx
	a.tx, a.pending = nil, 0
	if tx == nil {
		return nil
	}
	return errors.Join(tx.Commit(), writeback.Step(a.db.Path()))
}

// Close commits, without syncing.
func (a *Appender) Close() error { return errors.Join(a.commit(), a.db.Close()) }
